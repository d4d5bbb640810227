// SPDX-License-Identifier: GPL-2.0-or-later
// Applies the consequences of actions: a required one makes others required, an impossible one blocks those that need
// it, and a resource that cannot start again is stopped, so that it does not run without what it needs.
//
// Each change is followed to all its consequences before the next one, and the newest actions and edges come first.
// This is Pacemaker's order; it determines which of several possible causes is reported. Actions only change from
// optional to required and from possible to impossible, so this terminates.
#include <fmt/format.h>

#include <algorithm>
#include <span>
#include <utility>

#include "common/base/text.hpp"
#include "crmd/scheduler/order.hpp"

namespace systole::scheduler {

namespace {

std::string name_of(const Plan& plan, const PlanAction& act) {
  std::string text = fmt::format("{} of {}", to_words(beginning(act.task)), act.item->id);
  if (act.node != nowhere) text += fmt::format(" on {}", plan.node_name(act.node));
  return text;
}

/// Returns why an action that needs this one is impossible.
std::string lack_of(const Plan& plan, const PlanAction& act) {
  if (act.needed > 0) return fmt::format("too few instances can run for {}", act.name.substr(act.name.find(':') + 1));
  return fmt::format("no {}", name_of(plan, act));
}

/// The first cause counts. A resource's actions are not causes for each other.
void blame(PlanAction& act, std::string_view change, const PlanAction& because) {
  if (act.item == because.item || !act.cause.empty()) return;
  // What waits for the end of a clone's action waits for its notifications.
  const bool notified = because.item->notify && because.task != beginning(because.task);
  act.cause = because.task == Task::boundary
                  ? fmt::format("{} {}", change, because.name)
                  : fmt::format("{} {} {}", change, because.item->id, notified ? "notified" : to_words(because.task));
}

/// Returns the node on which a clone at the other end of an edge is considered.
int place_of(const PlanAction& act) {
  return act.item->kind == Kind::group && act.task == Task::start ? location(*act.item) : act.node;
}

/// Seen from a node, a clone's action is required if the instance there requires it, and possible if any instance can
/// do it.
ActState view_from(PlanAction& act, int node) {
  const ActState whole = inspect(act, nowhere);
  if (node == nowhere || act.item->kind != Kind::clone) return whole;
  const ActState there = inspect(act, node);
  return {.optional = there.optional, .runnable = there.runnable || whole.runnable};
}

/// Removes an instance that has no partner from its node. Returns true if it had a node.
bool inhibit(Plan& plan, const Item& first, Item& instance) {
  bool changed = false;
  for (Item* leaf : leaves(instance)) {
    if (leaf->allocated == nowhere || !leaf->managed) continue;
    add_score(plan, *leaf, leaf->allocated, Score::minus_infinity(), fmt::format("no {} there", first.id));
    leaf->allocated = nowhere;
    changed = true;
    leaf->next_role = Role::stopped;
    for (PlanAction* act : leaf->acts) {
      if (act->task == Task::stop) require(*act, fmt::format("no {} there", first.id));
      if (act->task == Task::start) require(*act, fmt::format("no {} there", first.id));
      const bool up = act->task == Task::start || act->task == Task::promote;
      if (up || (act->task == Task::monitor && act->expected_rc != int(OcfCode::not_running))) act->runnable = false;
    }
  }
  return changed;
}

class Propagation {
 public:
  explicit Propagation(Plan& plan)
      : plan_(plan),
        before_(plan.acts.size()),
        after_(plan.acts.size()),
        met_(plan.acts.size()),
        paired_(plan.edges.size()) {
    const auto constraints = std::span(plan.edges).subspan(plan.own_edges);
    for (const Edge& each : constraints)
      if (!each.first->item->leaf()) link(each);
    for (auto each = constraints.rbegin(); each != constraints.rend(); ++each)
      if (each->first->item->leaf() && is_pair(*each)) link(*each);
    for (std::size_t at = plan.own_edges; at-- > 0;) link(plan.edges[at]);
    for (auto each = constraints.rbegin(); each != constraints.rend(); ++each)
      if (each->first->item->leaf() && !is_pair(*each)) link(*each);
  }

  void run() {
    for (auto act = plan_.acts.rbegin(); act != plan_.acts.rend(); ++act) block_dependents(*act);
    for (std::size_t before = 0; pass(), changes_ != before;) before = changes_;
    for (PlanAction& act : plan_.acts) inspect(act, nowhere);
    // Instances that were never paired are not partners.
    std::erase_if(plan_.edges, [&](const Edge& each) { return waits_for_partner(each) && !paired_[index_of(each)]; });
  }

 private:
  struct Change {
    bool first = false, then = false;
  };

  static bool waits_for_partner(const Edge& each) {
    return (each.flags & edge::partnered) != 0 && (each.flags & edge::pairs) == 0;
  }

  void pass() {
    for (auto act = plan_.acts.rbegin(); act != plan_.acts.rend(); ++act) update(*act);
    while (!later_.empty()) {
      PlanAction& act = *later_.back();
      later_.pop_back();
      update(act);
    }
  }

  std::size_t index_of(const Edge& each) const { return std::size_t(&each - plan_.edges.data()); }

  /// Returns true if the edge begins at the end of another group's or clone's action.
  static bool is_end_of_other(const Edge& each) {
    const Item &first = *each.first->item, &then = *each.then->item;
    return !first.leaf() && beginning(each.first->task) != each.first->task && !within(then, first);
  }

  /// Returns true if the edge connects instances of clones.
  static bool is_pair(const Edge& each) {
    return clone_of(*each.first->item) != nullptr && clone_of(*each.then->item) != nullptr;
  }

  void link(const Edge& each) {
    const Item &first = *each.first->item, &then = *each.then->item;
    const bool binds = (each.flags & ~edge::loose) != 0, family = within(first, then) || within(then, first);
    if (!binds && !family) return;  // only an order in time
    before_[each.then->index].push_back(&each);
    after_[each.first->index].push_back(&each);
    if (first.leaf() || family || beginning(each.first->task) == each.first->task) return;
    // What waits for the end of a group's or clone's action depends on its beginning, too.
    if (const PlanAction* begin = find_action(first, beginning(each.first->task), nowhere))
      after_[begin->index].push_back(&each);
  }

  void update_after(const PlanAction& first) {
    for (const Edge* each : after_[first.index]) update(*each->then);
  }

  void update(PlanAction& then) {
    constexpr int depth_max = 500;  // a chain may contain all resources
    if (depth_ == depth_max) return later_.push_back(&then);
    ++depth_;
    const bool possible = then.runnable;
    bool changed = then.needed > 0 && count_again(then);
    const bool met = std::exchange(met_[then.index], true);
    for (const Edge* each : before_[then.index]) {
      if (!met && is_end_of_other(*each)) {  // the first time, only note that it counts
        changed = true;
        continue;
      }
      const Change change = apply(*each);
      changed = changed || change.then;
      if (!change.first) continue;
      update_after(*each->first);
      update(*each->first);
    }
    if (changed) {
      inspect(then, nowhere);
      if (possible && !then.runnable) block_dependents(then);
      update(then);
      update_after(then);
    }
    --depth_;
  }

  /// Blocks a boundary if too few of its predecessors are possible.
  bool count_again(PlanAction& point) {
    const auto possible = std::ranges::count_if(before_[point.index], [](const Edge* each) {
      return (each->flags & edge::one_of) != 0 && inspect(*each->first, nowhere).runnable;
    });
    if (!point.runnable || possible >= point.needed) return false;
    point.runnable = false;
    ++changes_;
    return true;
  }

  bool must(PlanAction& act, const std::string& why, const PlanAction& because) {
    if (act.required()) return false;
    blame(act, "required", because);
    require(act, act.item->leaf() ? why : "");
    changes_ += act.required() ? 1 : 0;
    return act.required();
  }

  bool cannot(PlanAction& act, const std::string& why, const PlanAction& because) {
    if (!act.runnable) return false;
    blame(act, "unrunnable", because);
    act.runnable = false;
    if (act.item->leaf()) act.reason = why;
    ++changes_;
    return true;
  }

  /// Changes an action. For a group or clone, the members' actions change, too.
  template <typename ChangeOne>
  bool change_all(PlanAction& act, ChangeOne change_one) {
    bool changed = change_one(act);
    if (changed && act.item->parent != nullptr) update(act);
    const bool clone = act.item->kind == Kind::clone;
    for (Item* child : act.item->children) {
      PlanAction* below = find_action(*child, act.task, nowhere);
      if (below == nullptr || (clone && !inspect(*below, nowhere).runnable)) continue;
      if (!change_all(*below, change_one)) continue;
      changed = true;
      if (clone) update_after(*below);
    }
    return changed;
  }

  /// Without a node, an instance is paired with one on another node, whose action then counts as the cause.
  void blame_other_partner(const Edge& each, Item& instance) {
    const Item* const partner = partner_of(plan_, *each.first->item, instance, nowhere, beginning(each.first->task));
    if (partner == nullptr) return;
    PlanAction* const first =
        find_action(*partner, partner->leaf() ? beginning(each.first->task) : each.first->task, nowhere);
    if (first == nullptr || inspect(*first, nowhere).optional) return;
    for (const Item* const leaf : leaves(instance))
      if (PlanAction* const act = find_action(*leaf, each.then->task, nowhere)) blame(*act, "required", *first);
  }

  Change apply_pairs(const Edge& each) {
    Change change;
    for (Item* instance : each.then->item->children) {
      const int node = location(*instance);
      if ((each.flags & edge::partnered) != 0 &&
          partner_of(plan_, *each.first->item, *instance, node, beginning(each.first->task)) == nullptr) {
        const bool inhibited = node != nowhere && inhibit(plan_, *each.first->item, *instance);
        if (inhibited) blame_other_partner(each, *instance);
        changes_ += inhibited ? 1 : 0;
        change.then = change.then || inhibited;
        continue;
      }
      const PlanAction* then = find_action(*instance, each.then->task, nowhere);
      if (then == nullptr) continue;
      for (const Edge* pair : before_[then->index]) {
        if (!is_pair(*pair) || !within(*pair->first->item, *each.first->item)) continue;
        if (!std::exchange(paired_[index_of(*pair)], true)) change.first = change.then = true;
        const Change one = apply(*pair);
        change.first = change.first || one.first;
        change.then = change.then || one.then;
      }
    }
    return change;
  }

  static Change show(const Edge& each) {
    if (within(*each.first->item, *each.then->item)) {
      if (each.first->runnable && !inspect(*each.first, nowhere).optional) each.then->always = true;
    } else if (!inspect(*each.then, nowhere).optional) {
      each.first->always = true;
    }
    return {};
  }

  Change apply(const Edge& each) {
    Change change;
    if ((each.flags & edge::pairs) != 0) return apply_pairs(each);
    if ((each.flags & ~edge::loose) == 0) return change;
    if (each.flags == edge::shown) return show(each);
    PlanAction &first = *each.first, &then = *each.then;
    const ActState before = view_from(first, place_of(then));
    const ActState then_state = view_from(then, place_of(first));
    const bool migrates = beginning(first.task) == Task::start && keeps_serving(*first.item);
    if ((each.flags & edge::implies_then) != 0 && !before.optional && !migrates)
      change.then = change_all(then, [&](PlanAction& act) {
        return act.optional && must(act, fmt::format("{} must happen first", name_of(plan_, first)), first);
      });
    if ((each.flags & edge::restart) != 0) restart(first, then, change);
    if ((each.flags & (edge::inverse | edge::restart)) != 0 && !then_state.optional && refuse_migration(first, then))
      ++changes_;
    if ((each.flags & edge::demote_first) != 0 && then.required() && then.item->role == Role::promoted)
      change.first = must(first, then.reason, then) || change.first;
    if ((each.flags & edge::needs_first) != 0 && !before.runnable)
      change.then =
          change_all(then,
                     [&](PlanAction& act) { return act.runnable && cannot(act, lack_of(plan_, first), first); }) ||
          change.then;
    if ((each.flags & edge::asymmetric) != 0 && !before.runnable)
      change.then = change_all(then, [&](PlanAction& act) { return hold_up(first, act); }) || change.then;
    if ((each.flags & (edge::implies_then | edge::inverse | edge::restart)) != 0)
      change.then = wait_for_blocked(first, then) || change.then;
    return change;
  }

  /// symmetrical=false: a resource that runs is left alone, but one that would start now cannot.
  bool hold_up(const PlanAction& first, PlanAction& act) {
    const Item& item = *act.item;
    const bool stopped = act.task == Task::stop && state_now(item) == Role::stopped;
    const bool runs =
        act.task == Task::start && act.optional && act.node != nowhere && item.running_on == std::vector<int>{act.node};
    if (stopped || runs) return false;
    const std::string why = lack_of(plan_, first);
    const bool required = must(act, why, first);
    return cannot(act, why, first) || required;
  }

  /// A blocked resource will not stop, so what must come after the stop is blocked, too.
  bool wait_for_blocked(const PlanAction& stop, PlanAction& then) {
    if (!stop.item->leaf() || stop.task != Task::stop || stop.runnable || stop.item->managed || !stop.item->blocked)
      return false;
    return change_all(then, [&](PlanAction& act) {
      changes_ += act.runnable ? 1 : 0;
      return std::exchange(act.runnable, false);
    });
  }

  /// A required action needs the stop before it. A resource that cannot start again is stopped.
  void restart(PlanAction& stop, PlanAction& then, Change& change) {
    const bool stranded = stop.item == then.item && !then.runnable && then.item->managed;
    if (then.optional && !stranded) return;
    if (stop.runnable || then.required()) change.first = must(stop, then.reason, then) || change.first;
    if (stop.required() && !stop.runnable)
      change.then = cannot(then, fmt::format("no {}", name_of(plan_, stop)), stop) || change.then;
  }

  /// If a resource cannot start or be promoted, neither can one that must be with it.
  void block_dependents(const PlanAction& act) {
    if (act.runnable || (act.task != Task::start && act.task != Task::promote) || act.item == &plan_.cluster) return;
    const Item& primary = top_of(*act.item);
    if (primary.with_this.empty() || primary.kind == Kind::group) return;  // a group is represented by its last member
    for (const Item* child : primary.children) {
      const PlanAction* other = find_action(*child, act.task, nowhere);
      if (other == nullptr || other->runnable) return;  // one is enough
    }
    for (const PlanColocation* colocation : primary.with_this) {
      if (colocation->score != Score::infinity()) continue;
      if (act.task == Task::promote && colocation->primary_role != Role::promoted) continue;
      block(*colocation->dependent, colocation->dependent_role == Role::promoted ? Task::promote : Task::start,
            *act.item, colocation->id);
    }
  }

  void block(Item& item, Task task, const Item& lost, const std::string& colocation) {
    for (auto at = item.acts.rbegin(); at != item.acts.rend(); ++at) {
      PlanAction& act = **at;
      if (act.task != task || !act.runnable) continue;
      act.runnable = false;
      ++changes_;
      act.reason = fmt::format("{} cannot start (colocation {})", lost.id, colocation);
      if (act.cause.empty()) act.cause = fmt::format("colocation with {}", lost.id);
      block_dependents(act);
      update(act);
    }
    for (Item* child : item.children) block(*child, task, lost, colocation);
  }

  Plan& plan_;
  std::vector<std::vector<const Edge*>> before_, after_;  // by action, the newest first
  std::vector<char> met_;                                 // by action
  std::vector<char> paired_;                              // by edge
  std::vector<PlanAction*> later_;
  std::size_t changes_ = 0;
  int depth_ = 0;
};

}  // namespace

void propagate(Plan& plan) {
  Propagation(plan).run();
}

}  // namespace systole::scheduler
