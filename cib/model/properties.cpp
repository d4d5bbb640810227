// SPDX-License-Identifier: GPL-2.0-or-later
// Cluster options that have no effect in this product: unsupported ones, unless they are set to their default, and
// names that are probably misspelled.
#include <fmt/format.h>

#include <algorithm>

#include "cib/model/cluster_options.hpp"
#include "cib/model/configuration.hpp"
#include "common/base/nearest.hpp"
#include "common/base/text.hpp"

namespace systole::cib {

namespace {

// Agents store data of their own among the properties, so an unknown name alone is not a mistake.
constexpr std::size_t misspelled_at_most = 2;  // letters
constexpr int names_compared_at_most = 100;    // so that a huge CIB does not delay the daemon

bool means_the_same(std::string_view a, std::string_view b) {
  if (lower(a) == lower(b)) return true;
  if (const auto left = parse_duration(a), right = parse_duration(b); left && right) return left == right;
  const auto left = parse_bool(a), right = parse_bool(b);
  return left && left == right;
}

/// Returns the option that was probably meant; "" if the name is an option or resembles none.
std::string_view meant_by(std::string_view name) {
  std::string_view meant;
  if (std::ranges::count(cluster_options(), name, &ClusterOption::name) > 0) return meant;
  for (const ClusterOption& option : cluster_options()) {
    const auto [shorter, longer] = std::minmax({name.size(), option.name.size()});
    if (longer - shorter <= misspelled_at_most && distance(name, option.name) <= misspelled_at_most)
      meant = option.name;
  }
  return meant;
}

void add_misspelled(const Configuration& configuration, std::vector<std::string>& found) {
  int compared = 0;
  for (const AttributeSet& set : configuration.cluster_properties)
    for (const auto& [name, value] : set.pairs) {
      if (++compared > names_compared_at_most) return;
      if (const std::string_view meant = meant_by(name); !meant.empty())
        found.push_back(fmt::format("property {}={} (did you mean {}?)", name, value, meant));
    }
}

}  // namespace

std::vector<std::string> unsupported_properties(const Configuration& configuration) {
  std::vector<std::string> found;
  for (const ClusterOption& one : cluster_options()) {
    const auto value = property(configuration, one.name);
    if (one.effect != ClusterOption::Effect::none || !value || means_the_same(*value, one.by_default)) continue;
    const std::string note = one.instead.empty() ? "" : fmt::format(" ({})", one.instead);
    found.push_back(fmt::format("property {}={}{}", one.name, *value, note));
  }
  add_misspelled(configuration, found);
  return found;
}

}  // namespace systole::cib
