// SPDX-License-Identifier: GPL-2.0-or-later
// The third step determines which resources run where, and in which role. It replays each node's history of a resource
// in order: each result may change the role, each failure requests a reaction (on-fail), and a later success of the
// right kind cancels it. All later steps are based on the result.
//
// A resource whose start failed counts as active: it is unknown how far the start got, so the resource must be stopped
// first.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <algorithm>
#include <utility>
#include "cib/model/lasting.hpp"
#include "common/base/text.hpp"
#include "crmd/scheduler/plan.hpp"

namespace systole::scheduler {
namespace {

using cib::OperationResult;
using cib::OpStatus;

/// The result of replaying one history.
struct Replay {
  std::optional<Role> role;
  OnFail on_fail = OnFail::ignore;
  const OperationResult* failure = nullptr;
  std::string words;  // describes the failure
  bool start_pending = false;
  std::string pending;     // the first operation in progress
  NodeName departs_for;    // the target of a migrate_to in progress
  bool step_down = false;  // its promotion failed: it must be stopped before it is promoted again
  bool known = false;
  std::vector<int> also_on;  // a live migration may have moved it there
  int arriving_on = nowhere;
  bool left_over = false, halfway = false;
};

bool is_probe(const OperationResult& result) {
  return result.operation == "monitor" && result.interval == Duration{};
}

int plain_rc(const OperationResult& result) {
  if (result.operation != "monitor") return result.rc;
  if (result.rc == int(OcfCode::degraded)) return int(OcfCode::ok);
  if (result.rc == int(OcfCode::degraded_promoted)) return int(OcfCode::promoted);
  return result.rc;
}

Role active_role(const Item& item) {
  const Item* clone = clone_of(item);
  return clone != nullptr && clone->promotable ? Role::unpromoted : Role::started;
}

std::string in_words(const OperationResult& result) {
  const auto status = static_cast<OpStatus>(result.status);
  const bool lost_its_role = result.expected_rc == int(OcfCode::promoted) && plain_rc(result) == int(OcfCode::ok);
  std::string text = fmt::format("{} failed: {}", is_probe(result) ? "probe" : result.operation,
                                 status == OpStatus::timed_out ? "timed out"
                                 : lost_its_role               ? "no longer promoted"
                                                               : cib::to_words(OcfCode{result.rc}));
  if (!result.exit_reason.empty()) text += fmt::format(" ({})", result.exit_reason);
  return text;
}

enum class Verdict { sound, failed, hard, fatal };

/// hard: not on this node again. fatal: not on any node. The agent's exit code decides (OCF resource agent API).
Verdict judge(const OperationResult& result, const Item& item) {
  if (result.status == OpStatus::error_hard || result.status == OpStatus::not_installed) return Verdict::hard;
  if (result.status == OpStatus::error_fatal) return Verdict::fatal;
  const int rc = plain_rc(result);
  const bool done = result.status == OpStatus::done || result.status == OpStatus::error;
  if (done && rc == result.expected_rc) return Verdict::sound;
  if (!done) return result.status == OpStatus::cancelled ? Verdict::sound : Verdict::failed;
  switch (static_cast<OcfCode>(rc)) {
    case OcfCode::ok:
      return is_probe(result) ? Verdict::sound : Verdict::failed;
    case OcfCode::not_running:
      return is_probe(result) || !item.managed ? Verdict::sound : Verdict::failed;
    case OcfCode::promoted:
      return is_probe(result) ? Verdict::sound : Verdict::failed;
    case OcfCode::not_installed:
    case OcfCode::permission:
    case OcfCode::bad_arguments:
      return Verdict::hard;
    case OcfCode::not_configured:
      return Verdict::fatal;
    case OcfCode::unimplemented:
      return result.interval == Duration{} ? Verdict::hard : Verdict::failed;
    case OcfCode::error:
    case OcfCode::failed_promoted:
    case OcfCode::degraded:
    case OcfCode::degraded_promoted:
    case OcfCode::pending:
      return Verdict::failed;
  }
  return Verdict::failed;
}

void take_migration(Replay& replay, const Migrated& migrated) {
  if (migrated.also_on != nowhere) replay.also_on.push_back(migrated.also_on);
  if (migrated.arriving) replay.arriving_on = migrated.also_on;
  replay.left_over = replay.left_over || migrated.left_over;
  replay.halfway = replay.halfway || migrated.failed;
}

/// A success may change the role, and cancels a failure that it shows to be over.
void take_success(Replay& replay, const OperationResult& result, const Item& item) {
  const int rc = plain_rc(result);
  bool forgiven = false;
  if (result.operation == "monitor") {
    replay.known = true;
    forgiven = replay.failure != nullptr && replay.failure->operation == "monitor" &&
               replay.failure->interval == result.interval;
    if (rc == int(OcfCode::not_running)) {
      replay.role = Role::stopped;
      forgiven = true;
    } else if (rc == int(OcfCode::promoted)) {
      replay.role = Role::promoted;
    } else if (replay.role.value_or(Role::stopped) == Role::stopped) {
      replay.role = active_role(item);
    }
  } else if (result.operation == "start" || result.operation == "migrate_from") {
    replay.role = active_role(item);
    replay.start_pending = false;
    forgiven = true;
  } else if (result.operation == "stop") {
    replay.role = Role::stopped;
    replay.start_pending = false;
    forgiven = true;
  } else if (result.operation == "promote") {
    replay.role = Role::promoted;
    forgiven = true;
  } else if (result.operation == "demote") {
    replay.role = active_role(item);
    forgiven = replay.on_fail == OnFail::demote;
  } else if (replay.role.value_or(Role::stopped) == Role::stopped) {
    replay.role = active_role(item);
  }
  if (forgiven && (replay.on_fail <= OnFail::block)) {
    replay.on_fail = OnFail::ignore;
    replay.failure = nullptr;
    replay.words.clear();
    replay.step_down = false;
  }
}

/// An anonymous clone stops as a whole, because its instances are alike.
void stop_for_good(Plan& plan, Item& item, const std::string& why) {
  Item* clone = clone_of(item);
  add_score(plan, clone != nullptr && !clone->unique ? *clone : item, nowhere, Score::minus_infinity(), why);
}

void block(Plan& plan, Item& item, const std::string& why) {
  if (std::exchange(item.blocked, true)) return;
  item.managed = false;
  plan.problems.push_back(fmt::format("{} is blocked: {}. Fix the cause, then run `systole cleanup {}`", item.id, why,
                                      item.history_id.value));
}

/// An instance that is healthy but has lost its promoted role is in no worse state than after a failed promotion. So it
/// is not restarted if that needs only a demotion.
OnFail recovery_from(const Plan& plan, const Item& item, const OperationResult& result) {
  const OnFail asked = on_fail_of(plan, item, result.operation, result.interval);
  const bool has_lost_role = (result.status == OpStatus::done || result.status == OpStatus::error) &&
                             result.rc == int(OcfCode::ok) && result.expected_rc == int(OcfCode::promoted);
  const bool is_spared = has_lost_role && asked == OnFail::restart && plan.view.can.avoid_churn &&
                         on_fail_of(plan, item, "promote", {}) == OnFail::demote;
  return is_spared ? OnFail::demote : asked;
}

void take_failure(Plan& plan, Item& item, int node, Replay& replay, const OperationResult& result, Verdict verdict) {
  OnFail asked = recovery_from(plan, item, result);
  // Without its agent it cannot continue there, even if failures are ignored.
  // After a failed migration, it is unknown where it is.
  if (asked == OnFail::ignore && (result.status == OpStatus::not_installed || result.operation.starts_with("migrate_")))
    asked = OnFail::restart;
  const std::string words = in_words(result);
  if (asked == OnFail::ignore) {
    OperationResult pretended = result;
    pretended.rc = result.expected_rc;
    take_success(replay, pretended, item);
    item.failure_ignored = true;
    replay.words = words;
    return;
  }
  if (asked == OnFail::stop) stop_for_good(plan, item, fmt::format("{}, and on-fail=stop", words));
  replay.failure = &result;
  replay.on_fail = std::max(replay.on_fail, asked);
  replay.words = words;
  if (verdict == Verdict::hard || verdict == Verdict::fatal) {
    const int where = verdict == Verdict::hard ? node : nowhere;
    Item* clone = clone_of(item);
    add_score(plan, clone != nullptr && !clone->unique ? *clone : item, where, Score::minus_infinity(),
              fmt::format("{} on {}", words, plan.node_name(node)));
  }
  if (is_probe(result) && plain_rc(result) == int(OcfCode::not_installed)) {  // what is not installed cannot run
    if (result.last_rc_change != 0) item.not_installed_on.push_back(node);    // old releases did not record the time
    replay.role = Role::stopped;
    replay.on_fail = OnFail::ignore;
    replay.words.clear();
    return;
  }
  if (result.operation == "stop") {
    add_score(plan, item, node, Score::minus_infinity(), fmt::format("stop failed on {}", plan.node_name(node)));
    const int rc = plain_rc(result);
    if (rc == int(OcfCode::promoted) || rc == int(OcfCode::failed_promoted)) replay.role = Role::promoted;
    // The agent cannot stop it, and the node cannot be fenced.
    if (verdict == Verdict::hard && !can_fence(plan, plan.nodes[std::size_t(node)]))
      block(plan, item, fmt::format("{} on {}", words, plan.node_name(node)));
  } else if (result.operation == "demote") {
    if (asked == OnFail::block) {
      replay.role = Role::promoted;
    } else {
      replay.role = result.rc == int(OcfCode::not_running) ? Role::stopped : Role::unpromoted;
    }
  } else if (result.operation == "promote") {
    replay.role = Role::promoted;  // it is unknown how far it got
    replay.step_down = true;
  } else if (result.operation.starts_with("migrate_")) {
    take_migration(replay, migrated(plan, item, node, result));
  } else if (plain_rc(result) == int(OcfCode::failed_promoted)) {
    replay.role = Role::promoted;
  }
  if (replay.role.value_or(Role::stopped) == Role::stopped) replay.role = active_role(item);
}

/// The operation was in progress when the last leader was lost. Its outcome is unknown, so the more active state is
/// assumed.
void take_pending(Replay& replay, const OperationResult& result, const Item& item) {
  if (replay.pending.empty() && !is_probe(result)) replay.pending = result.operation;
  if (result.operation == "start") {
    replay.start_pending = true;
    replay.role = active_role(item);
  } else if (result.operation == "promote") {
    replay.role = Role::promoted;
  } else if (result.operation == "migrate_to") {
    replay.departs_for = NodeName{result.migrated_to};
  }
}

/// Returns whether the history has a failure for which the resource must still be stopped or demoted. If that failure
/// expired, a dead resource would count as running again, and what depends on it would be started beside it. Pacemaker
/// lets it expire.
bool awaits_recovery(const Plan& plan, const Item& item, int node) {
  const cib::NodeState* state = plan.nodes[std::size_t(node)].state;
  if (!plan.view.can.trust_history || state == nullptr || !state->history.contains(item.history_id)) return false;
  Replay replay;
  for (const OperationResult* result : cib::in_order(state->history.at(item.history_id))) {
    if (result->operation == "notify" || result->pending()) continue;
    if (judge(*result, item) == Verdict::sound) {
      take_success(replay, *result, item);
    } else if ((is_probe(*result) && plain_rc(*result) == int(OcfCode::not_installed)) ||
               (result->operation == "demote" && result->rc == int(OcfCode::not_running))) {
      replay = Replay();
    } else if (const OnFail asked = recovery_from(plan, item, *result); asked != OnFail::ignore) {
      replay.role = active_role(item);
      replay.failure = result;
      replay.on_fail = std::max(replay.on_fail, asked);
    }
  }
  return replay.failure != nullptr && replay.role != Role::stopped;
}

/// Returns true if a failure is older than failure-timeout and must be ignored. ban_after_failures() has its fail count
/// cleared.
bool expired(const Plan& plan, const Item& item, int node, const OperationResult& result) {
  if (item.failure_timeout_s <= 0 || result.last_rc_change == 0) return false;
  if (plan.view.epoch_s < result.last_rc_change + item.failure_timeout_s) return false;
  if (effective_fail_count(plan, item, node).points != 0 || awaits_recovery(plan, item, node)) return false;
  return on_fail_of(plan, item, result.operation, result.interval) != OnFail::block;
}

/// A failure with on-fail=block does not expire.
void keep_blocking(Plan& plan, Item& item, int node, const OperationResult& result) {
  const cib::NodeState* state = plan.nodes[std::size_t(node)].state;
  if (item.failure_timeout_s <= 0 || state == nullptr || cib::fail_count(*state, item.history_id).points <= 0) return;
  const cib::Operation* operation = find_operation(item, result.operation, result.interval);
  if (operation == nullptr || (result.rc == result.expected_rc && result.status <= OpStatus::cancelled)) return;
  const auto asked = operation->attributes.find("on-fail");
  if (asked != operation->attributes.end() && asked->second == "block") item.failure_timeout_s = 0;
}

/// Clears the fail count when all failures have expired, or when the definition has changed since the last one, so that
/// a corrected parameter is tried at once.
void clear_old_failures(Plan& plan, Item& item, int node, const cib::ResourceHistory& history,
                        const OperationResult& result) {
  if (result.pending()) return;
  const bool old = item.failure_timeout_s > 0 && result.last_rc_change != 0 &&
                   plan.view.epoch_s >= result.last_rc_change + item.failure_timeout_s;
  const bool counted = cib::fail_count(*plan.nodes[std::size_t(node)].state, item.history_id).points > 0;
  if (old && counted && effective_fail_count(plan, item, node).points == 0)
    item.cleared_on.try_emplace(node, failures_are_over(item));
  const auto last = history.entries.find("last_failure_0");
  const bool is_last = last != history.entries.end() && &last->second == &result;
  if (old || !is_last || (result.operation != "start" && result.operation != "monitor")) return;
  if (!result.digests.all.empty() && changed_since(plan, item, node, result) != Changed::no)
    item.cleared_on.try_emplace(node, "its definition has changed");
}

Replay replay_history(Plan& plan, Item& item, int node, const cib::ResourceHistory& history) {
  Replay replay;
  const auto ordered = cib::in_order(history);
  for (const OperationResult* result : ordered) keep_blocking(plan, item, node, *result);
  for (const OperationResult* result : ordered) {
    if (result->operation == "notify") continue;
    if (!item.orphan || item.parent != nullptr) clear_old_failures(plan, item, node, history, *result);
    if (result->pending()) {
      take_pending(replay, *result, item);
      continue;
    }
    const Verdict verdict = judge(*result, item);
    if (verdict == Verdict::sound) {
      if (!is_probe(*result)) replay.known = true;
      if (result->operation != "migrate_to") {
        take_success(replay, *result, item);
      } else if (const Migrated migrated = scheduler::migrated(plan, item, node, *result); migrated.counts) {
        replay.role = migrated.left_over ? Role::stopped : active_role(item);
        take_migration(replay, migrated);
      }
    } else if (!expired(plan, item, node, *result)) {
      take_failure(plan, item, node, replay, *result, verdict);
      replay.known = true;
    }
  }
  return replay;
}

void act_on_failure(Plan& plan, Item& item, int node, const Replay& replay) {
  switch (replay.on_fail) {
    case OnFail::ignore:
      break;
    case OnFail::demote:
      item.failed = item.demote_on_fail = true;
      item.recovered_by[node] = Task::demote;
      break;
    case OnFail::restart:
      item.failed = true;
      item.demote_on_fail = false;
      item.recovered_by[node] = Task::stop;
      break;
    case OnFail::block:
      block(plan, item, fmt::format("{} on {}", item.failure, plan.node_name(node)));
      break;
    case OnFail::stop:
      item.target = Role::stopped;
      item.failed = true;
      break;
    case OnFail::standby:
    case OnFail::fence:
      item.failed = true;
      break;
  }
}

/// These reactions last until the failure is cleaned up or expires, even if the resource has been stopped since.
/// Otherwise the resource would return to the node, where the same failure would count again.
void act_on_node(Plan& plan, const Item& item, PlanNode& node, const Replay& replay) {
  if (replay.on_fail == OnFail::standby) {
    node.standby_on_fail = node.standby = true;
    plan.problems.push_back(fmt::format("node {0} is put in standby: {1} of {2}. To end that: systole cleanup {2}",
                                        node.name.value, replay.words, item.history_id.value));
  } else if (replay.on_fail == OnFail::fence) {
    node.unclean = true;
    if (node.fence_why.empty()) node.fence_why = fmt::format("{} failed there", item.id);
  }
}

void too_many(Plan& plan, Item& item) {
  std::vector<std::string> names;
  for (const int node : item.running_on) names.push_back(plan.node_name(node));
  plan.problems.push_back(fmt::format("{} is active on {} nodes ({})", item.id, names.size(), fmt::join(names, ", ")));
  if (!item.managed) return;
  if (item.multiple_active == "block") {
    block(plan, item, "multiple-active=block");
    const bool whole =
        item.parent != nullptr && item.parent->kind == Kind::group && item.parent->multiple_active == "block";
    for (Item* sibling : whole ? item.parent->children : std::vector<Item*>{})
      if (sibling != &item) block(plan, *sibling, fmt::format("{} is in its group", item.id));
  }
  if (item.multiple_active == "stop_only") {
    add_score(plan, item, nowhere, Score::minus_infinity(),
              "it is active on several nodes (multiple-active=stop_only)");
  }
}

void add_running(Plan& plan, Item& item, int node, Role role) {
  item.role = item.running_on.empty() ? role : std::max(item.role, role);
  if (std::ranges::find(item.running_on, node) != item.running_on.end()) return;
  item.running_on.push_back(node);
  const PlanNode& facts = plan.nodes[std::size_t(node)];
  if (facts.maintenance) item.managed = false;
  if (!item.managed) {
    add_score(plan, item, node, Score::infinity(), "it is not managed and stays where it is");
  }
  if (item.running_on.size() == (item.arriving_on == nowhere ? 2U : 3U)) too_many(plan, item);
}

/// Histories of anonymous instances have no numbers, so each is taken by an instance that is not active anywhere yet.
Item& instance_for(Plan& plan, Item& clone, int node, const ResourceId& id) {
  Item* idle = nullptr;
  bool surplus = false;
  for (Item* child : clone.children) {
    bool here = false, active = false, taken = false;
    for (const Item* leaf : leaves(*child)) {
      const bool runs_here = std::ranges::find(leaf->running_on, node) != leaf->running_on.end();
      active = active || !leaf->running_on.empty();
      here = here || runs_here;
      taken = taken || (runs_here && leaf->history_id == id);
    }
    if (here && !taken) {
      idle = child;
      surplus = false;
      break;
    }
    surplus = surplus || taken;  // there is a second one on this node
    if (!active && idle == nullptr) idle = child;
  }
  // What need not wait for the fencing of its node does not count towards clone-max meanwhile.
  const PlanNode& facts = plan.nodes[std::size_t(node)];
  if (idle != nullptr && (!facts.online || facts.unclean) && clone.clone_max != std::ssize(plan.nodes))
    surplus = surplus || needs_of(plan, first_leaf(*idle)) != Needs::fencing;
  Item& instance = idle != nullptr && !surplus ? *idle : add_orphan_instance(plan, clone);
  for (Item* leaf : leaves(instance)) {
    if (leaf->history_id == id) return *leaf;
  }
  return instance;
}

/// Turns "rsc:0" into "rsc" if the instances of rsc have no numbers.
ResourceId plain_id(const Plan& plan, const ResourceId& id) {
  const auto named = [&](const ResourceId& name) { return !with_history(plan, name).empty(); };
  const std::size_t colon = id.value.rfind(':');
  if (colon == std::string::npos || !parse_int<int>(id.value.substr(colon + 1)) || named(id)) return id;
  const ResourceId base{id.value.substr(0, colon)};
  return named(base) ? base : id;
}

Item& item_for(Plan& plan, int node, const ResourceId& id, const cib::ResourceHistory& history) {
  for (Item* item : with_history(plan, id)) {
    Item* clone = clone_of(*item);
    if (clone != nullptr && !clone->unique) return instance_for(plan, *clone, node, id);
    if (!item->orphan || item->parent == nullptr) return *item;
  }
  return add_orphan(plan, id, history);
}

bool forgotten(const Plan& plan, const ResourceId& id, const cib::ResourceHistory& history) {
  return with_history(plan, id).empty() && cib::shows_inactive(history);
}

using cib::OperationResult;
using cib::OpStatus;

bool succeeded(const OperationResult& result) {
  return result.status == OpStatus::done && result.rc == int(OcfCode::ok);
}

/// One half of a migration, if it is known, and its node.
struct Half {
  const OperationResult* result = nullptr;
  int node = nowhere;
};

class Migration {
 public:
  /// result: one of the halves, found in the history of `node`.
  Migration(const Plan& plan, const Item& item, const OperationResult& result, int node)
      : plan_(plan), item_(item), source_{nullptr, at(result.migrated_from)}, target_{nullptr, at(result.migrated_to)} {
    Half& own = result.operation == "migrate_to" ? source_ : target_;
    Half& other = result.operation == "migrate_to" ? target_ : source_;
    if (own.node != node || other.node == nowhere) return;
    known_ = true;
    own.result = &result;
    const std::string_view wanted = result.operation == "migrate_to" ? "migrate_from" : "migrate_to";
    for (const OperationResult* each : entries(other.node))
      if (each->operation == wanted && each->migrated_from == result.migrated_from &&
          each->migrated_to == result.migrated_to)
        other.result = each;
  }

  bool known() const { return known_; }
  const Half& source() const { return source_; }
  const Half& target() const { return target_; }
  bool has_history(const Half& half) const { return !entries(half.node).empty(); }
  bool is_up(const Half& half) const { return plan_.nodes[std::size_t(half.node)].online; }

  /// Monitors do not count.
  bool acted_since(const Half& half) const {
    return since(half, [](const OperationResult& each) {
      return each.operation == "start" || each.operation == "stop" || each.operation.starts_with("migrate_");
    });
  }
  bool known_better_since(const Half& half) const {
    return acted_since(half) || since(half, [](const OperationResult& each) {
             return each.operation == "monitor" && each.status == OpStatus::done &&
                    each.rc == int(OcfCode::not_running);
           });
  }

 private:
  int at(const std::string& name) const { return name.empty() ? nowhere : plan_.node_index(NodeName{name}); }

  std::vector<const OperationResult*> entries(int node) const {
    const cib::NodeState* state = plan_.nodes[std::size_t(node)].state;
    if (state == nullptr) return {};
    const auto found = state->history.find(item_.history_id);
    return found == state->history.end() ? std::vector<const OperationResult*>{} : cib::in_order(found->second);
  }

  /// Calls are numbered on each node. Between two nodes, there are the terms and transitions of crmd's leaders, and
  /// otherwise only their clocks.
  template <class Matches>
  bool since(const Half& half, const Matches& matches) const {
    const OperationResult* const then = half.result ? half.result : &half == &source_ ? target_.result : source_.result;
    return std::ranges::any_of(entries(half.node), [&](const OperationResult* each) {
      if (each == then || !matches(*each)) return false;
      if (half.result) return each->pending() || each->call_id > then->call_id;
      const auto later = plan_.view.can.trust_history ? cib::is_from_later_transition(*each, *then) : std::nullopt;
      return later.value_or(then->last_rc_change != 0 && each->last_rc_change > then->last_rc_change);
    });
  }

  const Plan& plan_;
  const Item& item_;
  Half source_, target_;
  bool known_ = false;
};

/// trusts: no entry is missing, so a source that has gone on shows that the migration was given up.
Migrated after_success(const Migration& migration, bool trusts) {
  const Half &source = migration.source(), &target = migration.target();
  const bool gone_on = migration.acted_since(source);
  if (gone_on && target.result != nullptr) return {.counts = false};
  const bool known_better = migration.known_better_since(target);
  if (gone_on && known_better) return {.counts = false};
  if (target.result != nullptr && succeeded(*target.result)) return {.left_over = true};
  if (!known_better && migration.is_up(target))
    return {.also_on = target.node, .arriving = target.result == nullptr, .failed = gone_on && trusts};
  return {.failed = !gone_on};
}

Migrated after_failure(const Migration& migration, bool at_source, bool trusts) {
  const Half &own = at_source ? migration.source() : migration.target(),
             &other = at_source ? migration.target() : migration.source();
  // A node without a history will be probed.
  if (migration.has_history(other) && !migration.known_better_since(other))
    return migration.is_up(other) ? Migrated{.also_on = other.node, .failed = trusts} : Migrated{};
  return {.left_over = at_source && !migration.acted_since(own)};
}

/// Returns the absent nodes on which a part of the item may be active, or promoted.
std::vector<std::string> absent_with(const Plan& plan, Item& item, bool promoted) {
  std::vector<std::string> names;
  for (const PlanNode& node : plan.nodes) {
    const auto is_there = [&](const Item* leaf) {
      if (leaf->orphan) return false;
      const auto role = node.attributes.find(cib::unstopped_attribute(leaf->primitive->id));
      return role != node.attributes.end() && (!promoted || role->second == to_words(Role::promoted));
    };
    if (!node.online && std::ranges::any_of(leaves(item), is_there)) names.push_back(node.name.value);
  }
  return names;
}

std::string why_not_taken_over(const std::vector<std::string>& nodes, std::string_view state) {
  return fmt::format("it may still be {} on {}, where the guardian cannot stop it", state, join(nodes, " and "));
}

/// Waits for the probes, which may find the resource on a node that is online.
void report_wait(Plan& plan, Item& item, const std::vector<std::string>& nodes, std::string_view state) {
  if (item.target == Role::stopped) return;
  if (std::ranges::none_of(leaves(item), [](const Item* leaf) { return !leaf->known_on.empty(); })) return;
  plan.problems.push_back(fmt::format(
      "{0} is not taken over: {1}. If {2} cannot rejoin, switch it off, then run 'systole confirm-lost {2}'", item.id,
      why_not_taken_over(nodes, state), nodes.front()));
}

/// It is not known which instances of a unique clone an absent node has.
void reserve_instances(Plan& plan, Item& clone) {
  const std::vector<std::string> nodes = absent_with(plan, clone, false);
  if (nodes.empty()) return;
  std::vector<Item*> idle;
  for (Item* instance : clone.children)
    if (!instance->orphan &&
        std::ranges::all_of(leaves(*instance), [](Item* leaf) { return leaf->running_on.empty(); }))
      idle.push_back(instance);
  const std::size_t most = nodes.size() * std::size_t(std::max(1, clone.clone_node_max));
  if (!clone.unique && idle.size() > most) idle.erase(idle.begin(), idle.end() - std::ptrdiff_t(most));
  for (Item* instance : idle)
    add_score(plan, *instance, nowhere, Score::minus_infinity(), why_not_taken_over(nodes, "active"));
  const auto can_run = std::ranges::count_if(plan.nodes, &PlanNode::can_run);
  if (!idle.empty() && (clone.unique || clone.clone_max - std::ssize(idle) < can_run))
    report_wait(plan, clone, nodes, "active");
}

void reserve_promotions(Plan& plan, Item& clone) {
  const std::vector<std::string> nodes = absent_with(plan, clone, true);
  const auto promoted = std::ranges::count_if(
      clone.children, [](Item* instance) { return leaves(*instance).front()->role == Role::promoted; });
  clone.promoted_elsewhere = std::max(0, std::min(int(nodes.size()), clone.promoted_max - int(promoted)));
  if (clone.promoted_elsewhere > 0) report_wait(plan, clone, nodes, "promoted");
}

}  // namespace

namespace {

/// What was active on a lost node may still run.
void suspect(Plan& plan, const Item& item, int index) {
  PlanNode& node = plan.nodes[std::size_t(index)];
  if (!plan.options.stonith || node.online || node.maintenance || !item.managed) return;
  if (node.fence_why.empty()) node.fence_why = fmt::format("{} is thought to be active there", item.id);
  node.unclean = true;
}

void observe(Plan& plan, int index, const ResourceId& id, const cib::ResourceHistory& history) {
  PlanNode& node = plan.nodes[std::size_t(index)];
  const ResourceId plain = plain_id(plan, id);
  if (history.entries.empty() || (plan.view.can.trust_history && forgotten(plan, plain, history))) return;
  Item& item = item_for(plan, index, plain, history);
  if (!item.leaf()) return;
  if (plain != id) item.numbered_on[index] = id;
  plan.histories.push_back({&item, index, &history, id});
  const Replay replay = replay_history(plan, item, index, history);
  if (replay.known || replay.role) item.known_on.insert(index);
  const bool active = replay.role.value_or(Role::stopped) != Role::stopped;
  const Item* clone = clone_of(item);
  if (clone != nullptr && !clone->unique) item.named = active || plain == id ? id : ResourceId{};
  if (item.pending.empty() && !replay.pending.empty()) {
    item.pending = replay.pending;
    item.pending_on = index;
  }
  if (replay.arriving_on != nowhere) item.arriving_on = replay.arriving_on;
  // After a migration that has gone wrong, no node is known to have a sound instance.
  if (!replay.also_on.empty() && item.multiple_active == "stop_unexpected") item.multiple_active = "stop_start";
  for (const int other : replay.also_on) add_running(plan, item, other, active_role(item));
  if (replay.left_over) item.left_over_on.push_back(index);
  item.failed = item.failed || replay.halfway;
  if (!active) {
    if (node.online && !node.unclean) act_on_node(plan, item, node, replay);
    return;
  }
  suspect(plan, item, index);
  // Fencing the node stops everything on it, so no reaction to a failure is needed.
  const bool lost = node.unclean;
  if (const int target = plan.node_index(replay.departs_for); lost && target != nowhere)
    item.left_over_on.push_back(target);
  if (!replay.words.empty() && !lost) item.failure = replay.words;
  if (replay.step_down && !item.target) item.target = Role::unpromoted;
  if (!lost) act_on_failure(plan, item, index, replay);  // before add_running(): a blocked resource stays where it is
  if (!lost) act_on_node(plan, item, node, replay);
  item.start_pending = item.start_pending || replay.start_pending;
  add_running(plan, item, index, *replay.role);
}

/// Returns the nodes in the order of the document, then the others.
std::vector<int> node_order(const Plan& plan) {
  std::vector<int> order;
  const auto add = [&](int node) {
    if (node != nowhere && std::ranges::find(order, node) == order.end()) order.push_back(node);
  };
  for (const cib::HistoryOrder& each : plan.view.order) add(plan.node_index(each.node));
  for (std::size_t node = 0; node < plan.nodes.size(); ++node) add(int(node));
  return order;
}

}  // namespace

void observe_status(Plan& plan) {
  for (const int index : node_order(plan)) {
    const PlanNode& node = plan.nodes[std::size_t(index)];
    // Lost without fencing: counts as stopped.
    if (node.state == nullptr || (!node.online && !plan.options.stonith)) continue;
    const auto& all = node.state->history;
    const auto ordered = std::ranges::find(plan.view.order, node.name, &cib::HistoryOrder::node);
    if (ordered == plan.view.order.end()) {
      for (const auto& [id, history] : all) observe(plan, index, id, history);
    } else {
      for (const ResourceId& id : ordered->resources)
        if (const auto history = all.find(id); history != all.end()) observe(plan, index, id, history->second);
    }
  }
}

// Evaluates failures: the fail count that remains after failure-timeout, and the reaction that the configuration
// requests (on-fail, with its defaults). The controller keeps the fail counts as node attributes.

Score effective_fail_count(const Plan& plan, const Item& item, int node) {
  const cib::NodeState* state = plan.nodes[std::size_t(node)].state;
  if (state == nullptr) return {};
  const Score count = cib::fail_count(*state, item.history_id);
  if (count.points <= 0 || item.failure_timeout_s <= 0) return count;
  const std::int64_t last = cib::last_failure(*state, item.history_id);
  const bool is_old = last > 0 && plan.view.epoch_s >= last + item.failure_timeout_s;
  return is_old && !item.blocked && !awaits_recovery(plan, item, node) ? Score{} : count;
}

std::string failures_are_over(const Item& item) {
  return fmt::format("failure-timeout of {} s has expired", item.failure_timeout_s);
}

namespace {
const cib::Operation* find_configured(const Item& item, std::string_view name, Duration interval, bool disabled_too) {
  for (const cib::Operation& operation : item.primitive->operations) {
    if (operation.name != name || operation.interval != interval) continue;
    const auto enabled = operation.attributes.find("enabled");
    const bool disabled = enabled != operation.attributes.end() && !parse_bool(enabled->second).value_or(true);
    if (!disabled || disabled_too) return &operation;
  }
  return nullptr;
}
}  // namespace

const cib::Operation* find_operation(const Item& item, std::string_view name, Duration interval) {
  return find_configured(item, name, interval, false);
}

std::optional<std::string> operation_value(const Plan& plan, const Invocation& call, std::string_view name) {
  if (call.configured != nullptr) {
    const auto found = call.configured->attributes.find(std::string(name));
    if (found != call.configured->attributes.end()) return found->second;
    if (auto value = cib::value_of(call.configured->meta, name)) return value;
  }
  const cib::Pairs defaults =
      cib::defaults_for(plan.configuration.operation_defaults, *call.item.primitive, call.name, call.interval);
  const auto found = defaults.find(std::string(name));
  return found == defaults.end() ? std::nullopt : std::optional(found->second);
}

namespace {
std::optional<OnFail> parse_on_fail(std::string_view text) {
  if (text == "ignore" || text == "nothing") return OnFail::ignore;
  if (text == "demote") return OnFail::demote;
  if (text == "restart") return OnFail::restart;
  if (text == "block") return OnFail::block;
  if (text == "stop") return OnFail::stop;
  if (text == "standby") return OnFail::standby;
  if (text == "fence") return OnFail::fence;
  return std::nullopt;
}

/// A failed demotion is treated like a failed monitor of the promoted role.
const cib::Operation* promoted_monitor(const Item& item) {
  for (const cib::Operation& operation : item.primitive->operations) {
    const auto role = operation.attributes.find("role");
    if (operation.name == "monitor" && operation.interval != Duration{} && role != operation.attributes.end() &&
        cib::modern_role(role->second) == "Promoted" && operation.attributes.contains("on-fail")) {
      return &operation;
    }
  }
  return nullptr;
}
}  // namespace

OnFail on_fail_of(const Plan& plan, const Item& item, std::string_view operation, Duration interval) {
  const cib::Operation* configured = find_configured(item, operation, interval, true);
  auto text = operation_value(plan, {item, operation, interval, configured}, "on-fail");
  if (!text && operation == "demote")
    text = operation_value(plan, {item, operation, interval, promoted_monitor(item)}, "on-fail");
  std::optional<OnFail> asked = text ? parse_on_fail(*text) : std::nullopt;
  if (asked == OnFail::fence && !plan.options.stonith) asked = operation == "stop" ? OnFail::block : OnFail::stop;
  if (asked == OnFail::demote && operation == "stop") asked.reset();
  if (asked) return *asked;
  if (operation == "stop") return plan.options.stonith ? OnFail::fence : OnFail::block;
  if (operation == "notify") return OnFail::ignore;
  return OnFail::restart;
}

std::string_view to_words(OnFail on_fail) {
  switch (on_fail) {
    case OnFail::ignore:
      return "ignore";
    case OnFail::demote:
      return "demote";
    case OnFail::restart:
      return "restart";
    case OnFail::block:
      return "block";
    case OnFail::stop:
      return "stop";
    case OnFail::standby:
      return "standby";
    case OnFail::fence:
      return "fence";
  }
  return "restart";
}

// Evaluates live migrations. Each half is in the history of another node:
// migrate_to on the source, migrate_from on the target. Until both have
// succeeded, the resource may be active on either node or on both; after that, it must still be stopped on the source.
// Later operations on a node supersede what its half says.

Migrated migrated(const Plan& plan, const Item& item, int node, const OperationResult& result) {
  const Migration migration(plan, item, result, node);
  if (!migration.known()) return {};
  const bool at_source = result.operation == "migrate_to";
  if (!succeeded(result)) return after_failure(migration, at_source, plan.view.can.trust_history);
  return at_source ? after_success(migration, plan.view.can.trust_history) : Migrated{};
}

// Keeps resources from being taken over while they may still be active on an absent node. The leader says which ones
// these are, in attributes of that node (cib/model/lasting.hpp). What may be there counts towards the limits of a
// clone.

void ban_unstopped(Plan& plan) {
  if (std::ranges::all_of(plan.nodes, &PlanNode::online)) return;
  for (Item& item : plan.items) {
    if (item.kind == Kind::clone) {
      reserve_instances(plan, item);
      if (item.promotable) reserve_promotions(plan, item);
    } else if (item.leaf() && clone_of(item) == nullptr) {
      const std::vector<std::string> nodes = absent_with(plan, item, false);
      if (nodes.empty()) continue;
      add_score(plan, item, nowhere, Score::minus_infinity(), why_not_taken_over(nodes, "active"));
      report_wait(plan, item, nodes, "active");
    }
  }
}

}  // namespace systole::scheduler
