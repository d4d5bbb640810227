// SPDX-License-Identifier: GPL-2.0-or-later
// Keeps the replication lag and the round-trip times of the last seven days for the page's plots: the highest value of
// each quarter of an hour. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "health/continuity.hpp"

namespace systole::web {

class History {
 public:
  static constexpr std::int64_t step_ms = 15 * 60'000;
  static constexpr std::size_t points_max = 7 * 24 * 4, series_max = 64;

  /// `saved` is a result of saved(). Anything else gives an empty history.
  explicit History(std::string_view saved = {});
  std::string saved() const;

  /// Returns true if a new quarter of an hour has begun, which is a good time to save.
  bool add(const health::Situation& now, std::int64_t now_ms);
  /// Returns the series as JSON.
  std::string text() const;

 private:
  struct Series {
    std::string unit = {};
    std::vector<std::pair<std::int64_t, double>> points = {};
    template <class Archive>
    void fields(Archive& a) {
      a(unit)(points);
    }
  };
  void add(const std::string& name, const char* unit, std::int64_t now_ms, double value);

  std::map<std::string, Series> all_;
  std::int64_t step_ = 0;  // number of the latest quarter of an hour
};

}  // namespace systole::web
