// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/policy/apply_estimate.hpp"

#include <algorithm>
#include <cmath>

namespace systole::mysql {
namespace {

constexpr std::uint64_t large_transaction = 256 << 10;  // bytes
constexpr double remembered_s = 5, longest_small_s = 2, longest_s = 1e6;

bool is_large(const Backlog& backlog) {
  return backlog.bytes / backlog.transactions >= large_transaction;
}

}  // namespace

/// A geometric mean: work can become a hundred times slower, which an arithmetic mean would notice much too late.
void ApplyEstimate::Speed::add(double bytes, double seconds) {
  if (seconds <= 0) return;
  weight = weight * std::exp(-seconds / remembered_s) + seconds;
  bytes_per_second *= std::pow(bytes / seconds / bytes_per_second, seconds / weight);
}

Duration ApplyEstimate::step(Time now, const Backlog& backlog) {
  const auto spent = [&] { return std::chrono::duration<double>(now - moved_at_).count(); };
  const Coordinates &from = at_move_.applied_to, &to = backlog.applied_to;
  if (at_move_.transactions > 0 && to.file == from.file && to.position > from.position) {
    const std::uint64_t done = to.position - from.position;
    // If all that waited is applied, the applier may have been idle since.
    const bool large = done >= large_transaction && (is_large(at_move_) || spent() > longest_small_s);
    if (large || (done < at_move_.bytes && spent() <= longest_small_s))
      speeds_.at(large ? 1 : 0).add(static_cast<double>(done), spent());
  }
  if (at_move_.transactions == 0 || backlog.transactions == 0 || to != from) {
    at_move_ = backlog;
    moved_at_ = now;
  }
  if (backlog.transactions == 0) return Duration::zero();
  // The canary and other clients add small transactions behind a large one.
  const Speed& speed = speeds_.at(is_large(at_move_) ? 1 : 0);
  const double all = static_cast<double>(backlog.bytes) / speed.bytes_per_second;
  const double left = std::min(std::max(all - spent(), spent() / 2), longest_s);
  return std::chrono::duration_cast<Duration>(std::chrono::duration<double>(left));
}

bool ApplyEstimate::is_steady(Time now) const {
  return std::chrono::duration<double>(now - moved_at_).count() <= longest_small_s;
}

Duration acknowledgement_delay(Duration apply_time, Duration limit, Duration longest) {
  if (limit <= 0s) return Duration::zero();
  const double share = std::clamp(2 * (std::chrono::duration<double>(apply_time) / limit - 1.0 / 3), 0.0, 1.0);
  return std::chrono::duration_cast<Duration>(longest * share * share);  // fine steps at first
}

}  // namespace systole::mysql
