// SPDX-License-Identifier: GPL-2.0-or-later
// MariaDB logs a change of an account or a routine, and waits for its acknowledgement, before it commits the system
// table. Crash recovery then undoes the change, but keeps its GTID, and the replicas have it. Nothing shows whether
// that has happened, so the change is made again: if it was committed, that has no effect. Pure.
#pragma once

#include "agents/mysql/binlog/log_events.hpp"

namespace systole::mysql {

struct RedoScript {
  GtidList gtid;
  std::string text;  // for a new session; it writes no log. "": the change cannot be repeated
};
/// Returns the changes that are in doubt at the end of these logs. The errors are those of read_events().
Result<std::vector<RedoScript>> redo_scripts(std::span<const LogFile> logs);

}  // namespace systole::mysql
