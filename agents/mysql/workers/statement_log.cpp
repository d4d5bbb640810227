// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/workers/statement_log.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <sys/inotify.h>
#include <unistd.h>

#include <algorithm>
#include <array>

#include "agents/mysql/binlog/log_events.hpp"
#include "agents/mysql/server/definitions.hpp"
#include "agents/mysql/server/owner.hpp"
#include "agents/mysql/workers/worker.hpp"
#include "common/base/glob.hpp"
#include "common/base/text.hpp"
#include "common/wire/codec.hpp"

namespace systole::mysql {
namespace {

// MariaDB cannot write to a log while it lists events, and each can have the text of a large statement.
constexpr std::size_t events_per_page = 200;
constexpr std::size_t log_head_bytes = 4 << 10, scanned_at_once = 256 << 10;
constexpr std::size_t skip_bytes_min = 4 << 10;  // less is not worth a second query

struct ParsedStatements {
  std::string tables = {};
  bool redefines = false, writes = false;

  void fields(auto& archive) { archive(tables)(redefines)(writes); }
};

/// Clients have written these texts, so they are not parsed by root.
Result<StatementEffects> parse_statements(const Settings& settings, const std::vector<std::string>& statements,
                                          const TableSet& unproven, const TableSet& indirect, Deadline deadline) {
  Worker worker(deadline.left(), unprivileged_user(settings));
  worker.run([=] {
    StatementEffects all;
    for (const std::string& each : statements) add_effects(all, each, unproven, indirect);
    return wire::encode(ParsedStatements{join({all.tables.begin(), all.tables.end()}, ","), all.redefines, all.writes});
  });
  for (;; pause_for(2ms, never))
    if (const auto answer = worker.answer()) {
      const auto parsed = wire::decode<ParsedStatements>(*answer ? **answer : "");
      if (!parsed) return Error{Errc::io, "the process that reads the statements in a log has failed"};
      return StatementEffects{tables_in_report(parsed->tables), parsed->redefines, parsed->writes};
    }
}

/// These surround rows, too, and are not worth a process.
bool frames_rows(std::string_view text) {
  return text == "BEGIN" || text == "COMMIT" || text.starts_with("SAVEPOINT ") || text.starts_with("ROLLBACK") ||
         text.starts_with("XA ");
}

std::uint64_t log_offset(const sql::Table& answer, std::size_t row, std::string_view column) {
  return parse_int<std::uint64_t>(answer.text(row, column)).value_or(0);
}

std::uint32_t event_fingerprint(const sql::Table& events, std::size_t row) {
  return text_fingerprint(events.text(row, "Server_id") + events.text(row, "Info"));
}

/// The rest of a name depends on character sets.
std::string ascii_part(std::string text) {
  std::erase_if(text, [](char c) { return c == '?' || (c & 0x80) != 0; });
  return lower(text);
}

/// The server names the table only in this text, which it cuts if it is long. Any other form can mean any table.
bool may_map_table(const std::string& info, const std::string& table) {
  const std::string text = ascii_part(info);
  return text.ends_with(table) || !matches_one_of("table_id:*(*.*)", text);
}

bool is_gap(const sql::Reply& events) {
  constexpr unsigned file_not_found = 29, cannot_list = 1220;
  return !events && (events.error().number == cannot_list || events.error().number == file_not_found);
}

}  // namespace

Result<LogCursor> end_of_log(LocalServer& server, Deadline deadline) {
  const auto end = server.ask(std::string(server.dialect()[Phrase::show_log]), deadline);
  if (!end) return end.error();
  if (end->rows.empty()) return Error{Errc::not_found, "the server has no binary log"};
  return LogCursor{.file = end->text(0, "File"), .position = log_offset(*end, 0, "Position")};
}

sql::Reply StatementLog::list(LocalServer& server, const LogCursor& from, std::size_t limit, Deadline deadline) const {
  const std::string place =
      from.file.empty() ? "" : fmt::format(" IN {} FROM {}", server.quoted(from.file), from.position);
  return server.ask(fmt::format("SHOW {} EVENTS{} LIMIT {}", is_relay_ ? "RELAYLOG" : "BINLOG", place, limit),
                    deadline);
}

// Each page begins with the last event of the one before. That shows a log that was reset and has grown again.
Result<StatementLog::Page> StatementLog::read(LocalServer& server, const TableSet& unproven, Deadline deadline) {
  if (cursor_.file.empty()) return skip_gap(server, deadline);
  if (const auto found = find_folder(server, deadline); !found) return found.error();
  if (is_relay_) watch();
  const std::uint64_t after_rows = tracked_.empty() ? skip_rows() : cursor_.position;
  const bool skips = after_rows > cursor_.position + skip_bytes_min;
  auto events = list(server, cursor_, skips ? 1 : events_per_page, deadline);
  if (skips && events && (cursor_.event == 0 || cursor_.event == event_fingerprint(*events, 0))) {
    cursor_ = {cursor_.file, after_rows};
    events = list(server, cursor_, events_per_page, deadline);
  }
  if (!events && !is_gap(events)) return events.error();
  if (!events || (cursor_.event != 0 && cursor_.event != event_fingerprint(*events, 0)))
    return skip_gap(server, deadline);

  LogCursor next = cursor_;
  std::vector<std::string> statements;
  bool is_last = is_active_ && events->rows.size() < events_per_page, is_compressed = false;
  for (std::size_t row = 0; row < events->rows.size(); ++row) {
    // MySQL lists the parts of a compressed transaction, which are rows, at the position of the event after it.
    const std::string type = events->text(row, "Event_type");
    if (type.starts_with("Gtid") || type == "Rotate" || type == "Stop") is_compressed = false;
    next.position = log_offset(*events, row, "Pos");
    next.event = is_compressed ? 0 : event_fingerprint(*events, row);
    if (type == "Transaction_payload") is_compressed = true;
    if (row == 0 && cursor_.event != 0) continue;
    if (type.starts_with("Query") || type == "Execute_load_query")
      if (std::string text = events->text(row, "Info"); !frames_rows(text)) statements.push_back(std::move(text));
    if (!statements.empty() ||
        (!tracked_.empty() && type == "Table_map" && may_map_table(events->text(row, "Info"), tracked_)))
      tracked_.clear();
    if (type == "Rotate") is_last = false;
  }
  if (next == cursor_) return turn_to_next_file(server, deadline);
  auto effects = effects_of(server, statements, unproven, deadline);
  if (!effects) return effects.error();
  cursor_ = next;
  return Page{std::move(*effects), is_last};
}

void StatementLog::track(const ComparedTable& table) {
  tracked_ = ascii_part(fmt::format("({}.{})", table.schema, table.table));
}

Result<StatementLog::Page> StatementLog::skip_gap(LocalServer& server, Deadline deadline) {
  tracked_.clear();
  if (!is_relay_) {
    const auto end = end_of_log(server, deadline);
    if (!end) return end.error();
    next_file_.clear();
    return std::exchange(cursor_, *end).file.empty() ? Page{} : Page{{.tables = {unread_log}, .redefines = true}};
  }
  const auto first = list(server, {}, 1, deadline);
  if (!first && !is_gap(first)) return first.error();
  if (!first || first->rows.empty()) return Page{};
  // A file that fails twice at the same event is not read again and again.
  if (std::exchange(last_gap_, cursor_) == cursor_ && list(server, {cursor_.file, log_magic_bytes}, 1, deadline) &&
      !cursor_.file.empty())
    return turn_to_next_file(server, deadline);
  cursor_ = {first->text(0, "Log_name"), log_magic_bytes};
  next_file_ = watched_ = "";
  is_active_ = false;
  return Page{};
}

Result<StatementLog::Page> StatementLog::turn_to_next_file(LocalServer& server, Deadline deadline) {
  if (!next_file_.empty()) {
    cursor_ = {std::exchange(next_file_, {}), log_magic_bytes};
    return Page{.is_last = false};
  }
  const std::size_t digits = cursor_.file.rfind('.') + 1;
  const std::string next = fmt::format("{}{:06}", cursor_.file.substr(0, digits),
                                       parse_int<std::uint64_t>(cursor_.file.substr(digits)).value_or(0) + 1);
  if (is_relay_) {
    const auto found = list(server, {next, log_magic_bytes}, 1, deadline);
    if (!found && !is_gap(found)) return found.error();
    is_active_ = !found || found->rows.empty();
  } else {
    const auto end = end_of_log(server, deadline);
    if (!end) return end.error();
    is_active_ = end->file == cursor_.file;
    if (is_active_ && end->position < cursor_.position) return skip_gap(server, deadline);
  }
  if (!is_active_) next_file_ = next;
  return Page{.is_last = is_active_};
}

Result<StatementEffects> StatementLog::effects_of(LocalServer& server, const std::vector<std::string>& statements,
                                                  const TableSet& unproven, Deadline deadline) const {
  if (statements.empty()) return StatementEffects{};
  auto effects = parse_statements(settings_, statements, unproven, {}, deadline);
  if (!effects || !effects->writes || effects->tables.contains(any_table)) return effects;
  const auto found = server.ask(indirect_question(), deadline);
  if (!found && server.connection().is_broken()) return found.error();
  // The server may not have the trigger yet that a statement before has created.
  if (!found || effects->redefines) return StatementEffects{.tables = {any_table}, .redefines = effects->redefines};
  TableSet indirect;
  for (std::size_t row = 0; row < found->rows.size(); ++row)
    indirect.insert(table_key(found->text(row, "s"), found->text(row, "t")));
  return parse_statements(settings_, statements, unproven, indirect, deadline);
}

Result<void> StatementLog::find_folder(LocalServer& server, Deadline deadline) {
  if (folder_) return {};
  const auto base =
      server.ask(fmt::format("SELECT @@global.{}_basename", is_relay_ ? "relay_log" : "log_bin"), deadline);
  if (!base) return base.error();
  folder_ = base->value().substr(0, base->value().rfind('/') + 1);
  return {};
}

/// Returns how far the cursor can move without passing a statement. What cannot be read here is left to the server.
std::uint64_t StatementLog::skip_rows() {
  const auto rights = Owner(settings_).rights();
  const Fd file(rights ? ::open((*folder_ + cursor_.file).c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK) : -1);
  std::uint64_t position = cursor_.position;
  if (!file) return position;
  buffer_.resize(scanned_at_once);
  const auto bytes_at = [&](std::uint64_t offset, std::size_t size) {
    const ssize_t got = ::pread(file.get(), buffer_.data(), size, static_cast<off_t>(offset));
    return std::span(buffer_).first(static_cast<std::size_t>(std::max<ssize_t>(got, 0)));
  };
  const auto plain = read_events({cursor_.file, bytes_at(0, log_head_bytes)}, [](const LogEvent&) { return true; });
  if (!plain || *plain == 0) return position;
  while (const std::size_t last = last_of_rows(bytes_at(position, scanned_at_once))) position += last;
  return position;
}

/// The kernel reports only the first write, because each report costs the receiver time. If it refuses the watch, the
/// log is only read whenever await_growth() has timed out.
void StatementLog::watch() {
  if (std::exchange(watched_, cursor_.file) != cursor_.file) growth_ = Fd(::inotify_init1(IN_CLOEXEC | IN_NONBLOCK));
  for (std::array<char, 256> changes; growth_ && ::read(growth_.get(), changes.data(), changes.size()) > 0;) continue;
  if (const auto rights = Owner(settings_).rights(); rights && growth_)
    ::inotify_add_watch(growth_.get(), (*folder_ + cursor_.file).c_str(), IN_MODIFY | IN_ONESHOT);
}

bool StatementLog::await_growth(Time deadline) const {
  if (watched_ != cursor_.file) return true;
  pollfd changes{.fd = growth_.get(), .events = POLLIN, .revents = 0};
  if (growth_) return ::poll(&changes, 1, poll_ms(deadline)) > 0;
  pause_for(Deadline(deadline).left(), never);
  return false;
}

}  // namespace systole::mysql
