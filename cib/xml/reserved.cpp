// SPDX-License-Identifier: GPL-2.0-or-later
// See reserved.hpp.
#include "cib/xml/reserved.hpp"

#include <algorithm>
#include <array>
#include <set>

#include "cib/xml/reader.hpp"

namespace systole::cib::xml {
namespace {

using ResourceIds = std::set<std::string, std::less<>>;

/// Agents name what they publish after their resource: "db", "db-certificate", "db_REPL_INFO".
bool is_reserved(std::string_view name, const ResourceIds& resources) {
  constexpr std::array<std::string_view, 3> orders{"enable-acl", "shutdown", "terminate"};
  constexpr std::array<std::string_view, 4> prefixes{"systole-", "master-", "clients-of-", "late-"};
  if (std::ranges::count(orders, name) > 0 || resources.contains(name)) return true;
  for (std::size_t at = name.find_first_of("-_"); at != std::string_view::npos; at = name.find_first_of("-_", at + 1))
    if (resources.contains(name.substr(0, at))) return true;
  return std::ranges::any_of(prefixes, [&](std::string_view prefix) { return name.starts_with(prefix); });
}

/// By name: each place that sets it, with a copy of the set that contains only this pair.
using ReservedValues = std::map<std::string, std::vector<std::pair<std::string, AttributeSet>>>;

ReservedValues reserved_in(const Tree& cib, const Configuration& configuration, const ResourceIds& resources) {
  ReservedValues found;
  const auto add = [&](const std::string& place, const AttributeSet& set) {
    for (const auto& [name, value] : set.pairs)
      if (is_reserved(name, resources))
        found[name].emplace_back(place, AttributeSet{set.id, set.score, set.rule, {{name, value}}});
  };
  for (const AttributeSet& set : configuration.cluster_properties) add("", set);
  for (const Node& node : configuration.nodes)
    for (const AttributeSet& set : node.attributes) add(node.id + " " + node.uname.value, set);
  const Status status = read_status(child(root_of(cib), "status")).status;
  for (const auto& [node, state] : status.nodes) add(node.value, {{}, {}, {}, state.transient});
  return found;
}

}  // namespace

Result<std::optional<std::string>> reserved_difference(const Tree& before, const Tree& after) {
  const auto old_configuration = read_configuration(before), new_configuration = read_configuration(after);
  if (!old_configuration) return old_configuration.error();
  if (!new_configuration) return new_configuration.error();
  ResourceIds resources;
  for (const Configuration* const each : {&*old_configuration, &*new_configuration})
    for (const Primitive* const primitive : primitives_of(*each)) resources.insert(primitive->id.value);
  const ReservedValues old = reserved_in(before, *old_configuration, resources),
                       now = reserved_in(after, *new_configuration, resources);
  const auto [was, is] = std::ranges::mismatch(old, now);
  if (was == old.end() && is == now.end()) return std::optional<std::string>();
  return std::optional(is == now.end() || (was != old.end() && was->first < is->first) ? was->first : is->first);
}

}  // namespace systole::cib::xml
