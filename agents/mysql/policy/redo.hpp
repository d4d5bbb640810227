// SPDX-License-Identifier: GPL-2.0-or-later
// MariaDB logs a change of an account or a routine, and waits for its acknowledgement, before it commits the system
// table. Crash recovery then undoes the change, but keeps its GTID, and the replicas have it. Nothing shows whether
// that has happened, so the change is made again: if it was committed, that has no effect. Pure.
#pragma once

#include <optional>

#include "agents/mysql/binlog/log_events.hpp"

namespace systole::mysql {

struct RedoScript {
  GtidList gtid;
  /// For a new session; it writes no log. "": crash recovery has completed the change. nullopt: it cannot be repeated.
  std::optional<std::string> text;
};

struct CrashDoubts {
  std::vector<RedoScript> scripts = {};
  /// TRUNCATE and DROP PARTITION take effect before they are logged. So a table whose files were made after this time,
  /// in seconds since 1970, may have a change that the log lacks. INT64_MAX: the server has not crashed.
  std::int64_t unlogged_after_s = INT64_MAX;
};
/// Returns what is in doubt at the end of these logs. The errors are those of read_events().
Result<CrashDoubts> doubts_at_end(std::span<const LogFile> logs);

}  // namespace systole::mysql
