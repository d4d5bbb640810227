// SPDX-License-Identifier: GPL-2.0-or-later
// MariaDB does not log every statement atomically. It logs a change of an account, a routine or an event before it
// commits the system table, and TRUNCATE or DROP PARTITION after they have taken effect. No client was told that such a
// statement succeeded, but after a crash only one server may have it. Pure; see ADR 44.
#pragma once

#include <map>

#include "agents/mysql/binlog/errant.hpp"
#include "agents/mysql/binlog/log_events.hpp"
#include "agents/mysql/binlog/relay_log.hpp"

namespace systole::mysql {

/// A statement does not usually take as long between its effect and its entry in the log.
inline constexpr std::int64_t in_doubt_s = 30;

struct LastDefinition {
  GtidList gtid;
  bool is_atomic = false;  // crash recovery has completed it
};

/// InnoDB does not flush a sequence when it hands out a number, and recovery does not take the number from the log.
/// For each table that may be a sequence, this has the BINLOG statements that repeat its last write.
using SequenceWrites = std::map<TableName, std::vector<std::string>>;

struct CrashDoubts {
  std::vector<LastDefinition> definitions = {};
  /// A table whose files were made after this time, in seconds since 1970, may have a change that the log lacks.
  /// INT64_MAX: the server has not crashed.
  std::int64_t unlogged_after_s = INT64_MAX;
  SequenceWrites sequences = {};  // since the last shutdown, and the last DDL that may have changed one
};
/// Returns what is in doubt at the end of these logs. `list` reads compressed statements. The errors are its own, and
/// those of read_events().
Result<CrashDoubts> doubts_at_end(std::span<const LogFile> logs, const ListEvents& list = {});

/// How an encrypted log ends, as far as the server's list of its last events shows.
struct LogEnd {
  enum class Kind {
    unused,     // with a shutdown, and no transaction: it may belong to a failed start, so the log before it counts
    shutdown,   // with a shutdown after transactions
    crash,      // recovery makes the tables agree with the log, except for `definition`
    uncertain,  // with a crash that may have undone CREATE TABLE … SELECT, a step of XA, or a write to a sequence
  } kind = Kind::crash;
  std::optional<LastDefinition> definition = {};  // if one is the last transaction
};
/// `is_whole`: the list begins with the log's first event.
LogEnd end_of_listed(std::span<const ListedEvent> events, bool is_whole);

}  // namespace systole::mysql
