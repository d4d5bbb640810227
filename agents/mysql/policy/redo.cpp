// SPDX-License-Identifier: GPL-2.0-or-later
// A statement locks its system tables until it has committed, so only the last one of each kind is in doubt.
#include "agents/mysql/policy/redo.hpp"

#include <fmt/format.h>

#include "agents/mysql/binlog/transactions.hpp"
#include "agents/mysql/policy/unproven.hpp"
#include "common/base/text.hpp"

namespace systole::mysql {
namespace {

/// No commit waits for so long. After it, a repetition could only undo what was changed without the log.
constexpr std::int64_t in_doubt_s = 30;

/// `table` stands for all that writes no system table.
enum class Redefined { table, account, routine, event, other };

/// `other` is also what must not be repeated as the agent: a statement that depends on who runs it, or swaps names.
Redefined object_of(std::string_view statement) {
  const std::string text = lower(statement);
  const auto mentions = [&](std::string_view part) { return text.find(part) != std::string::npos; };
  std::string_view rest = text;
  const std::string_view verb = take_sql_token(rest);
  std::string_view noun = take_sql_token(rest);
  const auto skip = [&](int tokens) {
    while (tokens-- > 0) noun = take_sql_token(rest);
  };
  const bool drops = verb == "drop" || noun == "or";
  if (noun == "or") skip(2);
  if (noun == "definer") skip(3);
  if (noun == "@") skip(2);
  const bool is_on_tables =
      has(words("table tables temporary index unique fulltext spatial view algorithm trigger sequence"), noun) ||
      (!drops && has({"database", "schema"}, noun));
  const bool grants = has({"grant", "revoke"}, verb);
  if (!grants && (is_on_tables || verb == "truncate")) return Redefined::table;
  if (!grants && noun == "event") return Redefined::event;  // it may have run, and dropped itself
  if (mentions("/*!") || mentions("/*m!")) return Redefined::other;
  if (verb == "create" && noun == "role") return Redefined::other;  // its creator administers it
  const bool defines = has({"create", "alter", "drop"}, verb) || (verb == "rename" && !mentions(","));
  if (defines && has({"procedure", "function", "aggregate", "package"}, noun)) return Redefined::routine;
  const bool is_on_accounts =
      grants || (defines && has({"user", "role"}, noun)) || (verb == "set" && has({"password", "default"}, noun));
  return is_on_accounts && !mentions("current_user") && !mentions("current_role") ? Redefined::account
                                                                                  : Redefined::other;
}

bool ends_with_shutdown(const LogFile& log) {
  const auto is_stop = [&](std::size_t bytes) {
    if (log.bytes.size() < bytes) return false;
    const std::string_view event = chars_of(log.bytes.last(bytes));
    return event[4] == event_stop && event.substr(9, 4) == four_bytes(bytes);
  };
  return is_stop(19) || is_stop(23);  // with a checksum
}

std::string script_for(const LoggedTransaction& transaction) {
  const auto bytes = transaction.bytes.subspan(transaction.gtid_bytes);
  std::string event(chars_of(bytes));
  // If it failed, the server would write the password to its error log.
  std::string_view rest = transaction.statement;
  if (event[4] == event_query && lower(take_sql_token(rest)) == "create" && lower(take_sql_token(rest)) == "user") {
    const auto at = static_cast<std::size_t>(rest.data() - chars_of(bytes).data());
    if (lower(take_sql_token(rest)) != "if") event.insert(at, " IF NOT EXISTS ");
    event.replace(9, 4, four_bytes(event.size()));
  }
  return fmt::format("SET sql_log_bin = 0; {}; {}",
                     binlog_statement(std::string(chars_of(transaction.format)), 0, false),
                     binlog_statement(event, 0, has_valid_checksum(bytes)));
}

}  // namespace

Result<CrashDoubts> doubts_at_end(std::span<const LogFile> logs) {
  CrashDoubts doubts;
  std::int64_t last_s = 0;
  std::vector<std::pair<Redefined, LoggedTransaction>> in_doubt;
  const auto take = [&](const LoggedTransaction& next) {
    const Redefined object = next.table.starts_with("mysql.") ? Redefined::other
                             : next.is_definition             ? object_of(next.statement)
                                                              : Redefined::table;
    if (!in_doubt.empty() && in_doubt.back().first == Redefined::table) in_doubt.pop_back();
    const auto settled = std::find_if(in_doubt.rbegin(), in_doubt.rend(), [&](const auto& each) {
      return object == each.first || object == Redefined::other || next.time_s - each.second.time_s > in_doubt_s;
    });
    // It may have undone an earlier one, as DROP PROCEDURE does to a privilege.
    in_doubt.erase(in_doubt.begin(), settled.base());
    if (object != Redefined::table || (next.is_definition && next.table.empty())) in_doubt.emplace_back(object, next);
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
  for (const auto& [object, transaction] : in_doubt) {
    RedoScript& script = doubts.scripts.emplace_back(RedoScript{transaction.gtid.list, std::nullopt});
    if (object < Redefined::event) script.text = object == Redefined::table ? "" : script_for(transaction);
  }
  return doubts;
}

}  // namespace systole::mysql
