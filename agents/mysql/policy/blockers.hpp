// SPDX-License-Identifier: GPL-2.0-or-later
// Decides which SQL sessions hold up the cluster's work on a server, and when they are ended. The rule starts from the
// threads that wait, so it needs no list of the statements that can wait or of the ways to take a lock. Pure; see
// docs/adr/0045-end-sessions-that-hold-up-the-cluster.md.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "common/base/time.hpp"

namespace systole::mysql {

using SessionId = std::uint64_t;

/// A row of performance_schema.metadata_locks. Its type is the one that was requested first, not the present one.
struct MetadataLock {
  std::string object;  // its kind, schema and name, such as "TABLE shop orders" or "BACKUP"
  std::string type;
  bool granted = true;
};

struct Session {
  enum class Kind { client, applier, server };
  enum class State {
    logging_in,  // over the network, so its name is only a claim
    idle,
    running,     // or waiting for a row, which the list of processes does not show
    for_lock,    // it waits for a metadata lock
    for_table,   // it waits until other sessions close or unlock a table that it has opened
    for_backup,  // it waits for the lock of all tables
    committing,  // KILL could acknowledge a commit that no replica has
    killed,
  };
  SessionId id = 0;
  std::string user = {}, host = {};
  Kind kind = Kind::client;
  State state = State::idle;
  std::vector<MetadataLock> locks = {};
  bool locks_rows = false;
  bool reads_snapshot = false;               // it has a transaction without row locks
  std::vector<SessionId> row_blockers = {};  // by InnoDB's cache, which can be old; 0: a prepared XA transaction
  bool works = false;                        // the cluster waits for it
  bool ours = false;                         // it is known to belong to the caller
  bool like_ours = false;                    // it uses an account of the agent
  bool on_extra_port = false;
};
/// Returns a text such as "session 12 (reader@192.0.2.7)".
std::string to_string(const Session& session);

struct SeenSessions {
  std::vector<Session> all = {};
  bool read_only = true;
  bool shows_locks = true;      // the server reports metadata locks
  unsigned row_waits = 0;       // the number of threads that wait for a row now
  std::string replicated = {};  // gtid_slave_pos
  unsigned connections_max = 0, extra_connections_max = 0;
};

/// Returns the sessions that would keep clients from writing to this server after its promotion.
std::vector<Session> in_the_way_of_writers(const SeenSessions& seen);
/// Returns the sessions that take the connections which the agent and the other servers need: the reserved one, and
/// those of the extra port. The reserved one is taken from those that have not logged in, or else from the largest
/// pool.
std::vector<Session> in_the_way_of_logins(const SeenSessions& seen);
/// Returns how many of a full server's connections may be in use while another node must get in at the same port.
unsigned clients_share(unsigned connections_max);
/// Returns sessions beyond that share that are idle and have only read: the youngest of the largest pool, and first
/// those without a transaction.
std::vector<Session> beyond_clients_share(const SeenSessions& seen);

class Blockers {
 public:
  /// Returns the sessions to end. There are none until the work has waited for `grace` in all.
  std::vector<Session> step(Time now, const SeenSessions& seen, Duration grace);

  /// Returns whether the work was held up at the last step.
  bool holds_up() const { return blocked_; }
  /// Returns whether it waited for a prepared XA transaction, which has no session and which only its owner may end.
  bool waits_for_prepared() const { return prepared_; }
  /// Returns whether it has waited for one for long, and nothing was applied meanwhile. On a replica that wait cannot
  /// end, because the transaction's commit comes later in the relay log.
  bool is_deadlocked() const { return deadlocked_; }
  /// Names the session that has held up the work for a while; "": there is none.
  std::string culprit() const;
  /// Returns the users whose sessions had to be ended repeatedly. A read-only server should refuse them for now.
  std::vector<std::string> barred(Time now) const;

 private:
  struct Offence {
    Time at{};
    bool repeated = false;
  };
  bool blocked_ = false, prepared_ = false, deadlocked_ = false;
  Time blocked_at_{}, progressed_at_{};
  std::string replicated_;  // of the last step
  Duration waited_{};
  std::vector<SessionId> suspects_;  // of the last step
  std::string culprit_;
  std::map<std::string, Offence> offences_;  // by user
};

}  // namespace systole::mysql
