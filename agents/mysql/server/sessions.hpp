// SPDX-License-Identifier: GPL-2.0-or-later
// Gives the cluster's work precedence over SQL sessions: reads the sessions of this node's server, and ends those that
// blockers.hpp selects.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "agents/mysql/policy/blockers.hpp"
#include "agents/mysql/server/server.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql {

/// Refuses the logins of these users (at least one) for `span`, in place of an earlier refusal. A writable server
/// admits them, even if this call overlaps with its promotion.
Result<void> refuse_on_replica(LocalServer& server, const std::vector<std::string>& users, Duration span,
                               Deadline deadline);

class SessionGuard {
 public:
  /// `work` names what the sessions hold up, for the log. `settings` and `log` must outlive this object.
  SessionGuard(const Settings& settings, Log& log, std::string work)
      : settings_(settings), log_(log), work_(std::move(work)) {}

  /// Reads all sessions. The applier's threads count as the cluster's work.
  Result<SeenSessions> read(LocalServer& server, Deadline deadline);
  /// Ends the sessions that have held up the work for `grace`, and refuses users that take their locks again.
  void enforce(LocalServer& server, const SeenSessions& seen, Duration grace, Deadline deadline);
  /// Returns those that it has ended.
  std::vector<Session> end(LocalServer& server, const std::vector<Session>& sessions, Deadline deadline);
  /// Ends the sessions whose locks would keep clients from writing.
  Result<void> clear_the_way_for_writers(LocalServer& server, Deadline deadline);
  /// Refuses clients for the next few seconds whenever more than `most` connections are open; nullopt: no longer.
  Result<void> limit_clients(LocalServer& server, std::optional<unsigned> most, Deadline deadline);
  /// Lets the users in again that enforce() has refused.
  void admit_all(LocalServer& server, Deadline deadline) { refuse(server, {}, deadline); }
  /// Begins a new piece of work, with its whole grace.
  void restart() { blockers_ = {}; }
  const Blockers& blockers() const { return blockers_; }

 private:
  Result<void> read_transactions(LocalServer& server, SeenSessions& seen, Deadline deadline);
  void refuse(LocalServer& server, const std::vector<std::string>& users, Deadline deadline);

  const Settings& settings_;
  Log& log_;
  std::string work_;
  Blockers blockers_;
  sql::Table transactions_;
  Time transactions_at_{}, renew_refusal_at_{};
  std::vector<std::string> refused_;
  SessionId unended_ = 0;  // the last one whose failure was logged
};

/// While this object exists, no session can hold up the applier or a statement on `server` for longer than `grace`. It
/// watches through a second connection. All references must outlive it.
class BlockerKiller {
 public:
  BlockerKiller(LocalServer& server, const Settings& settings, SessionGuard& guard, Duration grace);
  ~BlockerKiller();
  BlockerKiller(const BlockerKiller&) = delete;
  BlockerKiller& operator=(const BlockerKiller&) = delete;

 private:
  void check_sessions();

  LocalServer& server_;
  const Settings& settings_;
  SessionGuard& guard_;
  Duration grace_;
  std::optional<LocalServer> second_;
  Time next_check_;
};

/// How long a session may hold up a replica that must follow a primary.
inline constexpr Duration rejoin_grace = 1s;
/// A rejoin holds this lock, by GET_LOCK().
inline constexpr std::string_view rejoin_lock = "systole.rejoin";

}  // namespace systole::mysql
