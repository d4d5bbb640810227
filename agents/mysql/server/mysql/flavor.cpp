// SPDX-License-Identifier: GPL-2.0-or-later
// One rule holds everywhere: CHANGE REPLICATION SOURCE and RESET REPLICA delete the relay log, so they come only after
// a drain, or when the primary has all that was received.
#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include "agents/mysql/binlog/mysql_log.hpp"
#include "agents/mysql/server/data_version.hpp"
#include "agents/mysql/server/flavor.hpp"
#include "agents/mysql/server/log_place.hpp"
#include "agents/mysql/server/manifest.hpp"
#include "agents/mysql/server/sessions.hpp"
#include "agents/mysql/server/variables.hpp"
#include "common/base/handles.hpp"
#include "common/base/text.hpp"
#include "common/os/files.hpp"
#include "common/os/folders.hpp"
#include "common/os/process.hpp"

namespace systole::mysql {
namespace {

constexpr Duration conversion_timeout = 3s, idle_timeout = 1s, backup_ends_within = 3s;
constexpr unsigned er_unreadable_event = 13121, er_corrupt_event = 13117, er_locked_for_backup = 3857;

/// What a server has, read in an order in which a transaction that is applied meanwhile is in both sets.
struct Own {
  std::optional<Replication> status;
  Variables variables;
  GtidSet unapplied() const { return status ? status->received_set.without(variables.executed) : GtidSet{}; }
};

Result<Own> read_own(LocalServer& server, Deadline deadline) {
  auto status = server.replication(deadline);
  if (!status) return status.error();
  auto variables = server.variables(deadline);
  if (!variables) return variables.error();
  return Own{std::move(*status), std::move(*variables)};
}

/// A worker that awaits its turn to commit ends with the one before it. If only such workers are left, they have missed
/// that. The server has no codes for these states.
Result<void> kill_lingering_workers(const Settings& settings, Deadline deadline) {
  auto server = LocalServer::connect(settings, deadline);
  if (!server) return server.error();
  const std::string workers = "COMMAND = 'Slave_worker'";
  const auto others = server->threads(workers + " AND IFNULL(STATE, '') NOT LIKE 'Waiting for preceding%'", deadline);
  if (!others) return others.error();
  return server->kill_threads(workers + (others->empty() ? "" : " AND IFNULL(STATE, '') NOT LIKE '%commit'"), deadline);
}

/// Kills the coordinator, and runs STOP REPLICA. A KILL of busy workers can crash the server, or leave one of them
/// waiting for ever, so they are killed only if they do not end soon, and never while they commit.
sql::Reply stop_appliers(LocalServer& server, const Settings& settings, Deadline deadline, Log& log) {
  if (const auto killed = server.kill_threads("COMMAND = 'Slave_SQL'", deadline); !killed)
    return sql::Failure(killed.error());
  constexpr Duration grace = 500ms;
  Deadline next = deadline.within(grace);
  return server.ask(std::string(server.dialect()[Phrase::stop_both]), deadline, [&] {
    if (!next.over()) return;
    if (const auto killed = kill_lingering_workers(settings, deadline.within(1s)); !killed)
      log.info("the replica's workers could not be interrupted: {}", killed.error().what);
    next = deadline.within(grace);
  });
}

// ---- Before the start

Result<void> clean_persisted(const Preparation& what, Log& log) {
  const std::string path = what.settings.datadir + "/mysqld-auto.cnf";
  const Owner owner(what.settings);
  auto text = owner.read_file(path);
  if (!text) return text.error().code == Errc::not_found ? Result<void>() : text.error();
  std::vector<std::string> options = fixed_options_of_mysql(what.options);
  for (const auto& [name, value] : usable_variables(what.settings.variables)) options.push_back(name);
  const auto removed = remove_persisted(*text, options, what.options.replicates);
  if (!removed) return Error{Errc::corrupt, fmt::format("'{}': {}", path, removed.error().what)};
  if (removed->empty()) return {};
  log.warning("SET PERSIST would overrule the cluster's settings; removed from '{}': {}", path, join(*removed, ", "));
  const auto rights = owner.rights();
  return rights ? write_file(path, *text, true, 0640) : rights.error();
}

std::string index_of_binary_logs(const Settings& settings, const std::vector<std::string>& configured) {
  const std::string index = configured_log_index(settings, configured);
  return index.empty() ? host_name().substr(0, host_name().find('.')) + "-bin.index" : index;
}

Result<void> truncate_log(const Settings& settings, const LogPlace& at) {
  const auto rights = Owner(settings).rights();
  if (!rights) return rights.error();
  const Fd file(::open(at.path.c_str(), O_WRONLY | O_CLOEXEC | O_NONBLOCK));
  if (!file || ::ftruncate(file.get(), static_cast<off_t>(at.offset)) != 0 || ::fsync(file.get()) != 0)
    return errno_error(fmt::format("shortening '{}'", at.path));
  return {};
}

/// The applier knows the events that tie the relay log's files by its own server_id. With another id, it waits for
/// ever at such an event within a transaction. So the id changes only when the relay log is deleted.
Result<std::uint32_t> id_of_applier(const Settings& settings, std::uint32_t otherwise) {
  const auto ids = ReadOnlyIds(settings).all();
  if (!ids) return ids.error();
  return parse_int<std::uint32_t>(ids->empty() ? "" : ids->front()).value_or(otherwise);
}

/// See closing_relay_log(). The server then no longer removes an incomplete event either, so this does, if it can read
/// the file. A file that is missing or damaged does not keep the server from starting: the drain reports that.
Result<void> protect_relay_log(const Preparation& what) {
  const std::filesystem::path datadir = what.settings.datadir;
  const std::string index = what.relay_log_index();
  const auto listed = Owner(what.settings).read_file(index);
  if (!listed) return listed.error().code == Errc::not_found ? Result<void>() : listed.error();
  if (const auto logs = map_logs(index, what.settings)) {
    if (std::ranges::none_of(logs->files, may_begin_within_transaction)) return {};
    const LogFile& last = logs->files.back();
    if (const auto end = read_events(last, [](const LogEvent&) { return true; }); end && *end < last.bytes.size())
      if (const auto cut = truncate_log(what.settings, {last.path, *end}); !cut) return cut;
  }

  std::string next;
  for (const std::string& line : split(*listed, '\n'))
    if (const auto number = parse_int<std::uint64_t>(line.substr(line.rfind('.') + 1)))
      next = fmt::format("{}{:06}", line.substr(0, line.rfind('.') + 1), *number + 1);
  if (next.empty()) return {};  // the server finds no file that it could delete
  const auto id = id_of_applier(what.settings, 1);
  const auto rights = id ? Owner(what.settings).rights() : id.error();
  const auto written = rights ? write_file(datadir / next, closing_relay_log(*id), true, 0640) : rights.error();
  return written ? write_file(index, fmt::format("{}\n{}\n", trim(*listed), next), true, 0640) : written;
}

/// Crash recovery commits each prepared transaction that the last binary log has, and rolls the others back. So this
/// removes those from the log that the primary lacks. One that was committed already keeps its GTID, and stays errant.
Result<void> cut_tail(const Preparation& what, Deadline deadline, Log& log) {
  const Settings& settings = what.settings;
  const auto logs = map_logs(index_of_binary_logs(settings, what.configured), settings);
  if (!logs) return logs.error();
  if (logs->files.empty() || !is_in_use(logs->files.back())) return {};
  const auto version = installed_version(settings, deadline);
  if (!version) return version.error();
  // Oracle does not document the cut, and no question to the server shows whether it works.
  if (!is_tested(*version))
    return Error{Errc::refused, fmt::format("this was not tested with MySQL {}", series_of(*version))};
  const auto primary = what.primary();
  if (!primary) return primary.error();
  // Waiting for its promotion would be futile, because the manager waits for this start first.
  const auto peer = ask_primary(settings, *primary, deadline);
  if (!peer) return peer.error();
  const auto last = std::span(logs->files).last(1);
  const auto errant = find_errant(last, peer->state.set);
  if (!errant) return errant.error();
  if (!errant->begin) return {};
  if (!errant->obstacle.empty()) return Error{Errc::refused, errant->obstacle};
  if (!errant->is_only_maintenance()) {
    const auto folder = archive_errant_once(
        what.archives,
        {.settings = settings, .errant = *errant, .files = last, .primary = primary->host, .fate = Fate::cut},
        deadline);
    if (!folder) return folder.error();
    log.notice("removing {} transactions that the primary {} does not have; they are archived in {}",
               errant->transactions.size(), primary->host, *folder);
  }
  return truncate_log(settings, *errant->begin);
}

// ---- Replication

/// The server rebuilds Retrieved_Gtid_Set from the files at its start, but not if their name has changed, their index
/// is damaged, or it was started with relay_log_recovery.
Result<void> check_nothing_is_hidden(const Own& own, const Settings& settings) {
  const auto logs = map_relay_logs(own.variables, settings);
  if (!logs) return logs.error().code == Errc::not_found ? Result<void>() : logs.error();
  if (const std::string current = own.status ? own.status->relay_log : "";
      !current.empty() &&
      std::ranges::none_of(logs->files, [&](const LogFile& each) { return each.path.ends_with("/" + current); }))
    return Error{Errc::corrupt, fmt::format("the relay log '{}' is not in the server's index", current)};
  const auto hidden = find_errant(logs->files, own.variables.executed.with(own.unapplied()));
  // Only the server can read an encrypted log.
  if (!hidden) return hidden.error().code == Errc::invalid ? Result<void>() : hidden.error();
  if (hidden->whole.empty()) return {};
  return Error{Errc::corrupt, fmt::format("the server does not find the received transactions {} in its relay log",
                                          to_string(hidden->whole))};
}

/// A server that has no source keeps an empty relay log. If that was deleted, it would pass for lost transactions. Such
/// a server does not open the index at its start, and RESET REPLICA leaves it alone.
Result<void> unlist_deleted_relay_logs(const std::string& index, const Settings& settings) {
  auto listed = indexed_logs(index, settings);
  if (!listed) return {};  // the drain reports an unreadable one
  const auto rights = Owner(settings).rights();
  if (!rights) return rights.error();
  if (std::erase_if(*listed, std::not_fn(may_exist)) == 0) return {};
  return write_file(index, listed->empty() ? "" : join(*listed, "\n") + "\n", true, 0640);
}

/// Returns whether the applier is at the end of the relay log. What it has not applied then, it never will, as after
/// RESET BINARY LOGS AND GTIDS.
bool is_idle(LocalServer& server, const Own& own, Deadline deadline) {
  if (!own.status || !own.status->all_read || own.status->applied_to != own.status->received_to) return false;
  const auto in_progress = server.ask("SELECT @@global.gtid_owned", deadline);
  return in_progress && in_progress->value().empty();
}

/// A crash can tear the last event of a relay log, and an encrypted one keeps it. When the applier fails at that event,
/// it drops the transactions that wait for a worker. So the next attempt ends before it.
Result<void> resume_applier(LocalServer& server, const Own& own, Deadline deadline) {
  std::string statement(server.dialect()[Phrase::start_applier]);
  if (own.status->sql_errno == er_unreadable_event)
    statement.insert(statement.rfind(" FOR CHANNEL"),
                     " UNTIL SQL_AFTER_GTIDS = " + server.quoted(to_string(own.unapplied())));
  return server.run(statement, deadline);
}

Error applier_failure(const Own& own) {
  const unsigned number = own.status->sql_errno;
  return {number == er_unreadable_event || number == er_corrupt_event ? Errc::corrupt : errc::not_applied,
          fmt::format(
              "{} received transactions cannot be applied: {}", own.unapplied().count(),
              number == 0 ? "the applier has stopped" : fmt::format("error {}: {}", number, own.status->sql_error))};
}

/// A replica that follows by file and position may have been set up without the GTIDs of its first data. By GTID it
/// would get these transactions a second time.
Result<void> check_convertible(LocalServer& server, const Settings& settings, const PrimaryAddress& primary,
                               const PeerHistory& peer, Deadline deadline) {
  for (const Deadline end = deadline.within(conversion_timeout);;) {
    const auto own = read_own(server, deadline);
    if (!own) return own.error();
    const auto& status = own->status;
    if (!status || status->by_gtid || status->applied_to.file.empty() ||
        contains(own->variables.position(), peer.logged))
      return {};
    if (status->host != primary.host || status->io != IoThread::running || !status->sql_running) return {};
    if (pause_for(50ms, end.at())) continue;
    if (status->behind_s != 0) return Error{Errc::timeout, "it follows by file and position, and must catch up first"};
    return needs_copy(settings,
                      "it replicated by file and position, and lacks the GTIDs of the primary's older transactions");
  }
}

class MysqlFlavor final : public Flavor {
 public:
  Result<void> prepare(const Preparation& what, Deadline deadline, Log& log) const override {
    // The server refuses to start if any process, even a zombie, has the pid in this file.
    if (const auto removed = Owner(what.settings).remove_file(what.settings.socket + ".lock"); !removed) return removed;
    if (const auto cleaned = clean_persisted(what, log); !cleaned || !what.options.replicates) return cleaned;
    // With a new UUID, no GTID is used twice, whatever was cut off, copied or restored.
    if (const auto removed = Owner(what.settings).remove_file(what.settings.datadir + "/auto.cnf"); !removed)
      return removed;
    if (const auto noted = what.options.acknowledges ? note_missing_relay_log(what) : Result<void>(); !noted)
      return noted;
    if (const auto kept = protect_relay_log(what); !kept || what.options.role != Role::replica) return kept;
    if (const auto cut = cut_tail(what, deadline.within(deadline.left() / 2), log); !cut)
      log.warning("unacknowledged transactions cannot be removed: {}. If there are any, this node gets a new copy",
                  cut.error().what);
    return {};
  }

  Result<std::uint32_t> take_id_at_start(LocalServer& server, const Settings& settings,
                                         Deadline deadline) const override {
    const auto own = read_own(server, deadline);
    if (!own) return own.error();
    if (!own->status) {
      const auto tidied = unlist_deleted_relay_logs(own->variables.relay_log_index, settings);
      return tidied ? server.take_fresh_server_id(deadline) : tidied.error();
    }
    const auto id = id_of_applier(settings, own->variables.server_id);
    const auto set = id ? server.run(fmt::format("SET GLOBAL server_id={}", *id), deadline) : id.error();
    return set ? id : set.error();
  }

  /// Its DDL and, since 8.0.30, XA statements are logged and carried out atomically.
  Result<TableSet> check_recovery(LocalServer&, const Settings&, bool, Deadline, Log&) const override {
    return TableSet();
  }
  Result<void> prepare_shutdown(const Settings& settings, Deadline deadline, Log& log) const override {
    auto server = LocalServer::connect(settings, deadline);
    const auto stopped = server ? stop_replication(*server, settings, deadline, log) : server.error();
    // A connected replica delays the shutdown by 8 s. This disconnects it, and keeps it out.
    return stopped ? server->run("SET GLOBAL offline_mode=ON", deadline) : stopped;
  }
  bool acknowledges_at_shutdown() const override { return true; }

  Result<History> history(LocalServer& server, const Settings&, Deadline deadline) const override {
    const auto own = read_own(server, deadline);
    if (!own) return own.error();
    return History(own->variables.executed.with(own->unapplied()));
  }

  Result<History> received(LocalServer& server, const Settings& settings, Deadline deadline) const override {
    return history(server, settings, deadline);
  }

  Result<History> drain(LocalServer& server, const Settings& settings, bool, Deadline deadline) const override {
    auto own = read_own(server, deadline);
    if (own && own->status) {
      if (const auto stopped = server.stop_receiver(deadline); !stopped) return stopped.error();
      own = read_own(server, deadline);
    }
    if (!own) return own.error();
    if (!own->status || !own->status->sql_running)
      if (const auto whole = check_nothing_is_hidden(*own, settings); !whole) return whole.error();
    Deadline idle_until = Deadline::in(idle_timeout);
    // A session may stop the applier again, by a lock or by a statement.
    for (int starts = 0; own && !own->unapplied().empty(); own = read_own(server, deadline)) {
      if (own->status->io != IoThread::stopped)
        return Error{errc::not_applied, "replication was started during the drain"};
      if (!own->status->sql_running) {
        if (++starts > 2) return applier_failure(*own);
        if (own->status->sql_errno == er_xa_name_in_use)  // any client can take the name that the applier needs
          if (const auto ended = server.disconnect_clients(deadline, false); !ended) return ended.error();
        if (const auto started = resume_applier(server, *own, deadline); !started) return started.error();
      }
      const GtidSet left = own->unapplied();
      if (!pause_for(poll_pause, deadline.at()))
        return Error{Errc::timeout, fmt::format("{} received transactions were not applied in time", left.count())};
      const auto now = read_own(server, deadline);
      if (!now) return now.error();
      if (!is_idle(server, *now, deadline)) idle_until = Deadline::in(idle_timeout);
      if (idle_until.over() || !now->variables.executed.with(now->unapplied()).contains(left))
        return Error{Errc::corrupt, "received transactions are neither applied nor in the relay log"};
    }
    if (!own) return own.error();
    return own->variables.position();
  }

  /// STOP REPLICA alone waits a minute for the rest of a transaction that has arrived only in part.
  Result<void> stop_replication(LocalServer& server, const Settings& settings, Deadline deadline,
                                Log& log) const override {
    const auto status = server.replication(deadline);
    if (!status || !*status) return status ? Result<void>() : status.error();
    if (const auto stopped = server.stop_receiver(deadline); !stopped) return stopped;
    // A backup's lock makes the statement fail instead of wait, so no guard of sessions would notice it.
    for (const Deadline end = deadline.within(backup_ends_within);;) {
      const auto stopped = stop_appliers(server, settings, deadline, log);
      if (stopped) return {};
      if (stopped.error().number != er_locked_for_backup) return stopped.error();
      SessionGuard guard(settings, log, "the stop of replication");
      const auto seen = guard.read(server, deadline);
      if (!seen) return seen.error();
      const auto is_backup = [](const auto& lock) { return lock.object == "BACKUP LOCK" && lock.type == "SHARED"; };
      for (const Session& each : seen->all)
        if (std::ranges::any_of(each.locks, is_backup)) guard.end(server, {each}, deadline);
      if (!pause_for(poll_pause, end.at())) return stopped.error();
    }
  }

  Result<void> convert_position(LocalServer&, const Settings&, const PrimaryAddress&, Deadline, Log&) const override {
    return {};
  }

  Result<void> check_fit(LocalServer& server, const Settings& settings, const PrimaryAddress& primary,
                         const PeerHistory& peer, Deadline deadline) const override {
    return check_convertible(server, settings, primary, peer, deadline);
  }

  Result<void> change_primary(LocalServer& server, const Settings& settings, const Variables& own,
                              const std::string& change, Deadline deadline, Log&) const override {
    // Also removes the options that others have set, here or on the donor of a copy.
    if (const auto reset = server.run(Phrase::forget_replication, deadline); !reset) return reset;
    const auto id = server.take_fresh_server_id(deadline);
    const auto noted = id ? ReadOnlyIds(settings).add({own.server_id, *id}) : id.error();
    return noted ? server.run(change + ", SOURCE_DELAY=0", deadline) : noted;
  }

  Result<ErrantTransactions> errant_in(std::span<const LogFile> files, const History& primary, bool) const override {
    return find_errant(files, primary.set);
  }

  Result<Relation> relation_to(LocalServer& server, const Settings& settings, const PrimaryAddress& primary,
                               Deadline deadline) const override {
    const auto own = server.applied(deadline);
    if (!own) return own.error();
    const auto peer = ask_peer(settings, primary, deadline);
    if (!peer) return peer.error();
    const GtidSet errant = own->set.without(peer->state.set);
    return errant.empty() ? Relation::subset : errant == own->set ? Relation::unrelated : Relation::ahead;
  }

  /// The server cannot undo a committed transaction. But it can forget those that changed no data, such as FLUSH
  /// PRIVILEGES on a replica. Meanwhile the rejoin's mark holds the GTIDs that remain.
  Result<RejoinOutcome> rejoin(const Settings& settings, const PrimaryAddress& primary, Rejoin::Outputs,
                               Deadline deadline, Log& log) const override {
    auto server = LocalServer::connect(settings, deadline.within(settings.sql_timeout));
    if (!server) return server.error();
    const auto variables = server->variables(deadline.within(settings.sql_timeout));
    if (!variables) return variables.error();
    if (!variables->read_only)
      return Error{Errc::not_connected, "this server is writable, so it may be a primary and is not made a replica"};
    SessionGuard guard(settings, log, "the rejoin");
    const BlockerKiller precedence(*server, settings, guard, rejoin_grace);
    if (const auto sealed = server->run(Phrase::set_read_only, deadline); !sealed) return sealed.error();
    if (const auto stopped = stop_replication(*server, settings, deadline, log); !stopped) return stopped.error();
    const RejoinMark mark(settings);
    if (!mark.may_be_set())
      if (auto planned = plan_rejoin(*server, settings, primary, deadline, log); !planned || !mark.is_set())
        return planned;
    const auto text = mark.text();
    if (!text) return text.error();
    if (!GtidSet::parse(*text)) return RejoinOutcome{"the mark of an interrupted rejoin is damaged"};
    for (const std::string& statement :
         {std::string(server->dialect()[Phrase::reset_log]), "SET GLOBAL gtid_purged=" + server->quoted(*text)})
      if (const auto done = server->run(statement, deadline); !done) return done.error();
    if (const auto removed = mark.remove(); !removed) return removed.error();
    return RejoinOutcome{};
  }

 private:
  /// Sets the rejoin's mark if there are errant transactions, and none of them has changed any data.
  static Result<RejoinOutcome> plan_rejoin(LocalServer& server, const Settings& settings, const PrimaryAddress& primary,
                                           Deadline deadline, Log& log) {
    const auto own = server.applied(deadline);
    if (!own) return own.error();
    const auto peer = ask_primary(settings, primary, deadline);
    if (!peer) return peer.error();
    const GtidSet surplus = own->set.without(peer->state.set);
    if (surplus.empty()) return RejoinOutcome{};
    const auto logs = map_binary_logs(server, settings, deadline);
    if (!logs) return logs.error();
    const auto errant = find_errant(logs->files, peer->state.set);
    if (!errant || !errant->is_only_maintenance() || !errant->gtids.contains(surplus))
      return RejoinOutcome{fmt::format("the primary {} never had the transactions {}, and MySQL cannot roll them back",
                                       primary.host, to_string(surplus))};
    log.warning(
        "removing the transactions {} from the binary log: the primary does not have them, and they changed no data",
        to_string(surplus));
    if (const auto marked = RejoinMark(settings).set(to_string(own->set.without(surplus)) + "\n"); !marked)
      return marked.error();
    return RejoinOutcome{};
  }
};

}  // namespace

const Flavor& mysql_flavor() {
  static const MysqlFlavor flavor;
  return flavor;
}

}  // namespace systole::mysql
