// SPDX-License-Identifier: GPL-2.0-or-later
// Creates and finds actions and edges, and determines the state of a group's or clone's action. Such an action is only
// a point in the order; whether it happens, and whether it can, depends on the members.
#include <fmt/format.h>

#include <algorithm>

#include "crmd/scheduler/plan.hpp"

namespace systole::scheduler {

std::string_view to_words(Task task) {
  switch (task) {
    case Task::start:
      return "start";
    case Task::started:
      return "running";
    case Task::stop:
      return "stop";
    case Task::stopped:
      return "stopped";
    case Task::promote:
      return "promote";
    case Task::promoted:
      return "promoted";
    case Task::demote:
      return "demote";
    case Task::demoted:
      return "demoted";
    case Task::monitor:
    case Task::probe:
      return "monitor";
    case Task::cancel:
      return "cancel";
    case Task::reload:
      return "reload-agent";
    case Task::migrate_to:
      return "migrate_to";
    case Task::migrate_from:
      return "migrate_from";
    case Task::clear_failure:
      return "clear_failure";
    case Task::forget:
      return "delete";
    case Task::shutdown:
      return "do_shutdown";
    case Task::fence:
      return "stonith";
    case Task::notify:
      return "notify";
    case Task::boundary:
      return "boundary";
  }
  return "";
}

namespace {
constexpr std::pair<Task, Task> ends[] = {{Task::start, Task::started},
                                          {Task::stop, Task::stopped},
                                          {Task::promote, Task::promoted},
                                          {Task::demote, Task::demoted}};
}  // namespace

Task completion(Task task) {
  for (const auto& [begin, end] : ends) {
    if (task == begin) return end;
  }
  return task;
}

Task beginning(Task task) {
  for (const auto& [begin, end] : ends) {
    if (task == end) return begin;
  }
  return task;
}

Task opposite(Task task) {
  if (task == Task::start) return Task::stop;
  if (task == Task::stop) return Task::start;
  if (task == Task::promote) return Task::demote;
  if (task == Task::demote) return Task::promote;
  return task;
}

namespace {
/// An unclean node that is still online is tried, and fenced if necessary.
bool reachable(const PlanNode& node) {
  return node.online && !node.pending;
}

bool quorum_forbids(const Plan& plan, const Item& item, Task task) {
  if (plan.view.quorate || (task != Task::start && task != Task::promote)) return false;
  const std::string& policy = plan.options.no_quorum_policy;
  if (policy == "ignore" || policy == "suicide" || needs_of(plan, item) == Needs::nothing) return false;
  if (policy == "demote") return item.role < Role::unpromoted;
  if (policy == "freeze") return item.role == Role::stopped || item.next() > item.role;
  return true;
}
}  // namespace

void put_on(const Plan& plan, PlanAction& act, int node) {
  act.node = node;
  if (act.pseudo) return;
  act.runnable = node != nowhere && reachable(plan.nodes[std::size_t(node)]);
  // Pacemaker gives no cause for resources that need nothing from the cluster.
  if (node != nowhere && act.task == Task::start && needs_of(plan, *act.item) == Needs::nothing) act.cause.clear();
  if (!quorum_forbids(plan, *act.item, act.task)) return;
  act.runnable = false;
  act.reason = fmt::format("no quorum, and no-quorum-policy={}", plan.options.no_quorum_policy);
  if (act.task == Task::start) act.cause = plan.options.no_quorum_policy == "freeze" ? "quorum freeze" : "no quorum";
}

PlanAction& add_action(Plan& plan, Item& item, Task task, int node, bool optional, std::string reason) {
  PlanAction& act = plan.acts.emplace_back();
  act.index = plan.acts.size() - 1;
  act.item = &item;
  act.task = task;
  act.optional = optional;
  act.pseudo = !item.leaf() || task == Task::boundary;
  act.reason = std::move(reason);
  const bool changes = task == Task::start || task == Task::stop || task == Task::promote || task == Task::demote ||
                       task == Task::forget;
  if (changes && item.leaf() && !item.managed) act.optional = true;
  put_on(plan, act, node);
  act.shown_alone = !item.leaf() && !plan.view.can.omit_empty_steps;
  item.acts.push_back(&act);
  return act;
}

void add_probe_edges(Plan& plan, const Item& first, PlanAction& then) {
  if (&first == then.item) return;
  for (PlanAction* probe : find_actions(first, Task::probe)) add_edge(plan, *probe, then, edge::order);
}

PlanAction& add_unplaced(Plan& plan, Item& item, Task task) {
  PlanAction* known = find_action(item, task, nowhere);
  PlanAction& act = known != nullptr ? *known : add_action(plan, item, task, nowhere, true, "");
  for (PlanAction* stop : task == Task::start ? find_actions(item, Task::stop) : std::vector<PlanAction*>{}) {
    add_edge(plan, *stop, act, edge::restart | edge::implies_then);
    if (stop->required()) require(act, stop->reason);
  }
  if (item.parent == nullptr) return act;
  if (PlanAction* begin = find_action(*item.parent, task, nowhere)) add_edge(plan, *begin, act, edge::order);
  if (PlanAction* end = find_action(*item.parent, completion(task), nowhere)) add_edge(plan, act, *end, edge::order);
  return act;
}

PlanAction* find_action(const Item& item, Task task, int node) {
  for (PlanAction* act : item.acts) {
    if (act->task == task && (node == nowhere || act->node == node)) return act;
  }
  return nullptr;
}

std::vector<PlanAction*> find_actions(const Item& item, Task task) {
  std::vector<PlanAction*> found;
  std::ranges::copy_if(item.acts, std::back_inserter(found), [&](const PlanAction* act) { return act->task == task; });
  return found;
}

void require(PlanAction& act, const std::string& reason) {
  if (!act.optional) return;
  act.optional = false;
  if (act.reason.empty()) act.reason = reason;
}

void add_edge(Plan& plan, PlanAction& first, PlanAction& then, Flags flags) {
  if (&first != &then) plan.edges.push_back({&first, &then, flags});
}

namespace {
ActState check_group(PlanAction& act, int node) {
  const Task task = beginning(act.task);
  ActState state{.optional = true, .runnable = true};
  for (Item* member : act.item->children) {
    const PlanAction* below = find_action(*member, task, node);
    if (below == nullptr) {
      // A member that will not start or be promoted blocks the end of the group's action, not the beginning.
      if (task == Task::stop || task == Task::demote) continue;
      const bool elsewhere = find_action(*member, task, nowhere) != nullptr;
      if (elsewhere || task != act.task) state.runnable = false;
      if (!elsewhere && task != act.task) act.runnable = false;
      continue;
    }
    if (!below->optional) state.optional = act.optional = false;
    if (task != act.task && !below->runnable) state.runnable = act.runnable = false;
  }
  return state;
}

ActState check_clone(PlanAction& act, int node) {
  ActState state{.optional = true, .runnable = false};
  for (Item* child : act.item->children) {
    PlanAction* below =
        find_action(*child, child->leaf() ? beginning(act.task) : act.task, child->leaf() ? node : nowhere);
    if (below == nullptr) continue;
    const ActState each = inspect(*below, node);
    if (!each.optional) state.optional = act.optional = false;
    state.runnable = state.runnable || each.runnable;
  }
  if (!state.runnable && node == nowhere) act.runnable = false;
  return state;
}

}  // namespace

ActState inspect(PlanAction& act, int node) {
  if (act.item->kind == Kind::clone) return check_clone(act, node);
  if (act.item->kind == Kind::group) return check_group(act, node);
  return {.optional = act.optional, .runnable = act.runnable};
}

}  // namespace systole::scheduler
