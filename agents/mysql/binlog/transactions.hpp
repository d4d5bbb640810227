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

inline constexpr std::string_view log_magic = "\376bin";

inline std::string_view chars_of(std::span<const std::byte> bytes) {
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

struct LoggedTransaction {
  History gtid = {};
  std::int64_t time_s = 0;  // of its GTID event, in seconds since 1970: when its last statement began
  std::optional<std::int64_t> committed_s = {};  // MySQL
  std::span<const std::byte> bytes = {};         // all its events
  std::size_t gtid_bytes = 0;                    // of the first of them
  std::span<const std::byte> format = {};        // the event that says how to read them
  std::string_view statement = {};               // the first one, if the log has its text
  std::string table = {};                        // the first whose rows it changes
  bool is_definition = false;                    // it changes a definition or an account
  bool follows_loss = false;                     // before it, the log lacks changes or their GTIDs
};
/// Returns the transaction's first event with another time, which no applier uses for the data.
std::string dated_gtid_event(const LoggedTransaction& transaction, std::int64_t time_s);
/// Returns what a relay log needs between its head and this transaction: for MySQL, an empty set of previous GTIDs.
std::string event_before_first(const LoggedTransaction& transaction);

/// Returns the statement that makes a server apply these events. If they have checksums, it corrects that of the last
/// one, which begins at `last`.
std::string binlog_statement(std::string events, std::size_t last, bool has_sum);
/// The offset in a format event of the time at which the server started; it is 0 in the server's later files.
inline constexpr std::size_t format_start_time_at = 71;
/// Returns the statement that makes a server accept the events after this format event; nullopt: it is too short.
std::optional<std::string> format_statement(std::string_view event);

struct LogHead {
  std::span<const std::byte> bytes = {};  // the magic number and the format event
  GtidList before = {};                   // MariaDB: what the earlier files contained
  History first = {};                     // the first transaction, even if it is incomplete
  bool ends_with_loss = false;
  std::int64_t begun_s = 0;  // the time of its last format event, in seconds since 1970
};

/// Calls `take` for each complete transaction until it returns false, and `see` for each event up to there. The errors
/// are those of read_events().
Result<LogHead> read_transactions(const LogFile& file, const std::function<bool(const LoggedTransaction&)>& take,
                                  const std::function<void(const LogEvent&)>& see = {});

}  // namespace systole::mysql
