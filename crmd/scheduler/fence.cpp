// SPDX-License-Identifier: GPL-2.0-or-later
// Creates the actions for whole nodes: an unclean node is fenced, and a leaving one shuts down after everything on it
// has stopped. Fencing also stops the resources on the node: their stops remain as pseudo actions after it, and
// resources that require fencing start after it, too.

#include <algorithm>

#include "crmd/scheduler/plan.hpp"

namespace systole::scheduler {

namespace {

bool needs_fencing(const Plan& plan, const Item& item) {
  return needs_of(plan, item) == Needs::fencing;
}

/// Until the node has answered, anything may run on it.
bool might_be_there(const Item& item, int node) {
  return item.weights[std::size_t(node)].present && !item.known_on.contains(node);
}

void hold_starts(Plan& plan, Item& item, PlanAction& fence) {
  for (const Task task : {Task::start, Task::promote}) {
    for (PlanAction* act : find_actions(item, task)) {
      if (needs_fencing(plan, item)) {
        add_edge(plan, fence, *act, edge::order);
      } else if (task == Task::start && needs_of(plan, item) == Needs::quorum && might_be_there(item, fence.node)) {
        add_edge(plan, fence, *act, edge::needs_first);
      }
    }
  }
}

void imply(Plan& plan, Item& item, PlanAction& act, PlanAction& fence) {
  act.pseudo = act.runnable = true;
  if (needs_fencing(plan, item)) add_edge(plan, fence, act, edge::order);
}

void imply_stops(Plan& plan, Item& item, PlanAction& fence) {
  const PlanNode& node = plan.nodes[std::size_t(fence.node)];
  for (PlanAction* stop : find_actions(item, Task::stop)) {
    if (stop->node != fence.node) continue;
    imply(plan, item, *stop, fence);
    Item& top = top_of(item);
    PlanAction* whole = &top == &item ? nullptr : find_action(top, Task::stop, nowhere);
    if (whole != nullptr && needs_fencing(plan, item)) add_edge(plan, fence, *whole, edge::order);
  }
  for (PlanAction* demote : find_actions(item, Task::demote))
    if (demote->node == fence.node && (!node.online || node.unclean || item.failed)) imply(plan, item, *demote, fence);
}

PlanAction& add_node_action(Plan& plan, Task task, int node, std::string reason) {
  PlanAction& act = add_action(plan, plan.cluster, task, node, false, std::move(reason));
  act.runnable = true;
  return act;
}

/// priority-fencing-delay protects the node with the most important resources. A promoted instance counts one more.
void set_priority_delay(const Plan& plan, PlanAction& fence) {
  const auto delay = cib::property(plan.configuration, "priority-fencing-delay");
  if (!delay || parse_duration(*delay).value_or(Duration{}) <= Duration{}) return;
  std::vector<std::int64_t> sums(plan.nodes.size());
  for (const Item& item : plan.items)
    for (const int node : item.running_on)
      if (item.leaf() && item.priority.points != 0)
        sums[std::size_t(node)] += item.priority.points + (item.role == Role::promoted ? 1 : 0);
  const auto [least, most] = std::ranges::minmax(sums);
  if (least != most) fence.extra_meta["priority_fencing_delay"] = sums[std::size_t(fence.node)] == most ? *delay : "0";
}

PlanAction& fence(Plan& plan, int node) {
  PlanAction& act = add_node_action(plan, Task::fence, node, plan.nodes[std::size_t(node)].fence_why);
  set_priority_delay(plan, act);
  for (Item& item : plan.items) {
    if (!item.leaf() || !item.managed) continue;
    hold_starts(plan, item, act);
    imply_stops(plan, item, act);
  }
  return act;
}

PlanAction& shut_down(Plan& plan, int node) {
  PlanAction& act = add_node_action(plan, Task::shutdown, node, "shutdown was requested");
  for (Item& item : plan.items) {
    if (!item.leaf() || item.maintenance || plan.nodes[std::size_t(node)].maintenance) continue;
    if (!item.managed && !item.blocked) continue;
    for (PlanAction* stop : find_actions(item, Task::stop)) {
      if (stop->node != node) continue;
      stop->optional = false;
      add_edge(plan, *stop, act, edge::needs_first);
    }
  }
  return act;
}

}  // namespace

bool can_fence(const Plan& plan, const PlanNode& node) {
  const Options& options = plan.options;
  if (!options.stonith || !options.have_stonith_device) return false;
  return plan.view.quorate || options.no_quorum_policy == "ignore" || node.online;
}

void create_node_actions(Plan& plan) {
  const bool any_managed =
      std::ranges::any_of(plan.items, [](const Item& item) { return item.leaf() && item.managed; });
  std::vector<PlanAction*> fencing, leaving;
  PlanAction* of_dc = nullptr;
  for (std::size_t node = 0; node < plan.nodes.size(); ++node) {
    const PlanNode& facts = plan.nodes[node];
    const bool is_dc = facts.name == plan.view.dc;
    if (any_managed && facts.unclean && can_fence(plan, facts)) {
      PlanAction& act = fence(plan, int(node));
      if (is_dc) {
        of_dc = &act;
        continue;
      }
      if (!plan.options.concurrent_fencing && !fencing.empty()) add_edge(plan, *fencing.back(), act, edge::order);
      fencing.push_back(&act);
    } else if (facts.online && facts.leaving && !plan.view.can.manage_nodes) {
      PlanAction& act = shut_down(plan, int(node));
      if (is_dc) {
        of_dc = &act;
      } else {
        leaving.push_back(&act);
      }
    }
  }
  if (of_dc == nullptr) return;  // the leader comes last
  if (of_dc->task == Task::shutdown)
    for (PlanAction* act : leaving) add_edge(plan, *act, *of_dc, edge::order);
  for (PlanAction* act : fencing)
    if (plan.options.concurrent_fencing || act == fencing.back()) add_edge(plan, *act, *of_dc, edge::order);
}

}  // namespace systole::scheduler
