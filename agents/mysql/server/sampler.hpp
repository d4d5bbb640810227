// SPDX-License-Identifier: GPL-2.0-or-later
// Queries the helper's own server over one connection, which stays open. A sample takes a few statements, and none
// waits for a blocked commit. If the answer is late, the connection is closed, and the next sample uses another one.
//
// That connection also releases blocked commits, and may be irreplaceable then: MySQL allows no login while a statement
// on accounts waits for its acknowledgement. So whatever can wait behind a commit runs on a spare connection.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include "agents/mysql/policy/apply_estimate.hpp"
#include "agents/mysql/policy/canary.hpp"
#include "agents/mysql/protocol/failover_readiness.hpp"
#include "agents/mysql/protocol/ports.hpp"
#include "agents/mysql/protocol/sync_coordinator.hpp"
#include "agents/mysql/server/server.hpp"
#include "agents/mysql/server/sessions.hpp"
#include "agents/mysql/server/unsafe_settings.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql {

// Finds transactions that a replica has skipped without an error. An administrator who sets sql_slave_skip_counter,
// gtid_slave_pos or a filter must stop the applier first, and all of that can be over between two samples. But the
// replica logs what it applies, so a skipped transaction leaves a gap in its own binary log.

class SkipFinder {
 public:
  struct Applier {
    std::uint64_t applier = 0;  // the id of its thread; 0: it is stopped
    std::uint32_t server_id = 0;
    Coordinates end = {};                   // of the binary log
    GtidList replicated = {}, logged = {};  // gtid_slave_pos and gtid_binlog_state, read in this order
    bool is_traceable = true;               // it replicates by GTID, and logs what it applies
  };
  /// Returns what was skipped; "" if nothing. Asks the server only for a second after a restart of the applier.
  Result<std::string> check(LocalServer& server, const Applier& now, Deadline deadline);

 private:
  Result<std::string> find_skip(LocalServer& server, const Applier& now, Deadline deadline) const;

  std::optional<Applier> last_;
  bool was_traceable_ = true;
  Time applier_since_{};
  // The last sample before which nothing was skipped: its applier, its position, and a place in the log before that.
  std::uint64_t applier_ = 0;
  GtidList position_;
  Coordinates from_;
  GtidList logged_since_;  // a rejoin empties the log for a moment
};

/// Binary logs that were deleted behind the server's back, as people do when a disk is full. A replica that asks for
/// one reconnects for ever without an error, and the server would not start after a crash.
struct DeletedLogs {
  std::string path;      // one of them
  std::string purge_to;  // the name of the oldest log that exists; "": the active log is missing
  bool operator==(const DeletedLogs&) const = default;
};

class Sampler {
 public:
  /// `settings` must outlive this object.
  explicit Sampler(const Settings& settings) : settings_(settings) {}

  ServerView at(bool alive, Duration timeout);
  /// The precheck: returns whether the last sample still holds for all that can lose a write, which is the guarded
  /// settings, the positions, the binary log, and the status of semi-sync or of replication. It leaves out the
  /// sessions, which cost the server most. Returns false if that is unknown, or if something waited at the last sample.
  bool is_unchanged(Deadline deadline);
  /// Guarded settings that were changed, as of the last sample.
  const std::vector<Change>& changes() const { return changes_; }
  /// See close_opened_replica().
  Result<bool> close_opened(Duration timeout);
  /// Why the last sample that failed was not answered.
  const std::string& why_not() const { return why_not_; }
  /// While the server answers samples with errors, returns the first one. Their texts can change each time.
  const std::optional<Fault>& refusal() const { return refusal_; }
  /// Why replication did not work at the last sample; nullopt: no reason was found.
  const std::optional<Fault>& fault() const { return fault_; }
  /// How far a replica was behind at the last sample, see LagMeter.
  Duration lag() const { return lag_; }

  /// The connection whose commit waits for disk space and blocks all others, as of the last sample; 0: none.
  unsigned long waits_for_room() const { return waits_for_room_; }
  /// Returns whether a client on another machine was connected.
  bool has_clients() const { return has_clients_; }
  /// Returns whether something has arrived from the primary between the last two samples.
  bool has_just_heard() const { return has_just_heard_; }
  /// Counts the samples at which this replica had logged a transaction of its own.
  std::uint64_t times_written_to() const { return times_written_to_; }
  /// Returns nullopt if no log is missing, or if that is unknown.
  std::optional<DeletedLogs> deleted_logs() const;
  /// The base name of the binary log.
  const std::string& log() const { return log_; }
  const std::string& log_index() const { return log_index_; }

  /// Sets how long the proxy delays acknowledgements, for the next seconds. Does nothing without a proxy.
  Result<void> slow_writers_down(Duration apply_time);

  /// Uses the spare connection.
  Result<void> run(const std::string& statement, Duration timeout);
  Result<void> end_connection(unsigned long id, Duration timeout);
  Result<void> acknowledge(bool on, Duration timeout);
  /// Begins a new binary log, or removes the missing ones from the index.
  Result<void> forget(const DeletedLogs& deleted, Duration timeout);
  Result<void> end_streams(Duration timeout);
  Result<void> hold_writes(bool on, Duration timeout);
  /// Returns when writes were last held. An earlier helper may have done so until this one began.
  Time held_at() const { return held_at_; }
  Result<void> repair_history(const RepairHistory& repair, const Record& record, Duration timeout);
  /// Returns when the server's TLS certificate expires, in seconds since 1970; 0 if there is none that does.
  Result<std::int64_t> certificate_end(Duration timeout);

  /// Commits a row under semi-synchronous replication, and returns its GTID. If a replica acknowledges it, the replica
  /// has everything that was committed before. A timeout breaks the connection, so it uses a new one if any is free.
  Result<History> commit_barrier(const Record& record, SessionGuard& guard, Deadline deadline);

  /// Returns the connection, which is opened if there is none, or if it is broken.
  Result<LocalServer*> connect(Deadline deadline);
  /// The same, but ends connections from outside while strangers or privileged clients have even the reserved one.
  Result<LocalServer*> force_entry(Log& log, Deadline deadline);
  /// As connect(); nullptr if the server does not answer.
  LocalServer* server(Deadline deadline);
  /// Returns the connection for statements that may wait. A server without a free connection gets no second one.
  Result<LocalServer*> spare(Deadline deadline);
  void disconnect();

 private:
  /// Calls `work` with the connection and a deadline; fails if the server does not answer.
  template <class Work>
  std::invoke_result_t<Work, LocalServer&, Deadline> with_server(Duration timeout, Work work);
  static Result<void> restart_receiver(LocalServer& server, bool acknowledges, Deadline deadline);
  void check_settings(const Cells& text, Product product, ServerView& seen);
  void check_seal(const Cells& text, const ServerView& seen);
  Duration longest_wait(Time now, std::optional<std::uint64_t> wait_ms, std::optional<std::uint64_t> acknowledged);
  std::uint64_t silent_lapses(const Sample& sample);
  Result<void> source_facts(LocalServer& server, const Sample& sample, ServerView& seen, Deadline deadline);
  void measure_backlog(Time now, const Replication& status, ServerView& seen);
  Result<void> replica_facts(LocalServer& server, const Sample& sample, ServerView& seen, Deadline deadline);

  const Settings& settings_;
  std::optional<LocalServer> server_, spare_;
  std::string watched_;   // the columns that both a sample and a precheck have
  bool is_full_ = false;  // at the last sample
  using Answers = decltype(sql::Table::rows);
  struct Precheck {
    std::vector<std::string> statements;
    Answers expected;  // of the precheck just before the last sample; empty if there was none
    Time until;        // from then on, samples must measure the receiver's silence
  };
  std::optional<Precheck> precheck_;  // nullopt: the last sample was not that of an idle server
  Answers prechecked_;                // since the last sample
  std::vector<Change> changes_;
  std::string why_not_;
  std::optional<Fault> refusal_;
  std::optional<Fault> fault_;
  unsigned long waits_for_room_ = 0;
  std::string log_, log_index_;
  /// The semi-sync counters since the server last asked for an acknowledgement, and how often commits have got one.
  struct Unrequested {
    std::uint64_t requested = 0, acknowledged = 0;
    unsigned samples = 0;
  };
  std::optional<Unrequested> unrequested_;
  std::uint64_t silent_lapses_ = 0;
  std::optional<std::uint64_t> refused_;  // clients for lack of connections, by the server's counter
  std::optional<Time> refused_at_;
  std::optional<Time> locked_since_;  // when writers began to wait for a lock of all tables
  Time locked_at_{};                  // when one of them was last seen
  std::string progress_;              // of the receiver, by the server's counters
  Time progressed_{}, none_waited_at_{}, sampled_at_{};
  std::optional<std::uint64_t> acknowledged_;  // commits, by the server's counter
  std::optional<std::uint64_t> own_position_;  // of a replica; grows with the transactions that it writes itself
  std::uint64_t times_written_to_ = 0;
  bool has_clients_ = false, has_just_heard_ = false;
  bool flushes_lazily_ = true;         // when the manifest was last readable; if it never was, the server may
  bool may_restart_ = true;            // a failed receiver, once for each time that it has acknowledged
  std::optional<LocalServer> holder_;  // has or awaits the lock of HoldWrites
  Time next_hold_{}, held_at_ = boot_time();
  LagMeter lag_meter_;
  ApplyEstimate estimate_;
  std::optional<ProxyRoute> proxy_;  // at the last sample
  History whole_;                    // the transactions that have arrived completely
  Coordinates whole_to_;             // the receiver's position when they were first seen
  Duration lag_{};
  SkipFinder skips_;
  SkipFinder::Applier applier_;  // of the last sample
};

/// Writes a row to the table systole.record, which is created if needed, and then takes a new server_id. This is the
/// first transaction of each epoch. No later one has its server_id, so after RESET MASTER it is missing from
/// gtid_binlog_state, however quickly clients reach the former numbers again. If the row stays locked, it keeps the
/// former record, and another statement is logged.
Result<void> begin_history(LocalServer& server, const Record& record, Deadline deadline);

}  // namespace systole::mysql
