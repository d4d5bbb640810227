// SPDX-License-Identifier: GPL-2.0-or-later
// The functions poll the server every few milliseconds, because MASTER_GTID_WAIT would continue to wait after the
// applier has failed.
#include "agents/mysql/server/replication.hpp"
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>
#include <algorithm>
#include <filesystem>
#include "agents/mysql/binlog/errant.hpp"
#include "agents/mysql/binlog/relay_log.hpp"
#include "agents/mysql/policy/judge.hpp"
#include "agents/mysql/server/data_version.hpp"
#include "agents/mysql/server/datadir_mark.hpp"
#include "agents/mysql/server/flavor.hpp"
#include "agents/mysql/server/owner.hpp"
#include "common/base/handles.hpp"
#include "common/base/text.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"

namespace systole::mysql {
namespace {

constexpr std::string_view no_log_file = "none.000001";
constexpr unsigned er_relay_log_read_failure = 1594;
constexpr unsigned er_master_info = 1201;  // the files with the replication settings are damaged

/// Maps a whole file, and adds it to `logs`. An empty file has no bytes.
Result<void> map_log(const std::string& path, MappedLogs& logs) {
  const Fd fd(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  struct stat info {};
  if (!fd || ::fstat(fd.get(), &info) != 0) return errno_error(fmt::format("opening '{}'", path));
  const auto size = static_cast<std::size_t>(info.st_size);
  void* const data = size == 0 ? nullptr : ::mmap(nullptr, size, PROT_READ, MAP_PRIVATE, fd.get(), 0);
  if (data == MAP_FAILED) return errno_error(fmt::format("mapping '{}'", path));
  if (data != nullptr) logs.maps.emplace_back(data, [size](void* mapped) { ::munmap(mapped, size); });
  logs.files.push_back({.path = path, .bytes = {static_cast<const std::byte*>(data), size}});
  return {};
}

/// Scans the relay log on disk for what `applied` does not contain. Error not_found: there is none.
Result<RelayScan> read_relay_log(LocalServer& server, const Variables& variables, const GtidList& applied,
                                 const Settings& settings, Deadline deadline) {
  const auto logs = map_relay_logs(variables, settings);
  if (!logs) return logs.error();
  const auto list = [&](const LogFile& file, std::uint64_t from,
                        std::size_t count) -> Result<std::vector<ListedEvent>> {
    const std::string name = server.quoted(std::filesystem::path(file.path).filename().string());
    const auto rows =
        server.ask(fmt::format("SHOW RELAYLOG EVENTS IN {} FROM {} LIMIT {}", name, from, count), deadline);
    if (!rows) return Error{rows.error().code == Errc::not_found ? Errc::io : rows.error().code, rows.error().what};
    std::vector<ListedEvent> events;
    for (std::size_t row = 0; row < rows->rows.size(); ++row)
      events.push_back({.offset = parse_int<std::uint64_t>(rows->text(row, "Pos")).value_or(0),
                        .type = rows->text(row, "Event_type"),
                        .info = rows->text(row, "Info")});
    return events;
  };
  return scan_relay_log(logs->files, applied, list);
}

/// Returns the position up to which `wanted` is applied. What clients have written here does not count, although it has
/// the same sequence numbers.
GtidList applied_of(const Variables& variables, const GtidList& wanted) {
  GtidList applied = variables.replicated;
  for (const Gtid& gtid : wanted)
    if (has_transaction(variables.binlog_state, gtid)) applied = merged(applied, {gtid});
  return applied;
}

/// Waits until `wanted` is applied, while the receiver is stopped. If the applier stops before that, the error has its
/// message.
Result<GtidList> wait_applied(LocalServer& server, const GtidList& wanted, Deadline deadline) {
  for (;;) {
    const auto status = server.replication(deadline);  // first: it may stop after the last transaction
    if (!status) return status.error();
    const auto variables = server.variables(deadline);
    if (!variables) return variables.error();
    const std::uint64_t left = missing(applied_of(*variables, wanted), wanted);
    if (left == 0) return variables->applied();
    if (!*status || !(*status)->sql_running)
      return Error{errc::not_applied,
                   fmt::format("{} received transactions cannot be applied: {}", left,
                               *status && (*status)->sql_errno != 0
                                   ? fmt::format("error {}: {}", (*status)->sql_errno, (*status)->sql_error)
                                   : "the applier has stopped")};
    if ((*status)->io != IoThread::stopped)
      return Error{errc::not_applied, fmt::format("replication was started before {} transactions were applied", left)};
    if (!pause_for(poll_pause, deadline.at()))
      return Error{Errc::timeout, fmt::format("{} received transactions were not applied in time", left)};
  }
}

std::string forgotten(const GtidList& in_tables, const GtidList& in_log) {
  return fmt::format(
      "the binary log has transactions up to {}, but the tables only up to {}: the server lost the rest in a crash "
      "(innodb_flush_log_at_trx_commit must be 1)",
      to_string(in_log), in_tables.empty() ? "none" : to_string(in_tables));
}

/// Checks that the relay log continues where the tables end.
Result<void> follows_without_gap(const Variables& variables, const RelayScan& scan) {
  const auto of_its_domain = [&](const GtidList& list) {
    const auto found = std::ranges::find(list, scan.first->domain, &Gtid::domain);
    return found == list.end() ? GtidList{} : GtidList{*found};
  };
  const GtidList in_log = of_its_domain(variables.binlog_position), in_tables = of_its_domain(variables.replicated);
  if (!contains(in_tables, in_log)) return Error{Errc::corrupt, forgotten(in_tables, in_log)};
  if (!scan.gap) return {};
  return Error{
      Errc::corrupt,
      fmt::format(
          "the received transactions cannot be applied: the last applied one is {}, and the relay log continues with "
          "{}. The server had applied those between and lost them in a crash: innodb_flush_log_at_trx_commit must be 1",
          scan.gap->applied ? to_string(*scan.gap->applied) : "nothing", to_string(scan.gap->next))};
}

/// Applies the relay log from the place that the scan has found. `more` begins the options of CHANGE MASTER.
Result<GtidList> apply_scanned(LocalServer& server, const RelayScan& scan, const GtidList& known, Deadline deadline,
                               std::string_view more = {}) {
  // MASTER_LOG_FILE has no effect here, but the parallel applier of 10.11 crashes if it is empty: it compares the
  // numbers after the dots in the names.
  const std::string change = fmt::format(
      "CHANGE MASTER TO {}MASTER_USE_GTID=NO, MASTER_LOG_FILE='{}', MASTER_LOG_POS=4, "
      "RELAY_LOG_FILE={}, RELAY_LOG_POS={}",
      more, no_log_file, server.quoted(std::filesystem::path(scan.resume->path).filename().string()),
      scan.resume->offset);
  if (const auto changed = server.ask(change, deadline); !changed)
    return Error{changed.error().number == er_master_info ? Errc::corrupt : changed.error().code, changed.error().what};
  if (const auto started = server.run("START SLAVE SQL_THREAD", deadline); !started) return started.error();
  const auto applied = wait_applied(server, merged(scan.received, known), deadline);
  if (!applied) return applied;
  // Return to GTIDs, so that the next start of the threads does not fetch from an old file and position.
  if (const auto stopped = server.run(Phrase::stop_applier, deadline); !stopped) return stopped.error();
  if (const auto back = server.run("CHANGE MASTER TO MASTER_USE_GTID=slave_pos", deadline); !back) return back.error();
  return applied;
}

/// Applies the relay log although clients have used up the sequence numbers of its next transactions.
Result<GtidList> apply_after_local_writes(LocalServer& server, const Settings& settings, const Variables& variables,
                                          const RelayScan& scan, const GtidList& known, Deadline deadline) {
  GtidList common = variables.history();
  for (Gtid& gtid : common) gtid.sequence -= missing(variables.replicated, {gtid});
  const auto harmless = logged_only_maintenance(server, settings, common, deadline);
  if (!harmless) return harmless.error();
  if (!*harmless || scan.gap)
    return Error{errc::not_applied,
                 fmt::format("{} received transactions cannot be applied, because a client has written "
                             "to this replica (up to {})",
                             scan.unapplied, to_string(variables.binlog_position))};
  if (const auto lax = server.run("SET GLOBAL gtid_strict_mode=OFF", deadline); !lax) return lax.error();
  const auto applied = apply_scanned(server, scan, known, deadline);
  const auto strict = server.run("SET GLOBAL gtid_strict_mode=ON", deadline);
  return applied && !strict ? strict.error() : applied;
}

/// Applies the relay log while both threads are stopped, from the first transaction that is not applied; that one is
/// found in the files by its GTID. `known` is what the server itself remembers to have received (nothing after a
/// restart), and must be in the files.
Result<GtidList> apply_from_files(LocalServer& server, const Settings& settings, const GtidList& known,
                                  Deadline deadline) {
  const auto variables = server.variables(deadline);
  if (!variables) return variables.error();
  if (!contains(variables->replicated, variables->binlog_position)) {
    const auto rest = read_relay_log(server, *variables, variables->replicated, settings, deadline);
    if (rest && rest->first && !has_transaction(variables->binlog_state, *rest->first))
      return apply_after_local_writes(server, settings, *variables, *rest, known, deadline);
  }
  const auto scan = read_relay_log(server, *variables, variables->applied(), settings, deadline);
  if (!scan && scan.error().code != Errc::not_found) return scan.error();
  const GtidList within_reach = merged(applied_of(*variables, known), scan ? scan->received : GtidList{});
  if (const std::uint64_t left = missing(within_reach, known); left > 0)
    return Error{Errc::corrupt, fmt::format("{} received transactions are neither applied nor in the relay log", left)};
  if (!scan || !scan->resume) return variables->applied();
  if (const auto whole = follows_without_gap(*variables, *scan); !whole) return whole.error();
  return apply_scanned(server, *scan, known, deadline);
}

/// Without its replication settings the server ignores the relay log. RESET SLAVE deletes both, so a relay log that is
/// left means that the settings were damaged.
Result<GtidList> drain_without_settings(LocalServer& server, const Settings& settings, Deadline deadline) {
  const auto variables = server.variables(deadline);
  if (!variables) return variables.error();
  const auto scan = read_relay_log(server, *variables, variables->applied(), settings, deadline);
  if (!scan && scan.error().code != Errc::not_found) return scan.error();
  if (!scan || !scan->resume) return variables->applied();
  if (const auto whole = follows_without_gap(*variables, *scan); !whole) return whole.error();
  return apply_scanned(server, *scan, {}, deadline, "MASTER_HOST='none.invalid', ");  // the applier needs a host
}

/// CHANGE MASTER does not flush the files without which the server cannot apply its relay log.
Result<void> flush_replication_settings(const Settings& settings) {
  const auto rights = Owner(settings).rights();
  if (!rights) return rights.error();
  for (const char* const name : {"/master.info", "/relay-log.info"}) {
    const std::string path = settings.datadir + name;
    const Fd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
    if (file ? ::fsync(file.get()) != 0 : errno != ENOENT) return errno_error(fmt::format("flushing '{}'", path));
  }
  return flush_folder(settings.datadir);
}

/// The applier converts the rows that it receives from an older primary, and would not find them in such a table.
Result<void> check_versioned_tables(LocalServer& server, const Settings& settings, Deadline deadline) {
  const auto running = running_version(server.connection(), deadline);
  if (!running) return running.error();
  if (const auto data = read_data_version(settings); data && !data->needs_upgrade_for(*running)) return {};
  const auto table = find_outdated_table(server, "'SYSTEM VERSIONED'", deadline);
  if (!table) return table.error();
  if (table->empty()) return {};
  return Error{Errc::protocol, "replication begins when 'systole mysql upgrade' has rebuilt " + *table};
}

}  // namespace

Result<MappedLogs> map_logs(const std::string& index_path, const Settings& settings) {
  const std::string& datadir = settings.datadir;
  const auto rights = Owner(settings).rights();
  if (!rights) return rights.error();
  const auto index = read_file(index_path.starts_with('/') ? index_path : fmt::format("{}/{}", datadir, index_path));
  if (!index) return index.error();
  MappedLogs logs;
  for (const std::string& path : log_files(*index, datadir))
    if (const auto mapped = map_log(path, logs); !mapped) return Error{Errc::io, mapped.error().what};
  return logs;
}

Result<MappedLogs> map_relay_logs(const Variables& variables, const Settings& settings) {
  std::string index_path = variables.relay_log_index;
  if (index_path.empty()) {  // the server does not report a name that it chose itself
    const auto info = Owner(settings).read_file(settings.datadir + "/relay-log.info");
    if (!info && info.error().code != Errc::not_found) return info.error();
    if (!info) return Error{Errc::not_found, "this server has no relay log"};
    index_path = relay_log_name(*info) + ".index";
  }
  return map_logs(index_path, settings);
}

Error divergence(std::string_view errant, const PrimaryAddress& primary) {
  return {errc::diverged, fmt::format("this database has transaction {}, which the primary {} never had, so it cannot "
                                      "follow it. Save what you need, then give this node a new copy of the primary",
                                      errant, primary.host)};
}

Result<void> check_series(LocalServer& server, const PeerHistory& peer, const PrimaryAddress& primary,
                          Deadline deadline) {
  if (server.dialect().version().series() >= peer.version.series()) return {};
  const auto own = running_version(server.connection(), deadline);
  if (!own) return own.error();
  if (own->series() >= peer.version.series()) return {};
  return Error{
      Errc::protocol,
      fmt::format("{} {} cannot follow the primary {}, which runs {}: run 'systole mysql upgrade' on this node",
                  to_string(server.dialect().product()), series_of(*own), primary.host, series_of(peer.version))};
}

Result<PeerHistory> ask_primary(const Settings& settings, const PrimaryAddress& primary, Deadline deadline) {
  auto peer = ask_peer(settings, primary, deadline.within(3s));
  if (!peer || peer->writable) return peer;
  return Error{Errc::not_connected, fmt::format("{} is read-only, so it is not a primary (yet)", primary.host)};
}

Error needs_copy(const Settings& settings, const std::string& why) {
  const auto marked = IncompleteMark(settings).set_once(why);
  return marked ? Error{errc::diverged, why} : marked.error();
}

Result<std::string> find_outdated_table(LocalServer& server, std::string_view types, Deadline deadline) {
  const auto tables =
      server.ask(fmt::format("SELECT TABLE_SCHEMA AS db, TABLE_NAME AS name FROM information_schema.TABLES "
                             "WHERE TABLE_TYPE IN ({}) AND TABLE_SCHEMA <> 'performance_schema'",
                             types),
                 deadline);
  if (!tables) return tables.error();
  for (std::size_t table = 0; table < tables->rows.size(); ++table) {
    const std::string name =
        sql_identifier(tables->text(table, "db")) + "." + sql_identifier(tables->text(table, "name"));
    const auto checked = server.ask(fmt::format("CHECK TABLE {} FOR UPGRADE", name), deadline);
    if (!checked) return checked.error();
    if (checked->rows.empty()) return Error{Errc::protocol, "CHECK TABLE has returned no verdict for " + name};
    // The last row has the verdict. For a table that was just dropped, it is "status".
    if (checked->text(checked->rows.size() - 1, "Msg_type") == "error")
      return fmt::format("{}: {}", name, checked->text(0, "Msg_text"));
  }
  return std::string();
}

Result<PeerHistory> ask_peer(const Settings& settings, const PrimaryAddress& peer, Deadline deadline) {
  auto connection = sql::Connection::open(settings.peer(peer.host, peer.port), settings.replication, deadline);
  if (!connection) return connection.error();
  const auto dialect = dialect_of(*connection, deadline);
  return dialect ? ask_history(*connection, *dialect, deadline) : dialect.error();
}

Result<PeerHistory> ask_history(sql::Connection& connection, const Dialect& dialect, Deadline deadline) {
  // A transaction whose commit completes meanwhile is in one of the sets only if they are read in this order.
  const auto answer = connection.query(fmt::format("SELECT {} AS waiting, {}, @@global.version AS version, (SELECT "
                                                   "VARIABLE_VALUE FROM {} WHERE VARIABLE_NAME = '{}_status') AS acks",
                                                   dialect[Phrase::waiting], variable_columns(dialect),
                                                   dialect[Phrase::global_status], dialect[Phrase::semi_sync_replica]),
                                       deadline);
  if (!answer) return answer.error();
  const auto variables = variables_in(*answer);
  if (!variables) return variables.error();
  const auto waiting = history_in(*answer, "waiting");
  if (!waiting) return waiting.error();
  const auto version = parse_version(answer->text(0, "version"));
  if (!version) return Error{Errc::invalid, "the server does not report a valid version"};
  return PeerHistory{.state = {variables->history(), variables->executed.with(waiting->set)},
                     .position = variables->position(),
                     .writable = !variables->read_only,
                     .logged = {variables->binlog_position, variables->executed},
                     .version = *version,
                     .server_id = variables->server_id,
                     .acknowledges = answer->text(0, "acks") == "ON",
                     .written = variables->logged()};
}

Result<GtidList> ask_position_at(const Settings& settings, const PrimaryAddress& peer, const Coordinates& place,
                                 Deadline deadline) {
  auto connection = sql::Connection::open(settings.peer(peer.host, peer.port), settings.replication, deadline);
  if (!connection) return connection.error();
  const auto answer = connection->query(
      fmt::format("SELECT BINLOG_GTID_POS({}, {})", connection->quoted(place.file), place.position), deadline);
  if (!answer) return answer.error();
  const bool reported = !answer->rows.empty() && !answer->rows.front().empty() && answer->rows.front().front();
  auto position = reported ? parse_gtids(answer->value()) : std::nullopt;
  if (position) return std::move(*position);
  return Error{Errc::not_found, fmt::format("{} does not know which transactions come before {} of its binary log {}",
                                            peer.host, place.position, place.file)};
}

Result<MappedLogs> map_binary_logs(LocalServer& server, const Settings& settings, Deadline deadline) {
  const auto index = server.ask("SELECT @@global.log_bin_index", deadline);
  if (!index) return index.error();
  return map_logs(index->value(), settings);
}

namespace {

/// Returns everything that this server has received, applied or not, even if it was restarted since.
Result<GtidList> received_here(LocalServer& server, const Settings& settings, Deadline deadline) {
  const auto variables = server.variables(deadline);
  if (!variables) return variables.error();
  const auto status = server.replication(deadline);
  if (!status) return status.error();
  GtidList received = variables->applied();
  if (!*status) return received;
  received = merged(received, (*status)->received);
  // The server knows only what it has received since its start. A start of its threads by GTID deletes the rest.
  const bool threads_run = (*status)->io != IoThread::stopped || (*status)->sql_running;
  if (threads_run && !(*status)->drain_interrupted()) return received;
  auto scan = read_relay_log(server, *variables, variables->applied(), settings, deadline);
  if (!scan && threads_run)  // the applier may just have deleted a file
    scan = read_relay_log(server, *variables, variables->applied(), settings, deadline);
  if (!scan && scan.error().code != Errc::not_found) return scan.error();
  return scan ? merged(received, scan->received) : received;
}

}  // namespace

Result<GtidList> history_here(LocalServer& server, const Settings& settings, Deadline deadline) {
  const auto received = received_here(server, settings, deadline);
  if (!received) return received.error();
  const auto variables = server.variables(deadline);
  if (!variables) return variables.error();
  GtidList history = variables->history();
  history.insert(history.end(), received->begin(), received->end());
  std::ranges::sort(history);
  history.erase(std::unique(history.begin(), history.end()), history.end());
  return history;
}

Result<bool> logged_only_maintenance(LocalServer& server, const Settings& settings, const GtidList& known,
                                     Deadline deadline) {
  const auto logs = map_binary_logs(server, settings, deadline);
  if (!logs) return logs.error();
  const auto errant = find_errant(logs->files, known);
  if (!errant && errant.error().code == Errc::io) return errant.error();
  return errant && errant->is_only_maintenance();  // logs that are incomplete or encrypted prove nothing
}

Result<void> remove_unflushed_settings(const Settings& settings) {
  for (const char* const name : {"/master.info", "/relay-log.info"}) {
    std::error_code missing;
    if (std::filesystem::file_size(settings.datadir + name, missing) != 0) continue;
    if (const auto removed = Owner(settings).remove_file(settings.datadir + name); !removed) return removed;
  }
  const std::string info = settings.datadir + "/relay-log.info";
  const auto text = Owner(settings).read_file(info);
  if (!text) return text.error().code == Errc::not_found ? Result<void>() : text.error();
  const std::vector<std::string> lines = split(*text, '\n');
  std::error_code unknown;
  if (lines.size() < 2 || std::filesystem::exists(std::filesystem::path(settings.datadir) / lines[1], unknown) ||
      unknown)
    return {};
  return Owner(settings).remove_file(info);  // a drain finds its place by GTID
}

namespace {

Result<GtidList> drain_once(LocalServer& server, const Settings& settings, Deadline deadline) {
  auto status = server.replication(deadline);
  if (!status) return status.error();
  if (!*status) return drain_without_settings(server, settings, deadline);
  if (const auto stopped = server.stop_receiver(deadline); !stopped) return stopped.error();
  if (!(*status)->sql_running) return apply_from_files(server, settings, (*status)->received, deadline);
  if (!(*status)->by_gtid && (*status)->received_to.file != no_log_file) {  // only its files say what it has received
    if (const auto stopped = server.run("STOP SLAVE", deadline); !stopped) return stopped.error();
    return apply_from_files(server, settings, {}, deadline);
  }
  status = server.replication(deadline);  // includes what arrived while the receiver was stopping
  if (!status) return status.error();
  if (!*status) return drain_without_settings(server, settings, deadline);
  const auto received =
      (*status)->drain_interrupted() ? received_here(server, settings, deadline) : (*status)->received;
  if (!received) return received.error();
  const auto applied = wait_applied(server, *received, deadline);
  if (applied || applied.error().code != errc::not_applied) return applied;
  // A session may have stopped the applier, by a lock or by a statement that was logged here. Or it has started both
  // threads again, which deletes the relay log.
  if (const auto stopped = server.stop_receiver(deadline); !stopped) return stopped.error();
  if (const auto stopped = server.run("STOP SLAVE", deadline); !stopped) return stopped.error();
  return apply_from_files(server, settings, (*status)->received, deadline);
}

}  // namespace

// A crash can tear the last event of a relay log. When the parallel applier reads that event, it drops the transactions
// that wait for a worker. A single applier has applied them by then.
Result<GtidList> drain_received(LocalServer& server, const Settings& settings, Deadline deadline) {
  const auto drained = drain_once(server, settings, deadline);
  if (drained || drained.error().code != errc::not_applied) return drained;
  const auto status = server.replication(deadline);
  if (!status || !*status || (*status)->sql_errno != er_relay_log_read_failure) return drained;
  const auto workers = server.ask("SELECT @@global.slave_parallel_threads", deadline);
  if (!workers) return workers.error();
  if (const auto set = server.run("SET GLOBAL slave_parallel_threads=0", deadline); !set) return set.error();
  const auto again = drain_once(server, settings, deadline);
  [[maybe_unused]]  // without workers, the server is only slower until its next start
  const auto restored = server.run("SET GLOBAL slave_parallel_threads=" + workers->value(), deadline);
  return again;
}

Result<std::optional<std::string>> keep_received(LocalServer& server, const Settings& settings, const PeerHistory& peer,
                                                 const std::string& primary, const ReceiptPlace& receipts,
                                                 Deadline deadline, Fate fate) {
  const auto variables = server.variables(deadline);
  if (!variables) return variables.error();
  const auto logs = map_relay_logs(*variables, settings);
  if (!logs && logs.error().code == Errc::not_found) return std::optional<std::string>{};
  if (!logs) return logs.error();
  const auto errant = flavor_of(server).errant_in(logs->files, peer.state, true);
  if (!errant) return errant.error();
  if (!errant->begin) return std::optional<std::string>{};
  const auto folder = archive_errant_once(
      receipts, {.settings = settings, .errant = *errant, .files = logs->files, .primary = primary, .fate = fate},
      deadline);
  if (!folder) return folder.error();
  return std::optional<std::string>{*folder};
}

namespace {

/// Gives a replica that follows the primary by file and position the GTID position that corresponds to it, and stops
/// its replication. Its own gtid_slave_pos may be anything, such as empty after a dump was loaded. If its binary log
/// has transactions that the primary never had, it gets a copy: they may be that dump, so they must not be rolled back.
Result<void> convert_position(LocalServer& server, const Settings& settings, const PrimaryAddress& primary,
                              Deadline deadline, Log& log) {
  auto status = server.replication(deadline);
  if (!status) return status.error();
  if (!*status || (*status)->by_gtid || (*status)->applied_to.file.empty()) return {};
  if ((*status)->received_to.file == no_log_file) return {};  // a drain was interrupted
  const auto own = server.variables(deadline);
  if (!own) return own.error();
  const auto peer = ask_primary(settings, primary, deadline);  // last, because replication is still running
  if (!peer) return peer.error();
  for (const Gtid& gtid : own->binlog_state)
    if (!has_transaction(peer->state.list, gtid))
      return needs_copy(settings, fmt::format("it replicated by file and position, and its binary log has transaction "
                                              "{}, which the primary never had",
                                              to_string(gtid)));
  if ((*status)->host != primary.host && (*status)->primary_id != peer->server_id)
    return needs_copy(
        settings, fmt::format("it replicated by file and position from {}, which is not the primary", (*status)->host));
  if (const auto gone = server.stop_receiver(deadline); !gone) return gone;
  if (const auto stopped = server.run("STOP SLAVE", deadline); !stopped) return stopped;
  status = server.replication(deadline);
  if (!status) return status.error();
  if (!*status) return {};
  const Coordinates& place = (*status)->applied_to;
  const auto position = ask_position_at(settings, primary, place, deadline);
  if (!position)
    return position.error().code == Errc::not_found ? needs_copy(settings, position.error().what) : position.error();
  const std::string text = to_string(merged(own->binlog_position, *position));
  if (const auto set = server.run("SET GLOBAL gtid_slave_pos=" + server.quoted(text), deadline); !set) return set;
  log.notice("replication by file and position is converted: {}:{} is GTID '{}'", place.file, place.position, text);
  return {};
}

struct Compared {
  Variables own;
  PeerHistory peer;
};

/// Fails if this server has a transaction that the primary never had. The primary is asked last, because replication
/// from it may be running.
Result<Compared> compare_histories(LocalServer& server, const Settings& settings, const PrimaryAddress& primary,
                                   Deadline deadline) {
  auto own = server.variables(deadline);
  if (!own) return own.error();
  auto peer = ask_primary(settings, primary, deadline);
  if (!peer) return peer.error();
  if (const auto errant = diverged(own->position(), peer->state)) return divergence(*errant, primary);
  // Also check what was written here since the start: transactions of the primary may have been applied after it.
  for (const Gtid& last : own->binlog_state)
    if (last.server == own->server_id && !has_transaction(peer->state.list, last))
      return divergence(to_string(last), primary);
  return Compared{std::move(*own), std::move(*peer)};
}

/// Applies what was received from the old primary, if the new primary has it too: if that one dies before it has sent
/// it again, this may be the last copy. What the new primary does not have is saved in a receipt.
Result<void> settle_received(LocalServer& server, const Settings& settings, const PrimaryAddress& primary,
                             const ReceiptPlace& receipts, Deadline deadline, Log& log) {
  // First, because what arrives after this comparison would be acknowledged, and then deleted.
  if (const auto gone = server.stop_receiver(deadline); !gone) return gone;
  const auto received = received_here(server, settings, deadline);
  if (!received) return received.error();
  const auto applied = server.applied(deadline);
  if (!applied) return applied.error();
  if (contains(*applied, *received)) return {};
  const auto peer = ask_primary(settings, primary, deadline);  // last, see compare_histories()
  if (!peer) return peer.error();
  if (const auto foreign = diverged(*received, peer->state.list)) {
    const auto kept = keep_received(server, settings, *peer, primary.host, receipts, deadline);
    // A copy keeps the old database, and with it the relay log that cannot be read.
    if (!kept && (kept.error().code == Errc::invalid || kept.error().code == Errc::corrupt))
      return needs_copy(settings, fmt::format("it has received transaction {}, which the primary never had: {}",
                                              to_string(*foreign), kept.error().what));
    if (!kept) return kept.error();
    log.warning("received and not applied, unknown to the primary {}: up to {}{}", primary.host, to_string(*foreign),
                *kept ? fmt::format(", kept in {}", **kept) : std::string{});
    return {};
  }
  if (const auto drained = drain_received(server, settings, deadline.within(deadline.left() / 2)); !drained) {
    log.warning("{}; they will be fetched from the primary {} again", drained.error().what, primary.host);
    return MustFollow(settings).set();
  }
  return {};
}

}  // namespace

Result<GtidList> follow(LocalServer& server, const Settings& settings, const PrimaryAddress& primary,
                        const ReceiptPlace& receipts, const MayAcknowledge& acknowledges, Deadline deadline, Log& log,
                        const Route& route) {
  if (const auto converted = convert_position(server, settings, primary, deadline, log); !converted)
    return converted.error();
  const auto first = compare_histories(server, settings, primary, deadline);
  if (!first) return first.error();
  if (const auto fit = check_series(server, first->peer, primary, deadline); !fit) return fit.error();
  if (const auto fit = check_versioned_tables(server, settings, deadline); !fit) return fit.error();

  if (const auto done = settle_received(server, settings, primary, receipts, deadline, log); !done) return done.error();
  if (const auto stopped = server.run("STOP SLAVE", deadline); !stopped) return stopped.error();
  const auto last = compare_histories(server, settings, primary, deadline);  // the applier may have continued until now
  if (!last) return last.error();
  const auto& [settled, peer] = *last;
  // What this server wrote as a primary counts as replicated. MASTER_DEMOTE_TO_SLAVE would count only transactions with
  // the present server_id, which is a new one after each start.
  if (!contains(settled.replicated, settled.binlog_position)) {
    const std::string position = to_string(settled.applied());
    const auto set = server.run(fmt::format("SET GLOBAL gtid_slave_pos={}", server.quoted(position)), deadline);
    if (!set) return set.error();
  }
  const auto via = route(primary);
  if (!via) return via.error();
  const std::string change =
      change_primary(server, settings, primary, server.dialect()[Phrase::by_gtid], *via) + ", MASTER_DELAY=0";
  auto changed = server.ask(change, deadline);
  // After a power failure, the files with the old replication settings can be damaged. They are not needed any more.
  if (!changed && changed.error().number == er_master_info) {
    log.warning("the server's replication settings are damaged; creating them again: {}", changed.error().what);
    if (const auto reset = server.run(Phrase::forget_replication, deadline); !reset) return reset.error();
    changed = server.ask(change, deadline);
  }
  if (!changed) return changed.error();
  if (const auto flushed = flush_replication_settings(settings); !flushed) return flushed.error();
  // No monitor sets up a replication again that works, so nothing that the mark needs may come after its start.
  if (const auto set = MustFollow(settings).set_target(peer.logged); !set) return set.error();
  // Not earlier, because the helper revokes the right while an old connection is up; and not later: the replica in sync
  // never acknowledges what it has received without the right, and after two such commits the primary's writers would
  // wait forever.
  if (const auto set = server.set_may_acknowledge(acknowledges(), deadline); !set) return set.error();
  if (const auto started = server.run("START SLAVE", deadline); !started) return started.error();
  const std::string position = to_string(settled.applied());
  log.info("replicating from {}:{}, starting {}", primary.host, primary.port,
           position.empty() ? "at the beginning" : "after GTID " + position);
  return peer.logged.list;
}

std::string change_primary(LocalServer& server, const Settings& settings, const PrimaryAddress& primary,
                           std::string_view position, const PrimaryAddress& via) {
  const Dialect& dialect = server.dialect();
  const std::string_view prefix = dialect[Phrase::option_prefix];
  const sql::Tls tls = settings.tls_towards(primary.host);
  std::string text = fmt::format(
      "{0} {1}HOST={2}, {1}PORT={3}, {1}USER={4}, {1}PASSWORD={5}, {1}CONNECT_RETRY=1, {1}HEARTBEAT_PERIOD=1, {6}, {7}",
      dialect[Phrase::change_primary], prefix, server.quoted(via.host), via.port,
      server.quoted(settings.replication.user), server.quoted(settings.replication.password), position,
      tls_options(tls, prefix, [&](std::string_view file) { return server.quoted(file); }));
  // Without TLS, an account with caching_sha2_password needs the primary's public key to log in.
  const std::string_view key = tls.encrypts() ? std::string_view{} : dialect[Phrase::ask_public_key];
  for (const std::string_view option : {dialect[Phrase::keep_trying], key})
    if (!option.empty()) text += fmt::format(", {}", option);
  return text;
}

bool caught_up(LocalServer& server, const History& position, Deadline deadline) {
  do {
    const auto status = server.replication(deadline);
    const auto applied = server.applied(deadline);
    if (status && *status && applied && (*status)->io == IoThread::running && contains(*applied, position)) return true;
    if (status && *status && says_diverged(**status)) return false;
  } while (pause_for(poll_pause, deadline.at()));
  return false;
}

Result<bool> close_opened_replica(LocalServer& server, const Settings& settings, Deadline deadline) {
  const auto replication = server.replication(deadline);
  if (!replication) return replication.error();
  if (!*replication) return false;
  if (const auto closed = server.make_read_only(settings, deadline, false); !closed) return closed.error();
  return true;
}

}  // namespace systole::mysql
