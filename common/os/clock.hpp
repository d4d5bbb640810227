// SPDX-License-Identifier: GPL-2.0-or-later
// The one place where the shell, the agents and the tools read the clock of `Time`, and the deadlines that they set by
// it. The clock, CLOCK_BOOTTIME, continues while the machine is suspended, and never jumps.
#pragma once

#include <poll.h>
#include <time.h>
#include <algorithm>
#include <climits>
#include <cstdint>
#include "common/base/time.hpp"

namespace systole {

inline Time boot_time() {
  timespec at{};
  ::clock_gettime(CLOCK_BOOTTIME, &at);
  return Time{std::chrono::seconds(at.tv_sec) + std::chrono::nanoseconds(at.tv_nsec)};
}

/// Returns the time left until then as poll(2) takes it; 0 if it has come. It is rounded up, so that a wait does not
/// end early and loop.
inline int poll_ms(Time until) {
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(until - boot_time()).count();
  return static_cast<int>(std::clamp<std::int64_t>(left, 0, INT_MAX));
}

/// The time by which an action must be complete. It is passed to every call that may wait, so that their total time is
/// limited, too.
class Deadline {
 public:
  explicit Deadline(Time at) : at_(at) {}
  static Deadline in(Duration span) { return Deadline(boot_time() + span); }

  Time at() const { return at_; }
  bool over() const { return boot_time() >= at_; }
  Duration left() const { return std::max(Duration::zero(), at_ - boot_time()); }
  int left_ms() const { return poll_ms(at_); }
  /// Returns this deadline, or `span` from now if that is earlier.
  Deadline within(Duration span) const { return Deadline(std::min(at_, boot_time() + span)); }

 private:
  Time at_;
};

/// Sleeps, but never past the deadline. Returns false if the deadline has come. Signals do not shorten the sleep.
inline bool pause_for(Duration duration, Time deadline) {
  const Time until = std::min(boot_time() + duration, deadline);
  for (Time at = boot_time(); at < until; at = boot_time()) {
    const Duration rest = until - at;
    const timespec wait{.tv_sec = std::chrono::duration_cast<std::chrono::seconds>(rest).count(),
                        .tv_nsec = static_cast<long>(rest.count() % 1'000'000'000)};
    static_cast<void>(::ppoll(nullptr, 0, &wait, nullptr));
  }
  return until < deadline;
}

}  // namespace systole
