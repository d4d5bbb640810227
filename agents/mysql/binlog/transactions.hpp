// SPDX-License-Identifier: GPL-2.0-or-later
// Splits a binary log of MariaDB or MySQL into its transactions. The head of a log, followed by any of its
// transactions, is a binary log again. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string_view>

#include "agents/mysql/binlog/history.hpp"
#include "agents/mysql/binlog/log_events.hpp"

namespace systole::mysql {

inline constexpr std::string_view decoders_delimiter = "/*!*/;";

struct LoggedTransaction {
  History gtid = {};
  /// In seconds since 1970, and never after the commit. A MariaDB replica logs when the last write began.
  std::int64_t time_s = 0;
  std::span<const std::byte> bytes = {};  // all its events
  std::string_view statement = {};        // the first one, if the log has its text
  /// Whether a statement or the name of a table may contain what the vendors' decoders print between statements. The
  /// decoded text could then have statements that the server never ran.
  bool may_forge_statements = false;
};

struct LogHead {
  std::span<const std::byte> bytes = {};  // the magic number and the format event
  GtidList before = {};                   // MariaDB: what the earlier files contained
};

/// Calls `take` for each complete transaction until it returns false. The errors are those of read_events(), and
/// Errc::corrupt if a transaction has no GTID, or the server has noted that the log lacks changes.
Result<LogHead> read_transactions(const LogFile& file, const std::function<bool(const LoggedTransaction&)>& take);

}  // namespace systole::mysql
