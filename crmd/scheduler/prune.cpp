// SPDX-License-Identifier: GPL-2.0-or-later
// Turns the plan into the transition: only actions that are required and possible remain, with everything that the
// executor needs (parameters, CRM_meta_… values, timeout) and the actions that they wait for. The start and end points
// of groups and clones remain if members act. Contradictory constraints would form a cycle that never ends: the edge
// that closes it is dropped and reported as a problem.
#include <fmt/format.h>

#include <algorithm>

#include "common/base/text.hpp"
#include "crmd/scheduler/plan.hpp"

namespace systole::scheduler {

namespace {

using cib::Pairs;

/// A boundary is required if one of its alternatives is required and possible.
void show_points(const Plan& plan) {
  for (const Edge& each : plan.edges) {
    if ((each.flags & edge::one_of) == 0 || !each.first->runnable) continue;
    if (each.first->required()) each.then->optional = false;
  }
}

/// A start or end point remains if members act. Going down begins even if not all members can; a group is down only
/// when all are.
bool stays_whole(const PlanAction& act) {
  if (act.shown_alone) return (act.required() || act.always) && act.runnable && act.item->managed;
  const Task task = beginning(act.task);
  const bool down = task == Task::stop || task == Task::demote;
  const bool group = act.item->kind == Kind::group, all = act.task != task && group;
  bool required = false, any = false;
  for (Item* leaf : leaves(*act.item)) {
    if (all && act.task == Task::started && find_actions(*leaf, task).empty()) return false;
    for (const PlanAction* below : find_actions(*leaf, task)) {
      const bool possible = below->runnable && leaf->managed;
      if (all && act.task == Task::started && !below->runnable) return false;
      if (!below->optional && down && all && !possible) return false;
      required = required || !below->optional;
      any = any || (possible && !below->optional);
    }
  }
  return required && (any || down);
}

}  // namespace

bool stays(const PlanAction& act) {
  if (act.needed > 0) return act.required() && act.runnable;
  if (act.task == Task::boundary) return true;
  if (!act.item->leaf()) return stays_whole(act);
  const bool checks = act.task == Task::monitor || act.task == Task::probe || act.task == Task::cancel;
  if (!act.item->managed && !checks) return false;
  return (act.required() || act.always) && act.runnable;
}

namespace {

std::string operation_name(const PlanAction& act) {
  if (act.task == Task::boundary) return act.shown_name.empty() ? act.name : act.shown_name;
  if (act.pseudo) return fmt::format("{}_{}_0", shown_id(*act.item), to_words(act.task));
  if (act.task == Task::monitor || act.task == Task::cancel) return act.name;
  if (act.task == Task::notify) return "notify";
  return std::string(to_words(act.task));
}

void clone_meta(const Item& item, Pairs& meta) {
  const Item* clone = clone_of(item);
  if (clone == nullptr) return;
  const auto yes_no = [](bool value) { return std::string(value ? "true" : "false"); };
  meta["clone"] = std::to_string(item.instance);
  meta["clone_max"] = std::to_string(clone->clone_max);
  meta["clone_node_max"] = std::to_string(clone->clone_node_max);
  meta["globally_unique"] = yes_no(clone->unique);
  meta["notify"] = yes_no(clone->notify);
  if (!clone->promotable) return;
  for (const char* name : {"promoted_max", "master_max"}) meta[name] = std::to_string(clone->promoted_max);
  for (const char* name : {"promoted_node_max", "master_node_max"})
    meta[name] = std::to_string(clone->promoted_node_max);
}

/// Returns the monitor whose timeout a probe uses: the one with the smallest interval.
const cib::Operation* shortest_monitor(const Item& item) {
  const cib::Operation* best = nullptr;
  for (const cib::Operation& operation : item.primitive->operations) {
    if (operation.name != "monitor" || operation.interval == Duration{}) continue;
    if (best == nullptr || operation.interval < best->interval) best = &operation;
  }
  return best;
}

const cib::Operation* operation_of(const PlanAction& act) {
  if (act.operation != nullptr) return act.operation;
  const cib::Operation* configured = find_operation(*act.item, operation_name(act), act.interval);
  if (configured == nullptr && act.task == Task::probe) return shortest_monitor(*act.item);
  return configured;
}

Pairs meta_of_action(const Plan& plan, const PlanAction& act, const cib::Operation* operation, Duration timeout) {
  Pairs meta = act.extra_meta;
  if (operation != nullptr && act.task != Task::probe) {
    for (const auto& [name, value] : operation->attributes) {
      std::string key = name;
      std::ranges::replace(key, '-', '_');
      meta.insert({key, value});
    }
  }
  meta["timeout"] = std::to_string(to_ms(timeout));
  if (act.operation != nullptr || find_operation(*act.item, operation_name(act), act.interval) != nullptr) {
    meta["name"] = operation_name(act);
  }
  if (act.interval != Duration{}) meta["interval"] = std::to_string(to_ms(act.interval));
  meta["on_node"] = plan.node_name(act.node);
  meta["on_node_uuid"] = plan.nodes[std::size_t(act.node)].id;
  if (act.task == Task::stop && act.item->locked_to == act.node) meta[shutdown_lock_meta] = "true";
  clone_meta(*act.item, meta);
  if (act.task == Task::notify) {
    meta["notify_type"] = act.notify_type;
    meta["notify_operation"] = act.notify_operation;
    meta["notify_key_type"] = act.notify_key_type;
    meta["notify_key_operation"] = act.notify_key_operation;
  }
  return meta;
}

ActionKind kind_of(const PlanAction& act) {
  if (act.pseudo) return ActionKind::pseudo;
  if (act.task == Task::cancel) return ActionKind::cancel;
  if (act.task == Task::clear_failure) return ActionKind::clear_failure;
  if (act.task == Task::forget) return ActionKind::forget;
  return ActionKind::operation;
}

Action to_node_action(const Plan& plan, const PlanAction& act) {
  Action action;
  if (act.task == Task::boundary) {
    action.kind = ActionKind::pseudo;
    action.operation = act.name;
    return action;
  }
  action.kind = act.task == Task::fence ? ActionKind::fence : ActionKind::shutdown;
  action.operation = act.task == Task::fence ? plan.options.stonith_action : to_words(act.task);
  action.node = plan.nodes[std::size_t(act.node)].name;
  action.reason = act.reason;
  action.meta = act.extra_meta;
  return action;
}

Action to_action(const Plan& plan, const PlanAction& act) {
  if (act.item == &plan.cluster) return to_node_action(plan, act);
  Action action;
  action.kind = kind_of(act);
  action.instance = act.item->instance;
  action.operation = operation_name(act);
  action.reason = act.reason;
  if (act.pseudo) {
    action.resource = ResourceId{act.item->id};
    return action;
  }
  action.resource = act.item->named.value.empty() ? act.item->history_id : act.item->named;
  action.interval = act.interval;
  action.node = plan.nodes[std::size_t(act.node)].name;
  action.standard = act.item->primitive->standard;
  action.provider = act.item->primitive->provider;
  action.type = act.item->primitive->type;
  action.expected_rc = act.expected_rc;
  action.probe = act.task == Task::probe;
  action.may_fail = act.task == Task::notify;
  if (action.kind != ActionKind::operation) return action;
  const cib::Operation* operation = operation_of(act);
  action.timeout = timeout_of(plan, {*act.item, action.operation, act.interval, operation});
  action.parameters = parameters_of(plan, *act.item, act.node, nullptr);
  const cib::Operation* own = find_operation(*act.item, action.operation, act.interval);
  action.own = own_parameters_of(plan, own, act.node);
  action.meta = meta_of_action(plan, act, operation, action.timeout);
  action.on_fail = to_words(on_fail_of(plan, *act.item, action.operation, act.interval));
  return action;
}

/// The edges between the remaining actions, without those that would close a cycle.
class Wiring {
 public:
  Wiring(Plan& plan, std::vector<int> ids) : plan_(plan), ids_(std::move(ids)), out_(plan.acts.size()) {}

  std::vector<const Edge*> acyclic() {
    std::vector<const Edge*> kept;
    for (const Edge& each : plan_.edges) {
      if (ids_[each.first->index] < 0 || ids_[each.then->index] < 0) continue;
      if (each.then->required() && !each.then->runnable) continue;
      out_[each.first->index].push_back(&each);
    }
    state_.assign(plan_.acts.size(), 0);
    for (const PlanAction& act : plan_.acts) {
      if (ids_[act.index] >= 0 && state_[act.index] == 0) visit(act.index);
    }
    for (const Edge& each : plan_.edges) {
      if (ids_[each.first->index] >= 0 && ids_[each.then->index] >= 0 && !closing_.contains(&each))
        kept.push_back(&each);
    }
    return kept;
  }

 private:
  void visit(std::size_t at) {
    // Use an explicit stack, because a chain may contain all resources.
    std::vector<std::pair<std::size_t, std::size_t>> stack{{at, 0}};
    state_[at] = 1;
    while (!stack.empty()) {
      auto& [node, next] = stack.back();
      if (next == out_[node].size()) {
        state_[node] = 2;
        stack.pop_back();
        continue;
      }
      const Edge* each = out_[node][next++];
      const std::size_t then = each->then->index;
      if (state_[then] == 1) {
        close(*each);
      } else if (state_[then] == 0) {
        state_[then] = 1;
        stack.emplace_back(then, 0);
      }
    }
  }

  void close(const Edge& each) {
    closing_.insert(&each);
    if ((each.flags & edge::loose) != 0) return;
    plan_.problems.push_back(fmt::format(
        "order constraints contradict each other between {} of {} and {} of {}; the last of them is ignored",
        to_words(each.first->task), each.first->item->id, to_words(each.then->task), each.then->item->id));
  }

  Plan& plan_;
  std::vector<int> ids_;
  std::vector<std::vector<const Edge*>> out_;
  std::vector<int> state_;
  std::set<const Edge*> closing_;
};

void sort_unique(std::vector<int>& ids) {
  std::ranges::sort(ids);
  ids.erase(std::unique(ids.begin(), ids.end()), ids.end());
}

}  // namespace

namespace {

void rank_below(const Item& item, std::vector<int>& ranks, int& next) {
  const auto own = [&] {
    for (auto act = item.acts.rbegin(); act != item.acts.rend(); ++act) ranks[(*act)->index] = next++;
  };
  if (item.kind != Kind::clone) own();
  for (const Item* child : item.children) rank_below(*child, ranks, next);
  if (item.kind == Kind::clone) own();
}

std::vector<int> ranks_of(const Plan& plan) {
  std::vector<int> ranks(plan.acts.size(), -1);
  int next = 0;
  for (const Item* root : plan.roots) rank_below(*root, ranks, next);
  rank_below(plan.cluster, ranks, next);
  return ranks;
}

}  // namespace

Transition prune(Plan& plan) {
  Transition transition;
  show_points(plan);
  const std::vector<int> ranks = ranks_of(plan);
  std::vector<int> ids(plan.acts.size(), -1);
  std::vector<const PlanAction*> kept;
  for (const PlanAction& act : plan.acts)
    if (stays(act)) kept.push_back(&act);
  transition.actions.reserve(kept.size());
  for (const PlanAction* act : kept) {
    Action& action = transition.actions.emplace_back(to_action(plan, *act));
    action.id = ids[act->index] = static_cast<int>(transition.actions.size()) - 1;
    action.rank = ranks[act->index];
  }
  for (const Edge* each : Wiring(plan, ids).acyclic()) {
    Action& then = transition.actions[std::size_t(ids[each->then->index])];
    const bool loose = (each->flags & edge::loose) != 0 || each->first->task == Task::notify;
    (loose ? then.after_any : then.after).push_back(ids[each->first->index]);
  }
  for (Action& action : transition.actions) {
    sort_unique(action.after);
    sort_unique(action.after_any);
  }
  return transition;
}

}  // namespace systole::scheduler
