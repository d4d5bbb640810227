// SPDX-License-Identifier: GPL-2.0-or-later
// Live migration: a healthy resource with allow-migrate moves by migrate_to on its node and migrate_from on the other,
// and what depends on it keeps running. It is planned as an ordinary move. At the end, the two halves are put before
// the stop, which then only cleans up, and the start becomes a pseudo action. Source: Pacemaker Explained, "Migrating
// Resources".
#include <fmt/format.h>

#include <algorithm>

#include "common/base/text.hpp"
#include "crmd/scheduler/plan.hpp"

namespace systole::scheduler {
namespace {

/// A migration keeps the parameters of the start, and has neither roles nor notifications.
bool may_migrate(const Plan& plan, const Item& item) {
  for (const int node : item.running_on)
    if (!plan.nodes[std::size_t(node)].online || plan.nodes[std::size_t(node)].unclean) return false;
  if (find_action(item, Task::reload, nowhere) != nullptr) return false;
  const Item* const clone = clone_of(item);
  return parse_bool(meta_of(item, "allow-migrate", "")).value_or(false) && item.primitive->standard == "ocf" &&
         item.managed && !item.failed && !item.start_pending && !item.redefined && !item.agent_changed &&
         item.role == Role::started && item.next() == Role::started && (clone == nullptr || !clone->notify);
}

/// A clone keeps serving on the source until the migration is over. But if instances start as well, they do so only
/// after that, too late for the target.
bool permits_migration(const PlanAction& below) {
  if (below.item->kind != Kind::clone) return keeps_serving(*below.item);
  const auto some_must = [&](Task task) {
    return std::ranges::any_of(leaves(*below.item), [&](const Item* each) {
      return std::ranges::any_of(find_actions(*each, task), &PlanAction::required);
    });
  };
  return !some_must(Task::stop) || !some_must(Task::start);
}

class Migrations {
 public:
  explicit Migrations(Plan& plan) : plan_(plan) {}

  void add(Item& item) {
    PlanAction &stop = *find_action(item, Task::stop, item.running_on.front()),
               &start = *find_action(item, Task::start, item.allocated);
    item.migrates = stays(stop) && stays(start) && !stop.pseudo;
    if (!item.migrates) return;
    if (item.arriving_on != nowhere) find_action(item, Task::stop, item.arriving_on)->optional = true;
    const auto half = [&](Task task, int node) {
      PlanAction& act = add_action(plan_, item, task, node, false, start.reason);
      act.extra_meta = {{"migrate_source", plan_.node_name(stop.node)},
                        {"migrate_target", plan_.node_name(start.node)}};
      return &act;
    };
    PlanAction* const departure = item.arriving_on == nowhere ? half(Task::migrate_to, stop.node) : nullptr;
    PlanAction* const arrival = half(Task::migrate_from, start.node);
    if (departure != nullptr) add_edge(plan_, *departure, *arrival, edge::needs_first);
    for (PlanAction* const then : {&stop, &start}) add_edge(plan_, *arrival, *then, edge::needs_first);
    start.pseudo = true;
    moves_.push_back({departure != nullptr ? departure : arrival, &stop, &start});
  }

  /// A migration waits for all that its stop and its start wait for, unless that waits for the migration. Other
  /// resources come first, and free capacity last: two resources that swap nodes cannot both wait for it.
  void order() {
    if (moves_.empty()) return;
    // As in Pacemaker, nothing waits for such a stop only because of an optional ordering.
    std::erase_if(plan_.edges, [](const Edge& each) {
      return each.flags == edge::loose && each.first->task == Task::stop && each.first->item->migrates;
    });
    before_.resize(plan_.acts.size());
    after_.resize(plan_.acts.size());
    for (const Edge& each : plan_.edges) {
      if (!stays(*each.first) || !stays(*each.then)) continue;
      before_[each.then->index].push_back(each);
      after_[each.first->index].push_back(each.then);
    }
    for (auto move = moves_.rbegin(); move != moves_.rend(); ++move) {
      const std::vector<bool> later = all_after(*move->begin);
      for (const PlanAction* const act : {move->stop, move->start}) inherit(*move->begin, *act, later);
    }
    wait_for_room();
  }

 private:
  struct Move {
    PlanAction *begin, *stop, *start;
  };

  std::vector<bool> all_after(const PlanAction& act) const {
    std::vector<bool> found(plan_.acts.size());
    for (std::vector<const PlanAction*> open{&act}; !open.empty();) {
      const std::size_t at = open.back()->index;
      open.pop_back();
      if (!found[at]) open.insert(open.end(), after_[at].begin(), after_[at].end());
      found[at] = true;
    }
    return found;
  }

  static bool is_room(const PlanAction& act) { return act.task == Task::boundary && act.node != nowhere; }

  /// Of migrations that would wait for each other, those of the resources that are placed last do not wait.
  void wait_for_room() {
    std::vector<Edge> waits;
    for (const Move& move : moves_)
      for (const Edge& each : before_[move.start->index])
        if (is_room(*each.first) && move.begin->task == Task::migrate_to) waits.push_back({each.first, move.begin});
    for (const Edge& each : waits) after_[each.first->index].push_back(each.then);
    std::ranges::reverse(waits);
    for (const Edge& each : waits) {
      if (all_after(*each.then)[each.first->index])
        std::erase(after_[each.first->index], each.then);
      else
        plan_.edges.push_back(each);
    }
  }

  void inherit(PlanAction& begin, const PlanAction& act, const std::vector<bool>& later) {
    for (const Edge& each : before_[act.index]) {
      PlanAction* first = each.first;
      if (first->item == act.item->parent && later[first->index]) inherit(begin, *first, later);
      if (first->item->migrates && first->task == Task::stop) continue;
      if (first->item->migrates && first->task == Task::start)
        first = find_action(*first->item, Task::migrate_from, nowhere);
      if (later[first->index] || is_room(*first)) continue;
      add_edge(plan_, *first, begin, each.flags & edge::loose);
      after_[first->index].push_back(&begin);
    }
  }

  Plan& plan_;
  std::vector<Move> moves_;
  std::vector<std::vector<Edge>> before_;  // by action
  std::vector<std::vector<const PlanAction*>> after_;
};

}  // namespace

bool keeps_serving(const Item& item) {
  if (item.kind != Kind::group) return item.migrates;
  return std::ranges::all_of(item.children, &Item::migrates);
}

bool can_arrive(const Plan& plan, const Item& item) {
  return item.arriving_on != nowhere && item.allocated == item.arriving_on && item.running_on.size() == 2 &&
         item.left_over_on.empty() && may_migrate(plan, item);
}

void propose_migrations(Plan& plan) {
  for (Item& item : plan.items) {
    if (!item.leaf() || item.running_on.size() != 1 || item.allocated == nowhere) continue;
    const bool continues = item.arriving_on == item.allocated && item.left_over_on == std::vector{item.allocated};
    if (!continues && (item.arriving_on != nowhere || !item.left_over_on.empty())) continue;
    item.migrates = item.allocated != item.running_on.front() && may_migrate(plan, item);
  }
}

bool refuse_migration(PlanAction& stop, const PlanAction& below) {
  if (beginning(stop.task) != Task::stop || within(*below.item, *stop.item)) return false;
  if (stop.item->leaf() && !stop.item->migrates) return false;
  bool refused = false;
  for (Item* const item : leaves(*stop.item)) {
    if (!item->migrates || permits_migration(below)) continue;
    item->migrates = false;
    refused = true;
    if (!find_action(*item, Task::start, item->allocated)->runnable) continue;
    for (PlanAction* const own : find_actions(*item, Task::stop))
      own->cause = fmt::format("unrunnable {} {}", below.item->id, to_words(below.task));
  }
  return refused;
}

void create_migrations(Plan& plan) {
  Migrations migrations(plan);
  for (Item* const root : plan.roots)
    for (Item* const item : leaves(*root))
      if (item->migrates) migrations.add(*item);
  migrations.order();
}

}  // namespace systole::scheduler
