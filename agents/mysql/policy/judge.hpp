// SPDX-License-Identifier: GPL-2.0-or-later
// Derives the result of a monitor from Facts: exit code, reason, reader attribute, and what to repair.
// The tables in tests/unit/agents/mysql cover every line.
//
// Two rules are the most important. An instance counts as promoted (exit code 8) only if the server itself has reported
// read_only=0: if the answer is missing, the monitor fails (1) and never reports a second primary. And a replica that
// has lost its primary is healthy, because it is the one that takes over.
#pragma once

#include <string>

#include "agents/mysql/protocol/facts.hpp"

namespace systole::mysql {

enum class Repair {
  none,
  start_io,   // only the receiver is stopped: starting it keeps the relay log
  start_sql,  // only the applier is stopped, without an error
  follow,     // not configured, both threads stopped, no GTIDs, or the wrong primary: set up replication again
};

struct Verdict {
  int code = 0;             // OCF exit code
  std::string reason = {};  // the exit reason if the code is not 0, 7 or 8; else a note, or ""
  bool readable = false;    // value of the reader attribute
  Repair repair = Repair::none;
  bool may_have_diverged = false;  // replication reports errant transactions, or may have stopped because of them
};

struct Limits {
  long max_slave_lag_s = 3600;
  bool evict_outdated = false;  // a replica behind max_slave_lag_s, or stopped by an error, gets exit code 5
  bool may_restart = false;     // a replica whose server needs other options fails, so that it is started again
  bool may_repair = true;       // false for a probe, which runs during maintenance, too
};

Verdict judge(const Facts& facts, const Limits& limits);

/// Returns whether this error of an applier means that the rows or tables here differ from the primary's.
bool says_other_data(unsigned sql_errno);
/// Returns whether an applier's error usually comes from the circumstances, and then passes without a new copy.
bool is_passing(unsigned sql_errno);

}  // namespace systole::mysql
