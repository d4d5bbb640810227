// SPDX-License-Identifier: GPL-2.0-or-later
// Node health: attributes whose names begin with "#health" add up to a score for all resources on their node, as
// node-health-strategy says. Source: Pacemaker Explained, "Tracking Node Health".
#include <fmt/format.h>

#include "common/base/text.hpp"
#include "crmd/scheduler/plan.hpp"

namespace systole::scheduler {
namespace {

std::string health_strategy(const Plan& plan) {
  return lower(cib::property(plan.configuration, "node-health-strategy").value_or("none"));
}

Score health_option(const Plan& plan, std::string_view name, Score otherwise) {
  return parse_score(cib::property(plan.configuration, fmt::format("node-health-{}", name)).value_or(""))
      .value_or(otherwise);
}

}  // namespace

Score attribute_score(const Plan& plan, const std::string& value) {
  if (const auto number = parse_score(value)) return *number;
  const std::string colour = lower(value), strategy = health_strategy(plan);
  if (colour != "red" && colour != "yellow" && colour != "green") return {};
  const Score usual = colour == "red" ? Score::minus_infinity() : Score{};
  if (strategy == "progressive" || strategy == "custom") return health_option(plan, colour, usual);
  if (strategy == "only-green") return colour == "green" ? Score{} : Score::minus_infinity();
  return strategy == "migrate-on-red" ? usual : Score{};
}

void apply_node_health(Plan& plan) {
  const std::string strategy = health_strategy(plan);
  if (!has({"migrate-on-red", "only-green", "progressive"}, strategy)) return;
  for (std::size_t at = 0; at < plan.nodes.size(); ++at) {
    Score sum = strategy == "progressive" ? health_option(plan, "base", {}) : Score{};
    std::vector<std::string> signs;
    for (const auto& [name, value] : plan.nodes[at].attributes) {
      const Score score = name.starts_with("#health") ? attribute_score(plan, value) : Score{};
      sum = sum + score;
      if (score.points != 0) signs.push_back(fmt::format("{} is {}", name, value));
    }
    if (sum.points == 0) continue;
    const std::string why =
        fmt::format("health of {}{}{}", plan.nodes[at].name.value, signs.empty() ? "" : ": ", join(signs, ", "));
    for (Item* const root : plan.roots)
      if (sum.points > 0 || !parse_bool(meta_of(*root, "allow-unhealthy-nodes", "")).value_or(false))
        add_location_score(*root, int(at), sum, why);
  }
}

}  // namespace systole::scheduler
