// SPDX-License-Identifier: GPL-2.0-or-later
#include "crmd/chronicle/flapping.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "common/base/text.hpp"
#include "common/wire/request_event.hpp"

namespace systole::chronicle {

std::vector<std::string> flapping_in(const std::vector<wire::ChronicleEntry>& entries, std::int64_t now_ms) {
  using wire::Happened;
  constexpr std::int64_t window_ms = 3'600'000;
  constexpr std::size_t moves_min = 4;
  std::map<std::string, std::vector<std::string>> stations;  // by resource
  for (auto each = entries.rbegin(); each != entries.rend(); ++each) {
    const wire::ChronicleEntry& entry = *each;
    if (entry.at_ms < now_ms - window_ms || entry.what == Happened::configured) break;
    const auto has_served = [&](const wire::ChronicleEntry& other) {
      return other.node == entry.node && (other.what == Happened::in_service || other.what == Happened::done);
    };
    if (entry.what == Happened::shuts_down && std::ranges::any_of(entries, has_served)) break;  // not a witness
    const auto request = entry.what == Happened::noted ? wire::parse_request_event(entry.operation) : std::nullopt;
    if (request && has({"switch", "restart", "upgrade", "restore"}, request->kind)) break;
    if (entry.what != Happened::in_service && (entry.what != Happened::done || entry.operation != "migrate_from"))
      continue;
    if (!wire::measurement_of(entry).empty()) continue;  // its node has only watched
    std::vector<std::string>& nodes = stations[entry.resource];
    if (nodes.empty() || nodes.back() != entry.node) nodes.push_back(entry.node);
  }
  std::map<std::set<std::string>, std::vector<std::string>> by_nodes;
  for (const auto& [resource, nodes] : stations)
    if (nodes.size() > moves_min) by_nodes[{nodes.begin(), nodes.end()}].push_back(resource);
  std::vector<std::string> sentences;
  for (const auto& [nodes, resources] : by_nodes)
    sentences.push_back(fmt::format(
        "{} {} moving back and forth between {}; 'systole events' says why. Unless nodes have failed, a higher "
        "resource-stickiness or a longer failure-timeout keeps a resource where it works",
        join(resources, ", "), resources.size() == 1 ? "keeps" : "keep",
        join(std::vector(nodes.begin(), nodes.end()), " and ")));
  return sentences;
}

}  // namespace systole::chronicle
