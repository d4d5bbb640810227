// SPDX-License-Identifier: GPL-2.0-or-later
// Prints utilization as Pacemaker 2.1.5 does. With the default placement-strategy, the remaining capacity can be
// negative.
#include <fmt/format.h>

#include "common/base/text.hpp"
#include "tests/conformance/crm_simulate/show.hpp"
#include "tests/conformance/crm_simulate/world.hpp"

namespace systole::tools {

using namespace health;
namespace {

using Amounts = std::map<std::string, std::int64_t>;  // by name; a value that is not an integer counts as 0

Amounts amounts_of(const std::vector<cib::AttributeSet>& sets) {
  Amounts all;
  for (const auto& [name, value] : cib::all_values(sets)) all[name] = parse_int<std::int64_t>(value).value_or(0);
  return all;
}

std::string amounts_text(const Amounts& amounts) {
  std::string text;
  for (const auto& [name, amount] : amounts) text += fmt::format(" {}={}", name, amount);
  return text;
}

class Utilization {
 public:
  Utilization(const scheduler::PlanSnapshot& snapshot, const cib::Configuration& configuration)
      : configuration_(configuration) {
    for (const scheduler::ShownNode& node : snapshot.nodes) left_[node.name];
    for (const cib::Node& node : configuration.nodes)
      if (const auto known = left_.find(node.uname); known != left_.end()) known->second = amounts_of(node.utilization);
    find_places(snapshot.resources);
  }

  std::string nodes(std::string_view when) const {
    std::string text;
    for (const auto& [node, amounts] : left_)
      text += fmt::format("{}: {} capacity:{}\n", when, node.value, amounts_text(amounts));
    return text;
  }

  /// Returns the line of a placed resource once, and "" for others.
  std::string use(const std::string& resource) {
    const auto place = places_.find(resource);
    if (place == places_.end()) return "";
    const NodeName node = place->second;
    places_.erase(place);
    const cib::Primitive* primitive = cib::find_primitive(configuration_, ResourceId{without_number(resource)});
    const Amounts used = primitive != nullptr ? amounts_of(primitive->utilization) : Amounts{};
    for (const auto& [name, amount] : used) {
      const auto had = left_[node].find(name);
      if (had == left_[node].end())
        left_[node][name] = 0;
      else
        had->second -= amount;
    }
    return fmt::format("pcmk__finalize_assignment: {} utilization on {}:{}\n", resource, node.value,
                       amounts_text(used));
  }

 private:
  void find_places(const std::vector<scheduler::ShownResource>& resources) {
    for (const scheduler::ShownResource& resource : resources) {
      if (resource.kind == scheduler::ShownResource::Kind::primitive && resource.next_node)
        places_.emplace(resource.id, *resource.next_node);
      find_places(resource.children);
    }
  }

  const cib::Configuration& configuration_;
  std::map<NodeName, Amounts> left_;
  std::map<std::string, NodeName> places_;  // placed resources that were not subtracted yet
};

}  // namespace

std::string show_utilization(const scheduler::PlanSnapshot& snapshot, const cib::Configuration& configuration,
                             bool with_scores) {
  using Score = scheduler::ShownScore;
  Utilization utilization(snapshot, configuration);
  std::string text = utilization.nodes("Original");
  const std::vector<Score>& scores = snapshot.scores;
  for (std::size_t i = 0; i < scores.size(); ++i) {
    if (with_scores) text += show_score(scores[i]) + "\n";
    const bool more = i + 1 < scores.size() && scores[i + 1].what == Score::For::primitive &&
                      scores[i + 1].resource == scores[i].resource;
    if (scores[i].what == Score::For::primitive && !more) text += utilization.use(scores[i].resource);
  }
  return text + utilization.nodes("Remaining");
}

}  // namespace systole::tools
