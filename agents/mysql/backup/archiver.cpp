// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/backup/archiver.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <ctime>

#include "agents/mysql/binlog/transactions.hpp"
#include "agents/mysql/policy/unproven.hpp"
#include "agents/mysql/protocol/errors.hpp"
#include "agents/mysql/server/server.hpp"
#include "common/base/text.hpp"
#include "common/os/files.hpp"

namespace systole::mysql {
namespace {

constexpr Duration log_answer_timeout = 20s, log_transfer_timeout = 30min;
constexpr std::int64_t notes_per_file_s = 600, between_notes_max_s = 5, without_backup_max_s = 3 * 24 * 3600;

std::string notes_file(const std::string& folder, std::int64_t number) {
  return fmt::format("{}/commits-{}", folder, number % 2);
}

/// Unlike time(), which is a few milliseconds behind.
Duration exact_time() {
  return std::chrono::system_clock::now().time_since_epoch();
}

Error log_has_gap() {
  return {errc::archive_ended, "no server had the binary log that followed"};
}

/// The log has only the statement, and not the file that it imports.
bool imports_tablespace(const LoggedTransaction& transaction) {
  Opening opening = opening_of(transaction.is_definition ? transaction.statement : std::string_view());
  if (opening.verb != "alter" || opening.object != "table") return false;
  const auto take = [&] { return lower(take_sql_token(opening.rest)); };
  std::string token = take();
  // These may precede it. MariaDB has WAIT and NOWAIT; the number can be several tokens, as in +1.5.
  while (has({"wait", "nowait"}, token) || token.find_first_of("+-.0123456789") == 0) token = take();
  for (; has({"algorithm", "lock", "with", "without"}, token); token = take())
    while (!token.empty() && token != ",") token = take();
  return token == "import" && has({"tablespace", "partition"}, take());
}

/// Returns what was committed before the end of each second since the timeline's end; see watch_commits().
std::map<std::int64_t, History> notes_after(const Timeline& timeline, const ServerLog& log) {
  std::map<std::int64_t, History> notes;
  for (const int number : {0, 1}) {
    const auto text = read_file(notes_file(folder_of(timeline.path), number), 64 << 20);
    for (const std::string& line : split(text ? *text : "", '\n')) {
      const std::vector<std::string> parts = split(line, ';');  // a complete line ends with one
      const std::int64_t time_s = parts.size() == 3 ? parse_int<std::int64_t>(parts[0]).value_or(0) : 0;
      if (time_s < timeline.span.to_s || time_s >= log.asked.to_s) continue;
      if (const auto position = parse_history(parts[1]); position && !diverged(*position, log.state))
        notes[time_s] = *position;
    }
  }
  return notes;
}

/// Appends the log of one server to a timeline.
class Appender {
 public:
  Appender(const ServerLog& log, Timeline& timeline) : log_(log), timeline_(timeline) {}
  ~Appender() { ::unlink(spool_.c_str()); }

  /// errc::archive_ended: this log does not continue the timeline.
  Result<void> run() {
    if (contains(position_, position_of(log_.state))) return {};
    if (!contains(position_, log_.purged)) return log_has_gap();
    auto file = std::ranges::find(log_.files, timeline_.file, &Coordinates::file);
    std::uint64_t begin = timeline_.offset;
    // The same name may belong to another file by now.
    const bool is_known = timeline_.host == log_.host && file != log_.files.end() && begin < file->position;
    auto found = is_known ? continues_at(*file, begin) : false;
    if (found && !*found) file = log_.files.end();
    for (; found && !*found; found = continues_at(*--file, begin = log_magic_bytes))
      if (file == log_.files.begin()) return log_has_gap();
    if (!found) return found.error();
    for (; file != log_.files.end(); ++file, begin = log_magic_bytes)
      if (auto appended = append(*file, begin); !appended) return appended;
    return position_.set.contains(log_.state.set) ? Result<void>() : log_has_gap();
  }

 private:
  /// errc::archive_ended: the server cannot read that part.
  Result<MappedFile> fetch(const Coordinates& end, std::uint64_t begin) const {
    FileWriter spool(spool_);
    spool.add(log_magic);
    std::uint64_t at = begin;
    bool is_extra = begin > log_magic_bytes;  // the format event
    const auto read = log_.read({end.file, begin}, [&](std::string_view event) {
      if (!std::exchange(is_extra, false)) at += event.size();
      return spool.add(event) && at < end.position;
    });
    if (!read && read.error().code != Errc::not_found) return read.error();
    // After a crash, MariaDB leaves a part of an event. The next file shows whether anything is missing.
    if (!read && (!log_.state.set.empty() || end.file == log_.files.back().file)) return log_has_gap();
    const auto written = spool.flush();
    if (!written) return written.error();
    // MySQL's size of the open file includes what is not synced yet, and so not committed.
    if (read && at < end.position && (log_.state.set.empty() || end.file != log_.files.back().file))
      return Error{Errc::io, fmt::format("the server has sent only a part of '{}'", end.file)};
    return MappedFile::of(spool_);
  }

  /// Returns whether the timeline has everything before this place.
  Result<bool> continues_at(const Coordinates& end, std::uint64_t begin) const {
    constexpr std::uint64_t sample_bytes = 64 << 10;
    const auto spool = fetch({end.file, std::min(end.position, begin + sample_bytes)}, begin);
    if (!spool) return spool.error().code == errc::archive_ended ? Result<bool>(false) : spool.error();
    const auto head = read_transactions({end.file, spool->bytes}, [](const LoggedTransaction&) { return false; });
    if (!head || head->bytes.empty()) return false;
    if (!head->first.empty() && contains(position_, head->first)) return true;
    if (begin != log_magic_bytes) return false;
    return log_.state.set.empty() ? contains(position_.list, head->before) : end == log_.files.front();
  }

  Result<void> append(const Coordinates& end, std::uint64_t begin) {
    const auto room = room_in(timeline_.path, 2 * (std::max(end.position, begin) - begin));
    const auto spool = room ? fetch(end, begin) : room.error();
    if (!spool) return spool.error();
    const LogFile file{end.file, spool->bytes};
    auto head = read_transactions(file, [](const LoggedTransaction&) { return false; });
    if (!head || !contains(position_.list, head->before)) return log_has_gap();
    bool has_loss = false;
    FileWriter writer(timeline_.path + "/log");
    writer.add(chars_of(head->bytes));
    const std::uint64_t shift = begin == log_magic_bytes ? 0 : begin - head->bytes.size();
    Timeline longer = timeline_;
    History position = position_;
    head = read_transactions(file, [&](const LoggedTransaction& each) {
      if (contains(position, each.gtid)) return true;
      if (!log_.state.set.contains(each.gtid.set)) return true;  // it has not been committed yet
      has_loss = each.follows_loss || imports_tablespace(each);
      if (has_loss) return false;
      position = merged(position, each.gtid);
      add_to_state(longer.state, each.gtid);
      longer.offset = shift + static_cast<std::uint64_t>(each.bytes.data() - file.bytes.data());
      const std::string first = dated_gtid_event(each, commit_time(each, longer.untimed));
      return writer.add(first) && writer.add(chars_of(each.bytes.subspan(first.size())));
    });
    if (position != position_) {
      longer.host = log_.host;
      longer.file = end.file;
      if (auto stored = writer.finish_log(longer); !stored) return stored;
      timeline_ = std::move(longer);
      position_ = position;
    }
    if (head && !has_loss && !head->ends_with_loss) return {};
    return Error{errc::archive_ended, "the binary log lacks changes, as after IMPORT TABLESPACE"};
  }

  /// In doubt, this is the later second, so that a restore takes nothing that was committed after its time.
  std::int64_t commit_time(const LoggedTransaction& transaction, std::vector<TimeSpan>& untimed) {
    for (; !notes_.empty() && !contains(notes_.begin()->second, transaction.gtid); notes_.erase(notes_.begin()))
      after_s_ = notes_.begin()->first;
    const std::int64_t by_s = notes_.empty() ? log_.asked.to_s : notes_.begin()->first;
    if (!transaction.committed_s) {
      if (by_s - after_s_ <= between_notes_max_s) return by_s;
      untimed.push_back({after_s_, by_s});
      untimed = united(untimed);
    }
    return std::min(std::max(transaction.committed_s.value_or(transaction.time_s), after_s_), by_s);
  }

  const ServerLog& log_;
  Timeline& timeline_;
  const std::string spool_ = timeline_.path + "/spool";
  History position_ = position_of(timeline_.state);
  std::map<std::int64_t, History> notes_ = notes_after(timeline_, log_);
  std::int64_t after_s_ = timeline_.span.to_s;
};

/// Takes what a replica has, if its history is the same.
void append_from(const Result<ServerLog>& log, Timeline& timeline) {
  if (log && !diverged(position_of(timeline.state), log->state)) static_cast<void>(Appender(*log, timeline).run());
}

/// errc::archive_ended: no server can continue the timeline.
Result<void> extend(Timeline& timeline, const ServerLog& log, const Record& record,
                    const std::vector<LogSource>& others) {
  if (timeline.state.empty()) return Error{errc::archive_ended, timeline.damage};
  if (timeline.rewinds != record.rewinds || diverged(position_of(timeline.state), log.state))
    return Error{errc::archive_ended, "the database has got another history, as by a restore or RESET MASTER"};
  if (timeline.backups.empty() && log.asked.to_s - timeline.span.from_s > without_backup_max_s)
    return Error{errc::archive_ended, "no backup was taken for days"};
  auto appended = Appender(log, timeline).run();
  // A server that ends its readers, as at a switchover, can give the same error as for a damaged file.
  if (!appended && appended.error().code == errc::archive_ended) appended = Appender(log, timeline).run();
  for (const LogSource& ask : others) {
    if (appended || appended.error().code != errc::archive_ended) break;
    // A former primary may have transactions that are about to be rolled back.
    if (const auto other = ask();
        other && ((log.epoch != 0 && other->epoch == log.epoch) || !diverged(other->state, log.state)))
      append_from(other, timeline);
    appended = Appender(log, timeline).run();
  }
  if (!appended) return appended;
  if (!log.is_current) {
    for (const auto& [time_s, position] : notes_after(timeline, log))
      if (contains(position_of(timeline.state), position)) timeline.span.to_s = time_s;
  } else {
    timeline.span = {std::min(timeline.span.from_s, log.asked.from_s), log.asked.from_s};  // a clock can be set back
  }
  return write_manifest(timeline);
}

}  // namespace

Result<ServerLog> ask_server_log(const std::string& host, const Connector& connect) {
  const Deadline deadline = Deadline::in(log_answer_timeout);
  auto server = connect();
  const auto dialect = server ? dialect_of(*server, deadline) : server.error();
  if (!dialect) return dialect.error();
  ServerLog log{.host = host, .asked = {.from_s = std::time(nullptr)}};
  const auto ask = [&](std::string_view question) { return server->query(std::string(question), deadline); };
  const auto end = ask((*dialect)[Phrase::committed_end]);
  const auto row = end ? ask((*dialect)[Phrase::log_position]) : end;
  const auto files = row ? ask("SHOW BINARY LOGS") : row;
  const auto closed = files ? ask(fmt::format("SELECT {}", read_only_flag)) : files;
  if (!closed) return Error(closed.error());
  log.is_current = closed->value() == "0";
  log.asked.to_s = exact_time() / 1s;
  const auto state = parse_history(row->text(0, "state")), purged = parse_history(row->text(0, "purged"));
  const auto record = parse_record(row->text(0, "record"));
  const Error invalid{Errc::invalid, fmt::format("the server at {} does not report the position of its log", host)};
  if (!state || state->empty() || !purged || files->rows.empty()) return invalid;
  log.epoch = record ? record->epoch : 0;  // the archive is needed most after an accident that empties all tables
  log.state = *state;
  log.purged = *purged;
  bool is_last = false;
  for (std::size_t i = 0; i < files->rows.size() && !is_last; ++i) {
    is_last = files->text(i, "Log_name") == end->text(0, "Value");
    const auto size = parse_int<std::uint64_t>(is_last ? end->text(1, "Value") : files->text(i, "File_size"));
    if (!size) return invalid;
    log.files.push_back({files->text(i, "Log_name"), *size});
  }
  if (!is_last && state->set.empty()) return invalid;
  log.committed = [=, last = log.files.back()]() -> Result<History> {
    if (!state->set.empty()) return *state;
    auto own = connect();
    return own ? state_at(*own, last, Deadline::in(log_transfer_timeout)) : own.error();
  };
  log.read = [connect](const Coordinates& from, const auto& take) {
    auto own = connect();
    return own ? own->read_log(from.file, from.position, take, Deadline::in(log_transfer_timeout)) : own.error();
  };
  return log;
}

Result<Timeline> continue_archive(const std::string& folder, const Record& record, const LogSource& primary,
                                  const std::vector<LogSource>& others, bool may_begin) {
  const auto lock = lock_backups(folder);
  auto all = lock ? read_timelines(folder) : lock.error();
  if (!all) return all.error();
  // Until their new copy arrives, the replicas have the end of the history that was dropped.
  if (!all->empty() && all->back().span.to_s != 0 && all->back().rewinds < record.rewinds)
    for (const LogSource& ask : others) append_from(ask(), all->back());
  const auto log = primary();
  if (!log) return log.error();
  const bool is_promoted = log->epoch == record.epoch;  // else the record may describe another database
  if (const std::string restored = folder + "/restored/" + record.primary_id;
      is_promoted && !record.primary_id.empty() && is_folder(restored)) {
    const auto published = publish_folder(restored, folder, "timeline");
    if (all = published ? read_timelines(folder) : published.error(); !all) return all.error();
  }
  Timeline next{.path = folder + "/next", .rewinds = record.rewinds, .span = {log->asked.from_s, log->asked.from_s}};
  if (!all->empty()) {
    Timeline& last = all->back();
    if (last.span.to_s == 0 && !last.state.empty()) {  // see branch_timeline()
      last.rewinds = record.rewinds;
      last.span.from_s = last.span.to_s =
          std::max(last.span.from_s, all->size() > 1 ? all->rbegin()[1].span.to_s : next.span.from_s);
    }
    const auto extended = extend(last, *log, record, others);
    if (extended) return last;
    if (extended.error().code != errc::archive_ended) return extended.error();
    next.cause = extended.error().what;
  }
  if (!may_begin) return Error{errc::archive_ended, all->empty() ? "it is empty" : next.cause};
  if (!is_promoted) return Error{Errc::not_connected, "the table systole.record does not have the present epoch"};
  const auto state = log->committed();
  if (const auto made = state ? renew_folder(next.path) : state.error(); !made) return made.error();
  next.state = *state;
  const auto written = write_manifest(next);
  const auto path = written ? publish_folder(next.path, folder, "timeline") : written.error();
  if (!path) return path.error();
  next.path = *path;
  return next;
}

void await_next_second() {
  pause_for(1s + 20ms - exact_time() % 1s, never);
}

Error watch_commits(const std::string& folder, const Connector& connect) {
  auto server = connect();
  const auto dialect = server ? dialect_of(*server, Deadline::in(log_answer_timeout)) : server.error();
  if (!dialect) return dialect.error();
  const std::string question =
      fmt::format("SELECT REPLACE({}, '\\n', ''), {} AS closed", (*dialect)[Phrase::logged], read_only_flag);
  for (std::int64_t number = std::time(nullptr) / notes_per_file_s;;)
    for (const Duration lead : {100ms, 5ms}) {  // the second answer may come too late
      pause_for(1s - (exact_time() + lead) % 1s, never);
      const auto position = server->query(question, Deadline::in(log_answer_timeout));
      if (!position) return position.error();
      if (position->text(0, "closed") != "0") continue;  // see ServerLog::is_current
      const std::int64_t now_s = exact_time() / 1s;
      const bool is_new = std::exchange(number, now_s / notes_per_file_s) != now_s / notes_per_file_s;
      const std::string path = notes_file(folder, number);
      const Fd file(::open(path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC | (is_new ? O_TRUNC : 0), 0600));
      if (const auto noted = write_all(file.get(), path, fmt::format("{};{};\n", now_s, position->value())); !noted)
        return noted.error();
    }
}

}  // namespace systole::mysql
