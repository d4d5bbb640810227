// SPDX-License-Identifier: GPL-2.0-or-later
// The archive of transactions that belongs to each backup. It follows GTIDs and not file names, so it continues
// whatever role its server has.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "agents/mysql/jobs/replay.hpp"
#include "tools/mysql/backup_store.hpp"
#include "tools/mysql/own_server.hpp"

namespace systole::tools {

/// The binary log of a running server.
struct ServerLog {
  mysql::History committed = {};  // without transactions that still wait for a replica, and may be rolled back
  mysql::History state = {};      // tells which server wrote what
  mysql::History purged = {};     // MySQL
  std::vector<std::string> files = {};
  std::uint64_t rewinds = 0;  // of the primary record
};
Result<ServerLog> ask_server_log(const OwnServer& server, std::uint64_t rewinds);

/// Appends the transactions up to `log.committed` to the backup, and writes its manifest. Returns their number.
/// errc::archive_ended: the log does not continue the archive, and never will.
Result<std::uint64_t> archive_log(const ServerLog& log, const mysql::Owner& owner, Backup& backup);

/// The first thing that a restore leaves out. Without a time and a GTID, that is nothing.
struct RestoreTarget {
  std::optional<std::int64_t> time_s = {};
  mysql::History gtid = {};
};
/// Accepts one GTID, or "2027-01-31 14:05:00" in local time, or with a Z in UTC.
Result<RestoreTarget> parse_target(const std::string& text);
/// Returns a time in that form, with its zone.
std::string time_in_words(std::int64_t time_s);

struct RestorePlan {
  Backup backup;
  std::vector<mysql::ReplayedLog> logs = {};
  std::uint64_t transactions = 0;
  mysql::History position = {};  // after them
  mysql::GtidList state = {};
  std::string last = {}, left_out = {};  // describe the last transaction to apply and the next one; "": there is none
};
/// Chooses among the backups, which are given oldest first, and checks the logs that are needed. If `first` is not
/// empty, it is the backup to begin with. Errc::not_found: no backup leads to the target.
Result<RestorePlan> plan_restore(const std::vector<std::string>& backups, const std::string& first,
                                 const RestoreTarget& target);

}  // namespace systole::tools
