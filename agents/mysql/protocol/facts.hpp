// SPDX-License-Identifier: GPL-2.0-or-later
// A sample of a server: its Variables and its Replication at one moment. The actions, the resident helper, the agent
// mysql-replication and the health checks all read it with the same code (LocalServer::sample). It is then judged
// by pure functions, so that no decision depends on a later answer. Values that could not be read are absent.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include "agents/mysql/binlog/history.hpp"
#include "common/base/result.hpp"
#include "common/base/text.hpp"

namespace systole::mysql {

/// A position in the binary log of one server.
struct Coordinates {
  std::string file = {};  // such as name.000123
  std::uint64_t position = 0;
  bool operator==(const Coordinates&) const = default;
};

/// The primary's log file while a drain applies the relay log by file and position.
inline constexpr std::string_view no_log_file = "none.000001";

enum class IoThread { stopped, connecting, running };

/// One row of SHOW SLAVE STATUS, or SHOW REPLICA STATUS.
struct Replication {
  std::string name = {};  // "" for the default connection
  std::string host = {};
  unsigned port = 0;
  IoThread io = IoThread::stopped;
  bool sql_running = false;
  bool by_gtid = true;  // false: by file and position, also while a relay log is applied from its files
  unsigned io_errno = 0, sql_errno = 0;
  std::string io_error = {}, sql_error = {};
  GtidList received = {};             // Gtid_IO_Pos; empty after a restart of the server, even if the relay log is not
  std::optional<long> behind_s = {};  // Seconds_Behind_Master; NULL if a thread is stopped
  GtidSet received_set = {};          // MySQL's Retrieved_Gtid_Set; kept when the server restarts
  // Positions in the primary's log, also when GTIDs are used. An empty file name: nothing yet.
  Coordinates received_to = {}, applied_to = {};
  std::string gap = {};           // of any connection, see gap_in()
  std::uint32_t primary_id = 0;   // the server_id at the last connection; 0: there was none
  std::int64_t delay_s = 0;       // MASTER_DELAY
  bool all_read = false;          // the applier waits for more
  std::string primary_uuid = {};  // MySQL: at the last connection
  std::string relay_log = {};     // the file that it reads, without its folder; "": none
  std::uint64_t relay_bytes = 0;  // in the relay log, from the applier's position on
  unsigned proxy_port = 0;        // of the proxy through which it reaches `host`; 0: it connects directly
  // Only in SHOW ALL SLAVES STATUS.
  GtidList replicated = {};  // gtid_slave_pos
  std::uint64_t heartbeats = 0;
  std::chrono::milliseconds heartbeat_period = {};  // zero: the primary sends none

  History all_received() const { return {received, received_set}; }
  /// Returns how many bytes were received and not applied.
  std::uint64_t unapplied_bytes() const {
    const bool is_comparable = by_gtid && received_to.file == applied_to.file;
    return is_comparable ? received_to.position - std::min(received_to.position, applied_to.position) : relay_bytes;
  }
  /// Returns whether a drain of the relay log was interrupted, or did not finish in time.
  bool drain_interrupted() const { return !by_gtid && received_to.file == no_log_file; }
  /// Returns whether the primary has ended the transfer of its log. The second error number is MySQL's.
  bool was_refused() const { return io_errno == 1236 || io_errno == 13114; }
  /// Returns whether replication was stopped in the middle of a transaction, as it is for a reconnect. MySQL reports
  /// that as an error of the applier: ER_QUERY_INTERRUPTED or ER_MTA_INCONSISTENT_DATA.
  bool was_interrupted() const { return io == IoThread::stopped && (sql_errno == 1317 || sql_errno == 1756); }
  /// Returns a value that changes whenever something arrives from the primary, also a heartbeat.
  std::string progress() const {
    return host + " " + received_to.file + " " + std::to_string(received_to.position) + " " +
           std::to_string(heartbeats);
  }
};

/// Whether the primary has refused to send its log from this replica's position. The error is the same if the log
/// was purged and if the histories differ; only a comparison of the histories tells.
inline bool cannot_be_served(const Replication& replication) {
  return replication.io == IoThread::stopped && replication.was_refused();
}

/// The variables that are read with one statement.
struct Variables {
  bool read_only = true;
  bool log_bin = false;
  std::uint32_t server_id = 0;
  GtidList binlog_position = {}, binlog_state = {},
           replicated = {};  // gtid_binlog_pos, gtid_binlog_state, gtid_slave_pos
  bool logs_updates = true;  // log_slave_updates
  bool events = false;       // event_scheduler
  std::string relay_log_index = {};
  GtidSet executed = {};  // gtid_executed; MySQL only

  /// Everything that this server has applied, and what its binary log says about who wrote it.
  History position() const { return {applied(), executed}; }
  History logged() const { return {binlog_state, executed}; }
  /// MariaDB's part of position().
  GtidList applied() const { return merged(replicated, binlog_position); }
  /// The same with all that is known about which server wrote it, as the primary's history for diverged().
  GtidList history() const {
    GtidList all = binlog_state;
    all.insert(all.end(), replicated.begin(), replicated.end());
    return all;
  }
};

struct Sample {
  std::optional<Variables> variables = {};
  std::map<std::string, std::string, std::less<>> cells = {};  // of the statement that read them, by column
  bool replication_known = false;                              // its status was read
  std::optional<Replication> replication = {};                 // nullopt: not configured, or unknown
  std::optional<Error> failure = {};  // of the login or of a statement; what was read before it is kept

  // Both are false if the server has not answered.
  bool is_writable() const { return variables && !variables->read_only; }
  bool is_read_only() const { return variables && variables->read_only; }
  std::string silence() const { return failure ? failure->what : std::string{}; }
  std::string gap() const { return replication ? replication->gap : std::string{}; }
  /// Returns whether the receiver runs, or tries to connect.
  bool receives() const { return replication && replication->io != IoThread::stopped; }
  /// Returns "" if the cell is missing or NULL.
  std::string text(std::string_view column) const {
    const auto found = cells.find(column);
    return found == cells.end() ? std::string{} : found->second;
  }
  std::optional<std::uint64_t> number(std::string_view column) const { return parse_int<std::uint64_t>(text(column)); }
};

/// A sample with what the agent knows beside it.
struct Facts : Sample {
  std::string why_incomplete = {};  // why this is not a complete copy of the primary (IncompleteMark); "": it is
  std::string primary_host = {};    // of the server to follow; "": unknown
  unsigned primary_port = 0;
};

// All promotion scores of a database, see promotion_score(). The cluster promotes the node with the highest one.

inline constexpr int score_successor = 1'000'000;  // INFINITY: during a planned switchover
inline constexpr int score_promoted = 1000;
inline constexpr int score_preferred = 500;  // has received more than the node that was about to be promoted
inline constexpr int score_replica = 100;
inline constexpr int score_unrelated = 10;      // there is no record yet
inline constexpr int score_lagging = 5;         // only if no other node is better
inline constexpr int score_never = -1'000'000;  // -INFINITY: not promoted, whatever constraints say

}  // namespace systole::mysql
