// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/server/flavor.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>

#include "agents/mysql/protocol/drain.hpp"
#include "agents/mysql/server/data_version.hpp"
#include "agents/mysql/server/lost_tables.hpp"
#include "agents/mysql/server/manifest.hpp"
#include "agents/mysql/server/owner.hpp"
#include "agents/mysql/server/paths.hpp"
#include "agents/mysql/server/replication.hpp"
#include "agents/mysql/server/revocations.hpp"
#include "common/base/handles.hpp"
#include "common/base/text.hpp"
#include "common/os/files.hpp"
#include "common/os/folders.hpp"

namespace systole::mysql {
namespace {

Result<History> as_history(Result<GtidList> list) {
  if (!list) return list.error();
  return History(std::move(*list));
}

constexpr unsigned er_master_info = 1201;  // the files with the replication settings are damaged

class SqlDrainSteps final : public DrainSteps {
 public:
  SqlDrainSteps(LocalServer& server, const Settings& settings, Deadline deadline)
      : server_(server), settings_(settings), deadline_(deadline) {}

  Result<Variables> variables() override { return server_.variables(deadline_); }
  Result<std::optional<Replication>> replication() override { return server_.replication(deadline_); }
  Result<RelayScan> scan(const Variables& variables, const GtidList& applied) override {
    const auto logs = map_relay_logs(variables, settings_);
    if (!logs) return logs.error();
    const auto list = [&](const LogFile& file, std::uint64_t from, std::size_t count) {
      return listed_events(server_.connection(), "RELAYLOG", {last_part(file.path), from}, count, deadline_);
    };
    return scan_relay_log(logs->files, applied, list);
  }
  Result<bool> logged_only_maintenance(const GtidList& known) override {
    return mysql::logged_only_maintenance(server_, settings_, known, deadline_);
  }
  bool pause() override { return pause_for(poll_pause, deadline_.at()); }

  Result<void> stop_receiver() override { return server_.stop_receiver(deadline_); }
  Result<void> stop_replication() override { return server_.run(Phrase::stop_both, deadline_); }
  Result<void> start_applier() override {
    std::ignore = open_memory_tables(server_, settings_, deadline_);  // the applier reports it if that matters
    return server_.run(Phrase::start_applier, deadline_);
  }

  /// The applier needs a host. MASTER_LOG_FILE has no effect here, but the parallel applier of 10.11 crashes if it is
  /// empty: it compares the numbers after the dots in the names.
  Result<void> apply_from(const LogPlace& place, bool has_settings) override {
    const auto changed =
        server_.ask(fmt::format("CHANGE MASTER TO {}MASTER_USE_GTID=NO, MASTER_LOG_FILE='{}', MASTER_LOG_POS=4, "
                                "RELAY_LOG_FILE={}, RELAY_LOG_POS={}",
                                has_settings ? "" : "MASTER_HOST='none.invalid', ", no_log_file,
                                server_.quoted(std::filesystem::path(place.path).filename().string()), place.offset),
                    deadline_);
    if (changed) return {};
    return Error{changed.error().number == er_master_info ? Errc::corrupt : changed.error().code, changed.error().what};
  }
  Result<void> return_to_gtids() override {
    return server_.run("CHANGE MASTER TO MASTER_USE_GTID=slave_pos", deadline_);
  }
  /// Without settings, RESET SLAVE does not look for it.
  Result<void> discard_relay_log() override {
    const auto changed = server_.run("CHANGE MASTER TO MASTER_HOST='none.invalid'", deadline_);
    return changed ? server_.run(Phrase::forget_replication, deadline_) : changed;
  }
  Result<void> set_strict(bool on) override {
    return server_.run(fmt::format("SET GLOBAL gtid_strict_mode={}", on ? "ON" : "OFF"), deadline_);
  }
  Result<unsigned> set_workers(unsigned count) override {
    const auto before = server_.ask("SELECT @@global.slave_parallel_threads", deadline_);
    if (!before) return before.error();
    if (const auto set = server_.run(fmt::format("SET GLOBAL slave_parallel_threads={}", count), deadline_); !set)
      return set.error();
    return parse_int<unsigned>(before->value()).value_or(0);
  }

 private:
  LocalServer& server_;
  const Settings& settings_;
  const Deadline deadline_;
};

/// Returns the file that relay-log.info names; "" if there is none. It may have been purged since.
Result<std::string> last_relay_log(const Settings& settings) {
  const auto rights = Owner(settings).rights();  // also to resolve the path, which that user has written
  const auto info = rights ? read_file(settings.datadir + "/relay-log.info") : rights.error();
  if (!info) return info.error().code == Errc::not_found ? Result<std::string>("") : info.error();
  const std::vector<std::string> lines = split(*info, '\n');
  if (lines.size() < 2 || lines[1].empty()) return std::string();
  return real_path(std::filesystem::path(settings.datadir) / lines[1]);
}

/// errc::not_applied: the server was started with another name for its relay log or its index, so that what it had
/// received would count as nothing.
Result<void> check_relay_log_is_found(LocalServer& server, const Settings& settings, Deadline deadline) {
  const auto status = server.replication(deadline);
  if (!status || (*status && (*status)->sql_running)) return status ? Result<void>() : status.error();
  const auto last = last_relay_log(settings);
  if (!last || last->empty() || !may_exist(*last)) return last ? Result<void>() : last.error();
  const auto own = server.variables(deadline);
  const auto logs = own ? map_relay_logs(*own, settings) : own.error();
  if (!logs && logs.error().code != Errc::not_found) return logs.error();
  if (logs && std::ranges::any_of(logs->files, [&](const LogFile& each) { return real_path(each.path) == *last; }))
    return {};
  return Error{errc::not_applied,
               fmt::format("the relay log '{}' is not in the server's index: restore the former relay-log "
                           "and relay-log-index in its configuration",
                           *last)};
}

/// Any client of a replica can take the name of an XA transaction that the applier needs next. Frees it, unless that
/// could undo a write. Errc::not_found: the applier has stopped for another reason.
Result<void> free_xa_name(LocalServer& server, DrainSteps& steps, Deadline deadline) {
  constexpr unsigned er_xa_unknown = 1397, er_xa_rolled_back = 1402;
  const auto status = steps.replication();
  if (!status) return status.error();
  if (!*status || (*status)->sql_errno != er_xa_name_in_use) return Error{Errc::not_found, "no XA name is in use"};
  const auto own = steps.variables();
  const auto scan = own ? steps.scan(*own, own->applied()) : own.error();
  if (!scan) return scan.error();
  if (!scan->resume) return Error{Errc::not_found, "no transaction is left"};
  const auto next = listed_events(server.connection(), "RELAYLOG",
                                  {last_part(scan->resume->path), scan->resume->offset}, 1, deadline);
  if (!next) return next.error();
  const std::string name(next->empty() ? "" : between(next->front().info, "XA START ", " GTID").value_or(""));
  if (name.empty() || name.find_first_not_of("X',0123456789abcdef") != name.npos)
    return Error{Errc::not_found, "the next transaction has no XA name"};
  if (const auto ended = server.disconnect_clients(deadline, false); !ended) return ended.error();
  const auto writers = server.ask(
      "SELECT COUNT(*) FROM information_schema.INNODB_TRX WHERE trx_mysql_thread_id = 0 AND trx_rows_modified > 0",
      deadline);
  if (!writers) return writers.error();
  if (writers->value() != "0") return Error{Errc::refused, "a prepared transaction has written"};
  const auto freed = server.ask("SET STATEMENT sql_log_bin = 0 FOR XA ROLLBACK " + name, deadline);
  if (freed || freed.error().number == er_xa_unknown || freed.error().number == er_xa_rolled_back) return {};
  return freed.error();
}

/// CHANGE MASTER does not flush the files without which the server cannot apply its relay log.
Result<void> flush_replication_settings(const Settings& settings) {
  const Owner owner(settings);
  for (const char* const name : {"/master.info", "/relay-log.info"})
    if (auto flushed = owner.flush_file(settings.datadir + name); !flushed && flushed.error().code != Errc::not_found)
      return flushed;
  const auto rights = owner.rights();
  return rights ? flush_folder(settings.datadir) : rights.error();
}

/// A drain begins at the position that was committed with the rows. Servers that had no InnoDB at their installation
/// keep it in another engine.
Result<void> make_position_recoverable(LocalServer& server, Deadline deadline) {
  const auto engine = server.ask(
      "SELECT ENGINE FROM information_schema.TABLES WHERE TABLE_SCHEMA = 'mysql' AND TABLE_NAME = 'gtid_slave_pos'",
      deadline);
  if (!engine) return engine.error();
  if (engine->rows.empty() || engine->value() == "InnoDB") return {};
  return server.run(
      "SET STATEMENT sql_log_bin = 0 FOR ALTER TABLE mysql.gtid_slave_pos ENGINE=InnoDB ROW_FORMAT=DEFAULT", deadline);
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

/// See note_missing_relay_log(). The server also notes the name of the last file, which outlasts a renaming.
Result<void> note_lost_relay_log(const Preparation& what) {
  const Settings& settings = what.settings;
  const auto rights = Owner(settings).rights();
  const auto last = rights ? last_relay_log(settings) : rights.error();
  if (!last) return last.error();
  if (last->empty()) return note_missing_relay_log(what);
  const auto names = list_folder(folder_of(*last));
  if (!names) return names.error();
  const auto is_sibling = [stem = std::filesystem::path(*last).stem().string() + "."](std::string_view name) {
    return name.starts_with(stem) && parse_int<std::uint64_t>(name.substr(stem.size()));
  };
  if (std::ranges::any_of(*names, is_sibling)) return {};
  return IncompleteMark(settings).set_once(fmt::format("its relay log '{}' is gone", *last));
}

/// After a power failure, the files with the replication settings can be empty, or name a relay log that was deleted
/// since. That would keep the server from applying its relay log.
Result<void> remove_unflushed_settings(const Settings& settings) {
  const std::string source = settings.datadir + "/master.info";
  if (std::error_code missing; std::filesystem::file_size(source, missing) == 0)
    if (const auto removed = Owner(settings).remove_file(source); !removed) return removed;
  const auto last = last_relay_log(settings);
  if (!last || (!last->empty() && may_exist(*last))) return last ? Result<void>() : last.error();
  return Owner(settings).remove_file(settings.datadir + "/relay-log.info");  // a drain finds its place by GTID
}

/// Returns statements that do nothing the second time: a start can fail after clients have been admitted. A line of an
/// init-file has a limited length, and the state grows with each promotion.
std::string positioning_of(const GtidList& state) {
  const GtidList position = position_of(state);
  std::string text =
      fmt::format("SET autocommit=1, @state=NULL, @position='{}', @is_done={};\n", to_string(position), !state.empty());
  for (const Gtid& gtid : state) text += fmt::format("SET @state=CONCAT_WS(',', @state, '{}');\n", to_string(gtid));
  for (const Gtid& gtid : position)
    text += fmt::format(
        "SET @is_done=@is_done AND FIND_IN_SET('{0}', @@global.gtid_slave_pos) AND FIND_IN_SET('{0}', "
        "@@global.gtid_binlog_state);\n",
        to_string(gtid));
  for (const char* const statement : {"RESET MASTER", "SET GLOBAL gtid_slave_pos=@position",
                                      "SET GLOBAL gtid_binlog_state=IFNULL(@state, @position)"})
    text += fmt::format("EXECUTE IMMEDIATE IF(@is_done, 'DO 0', '{}');\n", statement);
  return text;
}

/// Has a copy set its positions before it accepts connections. Afterwards, RESET MASTER would remove the only trace of
/// what a privileged client has written.
Result<void> write_positions_of_copy(const Preparation& what) {
  const auto state = copied_at(what.settings);
  if (!state) return state.error();
  if (!*state || !what.options.replicates) return {};
  const auto revocations = Revocations(what.settings).script();
  if (!revocations) return revocations.error();
  what.script = positioning_of(**state) + "SET SESSION sql_log_bin=0;\n" + *revocations;
  return {};
}

/// Gives a replica that follows the primary by file and position the GTID position that corresponds to it, and stops
/// its replication. Its own gtid_slave_pos may be anything, such as empty after a dump was loaded. If its binary log
/// has transactions that the primary never had, it gets a copy: they may be that dump, so they must not be rolled back.
Result<void> convert_to_gtids(LocalServer& server, const Settings& settings, const PrimaryAddress& primary,
                              Deadline deadline, Log& log) {
  auto status = server.replication(deadline);
  if (!status) return status.error();
  if (!*status || (*status)->by_gtid || (*status)->applied_to.file.empty()) return {};
  if ((*status)->drain_interrupted()) return {};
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

class MariadbFlavor final : public Flavor {
 public:
  Result<void> prepare(const Preparation& what, Deadline, Log&) const override {
    if (const auto written = write_positions_of_copy(what); !written) return written;
    if (what.options.replicates && what.options.acknowledges)
      if (const auto noted = note_lost_relay_log(what); !noted) return noted;
    return remove_unflushed_settings(what.settings);  // its own crash recovery removes unacknowledged transactions
  }

  Result<TableSet> check_recovery(LocalServer& server, const Settings& settings, bool is_replica, Deadline deadline,
                                  Log& log) const override {
    const auto unproven = mysql::check_recovery(server, settings, is_replica, deadline);
    if (const auto converted = make_position_recoverable(server, deadline); !converted)  // the status names it, too
      log.warning("mysql.gtid_slave_pos cannot be converted to InnoDB: {}", converted.error().what);
    return unproven;
  }

  /// A dump of all databases has the rows of mysql.gtid_slave_pos, and the server reads them only at a start. Its own
  /// rows are committed after the binary log has their transactions, so the log is read last.
  Result<void> remove_foreign_positions(LocalServer& server, Deadline deadline) const override {
    constexpr std::string_view gtid = "CONCAT_WS('-', domain_id, server_id, seq_no)";
    const auto rows =
        server.ask(fmt::format("SELECT domain_id, sub_id, {} AS gtid FROM mysql.gtid_slave_pos", gtid), deadline);
    if (!rows) return rows.error();
    const auto own = server.variables(deadline);
    if (!own) return own.error();
    for (std::size_t row = 0; own->logs_updates && row < rows->rows.size(); ++row) {
      const auto position = parse_gtids(rows->text(row, "gtid"));
      const auto id = parse_int<std::uint64_t>(rows->text(row, "sub_id"));
      if (!position || position->size() != 1 || !id)
        return Error{Errc::invalid, "mysql.gtid_slave_pos has an invalid row"};
      if (has_transaction(own->history(), position->front())) continue;
      const auto removed =
          server.run(fmt::format("SET STATEMENT sql_log_bin = 0 FOR DELETE FROM mysql.gtid_slave_pos WHERE "
                                 "domain_id = {} AND sub_id = {} AND {} = '{}'",
                                 position->front().domain, *id, gtid, to_string(*position)),
                     deadline);
      if (!removed) return removed;
    }
    return {};
  }

  /// A shutdown waits for net_write_timeout if the machine of a reader of the binary log is gone.
  Result<void> prepare_shutdown(const Settings& settings, Deadline deadline, Log&) const override {
    auto server = LocalServer::connect(settings, deadline);
    if (!server) return server.error();
    return server->kill_threads("COMMAND = 'Binlog Dump' AND STATE = 'Writing to net'", deadline);
  }
  bool acknowledges_at_shutdown() const override { return false; }

  Result<History> history(LocalServer& server, const Settings& settings, Deadline deadline) const override {
    const auto all = received(server, settings, deadline);
    if (!all) return all;
    const auto variables = server.variables(deadline);
    if (!variables) return variables.error();
    GtidList list = variables->history();
    list.insert(list.end(), all->list.begin(), all->list.end());
    std::ranges::sort(list);
    list.erase(std::unique(list.begin(), list.end()), list.end());
    return History(std::move(list));
  }

  Result<History> received(LocalServer& server, const Settings& settings, Deadline deadline) const override {
    SqlDrainSteps steps(server, settings, deadline);
    return as_history(received_by(steps));
  }

  Result<History> drain(LocalServer& server, const Settings& settings, bool is_member,
                        Deadline deadline) const override {
    if (const auto found = check_relay_log_is_found(server, settings, deadline); !found) return found.error();
    SqlDrainSteps steps(server, settings, deadline);
    for (;;) {
      const auto drained = drain_received(steps, is_member);
      if (drained || drained.error().code != errc::not_applied || !steps.pause()) return as_history(drained);
      const auto freed = free_xa_name(server, steps, deadline);
      if (freed) continue;
      if (freed.error().code == Errc::not_found) return drained.error();
      return Error{errc::not_applied,
                   fmt::format("{}; that XA name cannot be freed: {}", drained.error().what, freed.error().what)};
    }
  }

  Result<void> stop_replication(LocalServer& server, const Settings&, Deadline deadline, Log&) const override {
    return server.run(Phrase::stop_both, deadline);
  }

  Result<void> abort_replication(LocalServer& server, const Settings& settings, Deadline deadline,
                                 Log& log) const override {
    const auto killed = server.kill_threads("COMMAND IN ('Slave_SQL', 'Slave_worker')", deadline);
    return killed ? stop_replication(server, settings, deadline, log) : killed;
  }

  Result<void> convert_position(LocalServer& server, const Settings& settings, const PrimaryAddress& primary,
                                Deadline deadline, Log& log) const override {
    return convert_to_gtids(server, settings, primary, deadline, log);
  }

  Result<void> check_fit(LocalServer& server, const Settings& settings, const PrimaryAddress&, const PeerHistory&,
                         Deadline deadline) const override {
    return check_versioned_tables(server, settings, deadline);
  }

  Result<void> change_primary(LocalServer& server, const Settings& settings, const Variables& own,
                              const std::string& change, Deadline deadline, Log& log) const override {
    if (!check_relay_log_is_found(server, settings, deadline))  // the primary must send that again
      if (const auto marked = MustFollow(settings).set(); !marked) return marked;
    // What this server wrote as a primary counts as replicated. MASTER_DEMOTE_TO_SLAVE would count only transactions
    // with the present server_id, which is a new one after each start.
    if (!contains(own.replicated, own.binlog_position)) {
      const auto set = server.run("SET GLOBAL gtid_slave_pos=" + server.quoted(to_string(own.applied())), deadline);
      if (!set) return set;
    }
    if (const auto opened = open_memory_tables(server, settings, deadline); !opened)
      log.warning("not all MEMORY tables were opened, so one may stop replication: {}", opened.error().what);
    const std::string statement = change + ", MASTER_DELAY=0";
    auto changed = server.ask(statement, deadline);
    // After a power failure, the files with the old replication settings can be damaged. They are not needed any more.
    if (!changed && changed.error().number == er_master_info) {
      log.warning("the server's replication settings are damaged; creating them again: {}", changed.error().what);
      if (const auto reset = server.run(Phrase::forget_replication, deadline); !reset) return reset;
      changed = server.ask(statement, deadline);
    }
    if (!changed) return changed.error();
    return flush_replication_settings(settings);
  }

  Result<ErrantTransactions> errant_in(std::span<const LogFile> files, const History& primary,
                                       bool are_relay_logs) const override {
    return are_relay_logs ? scan_received(files, primary.list) : find_errant(files, primary.list);
  }

  Result<Relation> relation_to(LocalServer& server, const Settings& settings, const PrimaryAddress& primary,
                               Deadline deadline) const override {
    return mysql::relation_to(server, settings, primary, deadline);
  }

  Result<RejoinOutcome> rejoin(const Settings& settings, const PrimaryAddress& primary, Rejoin::Outputs outputs,
                               Deadline deadline, Log& log) const override {
    return Rejoin(settings, std::move(outputs), log).run(primary, deadline);
  }
};

}  // namespace

const Flavor& mariadb_flavor() {
  static const MariadbFlavor flavor;
  return flavor;
}

}  // namespace systole::mysql
