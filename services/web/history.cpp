// SPDX-License-Identifier: GPL-2.0-or-later
#include "services/web/history.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "common/client/json.hpp"

namespace systole::web {

History::History(std::string_view saved) : all_(wire::decode<decltype(all_)>(saved).value_or(decltype(all_){})) {}

std::string History::saved() const {
  return wire::encode(all_);
}

bool History::add(const health::Situation& now, std::int64_t now_ms) {
  // Points from the future are left by a clock that was set back.
  const auto is_out = [now_ms](const auto& point) {
    return point.first > now_ms || point.first <= now_ms - std::int64_t{points_max} * step_ms;
  };
  for (auto& [name, series] : all_) std::erase_if(series.points, is_out);
  std::erase_if(all_, [](const auto& each) { return each.second.points.empty(); });
  for (const auto& [resource, facts] : now.databases)
    for (const auto& [node, notice] : facts.notices)
      if (notice.kind == mysql::Notice::Kind::replica)
        add(fmt::format("{} on {}: replication lag", resource, node), "s", now_ms,
            static_cast<double>(mysql::lag_of(facts, node)));
  for (const wire::ipc::NodeInfo& node : now.cluster.nodes)
    for (std::size_t i = 0; i < node.links.size(); ++i)
      if (const auto& trip = node.links[i].round_trip)
        add(fmt::format("{} to {}, link {}: round trip", now.cluster.self, node.name, i), "ms", now_ms,
            static_cast<double>(trip->average_us) / 1000);
  return std::exchange(step_, now_ms / step_ms) != now_ms / step_ms;
}

void History::add(const std::string& name, const char* unit, std::int64_t now_ms, double value) {
  if (!all_.contains(name) && all_.size() >= series_max) return;
  Series& series = all_[name];
  series.unit = unit;
  const std::int64_t begin = now_ms - now_ms % step_ms;
  if (!series.points.empty() && series.points.back().first == begin) {
    series.points.back().second = std::max(series.points.back().second, value);
    return;
  }
  series.points.emplace_back(begin, value);
}

std::string History::text() const {
  Json list = Json::array();
  for (const auto& [name, series] : all_)
    list.push_back({{"name", name}, {"unit", series.unit}, {"points", series.points}});
  return printed({{"series", std::move(list)}}, Layout::one_line);
}

}  // namespace systole::web
