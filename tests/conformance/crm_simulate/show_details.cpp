// SPDX-License-Identifier: GPL-2.0-or-later
// Shows the attributes and the fail counts of each node.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <string_view>

#include "common/os/local_time.hpp"
#include "tests/conformance/crm_simulate/show.hpp"

namespace systole::tools {

namespace {

bool is_internal(std::string_view name) {
  constexpr std::array<std::string_view, 7> own = {"fail-count", "last-failure", "shutdown", "terminate",
                                                   "standby",    "maintenance",  "#"};
  return std::ranges::any_of(own, [&](std::string_view each) { return name.starts_with(each); });
}

}  // namespace

std::string show_attributes(const scheduler::PlanSnapshot& snapshot) {
  std::string text = "  * Node Attributes:\n";
  for (const scheduler::ShownNode& node : snapshot.nodes) {
    if (!node.online) continue;
    std::string lines;
    for (const auto& [name, value] : node.attributes)
      if (!is_internal(name)) lines += fmt::format("      * {:<32}\t: {:<10}\n", name, value);
    if (!lines.empty()) text += fmt::format("    * Node: {}:\n{}", node.name.value, lines);
  }
  return text;
}

std::string show_fail_counts(const scheduler::PlanSnapshot& snapshot) {
  std::string text = "  * Migration Summary:\n";
  for (const scheduler::ShownNode& node : snapshot.nodes) {
    if (node.failures.empty()) continue;
    text += fmt::format("    * Node: {}:\n", node.name.value);
    for (const scheduler::ShownFailures& failed : node.failures) {
      text += fmt::format("      * {}: migration-threshold={} fail-count={}", failed.resource.value, failed.threshold,
                          failed.count.points);
      if (failed.last > 0) text += fmt::format(" last-failure='{}'", local_time(failed.last, "%a %b %e %H:%M:%S %Y"));
      text += "\n";
    }
  }
  return text;
}

}  // namespace systole::tools
