// SPDX-License-Identifier: GPL-2.0-or-later
// Creates the actions that lead each resource from its current state to the planned one. Unnecessary ones are created,
// too, as optional, because an ordering constraint may need them: a running resource has an optional stop and start,
// its restart.
#include <fmt/format.h>

#include <algorithm>

#include "crmd/scheduler/explain.hpp"
#include "crmd/scheduler/plan.hpp"

namespace systole::scheduler {

namespace {

struct Change {
  bool need_stop = false, need_promote = false;
  bool need_start = false;  // the start is required, and with it the stop before it
  std::string why_down, why_up;
};

int current_node(const Plan& plan, const Item& item) {
  for (const int node : item.running_on) {
    const PlanNode& facts = plan.nodes[std::size_t(node)];
    if (facts.online && !facts.unclean) return node;
  }
  return item.running_on.empty() ? nowhere : item.running_on.front();
}

/// Returns on how many nodes the item counts as active; more than one is too many.
std::ptrdiff_t active_count(const Plan& plan, const Item& item) {
  if (needs_of(plan, item) == Needs::fencing) return std::ssize(item.running_on);
  return std::ranges::count_if(item.running_on, [&](int node) {
    const PlanNode& facts = plan.nodes[std::size_t(node)];
    return facts.online && !facts.unclean;
  });
}

/// An impossible start is not made required: it only blocks what depends on it.
PlanAction& ask(Plan& plan, Item& item, Task task, int node, bool optional, const std::string& reason) {
  PlanAction* act = find_action(item, task, node);
  if (act == nullptr) {
    act = find_action(item, task, nowhere);
    if (act != nullptr && act->node == nowhere) {
      put_on(plan, *act, node);
    } else {
      act = &add_action(plan, item, task, node, true, "");
    }
  }
  if (!optional && item.managed && (task != Task::start || act->runnable)) require(*act, reason);
  return *act;
}

bool is_moving(const Plan& plan, const Item& item) {
  const int here = current_node(plan, item);
  return here != nowhere && item.allocated != nowhere && here != item.allocated && item.next() >= Role::started;
}

Change change_of(Plan& plan, Item& item) {
  Change change;
  change.why_down = why_leave(plan, item);
  change.why_up = why_come(plan, item);
  change.need_stop = is_moving(plan, item);
  if (active_count(plan, item) > 1 && item.multiple_active != "stop_only" && item.multiple_active != "block") {
    change.need_stop = true;
    change.why_down = change.why_up = "it is active on more than one node";
    item.stop_unexpected = item.multiple_active == "stop_unexpected";
  }
  if (is_moving(plan, item)) return change;
  change.need_start = item.redefined;
  if (item.failed) {
    change.need_stop = change.need_stop || !item.demote_on_fail;
    change.need_promote = item.demote_on_fail && item.next() == Role::promoted;
    change.why_down = change.why_up = fmt::format("recovery: {}", item.failure);
  } else if (item.agent_changed) {
    change.need_stop = true;
    change.why_down = change.why_up = "its agent has changed";
  } else if (item.redefined) {
    change.why_down = change.why_up = "its definition has changed";
  } else if (item.blocked) {
    change.need_stop = true;
  }
  return change;
}

/// Returns true for the node on which an item stays that is active on several (multiple-active=stop_unexpected).
bool is_expected(const Item& item, int node) {
  return item.stop_unexpected && item.next() > Role::stopped && node == item.allocated;
}

void stop_all(Plan& plan, Item& item, bool optional, const std::string& why) {
  for (const int node : item.running_on) {
    if (is_expected(item, node)) continue;
    PlanAction& stop = ask(plan, item, Task::stop, node, optional, why);
    if (item.allocated == nowhere) stop.cause = "node availability";
    if (item.stop_unexpected) stop.cause = "being multiply active";
    if (!item.managed) stop.runnable = false;
  }
}

void demote_all(Plan& plan, Item& item, bool optional, const std::string& why) {
  for (const int node : item.running_on) ask(plan, item, Task::demote, node, optional, why);
}

/// A restart leads down to the stop and up again to the current role. Its actions are optional if it is not needed.
void restart(Plan& plan, Item& item, const Change& change) {
  if (item.role == Role::stopped) return;
  const bool again = change.need_stop || change.need_promote || change.need_start;
  if (item.role == Role::promoted) demote_all(plan, item, !again, change.why_down);
  stop_all(plan, item, !change.need_stop, change.why_down);
  if (item.role > item.next() || item.blocked || item.allocated == nowhere) return;
  PlanAction& start =
      ask(plan, item, Task::start, item.allocated, !change.need_stop && !change.need_start, change.why_up);
  start.pseudo = is_expected(item, item.allocated);
  if (item.role == Role::promoted) ask(plan, item, Task::promote, item.allocated, !again, why_role(plan, item));
}

void change_role(Plan& plan, Item& item, const Change& change) {
  const Role next = item.next();
  if (item.role == Role::promoted && next != Role::promoted)
    demote_all(plan, item, false, next == Role::stopped ? change.why_down : why_role(plan, item));
  if (item.role != Role::stopped && next == Role::stopped) stop_all(plan, item, false, change.why_down);
  if (item.allocated == nowhere) return;
  if (item.role == Role::stopped && next != Role::stopped)
    ask(plan, item, Task::start, item.allocated, false, change.why_up);
  if (item.role != Role::promoted && next == Role::promoted)
    ask(plan, item, Task::promote, item.allocated, false, why_role(plan, item));
  // If a stop turns out to be necessary later, this start brings the resource up again. It is required after a change
  // of parameters, and repeats a start that was in progress.
  if (next == Role::stopped || item.blocked) return;
  PlanAction& start = ask(plan, item, Task::start, item.allocated, !change.need_start, change.why_up);
  if (item.start_pending && item.managed && start.optional)
    start.always = true, start.reason = "a start was in progress";
}

/// The actions of an unmanaged resource do not affect others. One that is unmanaged only for lack of a fencing device
/// is treated as managed.
void own_edges(Plan& plan, Item& item) {
  if (!item.managed && (!plan.options.stonith || plan.options.have_stonith_device)) return;
  for (PlanAction* stop : find_actions(item, Task::stop)) {
    const Flags flags = stop->aside ? edge::restart : edge::restart | edge::implies_then;
    for (PlanAction* start : find_actions(item, Task::start)) add_edge(plan, *stop, *start, flags);
    if (PlanAction* demote = find_action(item, Task::demote, stop->node))
      add_edge(plan, *demote, *stop, edge::demote_first);
  }
  PlanAction* promote = find_action(item, Task::promote, nowhere);
  if (promote == nullptr) return;
  for (PlanAction* start : find_actions(item, Task::start)) {
    add_edge(plan, *start, *promote, edge::needs_first | edge::implies_then);
  }
  const bool member = item.parent != nullptr && item.parent->kind == Kind::group;  // the group has this edge as a whole
  for (PlanAction* demote : member ? std::vector<PlanAction*>{} : find_actions(item, Task::demote))
    add_edge(plan, *demote, *promote, edge::order);
}

void clear_failures(Plan& plan, Item& item) {
  for (std::size_t node = 0; item.orphan && item.parent == nullptr && node < plan.nodes.size(); ++node) {
    if (!item.managed || !plan.nodes[node].online || effective_fail_count(plan, item, int(node)).points <= 0) continue;
    PlanAction& act =
        add_action(plan, item, Task::clear_failure, int(node), false, "it is no longer in the configuration");
    for (PlanAction* stop : find_actions(item, Task::stop)) add_edge(plan, act, *stop, edge::order);
  }
}

/// Makes cancelling and forgetting wait for a stop, and a start wait for forgetting.
void history_edges(Plan& plan, Item& item, const std::vector<PlanAction*>& cancels) {
  for (PlanAction* stop : find_actions(item, Task::stop)) {
    for (PlanAction* act : cancels) add_edge(plan, *stop, *act, edge::order);
    for (PlanAction* act : find_actions(item, Task::forget)) add_edge(plan, *stop, *act, edge::order);
  }
  for (PlanAction* forgotten : find_actions(item, Task::forget))
    for (PlanAction* start : find_actions(item, Task::start))
      if (plan.nodes[std::size_t(forgotten->node)].online) add_edge(plan, *forgotten, *start, edge::order);
}

/// Without quorum, no-quorum-policy=demote demotes a promoted resource but leaves it on its node, so this comes last.
void give_up_role(const Plan& plan, Item& item) {
  if (plan.view.quorate || plan.options.no_quorum_policy != "demote" || needs_of(plan, item) == Needs::nothing) return;
  if (item.role < Role::unpromoted || item.next() != Role::promoted) return;
  item.next_role = Role::unpromoted;
  item.role_why = "no quorum, and no-quorum-policy=demote";
}

void create_for_leaf(Plan& plan, Item& item) {
  const std::vector<PlanAction*> cancels = find_actions(item, Task::cancel);
  for (PlanAction* cancel : cancels)  // a stop ends the monitors anyway
    if (item.allocated == nowhere && !plan.view.can.trust_history) cancel->runnable = false;
  give_up_role(plan, item);
  if (can_arrive(plan, item)) {  // planned like a new one, with a stop on the target in case it is refused
    std::erase(item.running_on, item.arriving_on);
    item.left_over_on.push_back(item.arriving_on);
  }
  const Change change = change_of(plan, item);
  for (const int node : item.left_over_on)
    ask(plan, item, Task::stop, node, false, "a live migration left it running there").aside = true;
  if (item.start_pending && item.managed && item.allocated != nowhere)  // created first, because it was requested first
    ask(plan, item, Task::start, item.allocated, true, "");
  restart(plan, item, change);
  change_role(plan, item, change);
  own_edges(plan, item);
  history_edges(plan, item, cancels);
  clear_failures(plan, item);
  create_recurring(plan, item);
}

std::vector<Task> tasks_of(const Item& item) {
  const Item* clone = item.kind == Kind::clone ? &item : clone_of(item);
  if (clone != nullptr && clone->promotable) return {Task::start, Task::stop, Task::promote, Task::demote};
  return {Task::start, Task::stop};
}

void bracket(Plan& plan, Item& collective, Task task) {
  PlanAction& begin = add_action(plan, collective, task, nowhere, true, "");
  PlanAction& end = add_action(plan, collective, completion(task), nowhere, true, "");
  const bool spans =
      task == Task::start || task == Task::stop || (task == Task::demote && collective.kind == Kind::clone);
  if (spans) add_edge(plan, begin, end, edge::order);
  const Flags shown = collective.kind == Kind::clone && task == Task::promote ? edge::order : edge::shown;
  for (Item* child : collective.children) {
    for (PlanAction* act : find_actions(*child, task)) add_edge(plan, begin, *act, shown);
    for (PlanAction* act : find_actions(*child, child->leaf() ? task : completion(task)))
      add_edge(plan, *act, end, shown);
    if (task == Task::stop) add_probe_edges(plan, *child, end);
  }
}

void link(Plan& plan, Item& item, Task first, Task then, Flags flags) {
  PlanAction *a = find_action(item, first, nowhere), *b = find_action(item, then, nowhere);
  if (a != nullptr && b != nullptr) add_edge(plan, *a, *b, flags);
}

/// Orders the actions of a clone: instances stop before others start, and are demoted before others are promoted.
void clone_edges(Plan& plan, Item& clone) {
  link(plan, clone, Task::stopped, Task::start, edge::order);
  if (!clone.promotable) return;
  link(plan, clone, Task::started, Task::promote, edge::order);
  link(plan, clone, Task::demoted, Task::promote, edge::order);
  link(plan, clone, Task::demoted, Task::stop, edge::order);
  link(plan, clone, Task::demoted, Task::start, edge::order);
  link(plan, clone, Task::stopped, Task::promote, edge::order);
}

/// While the demotion of an instance is blocked, for example by an address that could not be stopped, no other one may
/// be promoted in its place. Pacemaker's graphs have no such edges.
void hold_promotions(Plan& plan, Item& clone) {
  for (Item* down : leaves(clone)) {
    if (down->role != Role::promoted || down->next() == Role::promoted) continue;
    for (PlanAction* demote : find_actions(*down, Task::demote))
      for (Item* up : leaves(clone))
        for (PlanAction* promote : up == down ? std::vector<PlanAction*>{} : find_actions(*up, Task::promote))
          add_edge(plan, *demote, *promote, edge::needs_first);
  }
}

/// A member that will not do its part gets an impossible action, which blocks what must come after it or be with the
/// whole.
void miss_members(Plan& plan, Item& collective, Task task) {
  PlanAction* end = find_action(collective, completion(task), nowhere);
  for (Item* member : end == nullptr ? std::vector<Item*>{} : collective.children)
    if (member->leaf() && find_action(*member, task, nowhere) == nullptr)
      add_edge(plan, add_action(plan, *member, task, nowhere, true, ""), *end, edge::shown);
}

void group_edges(Plan& plan, Item& group) {
  link(plan, group, Task::stopped, Task::start, edge::order);
  link(plan, group, Task::demote, Task::promote, edge::order);
  if (meta_of(group, "ordered", "true") == "false") return;
  Item* last_active = nullptr;
  for (Item* member : group.children) {  // skips members that are not running
    if (member->running_on.empty()) continue;
    for (PlanAction* first : find_actions(*member, Task::stop))
      for (PlanAction* then :
           last_active == nullptr ? std::vector<PlanAction*>{} : find_actions(*last_active, Task::stop))
        add_edge(plan, *first, *then, edge::order);
    last_active = member;
  }
  for (std::size_t i = 1; i < group.children.size(); ++i) {
    Item &before = *group.children[i - 1], &member = *group.children[i];
    for (const Task up : {Task::start, Task::promote}) {
      for (PlanAction* then : find_actions(member, up))
        add_edge(plan, *find_action(before, up, nowhere), *then, edge::needs_first | edge::implies_then);
      for (PlanAction* then : find_actions(before, opposite(up))) {
        for (PlanAction* first : find_actions(member, opposite(up)))
          add_edge(plan, *first, *then, up == Task::start ? edge::restart : edge::order);
        if (up == Task::start) add_probe_edges(plan, member, *then);
      }
    }
  }
}

/// Instances start one after the other, and stop in reverse order. An instance that does nothing is skipped.
void order_instances(Plan& plan, Item& clone) {
  const auto order = [&](const Item& first, const Item& then, Task task) {
    for (PlanAction* one : find_actions(first, first.leaf() ? task : completion(task)))
      for (PlanAction* other : find_actions(then, task)) add_edge(plan, *one, *other, edge::order);
  };
  for (const Task task : {Task::start, Task::stop}) {
    const auto acts = [&](const Item* leaf) {
      return std::ranges::any_of(find_actions(*leaf, task), &PlanAction::required);
    };
    const Item *previous = nullptr, *acting = nullptr;
    for (Item* const instance : clone.children) {
      for (const Item* const before : {previous, acting == previous ? nullptr : acting})
        if (before != nullptr) task == Task::start ? order(*before, *instance, task) : order(*instance, *before, task);
      previous = instance;
      if (std::ranges::any_of(leaves(*instance), acts)) acting = instance;
    }
  }
}

void create_for(Plan& plan, Item& item) {
  if (item.leaf()) return create_for_leaf(plan, item);
  for (Item* child : item.children) create_for(plan, *child);
  for (const Task task : tasks_of(item)) bracket(plan, item, task);
  for (const Task up : {Task::start, Task::promote}) miss_members(plan, item, up);
  if (item.kind == Kind::group) group_edges(plan, item);
  if (item.kind == Kind::clone) clone_edges(plan, item);
  if (item.promotable && plan.view.can.guard_promotion) hold_promotions(plan, item);
  if (item.kind == Kind::clone && item.ordered) order_instances(plan, item);
}

}  // namespace

void create_actions(Plan& plan) {
  for (Item* root : plan.roots) create_for(plan, *root);
}

}  // namespace systole::scheduler
