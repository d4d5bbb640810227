// SPDX-License-Identifier: GPL-2.0-or-later
// The scan goes back to the newest file whose initial GTID list the primary has completely, and reads all events from
// there on.
#include "agents/mysql/binlog/errant.hpp"
#include <fmt/format.h>
#include <algorithm>
#include <cctype>
#include "common/base/text.hpp"

namespace systole::mysql {
namespace {

constexpr std::size_t table_id_bytes = 6, rows_fixed_bytes = 8, table_map_fixed_bytes = 8;  // the id, and flags
constexpr std::size_t statement_shown = 200, statements_kept = 20;

/// Reads a packed integer; nullopt if it is incomplete or NULL.
std::optional<std::uint64_t> packed(std::span<const std::byte> bytes, std::size_t& at) {
  if (at >= bytes.size()) return std::nullopt;
  const unsigned first = std::to_integer<unsigned>(bytes[at++]);
  if (first < 251) return first;
  const std::size_t width = first == 252 ? 2 : first == 253 ? 3 : first == 254 ? 8 : 0;
  if (width == 0 || width > bytes.size() - at) return std::nullopt;
  std::uint64_t value = 0;
  for (std::size_t i = 0; i < width; ++i) value |= std::to_integer<std::uint64_t>(bytes[at + i]) << (8 * i);
  at += width;
  return value;
}

/// Returns the columns that the rows of the event lack, counted from 0; nullopt if the event is damaged, or if the rows
/// before and after an update differ in this: the flashback swaps these rows, but not their lists of columns.
std::optional<std::set<std::size_t>> unlogged_in(const LogEvent& event) {
  std::size_t at = rows_fixed_bytes;
  const auto columns = packed(event.body, at);
  if (!columns || *columns > 4096) return std::nullopt;
  const std::size_t bitmap = (*columns + 7) / 8, images = event.type == event_update_rows ? 2 : 1;
  if (bitmap * images > event.body.size() - at) return std::nullopt;
  const auto is_logged = [&](std::size_t image, std::size_t column) {
    return (std::to_integer<unsigned>(event.body[at + image * bitmap + column / 8]) >> (column % 8) & 1U) != 0;
  };
  std::set<std::size_t> unlogged;
  for (std::size_t column = 0; column < *columns; ++column) {
    if (is_logged(0, column) != is_logged(images - 1, column)) return std::nullopt;
    if (!is_logged(0, column)) unlogged.insert(column);
  }
  return unlogged;
}

std::string text_of(std::span<const std::byte> bytes) {
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

std::string table_id_of(const LogEvent& event) {
  return text_of(event.body.first(std::min(event.body.size(), table_id_bytes)));
}

/// Returns the text for people, without control characters and cut to `limit`.
std::string shown(std::string_view text, std::size_t limit = statement_shown) {
  std::string out;
  for (const char c : text.substr(0, std::min(text.size(), limit)))
    out += static_cast<unsigned char>(c) < 0x20 ? ' ' : c;
  return text.size() > limit ? out + " …" : out;
}

std::string_view without_checksum(std::string_view text) {
  return text.substr(0, text.size() - std::min<std::size_t>(text.size(), 4));
}

/// Returns the words of a statement in lower case, without comments and quoted texts. The text of a comment for certain
/// versions counts: the server removes the "!" from those that it skips before it logs them.
std::vector<std::string> keywords_of(std::string_view text) {
  const auto is_letter = [](char c) { return std::isalpha(static_cast<unsigned char>(c)) != 0 || c == '_'; };
  std::vector<std::string> all;
  const auto skip_past = [&](std::string_view end, std::size_t from) {
    const std::size_t at = text.find(end, from);
    text.remove_prefix(at == std::string_view::npos ? text.size() : at + end.size());
  };
  while (!text.empty()) {
    const auto word = static_cast<std::size_t>(std::ranges::find_if_not(text, is_letter) - text.begin());
    if (word > 0) {
      all.push_back(lower(text.substr(0, word)));
      text.remove_prefix(word);
    } else if (text.starts_with("/*")) {
      skip_past(text.starts_with("/*!") || text.starts_with("/*M!") ? "!" : "*/", 2);
    } else if (text.starts_with('#') || text.starts_with("--")) {
      skip_past("\n", 1);
    } else if (text.starts_with('\'') || text.starts_with('"') || text.starts_with('`')) {
      skip_past(text.substr(0, 1), 1);
    } else {
      text.remove_prefix(1);
    }
  }
  return all;
}

class ErrantScanner {
 public:
  ErrantScanner(const GtidList& base, const GtidList& primary) : primary_(primary) { errant_.base = position_of(base); }

  Result<void> read(const LogFile& file) {
    const auto end = read_events(file, [&](const LogEvent& event) {
      if (event.type == event_gtid) {
        begin(event, {file.path, event.offset});
      } else if (open_) {
        take(event);
      }
      return true;
    });
    if (!end) return end.error();
    return {};
  }

  ErrantTransactions finish() && { return std::move(errant_); }

 private:
  void begin(const LogEvent& event, LogPlace place) {
    const auto begun = gtid_of(event);
    open_ = begun.has_value();
    if (!begun) return;
    standalone_ = begun->standalone;
    ours_ = !has_transaction(primary_, begun->gtid);
    if (!ours_) {
      if (errant_.begin) hinder("it is followed by transactions that the primary has");
      errant_.base = merged(errant_.base, {begun->gtid});
      return;
    }
    if (!errant_.begin) errant_.begin = std::move(place);
    errant_.transactions.push_back({.gtid = begun->gtid, .time_s = event.time_s});
  }

  void take(const LogEvent& event) {
    if (ours_) inspect(event);
    const bool statement = event.type == event_query || event.type == event_query_compressed;
    if (ends_transaction(event) || (standalone_ && statement)) open_ = false;
    if (ours_) errant_.transactions.back().is_whole = !open_;
  }

  void inspect(const LogEvent& event) {
    ErrantTransaction& transaction = errant_.transactions.back();
    switch (event.type) {
      case event_xid:
        return;
      case event_annotate_rows:
        if (transaction.sql.size() < statements_kept)
          transaction.sql.push_back(shown(without_checksum(text_of(event.body))));
        return;
      case event_table_map:
        if (auto table = table_of(event)) {
          if (table->first == "mysql") hinder("it changes the server's own tables");
          mapped_[table_id_of(event)] = *table;
          transaction.tables.insert(std::move(*table));
        } else {
          hinder("an event that names a table is damaged");
        }
        return;
      case event_write_rows:
      case event_update_rows:
      case event_delete_rows:
        transaction.maintenance = event.type == event_update_rows && errant_.obstacle.empty() &&
                                  transaction.tables == std::set{TableName{"systole", "canary"}};
        return check_rows(event);
      case event_query:
        return check_statement(event, transaction);
      default:
        if (event.type == event_query_compressed && !standalone_) transaction.is_compressed = true;
        hinder(fmt::format("it has an event of type {}, which cannot be undone", event.type));
    }
  }

  void check_rows(const LogEvent& event) {
    auto unlogged = unlogged_in(event);
    const auto table = mapped_.find(table_id_of(event));
    if (!unlogged || table == mapped_.end())
      return hinder("its rows were not logged completely (binlog_row_image is not FULL)");
    if (!unlogged->empty()) errant_.unlogged_columns[table->second].merge(*unlogged);
  }

  void check_statement(const LogEvent& event, ErrantTransaction& transaction) {
    const Statement statement = statement_of(event);
    transaction.thread = statement.thread;
    transaction.schema = statement.schema;
    transaction.maintenance = standalone_ && is_maintenance(without_checksum(statement.text));
    const std::string text = shown(without_checksum(statement.text));
    if (transaction.sql.size() < statements_kept) transaction.sql.push_back(text);
    hinder(fmt::format("it contains a statement that is not a change of rows: {}", text));
  }

  /// Only the first obstacle is reported.
  void hinder(const std::string& why) {
    if (!errant_.obstacle.empty()) return;
    errant_.obstacle = fmt::format("transaction {}: {}", to_string(errant_.transactions.back().gtid), why);
  }

  const GtidList& primary_;
  ErrantTransactions errant_;
  std::map<std::string, TableName> mapped_;  // by the id of the table
  bool open_ = false, standalone_ = false, ours_ = false;
};

/// Returns the GTID list at the file's head; nullopt if it has none (yet).
Result<std::optional<GtidList>> before(const LogFile& file) {
  std::optional<GtidList> list;
  const auto end = read_events(file, [&](const LogEvent& event) {
    if (event.type == event_gtid_list) list = gtid_list_of(event);
    return event.type == event_format;
  });
  if (!end) return end.error();
  return list;
}

bool creates_a_table(std::string_view text) {
  const std::string begin = lower(text.substr(0, 40));
  return begin.starts_with("create") && begin.contains(" table");
}

}  // namespace

std::optional<TableName> table_of(const LogEvent& event) {
  const auto name_at = [&](std::size_t& at) -> std::optional<std::string> {
    if (at >= event.body.size()) return std::nullopt;
    const std::size_t length = std::to_integer<std::size_t>(event.body[at++]);
    if (length + 1 > event.body.size() - at) return std::nullopt;
    std::string name = text_of(event.body.subspan(at, length));
    at += length + 1;
    return name;
  };
  std::size_t at = table_map_fixed_bytes;
  auto schema = name_at(at);
  auto table = schema ? name_at(at) : std::nullopt;
  if (!table) return std::nullopt;
  return TableName{std::move(*schema), std::move(*table)};
}

bool is_maintenance(std::string_view statement) {
  const std::vector<std::string> all = keywords_of(statement);
  auto at = all.begin();
  while (all.end() - at > 1 && at[0] == "set" && at[1] == "statement")
    if (at = std::find(at, all.end(), "for"); at != all.end()) ++at;
  if (at != all.end() && has({"truncate", "alter"}, at[0]) && statement.ends_with(was_empty_mark)) return true;
  if (all.end() - at < 2) return false;
  // The restart has emptied the table, and the first client that opens it makes the server log this.
  if (at[0] == "truncate")
    return statement.ends_with("/* generated by server for memory table after a restart */") ||
           statement.ends_with("/* generated by server, implicitly emptying in-memory table */");
  return at[0] == "flush" || (has({"analyze", "optimize", "repair"}, at[0]) && has({"table", "tables"}, at[1]));
}

bool ErrantTransactions::is_only_maintenance() const {
  return begin && std::ranges::all_of(transactions, &ErrantTransaction::maintenance);
}

std::set<TableName> ErrantTransactions::tables() const {
  std::set<TableName> all;
  for (const ErrantTransaction& transaction : transactions)
    all.insert(transaction.tables.begin(), transaction.tables.end());
  return all;
}

Result<ErrantTransactions> find_errant(std::span<const LogFile> files, const GtidList& primary) {
  for (std::size_t first = files.size(); first-- > 0;) {
    const auto list = before(files[first]);
    if (!list) return list.error();
    if (!*list) continue;
    // Check each GTID and not only the last of each domain: a parallel applier may have written transactions of the
    // primary after one of our own that has a lower number.
    if (!std::ranges::all_of(**list, [&](const Gtid& gtid) { return has_transaction(primary, gtid); })) continue;
    ErrantScanner scanner(**list, primary);
    for (const LogFile& file : files.subspan(first))
      if (const auto read = scanner.read(file); !read) return read.error();
    return std::move(scanner).finish();
  }
  return Error{Errc::not_found,
               "the binary logs of this server do not reach back to the last transaction that it has in common with "
               "the primary"};
}

Result<ErrantTransactions> scan_received(std::span<const LogFile> files, const GtidList& primary) {
  ErrantScanner scanner({}, primary);
  for (const LogFile& file : files)
    if (const auto read = scanner.read(file); !read) return read.error();
  return std::move(scanner).finish();
}

Result<std::set<TableName>> created_with_rows(std::span<const LogFile> logs) {
  std::set<TableName> created;
  bool creating = false;
  const auto take = [&](const LogEvent& event) {
    // Names depend on character sets and on settings, so such a statement may concern any table.
    if (event.type == event_stop || may_mention(event, "drop rename replace convert")) created.clear();
    if (event.type == event_gtid) creating = false;
    if (event.type == event_query_compressed) creating = true;  // only a definition precedes rows as a statement
    if (event.type == event_query) creating = creating || creates_a_table(statement_of(event).text);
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
