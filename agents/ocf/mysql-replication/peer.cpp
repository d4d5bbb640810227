// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/ocf/mysql-replication/peer.hpp"

#include <fmt/format.h>

#include "agents/kit/attributes.hpp"
#include "agents/mysql/record/shared_record.hpp"
#include "agents/mysql/replication/replication.hpp"
#include "agents/ocf/mysql-replication/observe.hpp"
#include "common/base/text.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql_replication {

namespace {

using mysql::GtidList;

constexpr int clock_questions = 5;
constexpr Duration partner_timeout = 1s;

/// Reads the primary's history, and sets `errant` to what the primary lacks.
Result<void> ask_history(sql::Connection& connection, const Facts& facts, Peer& peer, Deadline deadline) {
  const auto answer = connection.query(
      facts.on_mysql ? "SELECT @@global.gtid_executed AS executed, @@global.read_only AS read_only"
                     : "SELECT @@global.gtid_binlog_state AS state, @@global.gtid_slave_pos AS slave_pos, "
                       "@@global.gtid_binlog_pos AS pos, @@global.read_only AS read_only",
      deadline);
  if (!answer) return answer.error();
  peer.writable = answer->text(0, "read_only") == "0";
  if (facts.on_mysql) {
    const auto executed = mysql::GtidSet::parse(answer->text(0, "executed"));
    if (!executed) return Error{Errc::invalid, "the primary's gtid_executed is not a valid set of GTIDs"};
    peer.executed = *executed;
    peer.errant = to_string(facts.applied_set.without(peer.executed));
    return {};
  }
  const auto lists = mysql::gtid_lists_in(*answer, {"state", "slave_pos", "pos"});
  if (!lists) return lists.error();
  const auto& [logged, replicated, position] = *lists;
  peer.position = mysql::merged(replicated, position);
  GtidList state = logged;
  for (const mysql::Gtid& gtid : replicated) state.push_back(gtid);
  const auto errant = mysql::diverged(facts.applied, state);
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

}  // namespace

Result<Peer> ask_primary(const Settings& settings, const Facts& facts, Deadline deadline) {
  const Channel& channel = *facts.channel;
  const sql::Endpoint endpoint{
      .socket = {}, .host = channel.host, .port = channel.port, .tls = settings.server.tls, .is_mysql = facts.on_mysql};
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

bool lag_is_doubtful(const Facts& facts, const Memory& memory, std::int64_t max_lag_ms) {
  if (!facts.channel->all_applied) return false;
  return !facts.beat_us || (facts.wall_us + memory.offset_us - *facts.beat_us) / 1000 > max_lag_ms;
}

std::string find_partner(const Settings& settings, const Environment& env, Deadline deadline, Log& log) {
  std::vector<std::string> asked = settings.partners;
  if (!settings.primary_from.empty()) {
    const auto published = agents::Attributes(env).property(mysql::primary_property(settings.primary_from),
                                                            std::string(mysql::replication_properties), deadline.at());
    // The shell agent appends |file|position.
    if (published && !published->empty()) asked.push_back(published->substr(0, published->find('|')));
  }
  std::string found;
  for (const std::string& host : asked) {
    if (host == found) continue;
    const auto peer = mysql::ask_peer(settings.server, {.host = host, .port = settings.server.replication_port},
                                      deadline.within(partner_timeout));
    if (!peer || !peer->writable) continue;
    if (!found.empty()) {
      log.error("both {} and {} are writable, so this server follows neither until one of them is read-only", found,
                host);
      return {};
    }
    found = host;
  }
  return found;
}

}  // namespace systole::mysql_replication
