// SPDX-License-Identifier: GPL-2.0-or-later
// Turns the changing state of a database server into sentences for `systole events`: when a problem begins, when it
// ends, and how long commits had to wait. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "agents/mysql/protocol/failover_readiness.hpp"
#include "agents/mysql/protocol/sync_coordinator.hpp"

namespace systole::mysql {

class EventReporter {
 public:
  struct Seen {
    ServerView server = {};
    std::string in_sync = {};  // primary: the replica that has every acknowledged write; "": none
    std::optional<Fault> fault = {};
  };
  struct Event {
    std::string text;
    bool warns = false;    // a problem begins
    Duration outage = {};  // if not zero, the event is the end of an outage that has lasted so long
  };

  /// When each problem began (ms since the boot), by the sentence for its end.
  using OpenProblems = std::map<std::string, std::int64_t>;

  /// Continues where another helper has stopped: the ends of its problems are reported, too.
  EventReporter(Time now, const OpenProblems& inherited);

  /// Call this after each look at the server.
  std::vector<Event> step(Time now, const Seen& seen);
  OpenProblems open_problems() const;

 private:
  struct Problem {
    Time began{}, last_seen{};
    bool is_inherited = false;  // and not seen since
  };
  void follow_replica(const Seen& seen, std::vector<Event>& out);

  std::map<std::string, Problem> problems_;  // by the sentence for their end
  std::optional<std::string> in_sync_;       // nullopt: this server was not the primary
  Duration waited_{};                        // the longest wait of a commit that is not reported yet
};

}  // namespace systole::mysql
