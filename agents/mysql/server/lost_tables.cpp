// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/server/lost_tables.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>
#include <functional>
#include <map>
#include <set>
#include <span>
#include <utility>

#include "agents/mysql/binlog/errant.hpp"
#include "agents/mysql/binlog/transactions.hpp"
#include "agents/mysql/policy/comparison.hpp"
#include "agents/mysql/policy/crash_doubts.hpp"
#include "agents/mysql/server/checks.hpp"
#include "agents/mysql/server/manifest.hpp"
#include "agents/mysql/server/replication.hpp"
#include "common/base/handles.hpp"
#include "common/base/text.hpp"
#include "common/os/clock.hpp"
#include "common/os/folders.hpp"

namespace systole::mysql {

namespace {

Result<void> check_for_lost_tables(LocalServer& server, const Settings& settings, std::span<const LogFile> logs,
                                   bool replica, Deadline deadline) {
  const auto created = created_with_rows(logs);
  if (!created) return created.error();
  std::vector<std::string> lost;
  for (const auto& [schema, table] : *created) {
    const auto found = server.ask(
        fmt::format("SELECT COUNT(*) FROM information_schema.TABLES WHERE TABLE_SCHEMA = {} AND TABLE_NAME = {}",
                    server.quoted(schema), server.quoted(table)),
        deadline);
    if (!found) return found.error();
    if (found->value() == "0") lost.push_back(sql_identifier(schema) + "." + sql_identifier(table));
  }
  if (lost.empty()) return {};
  if (replica)
    if (const auto marked = IncompleteMark(settings).set_once("crash recovery has removed " + named(lost)); !marked)
      return marked;
  return LostTables(settings).set(join(lost, ", ") + "\n");
}

Result<void> check_for_lost_xa(LocalServer& server, const Settings& settings, std::span<const LogFile> logs,
                               Deadline deadline) {
  const auto logged = logged_xa(logs);
  if (!logged) return logged.error();
  if (logged->empty()) return {};
  const auto answer = server.ask("XA RECOVER", deadline);
  if (!answer) return answer.error();
  std::set<Xid> prepared;
  for (std::size_t row = 0; row < answer->rows.size(); ++row) {
    const auto number = [&](const char* column) { return parse_int<std::uint32_t>(answer->text(row, column)); };
    const auto format = number("formatID"), gtrid_bytes = number("gtrid_length");
    if (!format || !gtrid_bytes) return Error{Errc::invalid, "the answer to XA RECOVER is not valid"};
    prepared.insert({.format = *format, .gtrid_bytes = *gtrid_bytes, .data = answer->text(row, "data")});
  }
  const auto agrees = [&](const auto& each) { return prepared.contains(each.first) == each.second; };
  const IncompleteMark mark(settings);
  if (std::ranges::all_of(*logged, agrees) || mark.is_set()) return {};
  return mark.set("crash recovery has undone a step of an XA transaction that its binary log contains\n");
}

/// A sequence never moves back, because concurrent writes can be logged in another order than they were made.
Result<void> restore_sequences(LocalServer& server, const SequenceWrites& writes, Deadline deadline) {
  if (writes.empty()) return {};
  auto done = server.run("SET NAMES utf8mb4, sql_log_bin = 0", deadline);
  for (const auto& [table, statements] : writes) {
    if (!done) break;
    const auto is_sequence =
        server.ask(fmt::format("SELECT COUNT(*) FROM information_schema.TABLES WHERE TABLE_SCHEMA = {} AND TABLE_NAME "
                               "= {} AND TABLE_TYPE = 'SEQUENCE'",
                               server.quoted(table.first), server.quoted(table.second)),
                   deadline);
    if (!is_sequence) return is_sequence.error();
    if (is_sequence->value() == "0") continue;
    const std::string name = sql_identifier(table.first) + "." + sql_identifier(table.second);
    const auto recovered =
        server.ask("SELECT CONCAT(next_not_cached_value, ', 0, ', GREATEST(cycle_count, 0)) FROM " + name, deadline);
    if (!recovered) return recovered.error();
    for (const std::string& each : statements)
      if (done) done = server.run(each, deadline);
    if (done) done = server.run(fmt::format("DO SETVAL({}, {})", name, recovered->value()), deadline);
  }
  return done ? server.run("FLUSH LOCAL ENGINE LOGS", deadline) : done;
}

/// An applier notes a definition in gtid_slave_pos only after its commit, so that shows whether it was interrupted.
/// A statement of a client here has another server_id.
Result<void> check_interrupted_applier(LocalServer& server, const Settings& settings,
                                       std::span<const LastDefinition> definitions, Deadline deadline) {
  if (definitions.empty()) return {};
  const auto own = server.variables(deadline);
  if (!own) return own.error();
  GtidList applied = own->replicated;
  for (const LastDefinition& definition : definitions) {
    const auto precedes = [&](Gtid last) {
      ++last.sequence;
      return GtidList{last} == definition.gtid;
    };
    if (std::ranges::none_of(applied, precedes)) continue;
    if (!definition.is_atomic)
      return IncompleteMark(settings).set_once("crash recovery may have undone a change of an account or a definition");
    applied = merged(applied, definition.gtid);
  }
  if (applied == own->replicated) return {};
  return server.run(std::string(server.dialect()[Phrase::set_replicated]) + server.quoted(to_string(applied)),
                    deadline);
}

/// What to do about a folder that the server's user cannot read. The server cannot use it either.
enum class Unreadable { skip, fail };

/// Returns the files in the folders of the users' databases, as "shop/orders.frm".
Result<std::vector<std::filesystem::path>> files_of_databases(const Settings& settings,
                                                              Unreadable unreadable = Unreadable::skip) {
  const auto rights = Owner(settings).rights();
  if (!rights) return rights.error();
  const auto databases = list_folder(settings.datadir);
  if (!databases) return databases.error();
  std::vector<std::filesystem::path> all;
  for (const std::string& database : *databases) {
    if (database == "mysql" || database == "sys" || database.starts_with('.') || database == "lost+found") continue;
    const std::string folder = fmt::format("{}/{}/", settings.datadir, database);
    if (!may_exist(folder)) continue;  // it is a file
    const auto files = list_folder(folder);
    if (!files && files.error().code == Errc::permission && unreadable == Unreadable::skip) continue;
    if (!files) return files.error();
    for (const std::string& file : *files)
      if (!file.starts_with("#sql")) all.emplace_back(database + "/" + file);
  }
  return all;
}

Result<bool> has_crashed(const Settings& settings) {
  // The server removes these files when it shuts down. The first exists since 10.6, and the second can be elsewhere.
  if (!may_exist(settings.datadir + "/ddl_recovery.log") && !may_exist(settings.datadir + "/ibtmp1")) return false;
  const auto copied = copied_at(settings);
  return copied ? Result<bool>(!*copied) : copied.error();
}

std::pair<std::int64_t, std::uint32_t> moment(const statx_timestamp& at) {
  return {at.tv_sec, at.tv_nsec};
}

/// Files from before the last start do not count, if its time is known: a copy has an empty db.opt in each empty
/// folder.
Result<std::vector<std::string>> emptied_definitions(const Settings& settings) {
  const auto files = files_of_databases(settings);
  if (!files) return files.error();
  const auto rights = Owner(settings).rights();
  if (!rights) return rights.error();
  struct statx about {};
  const auto examine = [&](const std::string& name, unsigned what) {
    return ::statx(AT_FDCWD, (settings.datadir + "/" + name).c_str(), 0, what, &about) == 0;
  };
  const bool is_dated = (examine("ibtmp1", STATX_BTIME) || examine("ddl_recovery.log", STATX_BTIME)) &&
                        (about.stx_mask & STATX_BTIME) != 0;
  const auto started = moment(is_dated ? about.stx_btime : statx_timestamp{});
  std::vector<std::string> all;
  for (const std::filesystem::path& file : *files) {
    if (file.filename() != "db.opt" && file.extension() != ".par") continue;
    const bool is_known = examine(file, STATX_SIZE | STATX_MTIME);
    if (!is_known && errno != ENOENT && errno != EACCES)
      return errno_error(fmt::format("examining '{}'", file.string()));
    if (is_known && about.stx_size == 0 && moment(about.stx_mtime) >= started) all.push_back(file);
  }
  return all;
}

/// Returns the tables whose file was made or renamed after this time. Without birth times, its last write counts.
/// A write hides an earlier renaming, as by EXCHANGE PARTITION, so it also counts for a partition in a changed folder.
Result<TableSet> tables_made_after(const Settings& settings, std::int64_t time_s) {
  TableSet all;
  const auto files = files_of_databases(settings);
  const auto rights = files ? Owner(settings).rights() : files.error();
  if (!rights) return rights.error();
  for (const std::filesystem::path& file : *files) {
    if (file.extension() != ".ibd" && file.extension() != ".frm") continue;
    if (file.parent_path() == "systole" || file.stem().string().starts_with("FTS_0")) continue;  // no user's table
    struct statx about {};
    const auto examine = [&](const std::filesystem::path& name) {
      return ::statx(AT_FDCWD, (settings.datadir / name).c_str(), 0, STATX_BTIME | STATX_MTIME | STATX_CTIME, &about) ==
             0;
    };
    const bool is_partition = lower(file.stem().string()).contains("#p#");
    const bool may_be_exchanged = is_partition && (!examine(file.parent_path()) || about.stx_mtime.tv_sec > time_s);
    const bool is_dated = examine(file);
    const bool is_renamed = may_be_exchanged || moment(about.stx_ctime) > moment(about.stx_mtime);
    const bool is_born = !is_renamed && (about.stx_mask & STATX_BTIME) != 0;
    if (!is_dated || (is_born ? about.stx_btime : about.stx_ctime).tv_sec > time_s)
      add_tables(all, {key_of_table_file(file.parent_path().string(), file.stem().string())});
  }
  return all;
}

/// The server's list of events lacks their times and most of their details, so a doubt costs a copy.
Result<CrashDoubts> doubts_in_encrypted(const Settings& settings, std::span<const LogFile> logs,
                                        const ListEvents& list) {
  constexpr std::size_t listed_max = 500;
  CrashDoubts doubts;
  for (auto log = logs.rbegin(); log != logs.rend(); ++log) {
    const std::vector<std::uint64_t> offsets = event_offsets(*log);
    const std::size_t complete = offsets.size() - 1, count = std::min(complete, listed_max);
    if (count == 0) continue;
    const auto events = list(*log, offsets[complete - count], count);
    if (!events) return events.error();
    if (events->size() != count) return Error{Errc::io, fmt::format("the server lists only a part of '{}'", log->path)};
    const LogEnd end = end_of_listed(*events, count == complete);
    if (end.kind == LogEnd::Kind::unused) continue;
    const bool is_before_shutdown = doubts.unlogged_after_s == INT64_MAX && events->back().type == "Rotate";
    if (end.kind == LogEnd::Kind::shutdown || is_before_shutdown) break;
    const char* const why = "crash recovery may have undone the last statement in its encrypted binary log";
    if (end.kind == LogEnd::Kind::uncertain)
      if (const auto marked = IncompleteMark(settings).set_once(why); !marked) return marked.error();
    doubts.definitions.emplace_back();  // any earlier statement may have changed an account
    if (end.definition) doubts.definitions.push_back(*end.definition);
    const auto rights = Owner(settings).rights();
    if (!rights) return rights.error();
    struct stat file {};
    if (::stat(log->path.c_str(), &file) != 0) return errno_error(fmt::format("examining '{}'", log->path));
    doubts.unlogged_after_s = file.st_mtime - in_doubt_s;
    if (std::ranges::find(*events, "Gtid", &ListedEvent::type) != events->end()) break;
  }
  return doubts;
}

/// Returns whether a log may have transactions. Each failed start can add one that has none, and ends like a shutdown.
bool is_used(const LogFile& log) {
  constexpr std::size_t encrypted_and_empty_max = 4096;
  const auto head = read_transactions(log, [](const LoggedTransaction&) { return false; });
  if (head) return !head->first.empty();
  return head.error().code != Errc::invalid || log.bytes.size() > encrypted_and_empty_max;
}

/// Returns the logs that can show the last crash, and that of this start.
Result<MappedLogs> map_last_logs(LocalServer& server, const Settings& settings, Deadline deadline) {
  for (std::size_t count = 3;; ++count) {
    auto logs = map_binary_logs(server, settings, deadline, count);
    if (!logs || logs->files.size() < count || std::any_of(logs->files.begin(), logs->files.end() - 1, is_used))
      return logs;
  }
}

}  // namespace

Result<TableSet> check_recovery(LocalServer& server, const Settings& settings, bool replica, Deadline deadline) {
  auto logs = map_last_logs(server, settings, deadline);
  if (!logs) return logs.error();
  std::vector<LogFile>& last = logs->files;
  if (!last.empty()) last.pop_back();
  const ListEvents list = [&](const LogFile& log, std::uint64_t offset, std::size_t count) {
    return listed_events(server.connection(), "BINLOG", {last_part(log.path), offset}, count, deadline);
  };
  auto doubts = doubts_at_end(last, list);
  if (!doubts && doubts.error().code == Errc::invalid) {
    doubts = doubts_in_encrypted(settings, last, list);
    last.clear();  // the other checks cannot read them
  }
  if (!doubts) return doubts.error();
  if (doubts->unlogged_after_s == INT64_MAX) return TableSet();
  std::erase_if(last, std::not_fn(is_used));
  auto done = check_for_lost_xa(server, settings, last, deadline);
  if (done) done = check_for_lost_tables(server, settings, last, replica, deadline);
  if (done) done = check_interrupted_applier(server, settings, doubts->definitions, deadline);
  if (const auto restored = done ? restore_sequences(server, doubts->sequences, deadline) : Result<void>(); !restored)
    done = IncompleteMark(settings).set_once("a crash may have set a sequence back: " + restored.error().what);
  auto unproven = done ? tables_made_after(settings, doubts->unlogged_after_s) : done.error();
  if (unproven && !std::ranges::all_of(doubts->definitions, &LastDefinition::is_atomic))
    unproven->insert(system_tables);
  return unproven;
}

Result<void> drop_lost_tables(LocalServer& server, const Settings& settings, Deadline deadline) {
  const LostTables mark(settings);
  const auto names = mark.text();
  if (!names) return names.error().code == Errc::not_found ? Result<void>() : names.error();
  if (const auto dropped = server.run("DROP TABLE IF EXISTS " + *names, deadline); !dropped) return dropped;
  return mark.remove();
}

Result<std::vector<std::string>> unrecovered_tables(const Settings& settings) {
  static const std::map<std::string, std::string_view> engines{
      {".MYD", "MyISAM"}, {".MAD", "Aria"}, {".CSV", "CSV"}, {".ARZ", "ARCHIVE"}};
  const auto files = files_of_databases(settings);
  if (!files) return files.error();
  std::vector<std::string> all;
  for (const std::filesystem::path& file : *files)
    if (const auto engine = engines.find(file.extension()); engine != engines.end())
      all.push_back(fmt::format("{}.{} ({})", file.parent_path().string(), file.stem().string(), engine->second));
  return all;
}

Result<std::vector<std::string>> table_files_missing_in(const Settings& settings, const std::string& copy) {
  Settings other = settings;
  other.datadir = copy;
  const auto own = files_of_databases(settings, Unreadable::fail);
  const auto copied = own ? files_of_databases(other) : own;
  if (!copied) return copied.error();
  const std::set<std::filesystem::path> present(copied->begin(), copied->end());
  std::vector<std::string> all;
  for (const std::filesystem::path& file : *own) {
    const bool is_index = lower(file.filename().string()).starts_with("fts_0");  // its name changes with a rebuild
    if (has({".frm", ".ibd", ".MYD", ".MAD", ".CSV", ".ARZ"}, file.extension().native()) && !is_index &&
        !present.contains(file))
      all.push_back(file);
  }
  return all;
}

std::string_view table_of_file(std::string_view file) {
  return file.substr(0, file.find_first_of(".#", file.find('/')));
}

bool has_definition_files(const Settings& settings) {
  return settings.product == Product::mariadb;
}

Result<std::vector<std::string>> lost_collations(const Settings& settings) {
  std::vector<std::string> all;
  if (!has_definition_files(settings)) return all;
  const auto files = files_of_databases(settings);
  if (!files) return files.error();
  std::filesystem::path database;
  for (const std::filesystem::path& file : *files) {
    if (file.extension() != ".frm" || std::exchange(database, file.parent_path()) == file.parent_path()) continue;
    const auto text = Owner(settings).read_file(settings.datadir / database / "db.opt");
    if (!text && text.error().code != Errc::not_found) return text.error();
    if (text && text->empty()) all.push_back(database);
  }
  return all;
}

Result<std::string> mark_lost_definitions(const Settings& settings, bool is_replica) {
  const auto crashed = has_definition_files(settings) ? has_crashed(settings) : false;
  if (!crashed) return crashed.error();
  if (!*crashed) return std::string{};
  const auto files = emptied_definitions(settings);
  if (!files) return files.error();
  if (files->empty()) return std::string{};
  const std::string why = "a crash has emptied the definitions in " + named(*files);
  if (is_replica)
    if (const auto set = IncompleteMark(settings).set_once(why); !set) return set.error();
  return why;
}

Result<std::string> mark_unrecovered_tables(const Settings& settings) {
  const auto crashed = has_crashed(settings);
  if (!crashed) return crashed.error();
  if (!*crashed) return std::string{};
  const auto tables = unrecovered_tables(settings);
  if (!tables) return tables.error();
  if (tables->empty()) return std::string{};
  const std::string why = "its server crashed, and crash recovery does not restore " + named(*tables);
  if (const IncompleteMark mark(settings); !mark.is_set())
    if (const auto set = mark.set(why + "\n"); !set) return set.error();
  return why;
}

namespace {

/// Reads the engine from the head of a .frm file. A view has a text there.
Result<bool> defines_memory_table(const std::string& path) {
  constexpr std::size_t engine_at = 3, partitions_engine_at = 61;
  constexpr char memory = 6, partitioned = 20;
  std::array<char, 64> head{};
  const Fd file(::open(path.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
  if (!file && (errno == ENOENT || errno == EACCES)) return false;  // the server cannot open it either
  if (!file || ::read(file.get(), head.data(), head.size()) < 0) return errno_error(fmt::format("reading '{}'", path));
  return head[0] == '\xfe' && head[head[engine_at] == partitioned ? partitions_engine_at : engine_at] == memory;
}

/// Returns their .frm files. A table with a file of rows has another engine.
Result<std::vector<std::filesystem::path>> files_of_memory_tables(const Settings& settings, Deadline deadline) {
  const auto files = files_of_databases(settings);
  const auto rights = files ? Owner(settings).rights() : files.error();
  if (!rights) return rights.error();
  std::set<std::string_view> with_rows;
  for (const std::filesystem::path& file : *files)
    if (has({".ibd", ".MYD", ".MAD"}, file.extension().native())) with_rows.insert(table_of_file(file.native()));
  std::vector<std::filesystem::path> all;
  for (const std::filesystem::path& file : *files) {
    if (!file.native().ends_with(".frm") || with_rows.contains(table_of_file(file.native()))) continue;
    if (deadline.over()) return Error{Errc::timeout, "there are too many tables"};
    const auto is_memory = defines_memory_table(settings.datadir / file);
    if (!is_memory) return is_memory.error();
    if (*is_memory) all.push_back(file);
  }
  return all;
}

/// information_schema would open the definitions of all tables, and a failover waits for this.
Result<std::vector<ComparedTable>> memory_tables(LocalServer& server, const Settings& settings, Deadline deadline) {
  const auto files = files_of_memory_tables(settings, deadline.within(1s));
  if (!files) return files.error();
  const auto decoded = [](std::string name) {
    if (name.ends_with("@@@")) name.resize(name.size() - 3);  // it is the name of a device on Windows
    return fmt::format("CONVERT(CONVERT(BINARY {} USING filename) USING utf8mb4)", name_literal(name));
  };
  std::vector<ComparedTable> all;
  for (const std::filesystem::path& file : *files) {
    const auto names = server.ask(
        fmt::format("SELECT {} AS db, {} AS name", decoded(file.parent_path()), decoded(file.stem())), deadline);
    if (!names) return Error(names.error());
    all.push_back({names->text(0, "db"), names->text(0, "name")});
  }
  return all;
}

/// Returns whether it is empty.
Result<bool> open_unlogged(LocalServer& server, const ComparedTable& table, Deadline deadline) {
  const auto row = server.ask(
      "SET STATEMENT sql_log_bin = 0, lock_wait_timeout = 0 FOR SELECT 1 FROM " + table.quoted() + " LIMIT 1",
      deadline);
  return row ? Result<bool>(row->rows.empty()) : Error(row.error());
}

/// A queue is often empty, and must not hand out its numbers again.
Result<void> log_if_empty(LocalServer& server, const ComparedTable& table, Deadline deadline) {
  const auto is_empty = open_unlogged(server, table, deadline);
  if (!is_empty || !*is_empty) return is_empty ? Result<void>() : is_empty.error();
  const auto counter = server.ask(fmt::format("SELECT IFNULL(AUTO_INCREMENT, 1) FROM information_schema.TABLES WHERE "
                                              "TABLE_SCHEMA = {} AND TABLE_NAME = {}",
                                              name_literal(table.schema), name_literal(table.table)),
                                  deadline);
  if (!counter) return Error(counter.error());
  const auto next = parse_int<std::uint64_t>(counter->value());
  if (!next) return Error{Errc::invalid, "the server does not report the counter of " + table.quoted()};
  const auto logged = server.run(fmt::format("TRUNCATE {} {}", table.quoted(), was_empty_mark), deadline);
  if (!logged || *next <= 1) return logged;
  return server.run(fmt::format("ALTER TABLE {} AUTO_INCREMENT = {} {}", table.quoted(), *next, was_empty_mark),
                    deadline);
}

}  // namespace

Result<void> open_memory_tables(LocalServer& server, const Settings& settings, Deadline deadline) {
  if (server.dialect().is_mysql()) return {};
  const auto tables = memory_tables(server, settings, deadline);
  if (!tables) return tables.error();
  Result<void> all;
  for (const ComparedTable& table : *tables)
    if (const auto opened = open_unlogged(server, table, deadline); all && !opened) all = opened.error();
  return all;
}

Result<void> log_empty_memory_tables(LocalServer& server, const Settings& settings, Deadline deadline) {
  if (server.dialect().is_mysql()) return {};
  // If this is on, the server has not followed another one, and a statement could wait for a replica.
  const auto waits = server.ask("SELECT @@global.rpl_semi_sync_master_enabled", deadline);
  if (!waits) return Error(waits.error());
  if (waits->value() == "1") return {};
  if (waits->value() != "0") return Error{Errc::invalid, "the server does not say whether commits wait"};
  const auto tables = memory_tables(server, settings, deadline);
  if (!tables) return tables.error();
  const Deadline last_begin = deadline.within(1s);
  Result<void> all;
  for (const ComparedTable& table : *tables) {
    // A statement that was given up could run later, so only the begin is limited.
    if (last_begin.over()) return Error{Errc::timeout, "there are too many"};
    if (const auto logged = log_if_empty(server, table, deadline); all) all = logged;
  }
  return all;
}

std::string why_a_copy_is_needed(const Settings& settings) {
  if (EmptyMark(settings).is_set()) return "its database was recreated and is empty";
  const auto lost = LostTables(settings).text();
  return lost ? fmt::format("crash recovery removed tables that the primary may have: {}", *lost) : std::string{};
}

}  // namespace systole::mysql
