// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/server/rejoin.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <fstream>

#include "agents/mysql/binlog/archive_summary.hpp"
#include "agents/mysql/policy/judge.hpp"
#include "agents/mysql/protocol/errors.hpp"
#include "agents/mysql/server/manifest.hpp"
#include "agents/mysql/server/replication.hpp"
#include "agents/mysql/server/sessions.hpp"
#include "agents/mysql/server/unsafe_settings.hpp"
#include "agents/mysql/store/archives.hpp"
#include "common/base/text.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql {

namespace {

/// Reversing a larger tail is not worth the memory: a new copy is as fast.
constexpr std::uint64_t tail_bytes_max = 512ULL << 20;
/// The binary log must be quiet for `quiet_for` before the tail is read: a client may still be writing after its first
/// statement has stopped replication.
constexpr Duration quiet_for = 1s, quiet_within = 10s;

std::uint64_t size_of(const ErrantTransactions& errant, const std::vector<LogFile>& files) {
  std::uint64_t size = 0;
  for (const LogFile& file : files) {
    if (size > 0) size += file.bytes.size();
    if (file.path == errant.begin->path) size += file.bytes.size() - errant.begin->offset;
  }
  return size;
}

Result<bool> has_undone(LocalServer& server, Deadline deadline) {
  const auto found = server.ask(
      "SELECT COUNT(*) FROM information_schema.TABLES WHERE TABLE_SCHEMA = 'systole' AND TABLE_NAME = 'rejoin'",
      deadline);
  if (!found) return found.error();
  if (found->value() == "0") return false;
  const auto rows = server.ask("SELECT COUNT(*) FROM systole.rejoin", deadline);
  if (!rows) return rows.error();
  return rows->value() != "0";
}

/// Returns whether a statement that reverses a change would fail again. If that is unknown, a copy is the safe way.
bool is_irreversible(const sql::Failure& failure) {
  constexpr unsigned invalid_fulltext_id = 182;  // the other errors of engines are about files
  return failure.code == Errc::invalid && (!is_passing(failure.number) || failure.number == invalid_fulltext_id);
}

/// Returns the name of one of these columns that is not generated; "" if there is none. The hash columns of long unique
/// keys are generated and come last, but are not listed.
Result<std::string> stored_column_among(const std::set<std::size_t>& unlogged, LocalServer& server,
                                        const std::string& where, Deadline deadline) {
  const auto columns = server.ask(
      "SELECT COLUMN_NAME, IS_GENERATED FROM information_schema.COLUMNS WHERE " + where + " ORDER BY ORDINAL_POSITION",
      deadline);
  if (!columns) return columns.error();
  if (columns->rows.empty()) return Error{Errc::invalid, "the server does not show the columns of a table"};
  for (const std::size_t column : unlogged)
    if (column < columns->rows.size() && columns->text(column, "IS_GENERATED") != "ALWAYS")
      return columns->text(column, "COLUMN_NAME");
  return std::string();
}

Result<RejoinOutcome> ready_if(const Result<void>& done) {
  if (!done) return done.error();
  return RejoinOutcome{};
}

GtidList sorted(GtidList list) {
  std::ranges::sort(list);
  return list;
}

/// Returns the last transaction of each server in the binary log, sorted.
Result<GtidList> written(LocalServer& server, Deadline deadline) {
  const auto text = server.ask("SELECT @@global.gtid_binlog_state", deadline);
  if (!text) return text.error();
  const auto state = parse_gtids(text->value());
  if (!state) return Error{Errc::invalid, fmt::format("gtid_binlog_state is '{}'", text->value())};
  return sorted(*state);
}

Result<GtidList> written_when_quiet(LocalServer& server, Deadline deadline) {
  const Deadline until = Deadline::in(quiet_within);
  for (auto before = written(server, deadline);;) {
    if (!before || !pause_for(quiet_for, deadline.at())) return before;
    auto now = written(server, deadline);
    if (!now || *now == *before || until.over()) return now;
    before = std::move(now);
  }
}

/// Returns the state of the log with its tail, which was read later than `before`.
GtidList with_tail(GtidList before, const ErrantTransactions& errant) {
  for (const ErrantTransaction& each : errant.transactions) {
    const auto same = [&](const Gtid& gtid) {
      return gtid.domain == each.gtid.domain && gtid.server == each.gtid.server;
    };
    const auto found = std::ranges::find_if(before, same);
    if (found == before.end()) {
      before.push_back(each.gtid);
    } else {
      found->sequence = std::max(found->sequence, each.gtid.sequence);
    }
  }
  return sorted(std::move(before));
}

}  // namespace

Result<bool> logged_only_maintenance(LocalServer& server, const Settings& settings, const GtidList& known,
                                     Deadline deadline) {
  const auto logs = map_binary_logs(server, settings, deadline);
  if (!logs) return logs.error();
  const auto errant = find_errant(logs->files, known);
  if (!errant && errant.error().code == Errc::io) return errant.error();
  return errant && errant->is_only_maintenance();  // logs that are incomplete or encrypted prove nothing
}

Result<Relation> relation_to(LocalServer& server, const Settings& settings, const PrimaryAddress& primary,
                             Deadline deadline) {
  // The primary is asked last: if replication runs, this server may get new transactions at any moment.
  const auto variables = server.variables(deadline);
  if (!variables) return variables.error();
  const auto peer = ask_peer(settings, primary, deadline);
  if (!peer) return peer.error();
  const GtidList history = variables->history();
  const auto is_common = [&](const Gtid& gtid) {
    return std::ranges::any_of(peer->state.list, [&](const Gtid& theirs) {
      return theirs.domain == gtid.domain && theirs.server == gtid.server;
    });
  };
  if (history.empty()) return Relation::subset;  // an empty history is part of any other
  if (std::ranges::none_of(history, is_common)) return Relation::unrelated;
  const bool whole =
      std::ranges::all_of(history, [&](const Gtid& own) { return has_transaction(peer->state.list, own); });
  return whole ? Relation::subset : Relation::ahead;
}

Result<void> Rejoin::run_all(LocalServer& server, std::initializer_list<std::string> statements, Deadline deadline) {
  for (const std::string& statement : statements) {
    at_.place.between_steps();
    if (auto done = server.run(statement, deadline); !done) return done;
  }
  at_.place.between_steps();
  return {};
}

Result<void> Rejoin::complete_alone(Deadline deadline) {
  if (!RejoinMark(settings_).may_be_set()) return {};
  auto server = LocalServer::connect(settings_, deadline);
  if (!server) return server.error();
  const auto set = set_positions(*server, deadline);
  return set ? Result<void>() : set.error();
}

Result<RejoinOutcome> Rejoin::run(const PrimaryAddress& primary, Deadline deadline) {
  auto server = LocalServer::connect(settings_, deadline.within(settings_.sql_timeout));
  if (!server) return server.error();
  const auto variables = server->variables(deadline.within(settings_.sql_timeout));
  if (!variables) return variables.error();
  if (!variables->read_only)
    return Error{Errc::not_connected, "this server is writable, so it may be a primary and is not made a replica"};
  SessionGuard guard(settings_, log_, "the rejoin");
  const BlockerKiller precedence(*server, settings_, guard, rejoin_grace);
  // A killed rejoin process may have left a session in the server, which must end first. Any account can take this
  // lock, and is then ended, too.
  const auto alone = server->ask(fmt::format("SELECT GET_LOCK('{}', 60)", rejoin_lock), deadline);
  if (!alone) return alone.error();
  if (alone->value() != "1") return Error{Errc::timeout, "another session is already rolling back transactions"};
  const auto undone = has_undone(*server, deadline);
  if (!undone) return undone.error();
  if (!*undone) {
    // Nothing new must arrive after the primary was asked, because it would count as errant.
    if (const auto gone = server->stop_receiver(deadline); !gone) return gone.error();
    if (const auto stopped = server->run("STOP SLAVE", deadline); !stopped) return stopped.error();
    const auto peer = ask_primary(settings_, primary, deadline);
    if (!peer) return peer.error();
    const auto rolled_back = roll_back_errant(*server, primary, *peer, deadline);
    if (!rolled_back) return rolled_back;
    if (!rolled_back->needs_copy.empty()) {
      const auto gone = RejoinMark(settings_).remove();  // nothing was changed
      return gone ? rolled_back : gone.error();
    }
  }
  if (const auto set = set_positions(*server, deadline); !set || !set->needs_copy.empty()) return set;
  return ready_if(RejoinMark(settings_).remove());
}

Result<RejoinOutcome> Rejoin::roll_back_errant(LocalServer& server, const PrimaryAddress& primary,
                                               const PeerHistory& peer, Deadline deadline) {
  const auto before = written_when_quiet(server, deadline);
  if (!before) return before.error();
  const auto logs = map_binary_logs(server, settings_, deadline);
  if (!logs) return logs.error();
  const auto errant = find_errant(logs->files, peer.state.list);
  if (!errant && errant.error().code != Errc::io) return RejoinOutcome{errant.error().what};
  if (!errant) return errant.error();
  if (!errant->begin) {
    const auto lost =
        std::ranges::find_if(*before, [&](const Gtid& own) { return !has_transaction(peer.state.list, own); });
    if (lost == before->end()) {
      const auto own = server.variables(deadline);
      if (!own) return own.error();
      const auto foreign = diverged(own->position(), peer.state);
      return RejoinOutcome{foreign ? fmt::format("its position has transaction {}, which is in no binary log", *foreign)
                                   : ""};
    }
    // A full disk or a crash can cut off the log's last transaction although the server has carried it out.
    return RejoinOutcome{
        fmt::format("the primary {} never had transaction {}, and it cannot be rolled back, "
                    "because the binary log lacks it",
                    primary.host, to_string(*lost))};
  }
  const Undone undone{.state = state_up_to(errant->base, peer.written.list), .seen = with_tail(*before, *errant)};
  if (errant->is_only_maintenance()) {
    const ErrantTransaction& first = errant->transactions.front();
    if (first.tables.empty() && !first.sql.empty())
      log_.warning("session {} ran '{}' on this replica: removing it from the binary log, because it changed no data",
                   first.thread, first.sql.back());
    if (const auto marked = RejoinMark(settings_).set(); !marked) return marked.error();
    return apply_undo(server, {}, undone, deadline);
  }
  if (!errant->obstacle.empty()) return RejoinOutcome{errant->obstacle};
  if (size_of(*errant, logs->files) > tail_bytes_max)
    return RejoinOutcome{fmt::format("it has {} MiB of errant transactions, which is too much to roll back",
                                     size_of(*errant, logs->files) >> 20)};
  const auto obstacle = obstacle_in_schema(server, *errant, deadline);
  if (!obstacle) return obstacle.error();
  if (!obstacle->empty()) return RejoinOutcome{*obstacle};
  if (const auto noted = note_read_only_id(server, settings_, deadline); !noted) return noted.error();
  const ErrantToArchive tail{.settings = settings_, .errant = *errant, .files = logs->files, .primary = primary.host};
  const auto name = RejoinMark(settings_).set_once(archive_name_of(at_.place, tail));
  if (!name) return name.error();
  at_.notify(fmt::format("saving {} transactions that the primary {} does not have", errant->transactions.size(),
                         primary.host));
  const auto folder = archive_errant(at_.place, *name, tail, deadline);
  if (!folder && folder.error().code == errc::diverged) return RejoinOutcome{folder.error().what};
  if (!folder) return folder.error();
  at_.notify(
      fmt::format("rolling back {} transactions; they are archived in {}", errant->transactions.size(), *folder));
  if (const auto done = apply_undo(server, *folder + "/undo.sql", undone, deadline); !done || !done->needs_copy.empty())
    return done;
  log_.notice("rolled back {} transactions that the primary {} does not have; they are archived in {}",
              errant->transactions.size(), primary.host, *folder);
  return RejoinOutcome{};
}

/// Finds obstacles that the log does not show: rows that the server changed because of foreign keys, engines that
/// cannot roll back, and columns that are neither logged nor generated.
Result<std::string> Rejoin::obstacle_in_schema(LocalServer& server, const ErrantTransactions& errant,
                                               Deadline deadline) {
  for (const auto& [schema, table] : errant.tables()) {
    const std::string where =
        fmt::format("TABLE_SCHEMA = {} AND TABLE_NAME = {}", server.quoted(schema), server.quoted(table));
    const auto kind = server.ask(
        "SELECT ENGINE AS engine, TABLE_TYPE AS type FROM information_schema.TABLES WHERE " + where, deadline);
    if (!kind) return kind.error();
    const std::string name = fmt::format("{}.{}", schema, table);
    if (kind->rows.empty()) return fmt::format("the table {}, which it changes, does not exist here", name);
    if (kind->text(0, "engine") != "InnoDB")
      return fmt::format("the table {} uses the engine {}, whose changes cannot be rolled back together", name,
                         kind->text(0, "engine"));
    if (kind->text(0, "type") != "BASE TABLE")
      return fmt::format("{} is a {}, whose changes cannot be rolled back", name, lower(kind->text(0, "type")));
    if (const auto unlogged = errant.unlogged_columns.find({schema, table});
        unlogged != errant.unlogged_columns.end()) {
      const auto column = stored_column_among(unlogged->second, server, where, deadline);
      if (!column) return column;
      if (!column->empty())
        return fmt::format("the column {} of {} was not logged (binlog_row_image is not FULL)", *column, name);
    }
    const auto cascades = server.ask(
        fmt::format(
            "SELECT CONCAT(CONSTRAINT_SCHEMA, '.', TABLE_NAME) FROM information_schema.REFERENTIAL_CONSTRAINTS "
            "WHERE UNIQUE_CONSTRAINT_SCHEMA = {} AND REFERENCED_TABLE_NAME = {} AND (DELETE_RULE IN ('CASCADE', "
            "'SET NULL', 'SET DEFAULT') OR UPDATE_RULE IN ('CASCADE', 'SET NULL', 'SET DEFAULT'))",
            server.quoted(schema), server.quoted(table)),
        deadline);
    if (!cascades) return cascades.error();
    if (!cascades->rows.empty())
      return fmt::format("changes of {} also changed rows of {} (foreign key), which the logs do not show", name,
                         cascades->value());
  }
  return std::string{};
}

/// Undoes the tail in one transaction, which also inserts the row that says so and holds the positions to be set.
/// Without a file, there is nothing to undo.
Result<RejoinOutcome> Rejoin::apply_undo(LocalServer& server, const std::string& file, const Undone& undone,
                                         Deadline deadline) {
  if (auto ready = run_all(
          server,
          {"SET SESSION sql_log_bin=0", "CREATE DATABASE IF NOT EXISTS systole", "DROP TABLE IF EXISTS systole.rejoin",
           "CREATE TABLE systole.rejoin (id INT PRIMARY KEY, state MEDIUMTEXT NOT NULL) ENGINE=InnoDB",
           "START TRANSACTION"},
          deadline);
      !ready)
    return ready.error();
  const auto packet = server.ask("SELECT @@max_allowed_packet", deadline);
  if (!packet) return packet.error();
  const auto packet_bytes = parse_int<std::size_t>(packet->value());
  if (!packet_bytes) return Error{Errc::io, fmt::format("max_allowed_packet is '{}'", packet->value())};
  std::ifstream text(file);
  std::size_t statements = 0;
  while (!file.empty()) {
    const auto statement = next_undo_statement(text);
    if (!text.is_open() || text.bad()) return Error{Errc::io, fmt::format("cannot read '{}'", file)};
    if (!statement) return RejoinOutcome{statement.error().what};
    if (!*statement) break;
    // The server would only close the connection.
    if ((*statement)->size() + 1 >= *packet_bytes)
      return RejoinOutcome{"the rollback of one of its statements is larger than max_allowed_packet"};
    if (const auto done = server.ask(**statement, deadline); !done) {
      const std::string why = fmt::format("its changes could not be rolled back: {}", done.error().what);
      if (is_irreversible(done.error())) return RejoinOutcome{why};
      return Error{done.error().code, why};
    }
    ++statements;
    at_.place.between_steps();
  }
  if (!file.empty() && statements < 2) return RejoinOutcome{fmt::format("'{}' rolls nothing back", file)};
  return ready_if(run_all(server,
                          {fmt::format("INSERT INTO systole.rejoin VALUES (1, {})",
                                       server.quoted(to_string(undone.state) + " " + to_string(undone.seen))),
                           "COMMIT"},
                          deadline));
}

/// Can be repeated: while the row exists, the database matches this position. RESET MASTER deletes the history of who
/// wrote what. So commits are blocked between the last check and the new state, and it is an error if anybody has
/// written since the tail was read: the changes would be in the tables, but in no log.
Result<RejoinOutcome> Rejoin::set_positions(LocalServer& server, Deadline deadline) {
  const auto undone = has_undone(server, deadline);
  if (!undone) return undone.error();
  if (!*undone) return RejoinOutcome{};  // there was no tail
  // The archive is now the only copy of the tail. The mark may outlast the row, and must not name it for another one.
  if (const auto released = RejoinMark(settings_).set(); !released) return released.error();
  const auto text = server.ask("SELECT state FROM systole.rejoin", deadline);
  if (!text) return text.error();
  const std::string row = text->value();
  const std::size_t blank = std::min(row.find(' '), row.size());
  const auto state = parse_gtids(row.substr(0, blank)), seen = parse_gtids(row.substr(blank));
  if (!state || !seen)
    return RejoinOutcome{fmt::format("systole.rejoin contains '{}', which is not a valid state", row)};
  at_.notify("setting positions");
  if (auto still = run_all(
          server, {"SET SESSION sql_log_bin=0", "STOP SLAVE", "BACKUP STAGE START", "BACKUP STAGE BLOCK_COMMIT"},
          deadline);
      !still)
    return still.error();
  const auto now = written(server, deadline);
  if (!now) return now.error();
  if (!now->empty() && *now != sorted(*state) && *now != *seen) {
    const auto harmless = logged_only_maintenance(server, settings_, *seen, deadline);
    if (!harmless) return harmless.error();
    if (!*harmless) return RejoinOutcome{"a client wrote to it while its errant transactions were rolled back"};
  }
  return ready_if(run_all(
      server,
      {"RESET MASTER", fmt::format("SET GLOBAL gtid_binlog_state={}", server.quoted(to_string(*state))),
       "BACKUP STAGE END", fmt::format("SET GLOBAL gtid_slave_pos={}", server.quoted(to_string(position_of(*state)))),
       "DROP TABLE systole.rejoin"},
      deadline));
}

}  // namespace systole::mysql
