// SPDX-License-Identifier: GPL-2.0-or-later
// Determines where resources should preferably run: location constraints and stickiness become scores for each resource
// and node. Location constraints for the promoted role wait until that role is assigned. Colocation constraints are
// read here and used during placement, because they depend on where the other resource is.
#include <fmt/format.h>

#include <algorithm>

#include "common/base/text.hpp"
#include "crmd/scheduler/plan.hpp"

namespace systole::scheduler {

namespace {

std::optional<Role> parse_role(std::string_view text) {
  const std::string role = cib::modern_role(text);
  if (role == "Promoted") return Role::promoted;
  if (role == "Unpromoted") return Role::unpromoted;
  if (role == "Stopped") return Role::stopped;
  return std::nullopt;  // Started, or not set: any role
}

bool uses_parameters(const cib::Rule& rule) {
  return std::ranges::count(rule.expressions, cib::Expression::Source::parameter, &cib::Expression::source) > 0 ||
         std::ranges::any_of(rule.rules, uses_parameters);
}

/// Returns a rule's score for a node: its own, or the value of the attribute that it names. nullopt: the rule does not
/// match.
std::optional<Score> rule_score(const Plan& plan, const cib::Rule& rule, const Item& item, int at) {
  const PlanNode& node = plan.nodes[std::size_t(at)];
  const cib::Pairs parameters = uses_parameters(rule) ? parameters_of(plan, item, at, nullptr) : cib::Pairs{};
  cib::RuleSubject subject = subject_of(plan, node);
  subject.parameters = &parameters;
  subject.meta = &item.meta;
  if (!cib::matches(rule, subject)) return std::nullopt;
  if (rule.score_attribute.empty()) return rule.score;
  const auto found = node.attributes.find(rule.score_attribute);
  if (found == node.attributes.end()) return Score::minus_infinity();
  return attribute_score(plan, found->second);
}

void apply_location(Plan& plan, const cib::Location& location, Item& item, const std::string& role_text,
                    const std::vector<std::optional<Score>>& scores, const std::string& id) {
  const std::optional<Role> role = parse_role(role_text);
  if (role == Role::promoted) {
    item.role_locations.push_back({id, *role, scores});
    return;
  }
  for (std::size_t node = 0; node < scores.size(); ++node) {
    if (scores[node]) add_location_score(item, int(node), *scores[node], fmt::format("location {}", id));
  }
  if (location.discovery == "exclusive" || location.discovery == "never") {
    for (std::size_t node = 0; node < scores.size(); ++node) {
      const bool named = scores[node].has_value();
      if (named != (location.discovery == "never")) continue;
      for (Item* leaf : leaves(item)) leaf->probe_never.push_back(int(node));
      if (!named)
        add_score(plan, item, int(node), Score::minus_infinity(), fmt::format("location {} is exclusive", id));
    }
  }
}

void apply_locations(Plan& plan) {
  for (const cib::Location& location : locations_of(plan)) {
    Item* item = find_item(plan, location.resource.value);
    if (item == nullptr) {
      plan.problems.push_back(
          fmt::format("location {}: ignored, because {} does not exist", location.id, location.resource.value));
      continue;
    }
    std::vector<std::optional<Score>> scores(plan.nodes.size());
    if (location.rules.empty()) {
      const int node = plan.node_index(location.node);
      if (node == nowhere) continue;  // unknown node
      scores[std::size_t(node)] = location.score;
      apply_location(plan, location, *item, location.role, scores, location.id);
      continue;
    }
    for (const cib::Rule& rule : location.rules) {
      for (std::size_t node = 0; node < plan.nodes.size(); ++node) {
        scores[node] = rule_score(plan, rule, *item, int(node));
      }
      apply_location(plan, location, *item, rule.role.empty() ? location.role : rule.role, scores, location.id);
    }
  }
}

void apply_stickiness(Plan& plan) {
  for (Item& item : plan.items) {
    if (!item.leaf() || !item.managed || item.stickiness == 0 || item.running_on.size() != 1) continue;
    const int node = item.running_on.front();
    if (!plan.options.symmetric && !item.weights[std::size_t(node)].present) continue;
    add_score(plan, item, node, Score{item.stickiness}, "stickiness");
  }
}

bool is_active(const Item& item) {
  return item.leaf() ? !item.running_on.empty()
                     : std::ranges::any_of(item.children, [](const Item* child) { return is_active(*child); });
}

/// influence: whether the dependent influences an active primary; nullopt: if it is critical.
void add_colocation(Plan& plan, PlanColocation colocation, std::optional<bool> influence = {}) {
  if (colocation.score.points == 0) return;
  const PlanColocation& kept = plan.colocations.emplace_back(std::move(colocation));
  kept.dependent->this_with.push_back(&kept);
  kept.primary->with_this.push_back(&kept);
  const bool critical = parse_bool(meta_of(*kept.dependent, "critical", "true")).value_or(true);
  if (influence.value_or(critical) || !is_active(*kept.primary)) kept.primary->heard.push_back(&kept);
}

void read_colocations(Plan& plan) {
  for (const cib::Colocation& colocation : colocations_of(plan)) {
    Item* dependent = find_item(plan, colocation.resource.value);
    Item* primary = find_item(plan, colocation.with.value);
    if (dependent == nullptr || primary == nullptr || dependent == primary) {
      plan.problems.push_back(fmt::format("colocation {}: ignored, because {} does not exist", colocation.id,
                                          dependent == nullptr ? colocation.resource.value : colocation.with.value));
      continue;
    }
    add_colocation(plan,
                   {colocation.id, dependent, primary, colocation.score, parse_role(colocation.resource_role),
                    parse_role(colocation.with_role), colocation.node_attribute},
                   colocation.influence);
  }
  for (Item& item : plan.items) {  // each member of a group must be with the one before it
    if (item.kind != Kind::group) continue;
    for (std::size_t i = 1; i < item.children.size(); ++i) {
      add_colocation(plan, {fmt::format("group {}", item.id), item.children[i], item.children[i - 1], Score::infinity(),
                            std::nullopt, std::nullopt});
    }
  }
}

void sort_colocations(Plan& plan) {
  for (Item& item : plan.items) {
    sort_by_importance(item.this_with, &PlanColocation::primary);
    sort_by_importance(item.with_this, &PlanColocation::dependent);
    sort_by_importance(item.heard, &PlanColocation::dependent);
  }
}

}  // namespace

void add_score(Plan& plan, Item& item, int node, Score score, const std::string& why) {
  for (std::size_t index = 0; index < item.weights.size(); ++index) {
    if (node != nowhere && int(index) != node) continue;
    Weight& weight = item.weights[index];
    weight.score = weight.score + score;
    if (score.points > -Score::inf) weight.present = true;
  }
  item.notes.push_back({node, score, why});
  for (Item* child : item.children) add_score(plan, *child, node, score, why);
}

/// A group's location constraint counts for its first member only: the others follow it, and the scores would add up
/// there.
void add_location_score(Item& item, int node, Score score, const std::string& why) {
  Weight& weight = item.weights[std::size_t(node)];
  weight.score = weight.score + score;
  if (score.points > -Score::inf) weight.present = true;
  if (score.points != 0) item.notes.push_back({node, score, why});
  for (Item* child : item.children) {
    const bool follows = item.kind == Kind::group && child != item.children.front();
    add_location_score(*child, node, follows ? Score{} : score, why);
  }
}

bool any_available(const Plan& plan, const Weights& weights) {
  for (std::size_t node = 0; node < weights.size(); ++node) {
    if (weights[node].value().points >= 0 && plan.nodes[node].can_run()) return true;
  }
  return false;
}

void keep_scores(Plan& plan, const Item& item, ShownScore::For what) {
  if (!plan.in_full || item.orphan) return;
  for (std::size_t node = 0; node < item.weights.size(); ++node) {
    if (item.weights[node].present)
      plan.scores.push_back({what, item.id, plan.nodes[node].name, item.weights[node].score});
  }
  for (const Item* child : item.children) keep_scores(plan, *child, what);
}

void apply_scores(Plan& plan) {
  apply_locations(plan);
  apply_stickiness(plan);
  read_colocations(plan);
  sort_colocations(plan);
}

}  // namespace systole::scheduler
