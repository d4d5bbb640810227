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
  const Opening opening = opening_of(statement);
  if (has({"truncate", "flush"}, opening.verb)) return true;
  if (!has(words("create alter drop rename analyze optimize repair"), opening.verb)) return false;
  if (has({"database", "schema"}, opening.object)) return opening.verb != "drop" && !opening.replaces;
  return has(words("table tables index view trigger sequence"), opening.object);
}

bool ends_with_shutdown(const LogFile& log) {
  const auto is_stop = [&](std::size_t bytes) {
    if (log.bytes.size() < bytes) return false;
    const std::string_view event = chars_of(log.bytes.last(bytes));
    return event[4] == event_stop && event.substr(9, 4) == four_bytes(bytes);
  };
  return is_stop(19) || is_stop(23);  // with a checksum
}

/// Only DDL that changes something flushes InnoDB's log, so other DDL must not hide a write to the sequence.
bool may_redefine(const LogEvent& event, const TableName& sequence) {
  if (event.type != event_query) return true;  // it is compressed
  const std::string_view text = statement_of(event).text;
  const Opening opening = opening_of(text);
  if (opening.verb == "create" && !opening.replaces) return false;
  const bool is_on_schema = has({"database", "schema"}, opening.object);
  const std::string name = table_key("", is_on_schema ? sequence.first : sequence.second);
  for (std::string_view rest : {text, text.substr(0, text.size() - 4)})  // a checksum may follow the last name
    while (!rest.empty())
      if (table_key("", without_quotes(take_sql_token(rest))) == name) return true;
  return false;
}

/// A sequence has eight columns. Its writes are logged apart from any transaction, and end with the statement COMMIT.
class SequenceReader {
 public:
  void see(const LogFile& log, const LogEvent& event) {
    constexpr std::uint8_t event_write_rows_compressed = 166;
    const std::string_view bytes = chars_of(whole_event(log, event)), body = chars_of(event.body);
    const auto id = body.substr(0, id_bytes);
    if (event.type == event_format) format_ = bytes;
    if (event.type == event_gtid) {
      maps_.clear();
      open_.clear();
    }
    if (event.type == event_table_map) maps_[id] = {event, bytes};
    if ((event.type == event_write_rows || event.type == event_write_rows_compressed) && body.size() > columns_at &&
        body[columns_at] == 8 && maps_.contains(id))
      if (const auto table = table_of(maps_[id].first)) open_[*table] = {format_, maps_[id].second, bytes};
    if (may_mention(event, "sequence table database schema"))
      std::erase_if(committed_, [&](const auto& each) { return may_redefine(event, each.first); });
    if (event.type == event_query && ends_transaction(event))
      for (const auto& [table, write] : open_) committed_[table] = write;
  }

  SequenceWrites last_writes() const {
    SequenceWrites all;
    for (const auto& [table, write] : committed_) {
      std::string events = std::string(write.map) + std::string(write.rows);
      events[write.map.size() + header_bytes + id_bytes] |= 1;  // these rows end their statement
      const bool has_sum = has_valid_checksum(std::as_bytes(std::span(write.rows)));
      if (const auto format = format_statement(write.format))
        all[table] = {*format, binlog_statement(std::move(events), write.map.size(), has_sum)};
    }
    return all;
  }

 private:
  static constexpr std::size_t id_bytes = 6, columns_at = 8, header_bytes = 19;
  struct Write {
    std::string_view format, map, rows;
  };
  std::string_view format_;
  std::map<TableName, Write> committed_, open_;
  std::map<std::string_view, std::pair<LogEvent, std::string_view>> maps_;  // by the id of their table
};

}  // namespace

Result<CrashDoubts> doubts_at_end(std::span<const LogFile> logs, const ListEvents& list) {
  CrashDoubts doubts;
  SequenceReader sequences;
  std::int64_t last_s = 0;
  std::deque<std::pair<const LogFile*, LoggedTransaction>> in_doubt;
  const auto take = [&](const LogFile& log, const LoggedTransaction& next) {
    while (!in_doubt.empty() && std::abs(next.time_s - in_doubt.front().second.time_s) > in_doubt_s)
      in_doubt.pop_front();
    if (next.table.empty() ? next.is_definition : next.table.starts_with("mysql.")) in_doubt.emplace_back(&log, next);
    last_s = next.time_s;
    return true;
  };
  for (const LogFile& log : logs) {
    const bool is_clean = ends_with_shutdown(log);
    const auto head = read_transactions(
        log, [&](const LoggedTransaction& next) { return !is_clean && take(log, next); },
        [&](const LogEvent& event) { sequences.see(log, event); });
    if (!head) return head.error();
    if (is_clean && !head->first.empty()) {  // an empty one may be that of a failed start
      in_doubt.clear();
      doubts = {};
      sequences = {};
    }
    if (!is_clean) doubts.unlogged_after_s = std::min(doubts.unlogged_after_s, head->begun_s);
  }
  doubts.sequences = sequences.last_writes();
  doubts.unlogged_after_s = std::max(doubts.unlogged_after_s, last_s - in_doubt_s);
  for (const auto& [log, each] : in_doubt) {
    std::string text(each.statement);
    if (text.empty() && each.table.empty() && list) {
      const auto listed = list(*log, static_cast<std::uint64_t>(each.bytes.data() - log->bytes.data()), 2);
      if (!listed) return listed.error();
      if (!listed->empty()) text = listed->back().info;
    }
    doubts.definitions.push_back({each.gtid.list, each.table.empty() && is_only_on_tables(text)});
  }
  return doubts;
}

// An applier runs a definition alone, so only the last one can be incomplete. It can commit several XA steps at once.
LogEnd end_of_listed(std::span<const ListedEvent> events, bool is_whole) {
  LogEnd end{is_whole ? LogEnd::Kind::crash : LogEnd::Kind::uncertain};
  bool has_transaction = !is_whole, has_xa = false;
  std::optional<GtidEvent> begun;
  for (const ListedEvent& event : events) {
    if (event.type == "Gtid") {
      begun = gtid_of(event);
      has_transaction = true;
      has_xa = has_xa || event.info.starts_with("XA ");
      end = {};
    }
    if (!event.type.starts_with("Query")) continue;
    if (begun && begun->standalone)
      end.definition = {{begun->gtid}, is_only_on_tables(event.info)};
    else if (!event.info.starts_with("SAVEPOINT ") && !event.info.starts_with("ROLLBACK TO "))
      end.kind = LogEnd::Kind::uncertain;
  }
  if (!events.empty() && events.back().type == "Stop")
    return {has_transaction ? LogEnd::Kind::shutdown : LogEnd::Kind::unused};
  return has_xa ? LogEnd{LogEnd::Kind::uncertain} : end;
}

}  // namespace systole::mysql
