// SPDX-License-Identifier: GPL-2.0-or-later
// Estimates how long a replica needs to apply what it has received, which is what makes a failover slow. Pure.
#pragma once

#include <array>

#include "agents/mysql/protocol/facts.hpp"
#include "common/base/time.hpp"

namespace systole::mysql {

struct Backlog {
  Coordinates applied_to = {};     // in the primary's log; it moves at the end of each transaction
  std::uint64_t bytes = 0;         // received and not applied
  std::uint64_t transactions = 0;  // the complete ones among them
};

/// Measures the applier's speed whenever it is busy: one for small transactions, whose commits take most of the time,
/// and one for large ones.
class ApplyEstimate {
 public:
  /// The work of DDL, or of an UPDATE in a table without a key, does not depend on its size. A transaction that is
  /// overdue is expected to need half of its time so far again.
  Duration step(Time now, const Backlog& backlog);
  /// Returns whether the applier completes one transaction after the other. Slower writers do not help with a long one.
  bool is_steady(Time now) const;

 private:
  struct Speed {
    double bytes_per_second;
    double weight = 0.5;  // the seconds that were measured; older ones count less
    void add(double bytes, double seconds);
  };
  std::array<Speed, 2> speeds_{{{2e6}, {2e7}}};  // those of a small machine, until they are measured
  Backlog at_move_;                              // when applied_to last moved, or transactions began to wait
  Time moved_at_{};
};

/// Returns how long each group of commits must wait, so that the backlog stops growing before `apply_time` reaches
/// `limit`: not at all up to a third of it, and `longest` at five sixths. A limit of zero is none.
Duration acknowledgement_delay(Duration apply_time, Duration limit, Duration longest);

}  // namespace systole::mysql
