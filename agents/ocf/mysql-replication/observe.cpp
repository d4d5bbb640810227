// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/ocf/mysql-replication/observe.hpp"

#include <fmt/format.h>
#include <time.h>

#include "agents/mysql/server/server.hpp"
#include "agents/mysql/sql/process_list.hpp"
#include "common/base/text.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql_replication {
namespace {

using mysql::IoThread;
using mysql::Phrase;

constexpr std::int64_t peer_is_old_ms = 60'000;
constexpr Duration peer_timeout = 2s;
constexpr int clock_questions = 5;

std::string columns_for(const mysql::Dialect& dialect) {
  // This includes our own sessions, which continue to hang in the server after we have given them up.
  return fmt::format(
      "list.full, list.hung FROM (SELECT SUM(STATE LIKE '{}%') AS full, SUM(INFO = '{}' AND {}) AS hung FROM {}) AS "
      "list",
      dialect[Phrase::waits_for_space], dialect[Phrase::show_connections], dialect[Phrase::above_a_second],
      mysql::process_list);
}

bool has_applied_all(const Facts& facts, const mysql::Dialect& dialect) {
  const Channel& channel = *facts.replication;
  if (channel.by_gtid && (dialect.traits().has_gtid_sets || !channel.received.empty()))
    return contains(facts.variables->position(), channel.all_received());
  return channel.applied_to == channel.received_to;
}

/// There is no heartbeat if the table does not exist or must not be read.
void ask_heartbeat(mysql::LocalServer& server, const Settings& settings, Facts& facts, Deadline deadline) {
  const auto answer = server.ask(fmt::format("SELECT ts FROM {} ORDER BY server_id = {} DESC, ts DESC LIMIT 1",
                                             settings.heartbeat_table, facts.replication->primary_id),
                                 deadline);
  facts.wall_us = wall_us();
  if (answer) facts.beat_us = parse_int<std::int64_t>(answer->value());
}

/// Returns whether to ask the primary now: at long intervals, or each time while its answer matters.
bool wants_peer(const Facts& facts, const Memory& memory, const Settings& settings, std::int64_t now_ms) {
  if (!settings.has_account || !facts.replication->name.empty()) return false;
  // A writable server with stopped replication was either promoted, or is a replica that was made writable. It
  // is the latter if the other server is writable, too.
  const bool doubtful_role =
      !facts.variables->read_only && facts.replication->io == IoThread::stopped && !facts.replication->sql_running;
  if (facts.replication->io != IoThread::running && !doubtful_role) return false;
  if (facts.variables->read_only && !memory.errant.empty()) return true;
  // Ask again: the last answer may be a minute old, and this server may just have been promoted.
  if (doubtful_role && memory.other_writes && memory.reported_writable != "1") return true;
  if (memory.asked_peer_ms < 0 || now_ms - memory.asked_peer_ms >= peer_is_old_ms) return true;
  // If the heartbeat is old or missing although everything received is applied, perhaps it is not written.
  if (!settings.heartbeat || !facts.all_applied) return false;
  return !facts.beat_us || (facts.wall_us + memory.offset_us - *facts.beat_us) / 1000 > to_ms(settings.max_lag);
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
Result<Peer> ask_primary(const Settings& settings, const Facts& facts, const mysql::Dialect& dialect,
                         Deadline deadline) {
  const Channel& channel = *facts.replication;
  const sql::Endpoint endpoint{.socket = {},
                               .host = channel.host,
                               .port = channel.port,
                               .tls = settings.server.tls,
                               .product = dialect.product()};
  auto connection = sql::Connection::open(endpoint, settings.server.replication, deadline);
  if (!connection) return connection.error();
  Peer peer;
  if (const auto compared = compare_clocks(*connection, peer, deadline); !compared) return compared.error();
  auto asked = mysql::ask_history(*connection, dialect, deadline);
  if (asked && diverged(facts.variables->position(), asked->state)) {
    // Ask again: semi-synchronous replication sends a transaction just before the primary counts it as its own.
    pause_for(200ms, deadline.at());
    asked = mysql::ask_history(*connection, dialect, deadline);
  }
  if (!asked) return asked.error();
  peer.writable = asked->writable;
  peer.position = asked->position;
  peer.errant = diverged(facts.variables->position(), asked->state).value_or("");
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
  const Deadline bound = deadline.within(settings.server.sql_timeout);
  auto server = mysql::LocalServer::connect(settings.server, bound);
  if (!server) return {{.failure = server.error()}};
  const mysql::Dialect& dialect = server->dialect();
  const auto status = [&](std::string_view pattern) {
    return ask_status(server->connection(), dialect, pattern, bound);
  };
  const auto acks = settings.semi_sync_expected ? status(acknowledgement_status(dialect)) : sql::Table{};
  if (!acks) return {{.failure = acks.error()}};
  const auto galera = settings.type == ClusterType::galera ? status("wsrep%") : sql::Table{};
  if (!galera) return {{.failure = galera.error()}};
  const bool replicates = settings.type == ClusterType::replication;
  // While an earlier query of the replication status hangs, a new one would, too.
  const auto may_ask = [&](const mysql::Sample& so_far) {
    return replicates && so_far.number("hung").value_or(0) == 0;
  };
  Facts facts{server->sample(bound, {.columns = columns_for(dialect), .reads_replication = may_ask})};
  // Without SLAVE MONITOR, nothing is known about replication.
  if (facts.failure && facts.failure->code == Errc::permission) return {{.failure = facts.failure}};
  if (replicates && !facts.failure && !facts.replication_known)
    facts.failure =
        Error{Errc::timeout, fmt::format("an earlier {} has no answer yet", dialect[Phrase::show_connections])};
  facts.waits_for_space = facts.number("full").value_or(0) > 0;
  if (settings.semi_sync_expected) facts.acknowledges = acks->value() == "ON";
  facts.synced = galera->text(0, "wsrep_local_state") == "4" && galera->text(0, "wsrep_ready") == "ON";
  if (!facts.replication) return facts;

  facts.all_applied = has_applied_all(facts, dialect);
  if (settings.heartbeat) ask_heartbeat(*server, settings, facts, bound);
  if (const std::int64_t now = boot_ms(); wants_peer(facts, memory, settings, now)) {
    auto peer = ask_primary(settings, facts, dialect, deadline.within(peer_timeout));
    if (peer) facts.peer = std::move(*peer);
    note_question(memory, peer ? std::nullopt : std::optional(peer.error().code), settings, now);
  }
  return facts;
}

}  // namespace systole::mysql_replication
