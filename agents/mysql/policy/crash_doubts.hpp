// SPDX-License-Identifier: GPL-2.0-or-later
// MariaDB does not log every statement atomically. It logs a change of an account, a routine or an event before it
// commits the system table, and TRUNCATE or DROP PARTITION after they have taken effect. No client was told that such a
// statement succeeded, but after a crash only one server may have it. Pure; see ADR 44.
#pragma once

#include "agents/mysql/binlog/log_events.hpp"

namespace systole::mysql {

struct LastDefinition {
  GtidList gtid;
  bool is_atomic = false;  // crash recovery has completed it
};

struct CrashDoubts {
  std::vector<LastDefinition> definitions = {};
  /// A table whose files were made after this time, in seconds since 1970, may have a change that the log lacks.
  /// INT64_MAX: the server has not crashed.
  std::int64_t unlogged_after_s = INT64_MAX;
};
/// Returns what is in doubt at the end of these logs. The errors are those of read_events().
Result<CrashDoubts> doubts_at_end(std::span<const LogFile> logs);

}  // namespace systole::mysql
