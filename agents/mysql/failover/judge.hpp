// SPDX-License-Identifier: GPL-2.0-or-later
// Derives the result of a monitor from Facts: exit code, reason, promotion score, reader attribute, and what to repair.
// The tables in tests/unit/agents/mysql cover every line.
//
// Two rules are the most important. An instance counts as promoted (exit code 8) only if the server itself has reported
// read_only=0: if the answer is missing, the monitor fails (1) and never reports a second primary. And a replica that
// has lost its primary is healthy, because it is the one that takes over.
#pragma once

#include <optional>
#include <string>

#include "agents/mysql/failover/facts.hpp"

namespace systole::mysql {

enum class Repair {
  none,
  start_io,   // only the receiver is stopped: starting it keeps the relay log
  start_sql,  // only the applier is stopped, without an error
  follow,     // not configured, both threads stopped, or the wrong primary: set up replication again
  enable_semi_sync,
};

struct Verdict {
  int code = 0;                   // OCF exit code
  std::string reason = {};        // the exit reason if the code is not 0, 7 or 8; else a note, or ""
  std::optional<int> score = {};  // promotion score; nullopt: none, must not be promoted
  bool readable = false;          // value of the reader attribute
  Repair repair = Repair::none;
  bool may_have_diverged = false;  // replication reports errant transactions, or may have stopped because of them
};

struct Limits {
  long max_slave_lag_s = 3600;
  bool semi_sync = true;
  bool by_file = false;         // replication should use file and position
  bool evict_outdated = false;  // a replica behind max_slave_lag_s, or stopped by an error, gets exit code 5
  bool no_delay = false;        // MASTER_DELAY must be removed
};

Verdict judge(const Facts& facts, const Limits& limits);

/// Whether the primary has refused to send its log from this replica's position, for example because it was purged.
bool cannot_be_served(const Replication& replication);
/// Whether the server reports that its history differs from the primary's (error 1236, or 13114 on MySQL 8).
bool says_diverged(const Replication& replication);

}  // namespace systole::mysql
