// SPDX-License-Identifier: GPL-2.0-or-later
// Colocation works in both directions. A resource that must be with another one is bound to its node ("this with"). The
// other one is placed first, and considers the preferences of those that will follow it ("with this"), so that a
// database is not placed where its address must not run. Along a chain, each constraint's score weakens the
// preferences.
//
// With a promotable clone and a role, only the instances in this role count, and the preferences affect the choice of
// the promoted instance.
#include <fmt/format.h>

#include <algorithm>
#include <tuple>

#include "common/base/text.hpp"
#include "crmd/scheduler/explain.hpp"
#include "crmd/scheduler/plan.hpp"

namespace systole::scheduler {

namespace {

enum class Effect { none, location, role };

Effect effect_of(const Plan& plan, const PlanColocation& colocation, const Item& dependent, const Item& primary) {
  if (primary.provisional) return Effect::none;
  const Item* clone = clone_of(dependent);
  if (colocation.dependent_role && *colocation.dependent_role >= Role::unpromoted && clone != nullptr &&
      clone->promotable && !dependent.provisional) {
    return Effect::role;
  }
  if (!dependent.provisional) return Effect::none;
  // While a promotable instance is being placed, its role is still open, so a constraint for a role does not count yet.
  const bool inverted = colocation.score.points < 0 && !plan.view.can.place_correctly;
  if (colocation.dependent_role && (colocation.dependent_role == dependent.next_role) == inverted) return Effect::none;
  if (colocation.primary_role && (colocation.primary_role == primary.next_role) == inverted) return Effect::none;
  return Effect::location;
}

/// Returns true if the two nodes count as one place for the colocation.
bool is_same_place(const Plan& plan, const PlanColocation& colocation, int a, int b) {
  if (a == b || colocation.attribute.empty()) return a == b;
  const auto value = [&](int node) {
    const cib::Pairs& attributes = plan.nodes[std::size_t(node)].attributes;
    const auto found = attributes.find(colocation.attribute);
    return found == attributes.end() ? std::nullopt : std::optional(lower(found->second));
  };
  return colocation.attribute != "#id" && value(a) == value(b);
}

std::string place_words(const Plan& plan, const Item& item) {
  if (item.allocated == nowhere) return fmt::format("{} is not running on any node", item.id);
  return fmt::format("{} is on {}", item.id, plan.node_name(item.allocated));
}

void note(Item& item, int node, Score score, std::string why) {
  item.notes.push_back({node, score, std::move(why)});
}

void bind(Item& dependent, std::string words) {
  if (dependent.bound.size() > reasons_shown_max) return;
  if (std::ranges::find(dependent.bound, words) == dependent.bound.end()) dependent.bound.push_back(std::move(words));
}

void to_weights(Plan& plan, Item& dependent, const Item& primary, const PlanColocation& colocation) {
  const int place = primary.allocated;
  if (place == nowhere && colocation.score.points < 0) return;
  Weights work = dependent.weights;
  std::vector<Note> notes;
  const std::string why = fmt::format("colocation {}: {}", colocation.id, place_words(plan, primary));
  for (std::size_t node = 0; node < work.size(); ++node) {
    Score change;
    if (place == nowhere) {
      change = -colocation.score;
    } else if (is_same_place(plan, colocation, int(node), place)) {
      if (colocation.score.points < Score::inf) change = colocation.score;
    } else if (colocation.score.points >= Score::inf) {
      change = Score::minus_infinity();
    }
    if (change.points == 0) continue;
    work[node].score = work[node].score + change;
    notes.push_back({int(node), change, why});
  }
  // An optional colocation that leaves no node is ignored.
  if (!colocation.mandatory() && !any_available(plan, work)) return;
  dependent.weights = std::move(work);
  if (colocation.score.points >= Score::inf && place != nowhere) {
    bind(dependent, fmt::format("it must run with {} (colocation {})", primary.id, colocation.id));
  }
  for (Note& each : notes) dependent.notes.push_back(std::move(each));
}

void to_priority(Plan& plan, Item& dependent, const Item& primary, const PlanColocation& colocation) {
  if (primary.allocated == nowhere || dependent.allocated == nowhere) return;
  if (!is_same_place(plan, colocation, primary.allocated, dependent.allocated)) {
    if (colocation.score.points >= Score::inf && colocation.dependent_role == Role::promoted) {
      dependent.promotion = Score::minus_infinity();
      dependent.role_why = fmt::format("colocation {}: {}", colocation.id, place_words(plan, primary));
    }
    return;
  }
  if (colocation.primary_role && colocation.primary_role != primary.next_role) return;
  const Score score = colocation.dependent_role == Role::unpromoted ? -colocation.score : colocation.score;
  dependent.promotion = dependent.promotion + score;
}

bool is_blocked(Item& instance) {
  return std::ranges::any_of(leaves(instance), &Item::blocked);
}

Item* instance_on(const Item& clone, int node, std::optional<Role> role) {
  for (Item* child : clone.children) {
    if (location(*child) == node && node != nowhere && (!role || state_next(*child) == *role)) return child;
  }
  return nullptr;
}

/// Bans the dependent from all other nodes.
void only_on(Plan& plan, Item& dependent, const std::set<int>& places, const std::string& why) {
  for (std::size_t node = 0; node < plan.nodes.size(); ++node) {
    if (places.contains(int(node))) continue;
    dependent.weights[node].score = Score::minus_infinity();
    note(dependent, int(node), Score::minus_infinity(), why);
  }
}

/// Binds a dependent that is being placed to the nodes on which the primary has the role.
void bind_to_role(Plan& plan, Item& dependent, const Item& primary, const PlanColocation& colocation) {
  const bool must = colocation.score.points >= Score::inf;
  // If both must be promoted, the dependent may run elsewhere without that role.
  const bool both = colocation.dependent_role == Role::promoted && colocation.primary_role == Role::promoted;
  std::set<int> places;
  for (const Item* child : primary.children) {
    const int node = location(*child);
    if (node == nowhere || state_next(*child) != *colocation.primary_role) continue;
    // What brought the primary here also counts for a dependent that must follow it.
    const Score change = must ? first_leaf(*child).weights[std::size_t(node)].value() : colocation.score;
    for (int near = 0; near < int(plan.nodes.size()); ++near) {
      if (!is_same_place(plan, colocation, node, near)) continue;
      places.insert(near);
      if ((must && both) || change.points == 0) continue;
      dependent.weights[std::size_t(near)].score = dependent.weights[std::size_t(near)].score + change;
      note(dependent, near, change,
           must ? fmt::format("from {}", child->id)
                : fmt::format("colocation {}: {} is {} there", colocation.id, child->id,
                              to_words(*colocation.primary_role)));
    }
  }
  if (!must) return;
  bind(dependent, fmt::format("it must be where {} is {} (colocation {})", primary.id,
                              to_words(*colocation.primary_role), colocation.id));
  if (!both)
    only_on(plan, dependent, places,
            fmt::format("colocation {}: {} is not {} there", colocation.id, primary.id,
                        to_words(*colocation.primary_role)));
}

void with_promotable(Plan& plan, Item& dependent, Item& primary, const PlanColocation& colocation) {
  if (!dependent.provisional) {  // it is already placed; only its role can still change
    if (colocation.dependent_role != Role::promoted) return;
    if (instance_on(primary, location(dependent), colocation.primary_role) != nullptr) {
      dependent.promotion = dependent.promotion + colocation.score;
    } else if (colocation.score.points >= Score::inf) {
      dependent.promotion = Score::minus_infinity();
      dependent.role_why = fmt::format("colocation {}: {} is not {} there", colocation.id, primary.id,
                                       to_words(*colocation.primary_role));
    }
    return;
  }
  bind_to_role(plan, dependent, primary, colocation);
}

/// Returns the partner of an interleaved clone's instance: the one on the best node that has one.
Item* partner_of(const Plan& plan, const Item& dependent, const Item& primary) {
  for (const int node : ranked_nodes(plan, dependent, nowhere))
    if (Item* found = instance_on(primary, node, std::nullopt); found != nullptr && !is_blocked(*found)) return found;
  return nullptr;
}

/// An instance of an interleaved clone is paired with one on its node; other dependents follow all instances.
void with_clone(Plan& plan, Item& dependent, Item& primary, const PlanColocation& colocation) {
  if (primary.promotable && colocation.primary_role) return with_promotable(plan, dependent, primary, colocation);
  const Item* clone = clone_of(dependent);
  // An instance that keeps apart from one partner only would swap places with another again and again, as in Pacemaker.
  if (clone != nullptr && clone->interleave && (colocation.score.points > 0 || !plan.view.can.avoid_churn)) {
    if (Item* partner = partner_of(plan, dependent, primary)) {
      apply_colocation(plan, dependent, *partner, colocation);
    } else if (colocation.score.points >= Score::inf) {
      only_on(plan, dependent, {}, fmt::format("colocation {}: no {} there", colocation.id, primary.id));
    }
    return;
  }
  if (colocation.score.points >= Score::inf) {
    std::set<int> places;
    for (Item* child : primary.children) {
      const int node = is_blocked(*child) ? nowhere : location(*child);
      for (int near = 0; node != nowhere && near < int(plan.nodes.size()); ++near)
        if (is_same_place(plan, colocation, node, near)) places.insert(near);
    }
    bind(dependent, fmt::format("it must be with {} (colocation {})", primary.id, colocation.id));
    only_on(plan, dependent, places, fmt::format("colocation {}: no {} there", colocation.id, primary.id));
    return;
  }
  for (Item* child : primary.children) apply_colocation(plan, dependent, *child, colocation);
}

/// Returns the item's best score at the place of this node.
Score own_score(const Plan& plan, const Item& item, const PlanColocation& via, std::size_t node) {
  const auto on = [&](std::size_t at) {
    return plan.nodes[at].can_run() ? item.weights[at].value() : Score::minus_infinity();
  };
  Score best = on(node);
  for (std::size_t near = 0; !via.attribute.empty() && near < plan.nodes.size(); ++near)
    if (is_same_place(plan, via, int(node), int(near))) best = std::max(best, on(near));
  return best;
}

double factor_of(const PlanColocation& colocation, double sign) {
  return sign * colocation.score.points / Score::inf;
}

Select made_active(Select select) {
  if (select == Select::plain) return Select::active;
  return select == Select::nonnegative ? Select::active_nonnegative : select;
}

/// Marks a node whose score would have become negative by optional colocations; counts as 1 in the end.
constexpr int barely = -13;

void add_wish(const Plan& plan, const Item& item, Weights& work, const PlanColocation& via, Select select,
              double sign) {
  const double factor = factor_of(via, sign);
  const bool nonnegative = select == Select::nonnegative || select == Select::active_nonnegative;
  for (std::size_t node = 0; node < work.size(); ++node) {
    const Score score = own_score(plan, item, via, node);
    // A resource that must keep apart does not attract the other to nodes that it avoids itself.
    if (factor < 0 && score.points < 0) continue;
    if (work[node].score.points == barely) continue;
    const double exact = factor * score.points;
    int change = static_cast<int>(exact < 0 ? exact - 0.5 : exact + 0.5);
    if (change == 0 && score.points != 0 && factor != 0) change = factor > 0 ? 1 : -1;  // a small score must not vanish
    const Score sum = work[node].score + Score{change};
    if (nonnegative && sum.points < 0) {
      if (work[node].score.points > 0) work[node].score = Score{barely};
      if (work[node].score.points >= 0 || work[node].score.points == barely) continue;
    }
    work[node].score = sum;
  }
}

}  // namespace

void apply_colocation(Plan& plan, Item& dependent, Item& primary, const PlanColocation& colocation) {
  if (primary.kind == Kind::clone) {
    if (!primary.provisional) with_clone(plan, dependent, primary, colocation);
    return;
  }
  if (primary.kind == Kind::group) {  // mandatory: the whole group; optional: its first member
    if (primary.provisional) return;
    Item& member = colocation.score.points >= Score::inf ? *primary.children.back() : *primary.children.front();
    return apply_colocation(plan, dependent, member, colocation);
  }
  switch (effect_of(plan, colocation, dependent, primary)) {
    case Effect::none:
      break;
    case Effect::location:
      to_weights(plan, dependent, primary, colocation);
      break;
    case Effect::role:
      to_priority(plan, dependent, primary, colocation);
      break;
  }
}

void apply_this_with(Plan& plan, Item& item, const PlanColocation& colocation) {
  const bool may_revert = colocation.dependent_role == Role::promoted ||
                          (colocation.score.points < 0 && colocation.score.points > -Score::inf);
  Weights before;
  if (may_revert) before = item.weights;
  if (colocation.primary->provisional) assign(plan, *colocation.primary, nowhere);
  apply_colocation(plan, item, *colocation.primary, colocation);
  if (may_revert && !any_available(plan, item.weights)) item.weights = before;
}

/// Each way along the constraints from a resource to another one counts. Where many resources depend on each other,
/// such as 30 that must not share a node, there are billions of ways. Then only the preferences of direct dependents
/// count, because a late decision is worse than a resource on its second-best node.
constexpr std::size_t colocations_followed_max = 1'000'000;

void add_colocated_scores(Plan& plan, Item& item, Weights& into, const PlanColocation& via, Select select,
                          double sign) {
  if (item.merging) return;
  item.merging = true;
  Weights work = into;
  if (item.kind == Kind::group) {  // the first member represents those that follow it
    add_colocated_scores(plan, *item.children.front(), work, via, select, sign);
  } else {
    add_wish(plan, item, work, via, select, sign);
  }
  if (!any_available(plan, work)) {
    if (select == made_active(select)) {
      item.merging = false;
      return;  // an optional colocation that leaves no node is ignored
    }
  } else if (plan.colocations_followed < colocations_followed_max) {
    const Item& last = item.kind == Kind::group ? *item.children.back() : item;
    const std::vector<const PlanColocation*> heard = all_heard(last);
    plan.colocations_followed += heard.size();
    for (const PlanColocation* colocation : heard)
      add_colocated_scores(plan, *colocation->dependent, work, *colocation, made_active(select),
                           factor_of(via, sign) < 0 ? -1 : 1);
  }
  if (select == Select::nonnegative || select == Select::active_nonnegative) {
    for (Weight& weight : work) {
      if (weight.score.points == barely) weight.score = Score{1};
    }
  }
  into = std::move(work);
  item.merging = false;
}

namespace {
/// via: nullptr for the item whose scores were requested; they are the starting point. Scores that leave no node are
/// dropped.
void add_primaries(Plan& plan, Item& item, Weights& into, const PlanColocation* via, double sign) {
  const bool own = via == nullptr;
  if (item.merging) return;
  item.merging = true;
  Weights work = into;
  if (item.kind == Kind::group) {
    add_primaries(plan, own ? *item.children.back() : *item.children.front(), work, via, sign);
  } else if (own) {
    work = item.weights;
  } else {
    add_wish(plan, item, work, *via, Select::active, sign);
  }
  const bool possible = any_available(plan, work);
  if (possible && plan.colocations_followed < colocations_followed_max) {
    plan.colocations_followed += item.this_with.size();
    for (const PlanColocation* colocation : item.this_with)
      add_primaries(plan, *colocation->primary, work, colocation, !own && factor_of(*via, sign) < 0 ? -1 : 1);
  }
  if (possible || own) into = std::move(work);
  item.merging = false;
}
}  // namespace

Weights scores_with_primaries(Plan& plan, Item& item) {
  Weights scores = item.weights;
  add_primaries(plan, item, scores, nullptr, 1);
  return scores;
}

void add_dependent_scores(Plan& plan, Item& item, const PlanColocation& colocation) {
  const Weights before = item.weights;
  add_colocated_scores(plan, *colocation.dependent, item.weights, colocation,
                       item.kind == Kind::clone ? Select::active_nonnegative : Select::active);
  for (std::size_t node = 0; node < before.size(); ++node) {
    const int change = item.weights[node].score.points - before[node].score.points;
    if (change == 0) continue;
    note(item, int(node), Score{std::clamp(change, -Score::inf, Score::inf)},
         fmt::format("{} follows it (colocation {})", colocation.dependent->id, colocation.id));
  }
}

namespace {
/// A clone's constraints apply to its instances; optional ones only if there are fewer instances than nodes.
void from_above(const Item& item, bool dependent, std::vector<const PlanColocation*>& found) {
  const Item* parent = item.parent;
  if (parent == nullptr || (parent->provisional && !parent->assigning)) return;
  if (parent->kind == Kind::clone) {
    for (const PlanColocation* colocation : dependent ? parent->this_with : parent->heard) {
      const bool always = colocation->score.points < 0 || (dependent && colocation->mandatory());
      if (always || parent->all_colocations) found.push_back(colocation);
    }
    return;
  }
  // A group's "this with" binds its first member, and its "with this" reaches the first through the last.
  const Item* representative = dependent ? parent->children.front() : parent->children.back();
  const auto& own = dependent ? parent->this_with : parent->heard;
  if (representative != &item) {
    // An unmanaged member stays where it is, so the group's mandatory constraints bind those after it directly.
    const auto end = std::ranges::find(parent->children, &item);
    if (dependent && std::any_of(parent->children.begin(), end, [](const Item* before) { return !before->managed; }))
      std::ranges::copy_if(own, std::back_inserter(found),
                           [](const PlanColocation* each) { return each->score == Score::infinity(); });
    return;
  }
  found.insert(found.end(), own.begin(), own.end());
  from_above(*parent, dependent, found);
}
}  // namespace

void sort_by_importance(std::vector<const PlanColocation*>& colocations, Item* PlanColocation::*side) {
  std::ranges::stable_sort(colocations, [&](const PlanColocation* one, const PlanColocation* other) {
    const Item &a = *(one->*side), &b = *(other->*side);
    return std::tie(b.priority, b.kind, b.promotable, a.id) < std::tie(a.priority, a.kind, a.promotable, b.id);
  });
}

std::vector<const PlanColocation*> all_this_with(const Item& item) {
  std::vector<const PlanColocation*> found = item.this_with;
  from_above(item, true, found);
  if (found.size() > item.this_with.size()) sort_by_importance(found, &PlanColocation::primary);
  return found;
}

std::vector<const PlanColocation*> all_heard(const Item& item) {
  std::vector<const PlanColocation*> found = item.heard;
  from_above(item, false, found);
  if (found.size() > item.heard.size()) sort_by_importance(found, &PlanColocation::dependent);
  return found;
}

}  // namespace systole::scheduler
