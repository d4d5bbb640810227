// SPDX-License-Identifier: GPL-2.0-or-later
// Decides how the connections to a database end before its address stops, while new ones are held (ADR 72). Each stage
// ends connections at a worse moment for their clients than the one before. Pure.
#pragma once

#include <optional>
#include <vector>

#include "agents/kit/sessions.hpp"
#include "common/base/time.hpp"

namespace systole::agents::ipaddr {

enum class DrainStage {
  waiting,       // short requests end, and close their connections
  at_ping,       // a connection ends when a pool checks it, so the pool opens another one and no request fails
  at_boundary,   // it ends between two transactions, so its next request fails before it has changed anything
  at_statement,  // it ends when its running statement is answered, so a COMMIT that fails has not reached the server
  over,
};

struct DrainedConnection {
  std::optional<SessionState> session;  // nullopt: unknown, as before the server has accepted the connection
  Duration idle = {};                   // since data was sent or received
  bool has_queued_data = false;
};

enum class DrainAction { none, reset, refuse_next_statement };

/// Leaves out most of the time for which the machine has stalled, so that no stage is skipped. That at most doubles the
/// length of a drain.
class DrainClock {
 public:
  DrainClock(Time begin, Duration timeout) : begin_(begin), last_(begin), timeout_(timeout) {}
  /// Call this once in each round.
  Duration elapsed(Time now);

 private:
  Time begin_, last_;
  Duration timeout_, counted_{};
};

class DrainPlan {
 public:
  /// `elapsed` is the time since the drain began, and `timeout` is its longest duration.
  DrainPlan(Duration timeout, Duration elapsed);

  DrainStage stage() const { return stage_; }
  /// The action is valid only as long as nothing more has arrived on the connection.
  DrainAction action_for(const DrainedConnection& connection) const;
  /// Returns whether further waiting would help none of them.
  bool is_complete(const std::vector<DrainedConnection>& all) const;

 private:
  DrainStage stage_;
  Duration unused_after_;  // a shorter pause may lie between two statements of one request
};

/// Returns whether a reset would interrupt a transaction or a statement.
bool is_in_use(const DrainedConnection& connection);

}  // namespace systole::agents::ipaddr
