// SPDX-License-Identifier: GPL-2.0-or-later
// What the resident helper does about the clients of its server. It ends sessions that keep the cluster at one copy
// (sessions.hpp), and notes the states that clients give to scheduled events (events.hpp).
#pragma once

#include <optional>
#include <string>

#include "agents/kit/agent.hpp"
#include "agents/mysql/helper/watches.hpp"
#include "agents/mysql/policy/client_limit.hpp"
#include "agents/mysql/server/sampler.hpp"
#include "agents/mysql/server/sessions.hpp"

namespace systole::mysql {

class SessionWatch {
 public:
  /// All arguments must outlive this object.
  SessionWatch(const Settings& settings, Sampler& sampler, agents::Call& call)
      : settings_(settings), sampler_(sampler), call_(call) {}

  struct Need {
    bool is_urgent = false;     // a second copy, or a promotion, waits for this server
    bool awaits_login = false;  // see awaits_other_node()
  };
  /// Call this after each sample that the server has answered.
  void step(const ServerView& seen, Need need);
  /// Call this after each sample that the server has not answered. Logs in even if privileged clients have taken the
  /// reserved connection, too: without a helper, writers would wait for a lost replica for ever.
  void force_entry();
  /// Adds what the other nodes should know.
  void add_findings(ServerView& seen) const;
  /// Ends the connection or the applier whose commit blocks all others, when the disk has space again.
  void handle_full_disk(const ServerProcess& process, const ServerView& seen);

 private:
  Result<void> watch_sessions(LocalServer& server, const ServerView& view, Need need, Deadline deadline);
  Result<void> make_room(LocalServer& server, const ServerView& view, Deadline deadline);
  void free_clients(const ServerView& seen);
  void end_holders(std::string_view state, const std::string& condition, std::string_view why);
  void report_ended(const std::vector<Session>& sessions, std::string_view held_up);
  Result<void> watch_event_states(LocalServer& server, Deadline deadline);

  const Settings& settings_;
  Sampler& sampler_;
  agents::Call& call_;
  Log& log_ = call_.log();
  SessionGuard applier_{settings_, log_, "replication"};
  SessionGuard clients_{settings_, log_, "other clients"};
  SessionGuard logins_{settings_, log_, "the logins of the cluster by taking their connections"};
  Time next_check_{}, next_events_{}, next_freeing_{}, next_crowd_event_{}, next_entry_{};
  bool was_urgent_ = false;
  ClientLimit limit_;
  bool may_be_limited_ = false;  // until the server has confirmed the limit's removal
  std::optional<Time> crowded_since_;
  std::optional<std::string> kept_digest_;  // of the events whose states are noted
  std::string events_off_, complaint_;
  unsigned events_failures_ = 0;  // in a row
  std::string events_error_;      // the first of them
};

}  // namespace systole::mysql
