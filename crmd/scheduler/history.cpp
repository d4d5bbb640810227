// SPDX-License-Identifier: GPL-2.0-or-later
// Compares the nodes' histories with the current configuration. Monitors that are no longer needed are cancelled. A
// resource with old parameters gets the current ones, by a restart or, if its agent can, a reload. The history of a
// resource that was deleted or has another agent is cleared.
#include <fmt/format.h>

#include <algorithm>

#include "crmd/scheduler/plan.hpp"

namespace systole::scheduler {

namespace {

bool active_on(const Item& item, int node) {
  return std::ranges::find(item.running_on, node) != item.running_on.end();
}

bool agent_changed(const Item& item, const cib::ResourceHistory& history) {
  const cib::Primitive& now = *item.primitive;
  return history.standard != now.standard || history.provider != now.provider || history.type != now.type;
}

void forget(Plan& plan, Item& item, int node, const std::string& why) {
  const PlanNode& facts = plan.nodes[std::size_t(node)];
  if (plan.view.can.trust_history || item.failed || facts.unclean || !facts.online) return;
  add_action(plan, item, Task::forget, node, false, why).runnable = true;
}

/// The valid entries of a history, in order: those since the last start, or since the last stop if that was later.
/// Without a start, an entry that shows the resource active counts as one.
struct Valid {
  std::vector<const cib::OperationResult*> entries;
  bool stopped = false;
};

Valid still_valid(const cib::ResourceHistory& history) {
  Valid valid{.entries = cib::in_order(history)};
  std::ptrdiff_t start = -1, stop = -1, seen_active = -1, changed_role = -1;
  for (std::ptrdiff_t at = 0; at < std::ssize(valid.entries); ++at) {
    const cib::OperationResult& entry = *valid.entries[std::size_t(at)];
    const bool active = entry.rc == int(OcfCode::ok) || entry.rc == int(OcfCode::promoted);
    if (entry.operation == "stop" && entry.status == cib::OpStatus::done) {
      stop = at;
    } else if (entry.operation == "start" || entry.operation == "migrate_from") {
      start = at;
    } else if (entry.operation == "monitor" && seen_active <= stop && active) {
      seen_active = at;
    } else if (entry.operation == "promote" || entry.operation == "demote") {
      changed_role = at;
    }
  }
  if (start < 0) start = changed_role >= 0 ? changed_role : seen_active;
  valid.stopped = start < stop;
  const std::ptrdiff_t first = valid.stopped ? stop + 1 : std::max<std::ptrdiff_t>(start, 0);
  valid.entries.erase(valid.entries.begin(), valid.entries.begin() + first);
  return valid;
}

void reload(Plan& plan, Item& item, int node) {
  if (!item.managed || item.failed) return;
  // It may have started with either definition, so it needs a restart.
  if (item.start_pending)
    return require(add_action(plan, item, Task::stop, node, false, "its definition has changed"), "");
  if (find_action(item, Task::reload, node) == nullptr)
    add_action(plan, item, Task::reload, node, false, "its definition has changed");
}

/// Returns true if the parameters have changed.
bool renew(Plan& plan, Item& item, int node, const cib::OperationResult& entry) {
  const Changed changed = changed_since(plan, item, node, entry);
  switch (changed) {
    case Changed::no:
      break;
    case Changed::needs_restart:
      item.redefined = true;
      if (find_action(item, Task::start, nowhere) == nullptr)
        add_action(plan, item, Task::start, nowhere, true, "").cause = "resource definition change";
      break;
    case Changed::needs_reload:
      reload(plan, item, node);
      break;
    case Changed::needs_recurring:
      recurring_action(plan, item, node, entry.operation, entry.interval).again = true;
      break;
  }
  return changed != Changed::no;
}

/// A failure with another definition says nothing about the current one.
void forgive(Plan& plan, Item& item, int node) {
  if (effective_fail_count(plan, item, node).points == 0 || find_action(item, Task::clear_failure, node) != nullptr)
    return;
  add_action(plan, item, Task::clear_failure, node, false, "its definition has changed");
}

void check_entry(Plan& plan, const Seen& seen, const cib::OperationResult& entry) {
  Item& item = *seen.item;
  const bool recurring = entry.interval != Duration{};
  const bool quiet = item.maintenance || plan.nodes[std::size_t(seen.node)].maintenance;
  if (recurring && quiet) {
    cancelling_action(plan, item, seen.node, entry.operation, entry.interval, "maintenance");
  } else if (recurring && find_operation(item, entry.operation, entry.interval) == nullptr) {
    if (plan.options.stop_orphan_actions)
      cancelling_action(plan, item, seen.node, entry.operation, entry.interval, "it is no longer configured");
    forgive(plan, item, seen.node);
  } else if (renew(plan, item, seen.node, entry)) {
    forgive(plan, item, seen.node);
  }
}

void check_entries(Plan& plan, const Seen& seen) {
  const auto failure = seen.history->entries.find("last_failure_0");
  const Valid valid = still_valid(*seen.history);
  // For an instance, there may be a second history with an old number, under which nothing runs.
  if (valid.stopped || cib::shows_inactive(*seen.history)) return;
  for (const cib::OperationResult* entry : valid.entries) {
    // Another entry shows the current state of a recurring operation; its failure remains here.
    const bool is_failure = failure != seen.history->entries.end() && entry == &failure->second;
    if (!plan.view.can.trust_history || !is_failure || entry->interval == Duration{}) check_entry(plan, seen, *entry);
  }
}

void check(Plan& plan, const Seen& seen) {
  Item& item = *seen.item;
  if (item.orphan) {
    const Item* clone = clone_of(item);
    if (clone == nullptr || clone->unique) forget(plan, item, seen.node, "it is no longer in the configuration");
    return;
  }
  const bool active = active_on(item, seen.node), changed = agent_changed(item, *seen.history);
  if (changed && active && find_action(item, Task::stop, seen.node) == nullptr)
    add_action(plan, item, Task::stop, seen.node, true, "");
  if (changed) forget(plan, item, seen.node, "its agent has changed");
  if (!active) return;
  item.agent_changed = item.agent_changed || changed;
  check_entries(plan, seen);
}

/// Clears the history of a surplus instance if its number belongs to another instance, which would take it for its own.
void check_namesake(Plan& plan, const Seen& seen) {
  if (plan.view.can.trust_history || seen.id == seen.item->history_id) return;
  for (Item& item : plan.items) {
    if (!item.leaf() || &item == seen.item || item.orphan || item.id != seen.id.value) continue;
    if (!active_on(item, seen.node) && agent_changed(item, *seen.history))
      forget(plan, item, seen.node, "its agent has changed");
  }
}

}  // namespace

Recurring recurs(const Plan& plan, const Item& item, int node, const cib::Operation& operation) {
  const PlanNode& facts = plan.nodes[std::size_t(node)];
  if (facts.state == nullptr || !facts.online) return Recurring::no;
  const auto history = facts.state->history.find(history_on(item, node));
  if (history == facts.state->history.end()) return Recurring::no;
  auto found = history->second.entries.find(fmt::format("{}_{}", operation.name, to_ms(operation.interval)));
  if (!plan.view.can.trust_history && found == history->second.entries.end())
    found = history->second.entries.find("last_failure_0");
  if (found == history->second.entries.end() || found->second.interval != operation.interval ||
      found->second.operation != operation.name)
    return Recurring::no;
  const cib::OperationResult& entry = found->second;
  const Valid valid = still_valid(history->second);
  if (entry.pending() || std::ranges::find(valid.entries, &entry) == valid.entries.end()) return Recurring::no;
  const bool answered = entry.status == cib::OpStatus::done || entry.status == cib::OpStatus::error;
  const bool sound = !entry.failed() || (answered && entry.rc == entry.expected_rc);
  return sound ? Recurring::runs : Recurring::failed;
}

namespace {

/// Creates the actions that a history may need. They come first among those of a resource, whatever requests them
/// later.
void remember(Plan& plan, const Seen& seen) {
  Item& item = *seen.item;
  if (!plan.nodes[std::size_t(seen.node)].online) return;
  for (const cib::OperationResult* entry : still_valid(*seen.history).entries)
    if (entry->interval != Duration{} && !entry->pending())
      recurring_action(plan, item, seen.node, entry->operation, entry->interval);
  const auto recovery = item.recovered_by.find(seen.node);
  if (recovery != item.recovered_by.end() && find_action(item, recovery->second, seen.node) == nullptr)
    add_action(plan, item, recovery->second, seen.node, true, "");
}

}  // namespace

PlanAction* find_recurring(const Item& item, int node, const std::string& name, Duration interval) {
  for (PlanAction* act : item.acts)
    if (act->task == Task::monitor && act->node == node && act->name == name && act->interval == interval) return act;
  return nullptr;
}

PlanAction& recurring_action(Plan& plan, Item& item, int node, const std::string& name, Duration interval) {
  if (PlanAction* known = find_recurring(item, node, name, interval)) return *known;
  PlanAction& act = add_action(plan, item, Task::monitor, node, true, "");
  act.name = name;
  act.interval = interval;
  return act;
}

PlanAction& cancelling_action(Plan& plan, Item& item, int node, const std::string& name, Duration interval,
                              const std::string& why) {
  for (PlanAction* known : item.acts)  // another entry of the same operation requested it
    if (known->task == Task::cancel && known->node == node && known->name == name && known->interval == interval)
      return *known;
  PlanAction& act = recurring_action(plan, item, node, name, interval);
  act.task = Task::cancel;
  act.optional = false;
  act.reason = why;
  return act;
}

void check_histories(Plan& plan) {
  for (Item& item : plan.items)
    for (const auto& [node, why] : item.cleared_on)
      if (plan.nodes[std::size_t(node)].online) add_action(plan, item, Task::clear_failure, node, false, why);
  for (const Seen& seen : plan.histories) remember(plan, seen);
  std::vector<const Seen*> by_node;
  for (const Seen& seen : plan.histories) by_node.push_back(&seen);
  std::ranges::stable_sort(by_node, {}, &Seen::node);
  for (const Seen* seen : by_node) {
    const PlanNode& node = plan.nodes[std::size_t(seen->node)];
    const bool rests = node.online && node.standby && plan.options.maintenance && plan.view.can.manage_nodes;
    if (!node.can_run() && !node.maintenance && !rests) continue;
    check(plan, *seen);
    check_namesake(plan, *seen);
  }
}

}  // namespace systole::scheduler
