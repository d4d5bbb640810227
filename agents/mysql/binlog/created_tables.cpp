// SPDX-License-Identifier: GPL-2.0-or-later
// See created_tables.hpp.
#include "agents/mysql/binlog/created_tables.hpp"

#include "common/base/text.hpp"

namespace systole::mysql {

namespace {

bool creates_a_table(std::string_view text) {
  const std::string begin = lower(text.substr(0, 40));
  return begin.starts_with("create") && begin.find(" table") != std::string::npos;
}

/// Whether the statement mentions the table or drops its schema.
bool names(std::string_view text, const TableName& table) {
  const std::string begin = lower(text.substr(0, 40));
  const bool whole_schema = begin.starts_with("drop database") || begin.starts_with("drop schema");
  return text.find(whole_schema ? table.first : table.second) != std::string_view::npos;
}

}  // namespace

Result<std::set<TableName>> created_with_rows(std::span<const LogFile> logs) {
  std::set<TableName> created;
  bool creating = false;
  const auto take = [&](const LogEvent& event) {
    if (event.type == event_stop) created.clear();
    if (event.type == event_gtid) creating = false;
    if (event.type == event_query) {
      const std::string_view text = statement_of(event).text;
      std::erase_if(created, [&](const TableName& table) { return names(text, table); });
      creating = creating || creates_a_table(text);
    }
    if (event.type == event_table_map && creating)
      if (auto table = table_of(event)) created.insert(std::move(*table));
    return true;
  };
  for (const LogFile& log : logs)
    if (const auto end = read_events(log, take); !end) return end.error();
  return created;
}

Result<std::map<Xid, bool>> logged_xa(std::span<const LogFile> logs) {
  std::map<Xid, bool> prepared;
  std::optional<XaStep> begun;
  const auto take = [&](const LogEvent& event) {
    if (event.type == event_stop) prepared.clear();
    if (event.type == event_gtid) begun = xa_step_of(event);
    // A step counts with its last event, because a crash may have cut it off.
    if (begun && event.type == (begun->prepares ? event_xa_prepare : event_query))
      prepared[begun->xid] = begun->prepares;
    return true;
  };
  for (const LogFile& log : logs)
    if (const auto end = read_events(log, take); !end) return end.error();
  return prepared;
}

}  // namespace systole::mysql
