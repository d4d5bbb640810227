// SPDX-License-Identifier: GPL-2.0-or-later
// Keeps the replication lag and the round-trip times of the last seven days for the page's plots: the highest value of
// each quarter of an hour. Pure.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <utility>

#include "tools/continuity.hpp"

namespace systole::web {

class History {
 public:
  static constexpr std::int64_t step_ms = 15 * 60'000;
  static constexpr std::size_t points_max = 7 * 24 * 4, series_max = 64;

  void add(const tools::Situation& now, std::int64_t now_ms);
  /// Returns the series as JSON.
  std::string text() const;

 private:
  struct Series {
    const char* unit = "";
    std::deque<std::pair<std::int64_t, double>> points = {};
  };
  void add(const std::string& name, const char* unit, std::int64_t now_ms, double value);

  std::map<std::string, Series> all_;
};

}  // namespace systole::web
