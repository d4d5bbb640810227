// SPDX-License-Identifier: GPL-2.0-or-later
// Time is always an argument. `Time` counts nanoseconds of CLOCK_BOOTTIME, which continues during suspend and never
// jumps. Wall-clock time, which may jump, is only for people and the CIB (last-rc-change, failure-timeout).
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace systole {

using Duration = std::chrono::nanoseconds;
using namespace std::chrono_literals;

/// The monotonic clock. It has no now(), because only crmd/io reads clocks.
struct BootClock {
  using duration = Duration;
  using rep = duration::rep;
  using period = duration::period;
  using time_point = std::chrono::time_point<BootClock>;
  static constexpr bool is_steady = true;
};
using Time = BootClock::time_point;
inline constexpr Time never = Time::max();

/// The present, as the core gets it in each step.
struct Now {
  Time at{};                  // monotonic clock
  std::int64_t epoch_ms = 0;  // wall clock, milliseconds since 1970
  std::int64_t epoch_s() const { return epoch_ms / 1000; }
};

/// Accepts Pacemaker's intervals: "20" (seconds), "20s", "200ms", "100us", "5m"/"5min", "1h"/"1hr", and ISO 8601:
/// "PT20S", "P1D". Returns nullopt if it is invalid, negative or above 100 years.
std::optional<Duration> parse_duration(std::string_view text);

/// Returns the shortest exact form: "200ms", "20s", "1m30s".
std::string to_text(Duration duration);

inline std::int64_t to_ms(Duration duration) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(duration).count();
}

// The time zone of this machine. The core does not query it; the shell passes it in.

/// Returns the seconds by which local time is ahead of UTC at a time in seconds since 1970.
std::int64_t utc_offset(std::int64_t epoch_s);

/// Returns the minute of the day for "HH:MM".
std::optional<int> parse_time_of_day(std::string_view text);

}  // namespace systole
