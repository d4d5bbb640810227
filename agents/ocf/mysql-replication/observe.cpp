// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/ocf/mysql-replication/observe.hpp"

#include <fmt/format.h>
#include <time.h>

#include "agents/mysql/server/server.hpp"
#include "common/base/text.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql_replication {
namespace {

using mysql::GtidList;
using mysql::IoThread;
using mysql::Phrase;

constexpr std::int64_t peer_is_old_ms = 60'000;
constexpr Duration peer_timeout = 2s;
constexpr int clock_questions = 5;

Contact contact_of(const Error& error) {
  if (error.code == Errc::not_connected) return Contact::down;
  if (error.code == sql::no_free_connection) return Contact::overloaded;
  return error.code == Errc::permission || error.code == Errc::not_found || error.code == Errc::invalid
             ? Contact::refused
             : Contact::hung;
}

std::string statement_for(const Settings& settings, const mysql::Dialect& dialect) {
  const std::string status =
      fmt::format("(SELECT VARIABLE_VALUE FROM {} WHERE VARIABLE_NAME", dialect[Phrase::global_status]);
  std::string text = "SELECT list.full, list.hung, " + mysql::variable_columns(dialect);
  if (settings.semi_sync_expected)
    text += fmt::format(", {} = 'R{}_status') AS acks", status, dialect[Phrase::semi_sync_replica].substr(1));
  if (settings.type == ClusterType::galera)
    text += fmt::format(", {0} = 'wsrep_local_state') AS galera, {0} = 'wsrep_ready') AS ready", status);
  // This includes our own sessions, which continue to hang in the server after we have given them up.
  return text + fmt::format(
                    " FROM (SELECT SUM(STATE LIKE '{}%') AS full, SUM(INFO = '{}' AND {}) AS hung FROM "
                    "information_schema.PROCESSLIST) AS list",
                    dialect[Phrase::waits_for_space], dialect[Phrase::show_connections],
                    dialect[Phrase::above_a_second]);
}

Result<void> ask_variables(mysql::LocalServer& server, const Settings& settings, Facts& facts, Deadline deadline) {
  const auto answer = server.ask(statement_for(settings, server.dialect()), deadline);
  if (!answer) return answer.error();
  auto variables = mysql::variables_in(*answer);
  if (!variables) return Error{Errc::io, variables.error().what};
  facts.variables = std::move(*variables);
  facts.product = server.dialect().product();
  const auto some = [&](std::string_view column) {
    return parse_int<unsigned>(answer->text(0, column)).value_or(0) > 0;
  };
  facts.waits_for_space = some("full");
  facts.status_hangs = some("hung");
  if (settings.semi_sync_expected) facts.acknowledges = answer->text(0, "acks") == "ON";
  facts.synced = answer->text(0, "galera") == "4" && answer->text(0, "ready") == "ON";
  return {};
}

bool has_applied_all(const Facts& facts, const Channel& channel) {
  if (channel.by_gtid && traits_of(facts.product).has_gtid_sets)
    return facts.variables.executed.contains(channel.received_set);
  if (channel.by_gtid && !channel.received.empty()) return mysql::contains(facts.variables.applied(), channel.received);
  return channel.applied_to == channel.received_to;
}

/// There is no heartbeat if the table does not exist or must not be read.
void ask_heartbeat(mysql::LocalServer& server, const Settings& settings, Facts& facts, Deadline deadline) {
  const auto answer = server.ask(fmt::format("SELECT ts FROM {} ORDER BY server_id = {} DESC, ts DESC LIMIT 1",
                                             settings.heartbeat_table, facts.channel->primary_id),
                                 deadline);
  facts.wall_us = wall_us();
  if (answer) facts.beat_us = parse_int<std::int64_t>(answer->value());
}

/// Returns whether to ask the primary now: at long intervals, or each time while its answer matters.
bool wants_peer(const Facts& facts, const Memory& memory, const Settings& settings, std::int64_t now_ms) {
  if (!settings.has_account || !facts.channel || !facts.channel->name.empty()) return false;
  // A writable server with stopped replication was either promoted, or is a replica that was made writable. It
  // is the latter if the other server is writable, too.
  const bool doubtful_role =
      !facts.variables.read_only && facts.channel->io == IoThread::stopped && !facts.channel->sql_running;
  if (facts.channel->io != IoThread::running && !doubtful_role) return false;
  if (facts.variables.read_only && !memory.errant.empty()) return true;
  // Ask again: the last answer may be a minute old, and this server may just have been promoted.
  if (doubtful_role && memory.other_writes && memory.reported_writable != "1") return true;
  if (memory.asked_peer_ms < 0 || now_ms - memory.asked_peer_ms >= peer_is_old_ms) return true;
  // If the heartbeat is old or missing although everything received is applied, perhaps it is not written.
  if (!settings.heartbeat || !facts.all_applied) return false;
  return !facts.beat_us || (facts.wall_us + memory.offset_us - *facts.beat_us) / 1000 > to_ms(settings.max_lag);
}

/// Reads the primary's history, and sets `errant` to what the primary lacks.
Result<void> ask_history(sql::Connection& connection, const Facts& facts, Peer& peer, Deadline deadline) {
  const auto answer =
      connection.query(traits_of(facts.product).has_gtid_sets
                           ? "SELECT @@global.gtid_executed AS executed, @@global.read_only AS read_only"
                           : "SELECT @@global.gtid_binlog_state AS state, @@global.gtid_slave_pos AS slave_pos, "
                             "@@global.gtid_binlog_pos AS pos, @@global.read_only AS read_only",
                       deadline);
  if (!answer) return answer.error();
  peer.writable = answer->text(0, "read_only") == "0";
  if (traits_of(facts.product).has_gtid_sets) {
    const auto executed = mysql::GtidSet::parse(answer->text(0, "executed"));
    if (!executed) return Error{Errc::invalid, "the primary's gtid_executed is not a valid set of GTIDs"};
    peer.executed = *executed;
    peer.errant = to_string(facts.variables.executed.without(peer.executed));
    return {};
  }
  const auto lists = mysql::gtid_lists_in(*answer, {"state", "slave_pos", "pos"});
  if (!lists) return lists.error();
  const auto& [logged, replicated, position] = *lists;
  peer.position = mysql::merged(replicated, position);
  GtidList state = logged;
  for (const mysql::Gtid& gtid : replicated) state.push_back(gtid);
  const auto errant = mysql::diverged(facts.variables.applied(), state);
  peer.errant = errant ? mysql::to_string(*errant) : "";
  return {};
}

/// Uses UTC, because one hour of local time occurs twice a year.
Result<void> compare_clocks(sql::Connection& connection, Peer& peer, Deadline deadline) {
  if (const auto set = connection.query("SET time_zone='+00:00'", deadline); !set) return set.error();
  peer.round_trip_us = -1;
  for (int i = 0; i < clock_questions; ++i) {
    const std::int64_t before = wall_us();
    const auto answer = connection.query("SELECT CAST(UNIX_TIMESTAMP(NOW(6)) * 1000000 AS UNSIGNED)", deadline);
    const std::int64_t after = wall_us();
    if (!answer) return answer.error();
    const auto theirs = parse_int<std::int64_t>(answer->value());
    if (!theirs) return Error{Errc::invalid, fmt::format("the primary's time is not a number: '{}'", answer->value())};
    if (peer.round_trip_us >= 0 && after - before >= peer.round_trip_us) continue;
    peer.round_trip_us = after - before;
    peer.offset_us = *theirs - (before + after) / 2;
  }
  return {};
}

/// Asks the primary, as replication_user, for its history and the offset of its clock. The clocks are compared several
/// times; the answer with the shortest round trip counts, and is accurate to half of it.
Result<Peer> ask_primary(const Settings& settings, const Facts& facts, Deadline deadline) {
  const Channel& channel = *facts.channel;
  const sql::Endpoint endpoint{
      .socket = {}, .host = channel.host, .port = channel.port, .tls = settings.server.tls, .product = facts.product};
  auto connection = sql::Connection::open(endpoint, settings.server.replication, deadline);
  if (!connection) return connection.error();
  Peer peer;
  if (const auto compared = compare_clocks(*connection, peer, deadline); !compared) return compared.error();
  auto asked = ask_history(*connection, facts, peer, deadline);
  if (asked && !peer.errant.empty()) {
    // Ask again: semi-synchronous replication sends a transaction just before the primary counts it as its own.
    pause_for(200ms, deadline.at());
    asked = ask_history(*connection, facts, peer, deadline);
  }
  if (!asked) return asked.error();
  return peer;
}

}  // namespace

std::int64_t wall_us() {
  timespec at{};
  ::clock_gettime(CLOCK_REALTIME, &at);
  return std::int64_t{at.tv_sec} * 1'000'000 + at.tv_nsec / 1000;
}

std::int64_t boot_ms() {
  return to_ms(boot_time().time_since_epoch());
}

Facts observe(const Settings& settings, Memory& memory, Deadline deadline) {
  Facts facts;
  const Deadline bound = deadline.within(settings.server.sql_timeout);
  auto server = mysql::LocalServer::connect(settings.server, bound);
  const auto silent = [&](const Error& error) {
    facts.contact = contact_of(error);
    facts.silence = error.what;
  };
  if (!server) {
    silent(server.error());
    return facts;
  }
  if (const auto asked = ask_variables(*server, settings, facts, bound); !asked) {
    silent(asked.error());
    return facts;
  }
  facts.contact = Contact::answers;
  if (settings.type == ClusterType::replication) {
    const std::string question(server->dialect()[Phrase::show_connections]);
    const auto answer = facts.status_hangs
                            ? Error{Errc::timeout, fmt::format("an earlier {} has no answer yet", question)}
                            : server->ask(question, bound);
    const auto status = answer ? server->replication(*answer) : answer.error();
    facts.status_known = status.has_value();
    if (!status && status.error().code == Errc::permission) {
      silent(status.error());  // without SLAVE MONITOR, nothing is known about replication
      return facts;
    }
    if (!status) {
      facts.silence = status.error().what;
      if (status.error().code == Errc::timeout || status.error().code == Errc::io) return facts;
    } else {
      facts.channel = *status;
      facts.all_applied = facts.channel && has_applied_all(facts, *facts.channel);
    }
    if (settings.heartbeat && facts.channel) ask_heartbeat(*server, settings, facts, bound);
    if (const std::int64_t now = boot_ms(); wants_peer(facts, memory, settings, now)) {
      memory.asked_peer_ms = now;
      memory.other_writes = false;
      if (auto peer = ask_primary(settings, facts, deadline.within(peer_timeout))) facts.peer = std::move(*peer);
    }
  }
  return facts;
}

}  // namespace systole::mysql_replication
