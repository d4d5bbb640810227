// SPDX-License-Identifier: GPL-2.0-or-later
// The canary tries what a client does, once a second: it writes through the clients' address and port (ADR 58). This
// class decides when to try, and what the results mean. It never causes a failover. Pure.
#pragma once

#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "agents/mysql/binlog/history.hpp"
#include "agents/mysql/protocol/sync_coordinator.hpp"
#include "common/base/time.hpp"

namespace systole::mysql {

/// An attempt to use a server's port for clients.
struct Attempt {
  bool logs_in = true;  // on a new connection, even if the last one is still open
  bool writes = false;  // otherwise it only begins a write, and rolls it back
  bool operator==(const Attempt&) const = default;
};

struct AttemptResult {
  enum class Kind {
    unknown,  // the attempt itself went wrong, for example because this machine stood still
    served,   // or refused for a reason that concerns only the canary, such as its password
    no_connection,
    no_write,  // a new login has succeeded, but the server is read-only, or the write has failed
    no_room,   // all connections are in use
  };
  Kind kind = Kind::unknown;
  std::string why = {};
};

class Canary {
 public:
  struct Seen {
    bool is_in_sync = false;  // this server acknowledges, so that a write will neither wait nor exist only once
    /// There is a new sign that the primary's node is up and can be reached. Without one, silence of the address may be
    /// a fault of this node's own network; and the loss of a node is recorded by the cluster manager.
    bool has_contact = false;
    bool writes_arrive = false;                // this server has just received a transaction
    bool is_crowded = false;                   // the primary is at max_connections, so one login may be luck
    std::optional<Time> blocked_since = {};    // the primary is known not to complete commits
    std::optional<AttemptResult> result = {};  // of the last attempt, once
    bool sees_writes = true;                   // this node would know if other clients wrote
  };
  struct Change {
    bool works = false;
    Time at;
    std::string why = {};
  };
  struct Effects {
    std::optional<Attempt> attempt = {};
    std::vector<Change> changes = {};  // the first success is one, because a predecessor may have reported an outage
  };

  /// A canary begins with each primary. Its first attempt waits a moment, so that it does not delay the failover.
  explicit Canary(Time begin);

  /// Call this about ten times a second.
  Effects step(Time now, const Seen& seen);
  /// What the status shows.
  const CanaryReport& report() const { return report_; }
  bool is_served() const { return works_ == true && !failure_; }

 private:
  struct Failure {
    Time since, known_at;
    AttemptResult last;
    bool is_confirmed = false;
    unsigned successes = 0;  // since the last failure
  };
  void take(Time now, AttemptResult result, const Seen& seen, Effects& out);
  void judge(Time now, Effects& out);
  void note(Change change, Effects& out);

  CanaryReport report_{.state = CanaryReport::State::pending};
  std::optional<Attempt> attempt_;  // under way
  Time next_attempt_, probed_at_{}, next_login_{};
  Time unconfirmed_since_;  // a failure of the next attempt counts from then on
  std::optional<Time> arrived_at_, unknown_since_;
  std::optional<Failure> failure_;
  std::optional<bool> works_;  // as last reported
};

/// Watches a primary's transactions. A replica that has lost its connection cannot know whether clients have, too.
class WriteWatch {
 public:
  void note_write(Time now);
  bool is_recent(Time now) const;
  /// Returns whether clients had written steadily, and stopped just before the replicas were found to be cut off.
  bool has_ceased(Time now, Time cut_off_at) const;

 private:
  Time written_at_{}, steady_since_{}, steady_until_{};
};

/// Measures a replica's lag as the age of the oldest transaction that it has received but not applied. The canary sends
/// one every second. Unlike Seconds_Behind_Master, this needs no clock of the primary, and also grows while the applier
/// is stopped or a parallel one waits.
class LagMeter {
 public:
  Duration step(Time now, const History& received, const History& applied);

 private:
  std::deque<std::pair<Time, History>> waiting_;  // oldest first
};

}  // namespace systole::mysql
