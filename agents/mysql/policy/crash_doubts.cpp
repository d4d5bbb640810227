// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/policy/crash_doubts.hpp"

#include <algorithm>
#include <deque>

#include "agents/mysql/binlog/transactions.hpp"
#include "agents/mysql/policy/unproven.hpp"
#include "common/base/text.hpp"

namespace systole::mysql {
namespace {

/// Returns false if the statement may write a system table.
bool is_only_on_tables(std::string_view statement) {
  const auto take = [&](int tokens) {
    while (--tokens > 0) take_sql_token(statement);
    return lower(take_sql_token(statement));
  };
  std::string verb = take(1), noun = take(1);
  if (verb == "set" && noun == "statement") {
    while (!statement.empty() && take(1) != "for") continue;
    verb = take(1);
    noun = take(1);
  }
  const bool drops = verb == "drop" || noun == "or";
  if (noun == "or") noun = take(2);
  if (noun == "definer") noun = take(3);
  if (noun == "@") noun = take(2);
  if (has({"grant", "revoke"}, verb)) return false;
  return has({"truncate", "flush"}, verb) || (!drops && has({"database", "schema"}, noun)) ||
         has(words(
                 "table tables online ignore temporary index unique fulltext spatial view algorithm trigger sequence"),
             noun);
}

bool ends_with_shutdown(const LogFile& log) {
  const auto is_stop = [&](std::size_t bytes) {
    if (log.bytes.size() < bytes) return false;
    const std::string_view event = chars_of(log.bytes.last(bytes));
    return event[4] == event_stop && event.substr(9, 4) == four_bytes(bytes);
  };
  return is_stop(19) || is_stop(23);  // with a checksum
}

}  // namespace

Result<CrashDoubts> doubts_at_end(std::span<const LogFile> logs) {
  CrashDoubts doubts;
  std::int64_t last_s = 0;
  std::deque<LoggedTransaction> in_doubt;
  const auto take = [&](const LoggedTransaction& next) {
    while (!in_doubt.empty() && std::abs(next.time_s - in_doubt.front().time_s) > in_doubt_s) in_doubt.pop_front();
    if (next.table.empty() ? next.is_definition : next.table.starts_with("mysql.")) in_doubt.push_back(next);
    last_s = next.time_s;
    return true;
  };
  for (const LogFile& log : logs) {
    const bool is_clean = ends_with_shutdown(log);
    const auto head = read_transactions(log, [&](const LoggedTransaction& next) { return !is_clean && take(next); });
    if (!head) return head.error();
    if (is_clean && !head->first.empty()) {  // an empty one may be that of a failed start
      in_doubt.clear();
      doubts = {};
    }
    if (!is_clean) doubts.unlogged_after_s = std::min(doubts.unlogged_after_s, head->begun_s);
  }
  doubts.unlogged_after_s = std::max(doubts.unlogged_after_s, last_s - in_doubt_s);
  for (const LoggedTransaction& each : in_doubt)
    doubts.definitions.push_back({each.gtid.list, each.table.empty() && is_only_on_tables(each.statement)});
  return doubts;
}

// An applier runs a definition alone, so only the last one can be incomplete. It can commit several XA steps at once.
LogEnd end_of_listed(std::span<const ListedEvent> events, bool is_whole) {
  bool has_transaction = !is_whole, has_xa = false, ends_with_statement = !is_whole;
  for (const ListedEvent& event : events) {
    if (event.type == "Gtid") {
      has_transaction = true;
      has_xa = has_xa || event.info.starts_with("XA ");
      ends_with_statement = false;
    }
    if (event.type.starts_with("Query")) ends_with_statement = true;
  }
  if (!events.empty() && events.back().type == "Stop") return has_transaction ? LogEnd::shutdown : LogEnd::unused;
  return has_xa || ends_with_statement ? LogEnd::statement : LogEnd::rows;
}

}  // namespace systole::mysql
