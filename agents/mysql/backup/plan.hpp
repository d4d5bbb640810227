// SPDX-License-Identifier: GPL-2.0-or-later
// Chooses the backup and the archived transactions that lead to a moment. It runs as the owner of the backups.
#pragma once

#include <optional>

#include "agents/mysql/backup/store.hpp"

namespace systole::mysql {

struct RestoreTarget {
  // The first thing that is left out. Without a time and a GTID, that is nothing.
  std::int64_t time_s = 0;
  History gtid = {};
  History up_to = {};                 // if set: exactly the transactions of this position
  std::vector<History> skipped = {};  // single transactions
  std::string older_than = {};        // if set: begin before this backup, in its timeline

  bool is_end() const { return time_s == 0 && gtid.empty() && up_to.empty(); }
};
/// `until` is "", one GTID, or "2027-01-31 14:05:00" in local time, or with a Z in UTC.
Result<RestoreTarget> parse_target(const std::string& until, const std::vector<std::string>& skipped = {});
/// Returns a time in that form, with its zone.
std::string time_in_words(std::int64_t time_s);

struct RestorePlan {
  Backup backup = {};
  std::vector<History> skipped = {};
  std::uint64_t transactions = 0, log_bytes = 0;
  History state = {};                    // after them
  std::string last = {}, left_out = {};  // describe the last transaction to apply and the next one; "": there is none
  std::vector<std::string> notes = {};   // what else the administrator must know, as clauses
  std::int64_t refused_s = 0;            // after a failed restore; see RefusedTransaction
  bool needs_engine = false;             // that transaction is refused only for SideServer::RemoteEngines::off
};
std::string plan_in_words(const RestorePlan& plan);

/// Checks the logs that are needed. If `first` is not empty, it is the path of the backup to begin with.
/// Errc::not_found: no backup leads to the target. Errc::corrupt: a log is missing or damaged. If the
/// target is the end, and only the last logs are missing, a note says so instead.
/// Errc::refused: the archive cannot tell which transactions were committed before that time.
Result<RestorePlan> plan_restore(const std::string& folder, const RestoreTarget& target, const std::string& first = {});
/// Writes the plan's transactions as one log.
Result<void> write_planned_log(const RestorePlan& plan, FileWriter& writer);
struct RefusedTransaction {
  std::string text;         // which it is, and how to skip it
  std::int64_t time_s = 0;  // a restore until then leaves it out; 0: unknown
};
/// Finds the plan's first transaction that the position lacks.
Result<RefusedTransaction> name_refused(const RestorePlan& plan, const History& applied, const std::string& why);
/// Prepares a timeline that begins with the plan's result. The archive continues it when the database with this
/// identity has become the primary.
Result<void> branch_timeline(const RestorePlan& plan, const std::string& identity, std::int64_t now_s);

/// Returns the spans, the backups, the statements that change definitions, and the largest transactions, as text.
Result<std::string> list_archive(const std::string& folder);

}  // namespace systole::mysql
