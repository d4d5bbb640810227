// SPDX-License-Identifier: GPL-2.0-or-later
#include "services/web/history.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "common/client/json.hpp"

namespace systole::web {

MetricHistory::MetricHistory(Span span, std::string_view saved)
    : span_(span), all_(wire::decode<decltype(all_)>(saved).value_or(decltype(all_){})) {}

std::string MetricHistory::saved() const {
  return wire::encode(all_);
}

bool MetricHistory::add(const health::Situation& now, const Loads& loads, std::int64_t now_ms) {
  // Points from the future are left by a clock that was set back.
  const auto is_out = [&](const auto& point) {
    return point.first > now_ms || point.first <= now_ms - span_.steps * span_.step_ms;
  };
  for (auto& [name, series] : all_) std::erase_if(series.points, is_out);
  std::erase_if(all_, [](const auto& each) { return each.second.points.empty(); });
  for (const auto& [resource, facts] : now.databases)
    for (const auto& [node, report] : facts.reports)
      if (const auto lag = known_lag_s(report); lag && !now.cluster.leader.empty())
        add(fmt::format("{}: replication lag", resource), "s", now_ms, static_cast<double>(*lag));
  for (const auto& [place, load] : loads) {
    if (load.writes_per_s) add(fmt::format("{}: writes", place.first), "/s", now_ms, *load.writes_per_s);
    if (const auto& disk = load.disk)
      add(fmt::format("{} on {}: disk used", place.first, place.second), "%", now_ms,
          std::round(1000 - 1000 * static_cast<double>(disk->free_bytes) / static_cast<double>(disk->size_bytes)) / 10);
  }
  for (const wire::ipc::NodeInfo& node : now.cluster.nodes)
    for (std::size_t i = 0; i < node.links.size(); ++i)
      if (const auto& trip = node.links[i].round_trip)
        add(fmt::format("{} to {}, link {}: round trip", now.cluster.self, node.name, i), "ms", now_ms,
            static_cast<double>(trip->average_us) / 1000);
  return std::exchange(step_, now_ms / span_.step_ms) != now_ms / span_.step_ms;
}

void MetricHistory::add(const std::string& name, const char* unit, std::int64_t now_ms, double value) {
  if (!all_.contains(name) && all_.size() >= series_max) return;
  Series& series = all_[name];
  series.unit = unit;
  const std::int64_t begin = now_ms - now_ms % span_.step_ms;
  if (!series.points.empty() && series.points.back().first == begin) {
    series.points.back().second = std::max(series.points.back().second, value);
    return;
  }
  series.points.emplace_back(begin, value);
}

std::string MetricHistory::text() const {
  Json list = Json::array();
  for (const auto& [name, series] : all_)
    list.push_back({{"name", name}, {"unit", series.unit}, {"points", series.points}});
  return printed({{"step_ms", span_.step_ms}, {"series", std::move(list)}}, Layout::one_line);
}

}  // namespace systole::web
