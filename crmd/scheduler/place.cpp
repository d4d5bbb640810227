// SPDX-License-Identifier: GPL-2.0-or-later
// Places resources in order of priority; each gets the best node that is left. Placing one may first place another that
// it must be with. Among nodes with the same positive score, the one on which it runs wins. Otherwise the one with
// fewer resources wins, then the one on which it runs, then the first by name. A group is placed member by member; its
// colocations keep it together.
#include <fmt/format.h>
#include <algorithm>
#include <numeric>
#include <tuple>
#include "crmd/scheduler/plan.hpp"

namespace systole::scheduler {
namespace {

Score usable(const Plan& plan, const Item& item, int node) {
  return plan.nodes[std::size_t(node)].can_run() ? item.weights[std::size_t(node)].value() : Score::minus_infinity();
}

int current_node(const Item& item) {
  return item.running_on.empty() ? nowhere : item.running_on.front();
}

int best_node(Plan& plan, Item& item, int prefer) {
  if (const int roomiest = ban_full_nodes(plan, item); prefer == nowhere) prefer = roomiest;
  if (prefer == nowhere && plan.view.can.avoid_churn) prefer = item.arriving_on;
  const std::vector<int> order = ranked_nodes(plan, item, current_node(item));
  if (order.empty()) return nowhere;
  const int best = order.front();
  const auto weight = [&](int node) { return item.weights[std::size_t(node)].value(); };
  if (prefer != nowhere && weight(prefer) >= weight(best) && usable(plan, item, prefer).points >= 0) return prefer;
  const int here = current_node(item);
  const Item* clone = clone_of(item);
  const bool unique_instance = clone != nullptr && clone->unique;
  if (!unique_instance && here != nowhere && usable(plan, item, best).points > 0 &&
      usable(plan, item, here) == usable(plan, item, best)) {
    return here;
  }
  return best;
}

void assign_primitive(Plan& plan, Item& item, int prefer) {
  for (const PlanColocation* colocation : all_this_with(item)) apply_this_with(plan, item, *colocation);
  for (const PlanColocation* colocation : all_heard(item)) add_dependent_scores(plan, item, *colocation);
  if (item.target) item.next_role = *item.target;
  if (item.target == Role::stopped) {
    add_score(plan, item, nowhere, Score::minus_infinity(), "target-role is Stopped");
  }
  keep_scores(plan, item, ShownScore::For::primitive);
  if (plan.options.stonith && !plan.options.have_stonith_device) item.managed = false;
  if (!item.managed) {
    item.next_role = item.role;
    finalize(plan, item, current_node(item), true);
  } else if (plan.options.stop_all) {
    add_score(plan, item, nowhere, Score::minus_infinity(), "stop-all-resources is set");
    finalize(plan, item, nowhere, true);
  } else {
    finalize(plan, item, best_node(plan, item, prefer), false);
  }
}

void assign_group(Plan& plan, Item& group, int prefer) {
  keep_scores(plan, group, ShownScore::For::group);
  for (Item* member : group.children) {
    assign(plan, *member, prefer);
    if (group.allocated == nowhere) group.allocated = member->allocated;
  }
  group.next_role = group.children.front()->next_role;
}

struct Rank {
  Item* item;
  std::vector<Score> scores;  // on its current node, then on each node, available nodes first
};

int current_node(const Plan& plan, Item& item) {
  int first = nowhere;
  for (const Item* leaf : leaves(item)) {
    for (const int node : leaf->running_on) {
      const PlanNode& facts = plan.nodes[std::size_t(node)];
      if (facts.online && !facts.unclean) return node;
      if (first == nowhere) first = node;
    }
  }
  return first;
}

Rank rank_of(Plan& plan, Item& item, const std::vector<int>& nodes) {
  const Weights weights = scores_with_primaries(plan, item);
  const int here = current_node(plan, item);
  Rank rank{&item, {here == nowhere ? Score::minus_infinity() : weights[std::size_t(here)].value()}};
  for (const int node : nodes) rank.scores.push_back(weights[std::size_t(node)].value());
  return rank;
}

int running_node(const Item& instance) {
  if (instance.leaf()) return instance.running_on.empty() ? nowhere : instance.running_on.front();
  for (const Item* child : instance.children) {
    if (const int node = running_node(*child); node != nowhere) return node;
  }
  return nowhere;
}

void forbid(Item& item, std::size_t node) {
  item.weights[node].score = Score::minus_infinity();
  for (Item* child : item.children) forbid(*child, node);
}

void ban_surplus(Plan& plan, const Item& clone, Item& instance) {
  add_score(plan, instance, nowhere, Score::minus_infinity(), fmt::format("clone-max of {} is reached", clone.id));
}

/// Bans the instance from nodes that are full, that cannot run resources, or from which the clone is banned.
void limit_nodes(Plan& plan, const Item& clone, Item& instance) {
  if (instance.orphan) ban_surplus(plan, clone, instance);
  for (std::size_t node = 0; node < plan.nodes.size(); ++node) {
    const bool full = clone.counts[node] >= clone.clone_node_max;
    if (!full && plan.nodes[node].can_run() && clone.weights[node].value().points >= 0) continue;
    forbid(instance, node);
  }
}

void unassign(Plan& plan, Item& item) {
  for (Item* leaf : leaves(item)) {
    occupy(plan, *leaf, -1);
    leaf->allocated = nowhere;
    leaf->provisional = true;
    leaf->next_role.reset();
  }
  item.allocated = nowhere;
  item.provisional = true;
  item.next_role.reset();
}

/// Returns true if the instance got a node. prefer: only this node is accepted; otherwise nothing changes.
bool place_instance(Plan& plan, Item& clone, Item& instance, int prefer) {
  if (!instance.provisional) return location(instance) != nowhere;
  if (prefer != nowhere && first_leaf(instance).weights[std::size_t(prefer)].value().points < 0) return false;
  std::vector<Weights> weights;
  std::vector<std::vector<Note>> notes;
  for (Item* leaf : leaves(instance)) weights.push_back(leaf->weights), notes.push_back(leaf->notes);
  limit_nodes(plan, clone, instance);
  assign(plan, instance, prefer);
  const int node = location(instance);
  if (prefer != nowhere && node != nowhere && node != prefer) {
    if (!instance.leaf() && !plan.view.can.place_correctly) return false;  // it keeps the node, but is not counted
    unassign(plan, instance);
    std::size_t at = 0;
    for (Item* leaf : leaves(instance)) {
      leaf->weights = weights[at];
      leaf->notes = notes[at++];
    }
    return false;
  }
  if (node != nowhere) ++clone.counts[std::size_t(node)];
  return node != nowhere;
}

void leave_out(Plan& plan, Item& item) {
  if (item.leaf()) return finalize(plan, item, nowhere, true);
  for (Item* child : item.children) leave_out(plan, *child);
  item.provisional = false;
  item.allocated = nowhere;
  item.next_role = Role::stopped;
}

void place_instances(Plan& plan, Item& clone) {
  std::ptrdiff_t available = 0;  // in an opt-in cluster, only nodes that a location constraint names
  for (std::size_t node = 0; node < plan.nodes.size(); ++node)
    available += plan.nodes[node].can_run() && clone.weights[node].present ? 1 : 0;
  clone.all_colocations = clone.clone_max < available;
  const int per_node = available > 0 ? std::max(1, clone.clone_max / int(available)) : 1;
  int placed = 0;
  for (Item* instance : clone.children) {
    const int here = running_node(*instance);
    if (placed >= clone.clone_max || here == nowhere || !instance->provisional || instance->failed) continue;
    if (!plan.nodes[std::size_t(here)].can_run() || clone.counts[std::size_t(here)] >= per_node) continue;
    if (place_instance(plan, clone, *instance, here)) ++placed;
    if (instance->provisional && !plan.view.can.place_correctly)  // the clone's colocations then count twice
      std::tie(instance->this_with, instance->heard) = std::pair(all_this_with(*instance), all_heard(*instance));
  }
  for (Item* instance : clone.children) {
    if (!instance->provisional) continue;
    if (placed >= clone.clone_max) {
      ban_surplus(plan, clone, *instance);
      leave_out(plan, *instance);
      continue;
    }
    if (place_instance(plan, clone, *instance, nowhere)) ++placed;
  }
}

void exchange(Item& a, Item& b) {
  const auto of_a = leaves(a), of_b = leaves(b);
  for (std::size_t i = 0; i < of_a.size(); ++i) {
    std::swap(of_a[i]->allocated, of_b[i]->allocated);
    std::swap(of_a[i]->next_role, of_b[i]->next_role);
    std::swap(of_a[i]->weights, of_b[i]->weights);
    std::swap(of_a[i]->notes, of_b[i]->notes);
    std::swap(of_a[i]->bound, of_b[i]->bound);
  }
  if (!a.leaf()) std::swap(a.allocated, b.allocated);
}

/// Anonymous instances are alike, so a running instance takes the place on its node if another one got it. Otherwise,
/// two instances could swap places for no reason.
void keep_in_place(Item& clone) {
  for (Item* instance : clone.children) {
    const int here = running_node(*instance);
    if (here == nowhere || location(*instance) == here) continue;
    for (Item* other : clone.children) {
      if (location(*other) == here && running_node(*other) != here) {
        exchange(*instance, *other);
        break;
      }
    }
  }
}

}  // namespace

std::vector<int> ranked_nodes(const Plan& plan, const Item& item, int here) {
  std::vector<int> order(plan.nodes.size());
  std::iota(order.begin(), order.end(), 0);
  const bool balances = plan.options.placement == "balanced";
  const auto is_better = [&](int a, int b) {
    const Score score_a = usable(plan, item, a), score_b = usable(plan, item, b);
    if (score_a != score_b) return score_a > score_b;
    if (plan.options.placement == "minimal") return plan.nodes[std::size_t(a)].name < plan.nodes[std::size_t(b)].name;
    if (const int room = balances ? compare_room(plan.nodes[std::size_t(a)], plan.nodes[std::size_t(b)]) : 0)
      return room > 0;
    const int load_a = plan.nodes[std::size_t(a)].assigned, load_b = plan.nodes[std::size_t(b)].assigned;
    if (load_a != load_b) return load_a < load_b;
    if (a == here || b == here) return a == here && b != here;
    return plan.nodes[std::size_t(a)].name < plan.nodes[std::size_t(b)].name;  // node10 before node9, as in Pacemaker
  };
  // Having more room is not transitive, and std::sort may then leave the range.
  for (auto each = order.begin(); balances && each != order.end(); ++each)
    std::iter_swap(each, std::min_element(each, order.end(), is_better));
  if (!balances) std::ranges::sort(order, is_better);
  return order;
}

void finalize(Plan& plan, Item& item, int node, bool force) {
  if (!force && node != nowhere && usable(plan, item, node).points < 0) node = nowhere;
  occupy(plan, item, -1);
  item.provisional = false;
  item.allocated = node;
  if (node == nowhere) item.next_role = Role::stopped;
  occupy(plan, item, 1);
}

int assign(Plan& plan, Item& item, int prefer) {
  if (item.parent != nullptr && !item.parent->assigning && item.parent->provisional) {
    assign(plan, *item.parent, nowhere);
  }
  if (!item.provisional || item.assigning) return item.allocated;
  item.assigning = true;
  switch (item.kind) {
    case Kind::primitive:
      assign_primitive(plan, item, prefer);
      break;
    case Kind::group:
      assign_group(plan, item, prefer);
      break;
    case Kind::clone:
      assign_clone(plan, item, prefer);
      break;
  }
  item.assigning = false;
  item.provisional = false;
  return item.allocated;
}

int location(const Item& item) {
  if (item.leaf()) return item.allocated;
  for (const Item* child : item.children) {
    if (const int node = location(*child); node != nowhere) return node;
  }
  return nowhere;
}

Role state_now(const Item& item) {
  if (item.leaf()) return item.role;
  Role highest = Role::stopped;
  for (const Item* child : item.children) highest = std::max(highest, state_now(*child));
  return highest;
}

Role state_next(const Item& item) {
  if (item.leaf()) return item.next();
  Role highest = Role::stopped;
  for (const Item* child : item.children) highest = std::max(highest, state_next(*child));
  return highest;
}

void place_all(Plan& plan) {
  sort_roots(plan);
  for (Item* root : plan.roots) assign(plan, *root, nowhere);
}

// Determines the order in which resources are placed: by priority, then as configured. With any other
// placement-strategy than the default, active resources come first, as in Pacemaker: the one with the highest score on
// its current node, then the one with the highest score on any node.

void sort_roots(Plan& plan) {
  std::ranges::stable_sort(plan.roots, [](const Item* a, const Item* b) { return a->priority > b->priority; });
  if (plan.options.placement == "default") return;
  std::vector<Rank> ranks;
  Item neutral;
  neutral.weights.assign(plan.nodes.size(), Weight{Score{}, true});
  const std::vector<int> nodes = ranked_nodes(plan, neutral, nowhere);
  for (Item* root : plan.roots) ranks.push_back(rank_of(plan, *root, nodes));
  std::ranges::stable_sort(ranks, [](const Rank& a, const Rank& b) {
    return a.item->priority != b.item->priority ? a.item->priority > b.item->priority : a.scores > b.scores;
  });
  std::ranges::transform(ranks, plan.roots.begin(), &Rank::item);
}

// Places a clone. First, running instances keep their nodes; otherwise, a new node would make all of them move. Then
// the others are distributed, with at most clone-node-max instances on a node and clone-max in all. For a promotable
// clone, the promotion scores influence which nodes get an instance; promote.cpp chooses the promoted one.

void assign_clone(Plan& plan, Item& clone, int prefer) {
  if (clone.promotable) add_promotion_scores(plan, clone);
  for (const PlanColocation* colocation : clone.this_with) assign(plan, *colocation->primary, prefer);
  for (const PlanColocation* colocation : clone.heard) add_dependent_scores(plan, clone, *colocation);
  keep_scores(plan, clone, ShownScore::For::clone);
  sort_instances(plan, clone, false);
  place_instances(plan, clone);
  if (!clone.unique && plan.view.can.avoid_churn) keep_in_place(clone);
  clone.provisional = false;
  if (clone.promotable) choose_promoted(plan, clone);
}

}  // namespace systole::scheduler
