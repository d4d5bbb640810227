// SPDX-License-Identifier: GPL-2.0-or-later
// Bans resources from nodes on which they failed too often: the fail count on each node is compared with
// migration-threshold, until failure-timeout has passed. Instances of an anonymous clone cannot be told apart, so the
// whole clone is banned. Resources that depend on something unsupported are banned from all nodes.
#include <fmt/format.h>

#include <algorithm>

#include "cib/model/agent_ban.hpp"
#include "crmd/scheduler/plan.hpp"

namespace systole::scheduler {

namespace {

/// Returns the last failure in the agent's words, or "".
std::string reason_of_failure(const cib::NodeState& state, const ResourceId& resource) {
  const auto history = state.history.find(resource);
  if (history == state.history.end()) return {};
  const auto last = history->second.entries.find("last_failure_0");
  if (last == history->second.entries.end() || last->second.exit_reason.empty()) return {};
  return fmt::format("{}: {}", last->second.operation, last->second.exit_reason);
}

/// A fail count of INFINITY is not a number of failures: the cluster does not try again.
std::string why_banned(const Plan& plan, const Item& item, int node) {
  const std::string& id = item.history_id.value;
  const cib::NodeState& state = *plan.nodes[std::size_t(node)].state;
  const Score count = cib::counted_failures(state, item.history_id);
  std::string why =
      count.points < item.migration_threshold
          ? fmt::format("the agent keeps {} off {} for a moment, for a restart or a takeover", id, plan.node_name(node))
      : count.points >= Score::inf
          ? fmt::format("{} failed on {}; it will not start there again until you run 'systole cleanup {}'", id,
                        plan.node_name(node), id)
          : fmt::format("{} failed {} times on {} (migration-threshold {})", id, to_string(count), plan.node_name(node),
                        item.migration_threshold);
  if (const std::string reason = reason_of_failure(state, item.history_id); count.points > 0 && !reason.empty())
    why += fmt::format("; last failure: {}", reason);
  return why;
}

void ban(Plan& plan, Item& item, int node) {
  Item* clone = clone_of(item);
  Item& target = clone != nullptr && !clone->unique ? *clone : item;
  const std::string why = why_banned(plan, item, node);
  for (const Note& note : target.notes) {
    if (note.node == node && note.why == why) return;  // already noted for another instance
  }
  add_score(plan, target, node, Score::minus_infinity(), why);
}

/// Checks all instances with this history. In Pacemaker, the others do not know about it, and ban the clone.
bool is_cleared(const Plan& plan, const Item& item, int node) {
  if (!plan.view.can.avoid_churn) return item.cleared_on.contains(node);
  return std::ranges::any_of(with_history(plan, item.history_id),
                             [&](const Item* other) { return other->cleared_on.contains(node); });
}

/// A database's agent steps aside for another instance. If none is left, the ban would only prolong the outage.
bool is_banned_in_vain(const Plan& plan, const Item& item, const cib::NodeState& state) {
  if (!is_database(plan, item) || cib::counted_failures(state, item.history_id).points >= item.migration_threshold)
    return false;
  const auto is_usable = [&](int node) { return plan.nodes[std::size_t(node)].can_run(); };
  return std::ranges::none_of(with_history(plan, item.history_id), [&](const Item* instance) {
    return std::ranges::any_of(instance->running_on, is_usable);
  });
}

void count_failures(Plan& plan, Item& item, int node) {
  const cib::NodeState* state = plan.nodes[std::size_t(node)].state;
  if (state == nullptr) return;
  const Score raw = cib::fail_count(*state, item.history_id);
  if (raw.points <= 0) return;
  const Score count = effective_fail_count(plan, item, node);
  const std::int64_t last = cib::last_failure(*state, item.history_id);
  if (is_cleared(plan, item, node)) return;
  if (count.points == 0) {  // expired, with no entry left in the history
    if (plan.view.can.trust_history) item.cleared_on.try_emplace(node, failures_are_over(item));
    return;
  }
  // A failure that is older already awaits its recovery, after which the leader decides again anyway.
  if (item.failure_timeout_s > 0 && last + item.failure_timeout_s > plan.view.epoch_s && last > 0)
    recheck(plan, last + item.failure_timeout_s);
  if (item.migration_threshold == 0 || item.failure_ignored) return;
  if (count.points >= item.migration_threshold && !is_banned_in_vain(plan, item, *state)) ban(plan, item, node);
}

}  // namespace

void recheck(Plan& plan, std::int64_t when) {
  if (!plan.recheck_at || when < *plan.recheck_at) plan.recheck_at = when;
}

void ban_after_failures(Plan& plan) {
  for (Item& item : plan.items) {
    const Item* clone = clone_of(item);
    // Instance 0 counts for all. In Pacemaker, each one counts for itself.
    const bool shares = plan.view.can.avoid_churn && clone != nullptr && !clone->unique && item.instance != 0;
    if (!item.leaf() || item.orphan || shares) continue;
    for (std::size_t node = 0; node < plan.nodes.size(); ++node) count_failures(plan, item, int(node));
  }
}

void ban_unsupported(Plan& plan) {
  const auto refuse = [&](Item& item, std::string_view what) {
    const std::string why = fmt::format("it depends on {}, which Systole does not support", what);
    add_score(plan, item, nowhere, Score::minus_infinity(), why);
    if (item.instance <= 0) plan.problems.push_back(fmt::format("{} must not run: {}", item.id, why));
  };
  for (const auto& [id, what] : plan.configuration.refused)
    if (Item* const item = find_item(plan, id.value)) refuse(*item, what);
  const auto may_ban = [](const cib::Location& location) {
    return std::ranges::any_of(location.rules, [](const cib::Rule& rule) {
      return !rule.unsupported.empty() && rule.score == Score::minus_infinity();
    });
  };
  if (std::ranges::any_of(plan.configuration.locations, may_ban))
    for (const cib::Location& location : locations_of(plan))
      if (Item* const item = may_ban(location) ? find_item(plan, location.resource.value) : nullptr)
        refuse(*item, "a part of rsc_location " + location.id);
}

}  // namespace systole::scheduler
