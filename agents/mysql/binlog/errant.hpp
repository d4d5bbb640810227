// SPDX-License-Identifier: GPL-2.0-or-later
// Finds the end of our own binary log that the primary does not have: where it begins, which transactions are in it,
// and whether undoing their row changes undoes all of it. Pure.
//
// `mariadb-binlog --flashback` reverses each row change. It silently skips everything else (a new table, a TRUNCATE, a
// statement logged as text), and it cannot restore a row that was not logged completely. So every event is checked
// here, and one that is not known to be safe is an obstacle.
//
// Format: besides log_events.hpp, "Table_map_event" {table 6, flags 2, length 1, schema, 0, length 1, name, 0, …} and
// "Rows_event_v1" {table 6, flags 2, columns (packed), one bit per column that is there (twice for an update), …}.
#pragma once

#include <map>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>
#include "agents/mysql/binlog/history.hpp"
#include "agents/mysql/binlog/log_events.hpp"

namespace systole::mysql {

using TableName = std::pair<std::string, std::string>;  // schema, table

/// Returns the table of a Table_map event; nullopt if the event is damaged.
std::optional<TableName> table_of(const LogEvent& event);

/// Returns whether the statement is ANALYZE TABLE, OPTIMIZE TABLE, REPAIR TABLE, FLUSH, or the server's own TRUNCATE of
/// a MEMORY table. These change no data, but ordinary accounts can make a read-only server log most of them.
bool is_maintenance(std::string_view statement);
/// Ends a TRUNCATE of a table that was empty already, and the ALTER that restores its counter, to make them such.
inline constexpr std::string_view was_empty_mark = "/* this MEMORY table is empty on the new primary */";

struct ErrantTransaction {
  Gtid gtid;
  std::uint32_t time_s = 0;        // since 1970
  std::uint32_t thread = 0;        // the client's connection; 0: unknown (the log has it only for statements)
  std::set<TableName> tables{};    // whose rows it changes
  std::vector<std::string> sql{};  // the client's statements, as far as the log has them
  bool maintenance = false;        // see is_maintenance(); or it is a write of the canary
  GtidSet mysql_gtid = {};         // instead of `gtid`, of which only `server` is set
  bool is_whole = false;           // its last event is there. A crash or a full disk can cut that off
  bool is_compressed = false;      // so its tables or savepoints are unknown
  std::string schema = {};         // the default database of its last logged statement
  std::string name() const { return mysql_gtid.empty() ? to_string(gtid) : to_string(mysql_gtid); }
};

struct ErrantTransactions {
  GtidList base = {};                                // the last common position
  std::optional<LogPlace> begin = {};                // where its first transaction begins; nullopt: there is no tail
  std::vector<ErrantTransaction> transactions = {};  // in their order
  std::string obstacle = {};                         // why undoing the row changes is not enough; "": it is
  /// The columns that some logged rows lack, counted from 0. Each is an obstacle unless the server computes it, which
  /// the log does not say. MariaDB 11.8 leaves out generated columns even if binlog_row_image is FULL.
  std::map<TableName, std::set<std::size_t>> unlogged_columns = {};
  GtidSet gtids = {};  // on MySQL: of all `transactions`, which others may lie between
  GtidSet whole = {};  // on MySQL: those of them whose last event is there, too
  std::set<TableName> tables() const;
  /// Whether there is a tail, and it has not changed any data of users.
  bool is_only_maintenance() const;
};

/// `files` are this server's binary logs, oldest first. `primary` is its gtid_binlog_state with its gtid_slave_pos.
/// Errors: not_found: the logs do not reach back to where the histories part; corrupt or invalid: a file is not a
/// binary log, or is encrypted.
Result<ErrantTransactions> find_errant(std::span<const LogFile> files, const GtidList& primary);
/// The same for relay logs: finds what was received and the primary does not have. `obstacle` has no meaning here.
Result<ErrantTransactions> scan_received(std::span<const LogFile> files, const GtidList& primary);

// Finds what crash recovery may have undone although the binary log contains it: CREATE TABLE … SELECT, and the steps
// of XA transactions. If the server is killed after writing one of them to the log and before committing it, the next
// start undoes it but keeps the GTID. The replicas have it, and the positions do not show the difference.

/// Returns the tables that were created together with rows since the last clean shutdown, and that no later statement
/// can have removed. `logs` are the last ones before a start, oldest first.
Result<std::set<TableName>> created_with_rows(std::span<const LogFile> logs);

/// Returns the XA transactions since the last clean shutdown, and for each whether the logs leave it prepared.
Result<std::map<Xid, bool>> logged_xa(std::span<const LogFile> logs);

}  // namespace systole::mysql
