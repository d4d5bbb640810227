// SPDX-License-Identifier: GPL-2.0-or-later
// Keeps writes per second, replication lag, disk space and round-trip times for the page's plots: the highest value of
// each step of time. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "health/failure_impact.hpp"
#include "services/web/load.hpp"

namespace systole::web {

class MetricHistory {
 public:
  struct Span {
    std::int64_t step_ms, steps;
  };
  static constexpr Span week{15 * 60'000LL, 7 * 24 * 4LL}, hour{10'000, 6 * 60LL};
  static constexpr std::size_t series_max = 64;

  /// `saved` is a result of saved(). Anything else gives an empty history.
  explicit MetricHistory(Span span, std::string_view saved = {});
  std::string saved() const;

  /// Returns true if a new step has begun, which is a good time to save.
  bool add(const health::Situation& now, const Loads& loads, std::int64_t now_ms);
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

  Span span_;
  std::map<std::string, Series> all_;
  std::int64_t step_ = 0;  // number of the latest step
};

}  // namespace systole::web
