// SPDX-License-Identifier: GPL-2.0-or-later
// Describes transactions that a database gave up so that it could follow the primary again. Each archive is a folder
// /var/lib/systole/rejoin/<UTC time>[-…]-<resource>/ with these files:
//   summary       the description, as to_text() returns it
//   tail.binlog   the transactions as a binary log
//   tail.sql      the same in readable form: each changed row before and after
//   undo.sql      the statements that undid them, if they were undone
#pragma once

#include <istream>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>
#include "agents/mysql/binlog/errant.hpp"
#include "common/base/result.hpp"

namespace systole::mysql {

struct RowCount {
  std::uint64_t inserted = 0, updated = 0, deleted = 0;
  bool operator==(const RowCount&) const = default;
};
using RowCounts = std::map<std::string, RowCount>;  // by `schema`.`table`

/// Counts the changed rows in the output of `mariadb-binlog --verbose`.
RowCounts count_rows(std::istream& readable_tail);

/// What became of transactions that the primary does not have.
enum class Fate {
  undone,     // row by row; the rest of the database was kept
  cut,        // from the binary log, so that crash recovery has rolled them back
  replaced,   // together with the whole database, by a copy of the primary's
  dropped,    // received but never applied; the relay log was given up
  abandoned,  // the same by `force`, although this node may have acknowledged them
};

struct ArchiveSummary {
  std::string resource, node, primary;
  std::string when;  // UTC
  Fate fate = Fate::undone;
  bool acknowledged = false;  // clients rely on these transactions
  std::string why = {};       // why they could not be undone; for `replaced`
  GtidList base;              // the last position that the database shares with the primary
  std::vector<ErrantTransaction> transactions;
  RowCounts rows;
  GtidSet mysql_gtids = {};  // of the transactions, which need no `base` then
};
std::string to_text(const ArchiveSummary& summary);
/// Returns the summary for archive_possible_loss().
std::string possible_loss_text(const std::string& node, const std::string& old_folder, const std::string& why);

/// Returns the first line of a summary; "" if there is none.
std::string summary_headline(std::string_view text);

/// Formats seconds since 1970 as 2026-11-29T14:05:59Z.
std::string utc(std::int64_t seconds);

// Reads the output of `mariadb-binlog --flashback` as the statements that undo a tail. Only BINLOG statements count:
// first the log's format, then each reversed row change, the last one first. The boundaries of transactions are left
// out, because everything is undone in one. Pure.

/// Returns the next BINLOG statement without its delimiter; nullopt at the end. Errors: corrupt: the text ends within a
/// statement, or contains something other than base64; invalid: a row change is too large for one statement.
Result<std::optional<std::string>> next_undo_statement(std::istream& text);

}  // namespace systole::mysql
