// SPDX-License-Identifier: GPL-2.0-or-later
// Determines what waits for probes: a start, because they may find the resource active somewhere, and the stops of what
// this start would restart, because the probes may show that no restart is needed.
#include <algorithm>

#include "common/base/text.hpp"
#include "crmd/scheduler/order.hpp"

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

}  // namespace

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

}  // namespace systole::scheduler
