// SPDX-License-Identifier: GPL-2.0-or-later
// Turns ordering constraints into edges. "start A then start B" means: B's start waits for A's; B restarts when A does,
// and cannot run if A cannot; and, because it is symmetrical, B stops before A. For a group or clone, the first half
// ends with its "started", and the second begins with its "start".
#include "crmd/scheduler/order.hpp"
#include <fmt/format.h>
#include <algorithm>
#include <set>
#include "common/base/text.hpp"

namespace systole::scheduler {
namespace {

/// Follows a start to everything that it would restart.
class Restarts {
 public:
  explicit Restarts(Plan& plan) : plan_(plan), out_(plan.acts.size()), seen_for_(plan.acts.size()) {
    for (std::size_t at = 0; at < plan.edges.size(); ++at) out_[plan.edges[at].first->index].push_back(at);
  }

  void wait_for(PlanAction& probe) {
    probe_ = &probe;
    for (const std::size_t at : out_[probe.index]) {
      PlanAction& up = *plan_.edges[at].then;
      if ((up.task == Task::start || up.task == Task::promote) && within(*probe.item, *up.item)) visit(up);
    }
  }

 private:
  void visit(PlanAction& after) {
    std::vector<PlanAction*> open{&after};
    while (!open.empty()) {
      PlanAction& act = *open.back();
      open.pop_back();
      if (seen_for_[act.index] == probe_) continue;
      seen_for_[act.index] = probe_;
      if (act.item->leaf() && act.item != probe_->item) order_after_probe(act);
      for (const std::size_t at : out_[act.index])
        if (goes_on(plan_.edges[at])) open.push_back(plan_.edges[at].then);
    }
  }

  void order_after_probe(const PlanAction& up) {
    if (up.task != Task::start && up.task != Task::promote) return;
    for (PlanAction* down : find_actions(*up.item, opposite(up.task)))
      if (!down->pseudo) add_edge(plan_, *probe_, *down, edge::order);
  }

  bool goes_on(const Edge& each) const {
    if ((each.flags & edge::implies_then) != 0) return true;
    const Item &from = *each.first->item, &to = *each.then->item;
    if (each.first->task == Task::boundary || each.then->task == Task::boundary) return false;
    // The end of a member implies that of the whole.
    if (from.parent == &to) return each.then->task == completion(each.first->task);
    if (from.leaf() || to.parent != &from || to.kind == Kind::clone || probe_->item->parent == &from) return false;
    return from.kind != Kind::clone || !from.interleave ||
           instance_at(from, probe_->item->allocated, Task::start) == &to;
  }

  Plan& plan_;
  std::vector<std::vector<std::size_t>> out_;
  std::vector<const PlanAction*> seen_for_;  // by action: the last probe for which it was visited
  PlanAction* probe_ = nullptr;
};

/// Returns each member once.
std::vector<Item*> members_of(Plan& plan, const cib::OrderConstraint& order, const cib::ResourceSet& set) {
  std::vector<Item*> members;
  std::set<const Item*> known;
  for (const ResourceId& id : set.members) {
    Item* item = find_item(plan, id.value);
    if (item != nullptr) {
      if (known.insert(item).second) members.push_back(item);
    } else {
      plan.problems.push_back(fmt::format("order {}: {} does not exist and is left out", order.id, id.value));
    }
  }
  return members;
}

Task task_of(const cib::ResourceSet& set, Symmetry symmetry) {
  const Task task = parse_task(set.action).value_or(Task::start);
  return symmetry == Symmetry::inverse ? opposite(task) : task;
}

Symmetry symmetry_within(const cib::OrderConstraint& order, const cib::ResourceSet& set) {
  const bool serial = set.kind.value_or(order.kind) == cib::OrderKind::serialize;
  return set.symmetrical.value_or(order.symmetrical) && !serial ? Symmetry::forward : Symmetry::none;
}

void order_members(Plan& plan, const cib::OrderConstraint& order, const cib::ResourceSet& set) {
  const std::vector<Item*> members = members_of(plan, order, set);
  const cib::OrderKind kind = set.kind.value_or(order.kind);
  const Symmetry symmetry = symmetry_within(order, set);
  const Task task = task_of(set, Symmetry::forward), back = opposite(task);
  const Flags flags = flags_of(kind, task, symmetry), flags_back = flags_of(kind, back, Symmetry::inverse);
  for (std::size_t i = 0; i < members.size(); ++i) {
    if (kind == cib::OrderKind::serialize) {
      for (std::size_t j = i + 1; j < members.size(); ++j)
        add_ordering(plan, {members[i], members[j], task, task, flags});
    } else if (set.sequential.value_or(true) && i > 0) {
      add_ordering(plan, {members[i - 1], members[i], task, task, flags});
      if (symmetry != Symmetry::none) add_inverse(plan, {members[i], members[i - 1], back, back, flags_back});
    }
  }
}

/// One member represents an explicitly sequential set: the last one before another set, the first one after it.
std::vector<Item*> edge_of(std::vector<Item*> members, const cib::ResourceSet& set, bool last) {
  if (!set.sequential.value_or(false) || members.empty()) return members;
  return {last ? members.back() : members.front()};
}

void order_sets(Plan& plan, const cib::OrderConstraint& order, const cib::ResourceSet& first,
                const cib::ResourceSet& then, Symmetry symmetry) {
  const Task first_task = task_of(first, symmetry), then_task = task_of(then, symmetry);
  const Flags flags = flags_of(order.kind, then_task, symmetry);
  const bool goes_up = first_task == Task::start || first_task == Task::promote;
  if (!first.require_all && goes_up) {
    PlanAction& point = add_some_of(plan, "one-or-more:" + first.id, 1, members_of(plan, order, first), first_task);
    for (Item* item : members_of(plan, order, then)) add_after(plan, point, *item, then_task, flags);
    return;
  }
  const bool inverse = symmetry == Symmetry::inverse;
  for (Item* one : edge_of(members_of(plan, order, first), first, !inverse)) {
    for (Item* other : edge_of(members_of(plan, order, then), then, inverse)) {
      const Ordering pair{one, other, first_task, then_task, flags};
      inverse ? add_inverse(plan, pair) : add_ordering(plan, pair);
    }
  }
}

}  // namespace

std::optional<Task> parse_task(const std::string& action) {
  if (action == "start") return Task::start;
  if (action == "stop") return Task::stop;
  if (action == "promote") return Task::promote;
  if (action == "demote") return Task::demote;
  return std::nullopt;
}

namespace {

bool goes_up(Task task) {
  return task == Task::start || task == Task::promote;
}

/// Returns the actions that complete the first half. A missing start is added as an impossible one, which blocks what
/// needs it.
std::vector<PlanAction*> ends_of(Plan& plan, Item& item, Task task) {
  std::vector<PlanAction*> acts = find_actions(item, item.leaf() ? task : completion(task));
  const bool missing = acts.empty() || (item.leaf() && acts.front()->node == nowhere);
  if (missing && goes_up(task)) return {&add_unplaced(plan, item, task)};
  return acts;
}

/// A resource that runs need not restart because another one, which must stop before it starts, stops later. Pacemaker
/// restarts it, unless another constraint has the same two actions: then the first one counts.
Flags flags_between(const Plan& plan, const Ordering& order) {
  const bool excludes = !goes_up(order.first_task) && goes_up(order.then_task);
  return excludes && plan.view.can.avoid_churn ? order.flags & ~edge::implies_then : order.flags;
}

void connect(Plan& plan, const Ordering& order) {
  const std::vector<PlanAction*> then = find_actions(*order.then, order.then_task);
  if (then.empty()) return;
  const Flags flags = flags_between(plan, order);
  for (PlanAction* first : ends_of(plan, *order.first, order.first_task)) {
    for (PlanAction* second : then) {
      const bool is_new = plan.ordered.insert({first->index, second->index}).second;
      if (is_new || plan.view.can.avoid_churn) add_edge(plan, *first, *second, flags);
    }
  }
  if (order.first_task != Task::stop) return;
  for (PlanAction* second : then) add_probe_edges(plan, *order.first, *second);
}

}  // namespace

Item* instance_at(const Item& clone, int node, Task task) {
  const bool goes_down = !goes_up(task);
  for (Item* child : clone.children) {
    for (const Item* leaf : leaves(*child)) {
      const bool here = std::ranges::find(leaf->running_on, node) != leaf->running_on.end();
      if (node != nowhere && (goes_down ? here : leaf->allocated == node)) return child;
    }
  }
  return nullptr;
}

Item* partner_of(const Plan& plan, const Item& clone, const Item& instance, int node, Task task) {
  if (node != nowhere || !goes_up(task)) return instance_at(clone, node, task);
  for (const int possible : ranked_nodes(plan, first_leaf(instance), nowhere))
    if (Item* partner = instance_at(clone, possible, task)) return partner;
  return nullptr;
}

namespace {

int act_node(const Item& item, Task task) {
  if (const PlanAction* act = find_action(item, task, nowhere); act != nullptr && item.leaf()) return act->node;
  for (const Item* child : item.children) {
    if (const int node = act_node(*child, task); node != nowhere) return node;
  }
  return nowhere;
}

/// Each instance waits only for its partner.
void connect_pairs(Plan& plan, const Ordering& order) {
  for (Item* instance : order.then->children) {
    Item* partner = partner_of(plan, *order.first, *instance, act_node(*instance, order.then_task), order.first_task);
    if (partner == nullptr) continue;
    Ordering pair = order;
    pair.then = instance;
    pair.first = partner;
    connect(plan, pair);
  }
}

bool interleaved(const Item& first, const Item& then) {
  return first.kind == Kind::clone && then.kind == Kind::clone && then.interleave;
}

}  // namespace

void add_ordering(Plan& plan, const Ordering& order) {
  if (!interleaved(*order.first, *order.then)) return connect(plan, order);
  const bool binds = (order.flags & (edge::needs_first | edge::implies_then)) != 0;
  const Flags partnered = binds ? edge::partnered : edge::order;
  connect_pairs(plan, {order.first, order.then, order.first_task, order.then_task, order.flags | partnered});
  connect(plan, {order.first, order.then, order.first_task, order.then_task, edge::pairs | partnered});
}

void add_inverse(Plan& plan, const Ordering& order) {
  if (!interleaved(*order.then, *order.first)) return connect(plan, order);
  for (Item* instance : order.then->children) {
    Item* neighbour = instance_at(*order.first, act_node(*instance, order.then_task), order.first_task);
    if (neighbour != nullptr) connect(plan, {neighbour, instance, order.first_task, order.then_task, order.flags});
  }
  connect(plan, {order.first, order.then, order.first_task, order.then_task, edge::pairs});
}

Flags flags_of(cib::OrderKind kind, Task first, Symmetry symmetry) {
  if (kind != cib::OrderKind::mandatory) return edge::loose;
  switch (symmetry) {
    case Symmetry::none:
      return edge::asymmetric;
    case Symmetry::forward:
      return edge::implies_then | (goes_up(first) ? edge::needs_first : edge::order);
    case Symmetry::inverse:
      return edge::inverse;
  }
  return edge::order;
}

PlanAction& add_some_of(Plan& plan, const std::string& name, int needed, const std::vector<Item*>& first, Task task) {
  PlanAction& point = add_action(plan, plan.cluster, Task::boundary, nowhere, true, "");
  point.name = name;
  point.pseudo = point.runnable = true;
  point.needed = std::max(1, needed);
  for (Item* item : first)
    for (PlanAction* act : ends_of(plan, *item, task)) add_edge(plan, *act, point, edge::one_of);
  return point;
}

void add_after(Plan& plan, PlanAction& point, Item& then, Task task, Flags flags) {
  for (PlanAction* act : find_actions(then, task)) add_edge(plan, point, *act, flags | edge::needs_first);
}

namespace {

/// Returns how many instances must be available (clone-min, or 1 with require-all=false); 0: all.
int enough_of(const Item& first, const cib::OrderConstraint& order) {
  if (first.kind != Kind::clone) return 0;
  const auto clone_min = parse_int<int>(meta_of(first, "clone-min", ""));
  if (clone_min) return std::max(0, *clone_min);
  return order.require_all == false ? 1 : 0;
}

void simple_order(Plan& plan, const cib::OrderConstraint& order, const Ordering& pair) {
  if (const int needed = enough_of(*pair.first, order); needed > 0) {
    PlanAction& point =
        add_some_of(plan, "clone-one-or-more:" + order.id, needed, pair.first->children, pair.first_task);
    add_after(plan, point, *pair.then, pair.then_task, pair.flags);
  } else {
    add_ordering(plan, pair);
  }
  if (!order.symmetrical || order.kind == cib::OrderKind::serialize) return;
  const Task first = opposite(pair.then_task), then = opposite(pair.first_task);
  add_inverse(plan, {pair.then, pair.first, first, then, flags_of(order.kind, first, Symmetry::inverse)});
}

void user_orders(Plan& plan) {
  for (const cib::OrderConstraint& order : plan.configuration.orders) {
    if (!order.sets.empty()) {
      add_set_orders(plan, order);
      continue;
    }
    Item* first = find_item(plan, order.first.value);
    Item* then = find_item(plan, order.then.value);
    const auto first_task = parse_task(order.first_action.empty() ? "start" : order.first_action);
    const auto then_task = parse_task(order.then_action.empty() ? order.first_action : order.then_action);
    if (first == nullptr || then == nullptr || first == then) {
      plan.problems.push_back(fmt::format("order {}: ignored, because {} does not exist", order.id,
                                          first == nullptr ? order.first.value : order.then.value));
      continue;
    }
    if (!first_task || !then_task) {
      plan.problems.push_back(
          fmt::format("order {}: ignored, because only start, stop, promote and demote can be ordered", order.id));
      continue;
    }
    const Flags flags = flags_of(order.kind, *first_task, order.symmetrical ? Symmetry::forward : Symmetry::none);
    // An old way to make an optional ordering mandatory.
    const bool binding = order.kind == cib::OrderKind::optional && meta_of(*then, "restart-type", "") == "restart";
    simple_order(plan, order, {first, then, *first_task, *then_task, binding ? edge::implies_then : flags});
  }
}

void on_one_node(Plan& plan, const Item& first, Task first_task, const Item& then, Task then_task) {
  for (PlanAction* second : find_actions(then, then_task)) {
    for (PlanAction* act : find_actions(first, first_task))
      if (act->node == nowhere || second->node == nowhere || act->node == second->node)
        add_edge(plan, *act, *second, edge::order);
    if (first_task != Task::stop) continue;
    for (PlanAction* probe : find_actions(first, Task::probe))
      if (second->node == nowhere || probe->node == second->node) add_edge(plan, *probe, *second, edge::order);
  }
}

/// Orders two resources that must not be on the same node and swap places: the role that must not be there ends before
/// the other one begins.
void apart_one_way(Plan& plan, const Item& first, std::optional<Role> first_role, const Item& then,
                   std::optional<Role> then_role) {
  const auto end = [&](Task task) { return first.leaf() ? task : completion(task); };
  std::vector<Task> before{first_role == Role::promoted ? Task::demote : Task::stop};
  std::vector<Task> after{then_role == Role::promoted ? Task::promote : Task::start};
  if (first_role == Role::unpromoted) before.push_back(Task::promote);
  if (then_role == Role::unpromoted) after.push_back(Task::demote);
  for (const Task one : before)
    for (const Task other : after) on_one_node(plan, first, end(one), then, other);
}

void apart_orders(Plan& plan) {
  for (const PlanColocation& colocation : plan.colocations) {
    if (colocation.score.points > -Score::inf) continue;
    const Item &one = *colocation.dependent, &other = *colocation.primary;
    apart_one_way(plan, one, colocation.dependent_role, other, colocation.primary_role);
    apart_one_way(plan, other, colocation.primary_role, one, colocation.dependent_role);
  }
}

}  // namespace

void create_orders(Plan& plan) {
  plan.own_edges = plan.edges.size();
  create_probe_orders(plan);
  apart_orders(plan);
  user_orders(plan);
  create_probe_restarts(plan);
}

// Determines what waits for probes: a start, because they may find the resource active somewhere, and the stops of what
// this start would restart, because the probes may show that no restart is needed.

/// Instances of a clone are alike: none starts before all nodes have answered, and none that runs is promoted, because
/// a node that has not been asked may have a promoted one (Pacemaker does not wait for that). A node that is present
/// but cannot be asked yet blocks a resource that runs nowhere.
void create_probe_orders(Plan& plan) {
  for (Item& item : plan.items) {
    if (!item.leaf()) continue;
    for (PlanAction* probe : find_actions(item, Task::probe)) {
      Item* clone = clone_of(item);
      for (const Task task : {Task::start, Task::promote, Task::reload}) {
        if (task == Task::promote && !plan.view.can.guard_promotion) continue;
        const bool holds_up = !probe->runnable && item.running_on.empty();
        for (PlanAction* up : find_actions(clone != nullptr ? *clone : item, task))
          add_edge(plan, *probe, *up, holds_up ? edge::needs_first : edge::order);
      }
    }
  }
}

void create_probe_restarts(Plan& plan) {
  Restarts restarts(plan);
  for (std::size_t at = 0; at < plan.acts.size(); ++at)
    if (plan.acts[at].task == Task::probe) restarts.wait_for(plan.acts[at]);
}

// Ordering constraints with sets: the members of a set are ordered one after the other (unless sequential=false), and
// so are the sets. With require-all=false, one member of a set is enough for the next set.

void add_set_orders(Plan& plan, const cib::OrderConstraint& order) {
  const Symmetry symmetry = order.symmetrical ? Symmetry::forward : Symmetry::none;
  const cib::ResourceSet* before = nullptr;
  for (const cib::ResourceSet& set : order.sets) {
    order_members(plan, order, set);
    if (before != nullptr) {
      order_sets(plan, order, *before, set, symmetry);
      if (symmetry == Symmetry::forward) order_sets(plan, order, set, *before, Symmetry::inverse);
    }
    before = &set;
  }
}

}  // namespace systole::scheduler
