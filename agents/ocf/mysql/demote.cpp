// SPDX-License-Identifier: GPL-2.0-or-later
// The operation demote, and its preflight check. A demotion stops writes, disconnects the clients, and waits until the
// replicas have the last transaction, so that a switchover loses nothing. Each step has a time limit, because a dead
// replica or a long statement must not delay the cluster.
#include <fmt/format.h>
#include <signal.h>

#include <set>

#include <cstdlib>
#include "agents/mysql/replication/events.hpp"
#include "agents/ocf/mysql/helper.hpp"
#include "agents/ocf/mysql/mysql_agent.hpp"
#include "common/base/text.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql {

using agents::Call;

namespace {

constexpr Duration standstill_max = 500ms;
constexpr int long_transaction_s = 3;
constexpr Duration apply_timeout = 3s;

/// Waits until each replica says that it has applied `last`. The replicas themselves are asked, as replication_user:
/// what was sent may not have arrived, and a semi-synchronous acknowledgement comes from one replica only. Returns the
/// replicas that did not confirm it, with the reason. With a primary record, the in-sync replica has every acknowledged
/// write. So a replica that makes no progress is not waited for, because a server with a full disk sends nothing more.
std::string wait_for_replicas(const std::set<std::string>& hosts, const Settings& settings, const GtidList& last,
                              Deadline deadline) {
  std::string unsure;
  for (const std::string& host : hosts) {
    GtidList reached;
    Deadline further = deadline;
    for (;;) {
      const auto peer =
          ask_peer(settings, PrimaryAddress{.host = host, .port = settings.peer_port()}, deadline.within(1s));
      if (peer && contains(peer->position, last)) break;
      if (peer && settings.keeps_record() && peer->position != reached) {
        reached = peer->position;
        further = deadline.within(standstill_max);
      }
      const bool wait_on = (peer || peer.error().code == sql::no_free_connection) && !further.over();
      if (wait_on && pause_for(5ms, deadline.at())) continue;
      unsure +=
          fmt::format("{}{}: {}", unsure.empty() ? "" : "; ", host,
                      peer ? fmt::format("{} transactions behind", missing(peer->position, last)) : peer.error().what);
      break;
    }
  }
  return unsure;
}

/// Does the same if replication does not use MariaDB's GTIDs.
std::string wait_for_replicas_plain(Server& server, const std::set<std::string>& hosts, const Settings& settings,
                                    PositionKind track, Cluster& cluster, Deadline deadline) {
  std::string unsure;
  const auto facts = cluster.cluster_facts();
  if (!facts) return facts.error().what;
  for (const std::string& host : hosts) {
    for (;;) {
      const PrimaryAddress peer{.host = host, .port = settings.peer_port()};
      const auto behind = backlog_of(server, settings, track, *facts, peer, Deadline::in(settings.sql_timeout));
      if (behind && behind->empty()) break;
      const bool wait_on = behind || behind.error().code == sql::no_free_connection;
      if (wait_on && pause_for(20ms, deadline.at())) continue;
      unsure += fmt::format("{}{}: {}", unsure.empty() ? "" : "; ", host, behind ? *behind : behind.error().what);
      break;
    }
  }
  return unsure;
}

/// Makes the server read-only. If a commit waits for a lost replica, any result that its client gets could be wrong.
/// With a primary record, the server is killed then, and its next start decides about the commit.
OcfCode close_for_writers(Server& server, const ServerProcess& process, const Settings& settings, Call& call,
                          Deadline deadline) {
  const Duration wait = settings.keeps_record() ? settings.ack_timeout
                                                : Duration(std::chrono::milliseconds(settings.semi_sync_timeout_ms));
  const Duration spare = settings.keeps_record() ? deadline.left() : wait + 200ms;
  const Deadline bound = settings.keeps_record() ? deadline.within(wait + 1s) : deadline.within(deadline.left() / 2);
  const auto closed = server.make_read_only(settings, bound, spare);
  if (closed) return OcfCode::ok;
  if (!settings.keeps_record() || closed.error().code != Errc::timeout)
    return call.fail(OcfCode::error, "the server could not be made read-only: {}", closed.error().what);
  if (const auto killed = process.signal(SIGKILL); !killed) return call.explain(OcfCode::error, killed.error().what);
  return call.fail(OcfCode::error,
                   "commits are waiting for a replica that does not answer: the server was killed, so that none of "
                   "them is acknowledged");
}

/// Turns the event scheduler off, and saves a setting by hand that no monitor has seen yet.
void hand_over_scheduler(Server& server, Call& call, Cluster& cluster, bool runs, Deadline deadline) {
  if (cluster.memo().events == (runs ? "off" : "on"))
    if (const auto kept = cluster.keep_events(runs); !kept)
      call.log().warning("cannot save whether scheduled events should run: {}", kept.error().what);
  cluster.remember([](Memo& memo) { memo.events.clear(); });
  if (!runs) return;
  if (const auto off = stop_events(server, deadline); !off)
    call.log().warning("the event scheduler stays on: {}", off.error().what);
}

/// Returns the addresses of the other live instances as the cluster knows them, or of all connected replicas if the
/// resource gets no notifications.
std::set<std::string> find_replicas(Server& server, const Call& call, Cluster& cluster, Deadline deadline) {
  std::set<std::string> hosts;
  for (const std::string& node : cluster.live_others()) hosts.insert(cluster.address_of(node));
  if (!hosts.empty() || call.meta().has_notify()) return hosts;
  const auto threads =
      server.ask("SELECT HOST FROM information_schema.PROCESSLIST WHERE COMMAND LIKE 'Binlog Dump%'", deadline);
  if (!threads) return hosts;
  for (std::size_t row = 0; row < threads->rows.size(); ++row) {
    const std::string host = threads->text(row, "HOST");
    hosts.insert(host.substr(0, host.rfind(':')));
  }
  return hosts;
}

std::set<std::string> replica_hosts(Server& server, Call& call, Cluster& cluster, Deadline deadline) {
  std::set<std::string> hosts = find_replicas(server, call, cluster, deadline);
  cluster.learn_missing_tls(hosts);  // they are asked next
  return hosts;
}

/// Warns of long transactions, because a demotion ends all client connections. Returns "" if there are none.
std::string long_transactions(Server& server, Deadline deadline) {
  const auto found =
      server.ask(fmt::format("SELECT COUNT(*) AS n, MAX(TIMESTAMPDIFF(SECOND, trx_started, NOW())) AS age FROM "
                             "information_schema.INNODB_TRX WHERE trx_started < NOW() - INTERVAL {} SECOND",
                             long_transaction_s),
                 deadline);
  if (!found) return fmt::format("its transactions cannot be listed: {}", found.error().what);
  if (found->text(0, "n") == "0") return {};
  return fmt::format(
      "a switchover would end long transactions ({} running, the oldest for {} s): wait until they are complete",
      found->text(0, "n"), found->text(0, "age"));
}

/// Waits until the replica has applied everything in `committed`. Returns why it has not; "" if it has.
std::string behind(Server& server, const std::string& host, const Settings& settings, const GtidList& committed,
                   Deadline deadline) {
  for (;;) {
    // The last query gets as much time as the others; otherwise a replica that lags would seem not to answer.
    const auto peer =
        ask_peer(settings, {.host = host, .port = settings.peer_port()}, Deadline::in(settings.sql_timeout));
    if (!peer) return fmt::format("{} does not answer: {}", host, peer.error().what);
    // Read after the replica's answer, so that this history includes everything that the replica can have.
    const auto now = server.variables(Deadline::in(settings.sql_timeout));
    if (!now) return now.error().what;
    if (const auto errant = diverged(peer->position, now->history()))
      return fmt::format("{} has {}, which this server never had", host, to_string(*errant));
    if (contains(peer->position, committed)) return {};
    if (pause_for(50ms, deadline.at())) continue;
    return fmt::format(
        "{} lacks {} of the transactions that were committed here {} ago: wait until it has applied them", host,
        missing(peer->position, committed), systole::to_text(apply_timeout));
  }
}

}  // namespace

OcfCode MysqlAgent::demote(Call& call) {
  const Settings settings = settings_of(call);
  Cluster cluster(call, settings);
  const Deadline deadline(call.deadline());
  const auto process = find_server(settings);
  if (is_absent(process)) cluster.withdraw();
  if (!process) return without_server(call, process);
  // Do not wait long for a server that hangs: the following stop ends it, and meanwhile the clients wait.
  const Duration greeting = settings.keeps_record() ? settings.ack_timeout : settings.sql_timeout;
  auto server = Server::connect(settings, deadline.within(greeting));
  if (!server) return call.explain(OcfCode::error, server.error().what);
  const auto before = server->variables(deadline.within(settings.sql_timeout));
  if (!before) return call.explain(OcfCode::error, before.error().what);
  const std::set<std::string> hosts =  // read while the server is still writable, so that no client waits for it
      replica_hosts(*server, call, cluster, deadline.within(settings.sql_timeout));
  if (settings.keeps_record())
    if (const auto ended = end_helper(call); !ended) call.log().warning("the resident helper: {}", ended.error().what);
  hand_over_scheduler(*server, call, cluster, before->events, deadline.within(settings.sql_timeout));
  if (!before->read_only)
    if (const OcfCode closed = close_for_writers(*server, *process, settings, call, deadline); closed != OcfCode::ok)
      return closed;
  cluster.note_role(*process, false);
  [[maybe_unused]] const auto ended = server->disconnect_clients(deadline.within(settings.sql_timeout), false);
  if (!before->read_only) keep_event_states(*server, settings, deadline.within(settings.sql_timeout), call.log());
  const Deadline until = deadline.within(std::min<Duration>(5s, deadline.left() / 2));
  const auto track = position_kind_of(settings, *server, *before);
  std::string at, unsure;
  if (track && *track != PositionKind::mariadb_gtid) {
    unsure = wait_for_replicas_plain(*server, hosts, settings, *track, cluster, until);
  } else {
    const auto last = server->applied(deadline.within(settings.sql_timeout));
    if (!last) return call.explain(OcfCode::error, last.error().what);
    if (!last->empty()) at = fmt::format(" at {}", to_string(*last));
    unsure = wait_for_replicas(hosts, settings, *last, until);
  }
  if (!unsure.empty())
    call.log().warning("demoted{}; some transactions may not have reached a replica: {}", at, unsure);
  if (const auto off = server->set_semi_sync(false, settings, deadline.within(settings.sql_timeout)); !off)
    call.log().warning("semi-sync stays on: {}", off.error().what);
  if (settings.keeps_record()) {
    bring_helper_back(call, settings);
  } else if (call.meta().is_promotable()) {
    cluster.publish_score(score_unrelated);
  }
  return OcfCode::ok;
}

/// The preflight action runs on the primary before a planned switchover; `systole mysql switch` calls it. It checks
/// that the switchover would be short and would not interrupt long transactions. It changes nothing.
OcfCode MysqlAgent::preflight(Call& call) {
  const Settings settings = settings_of(call);
  const Deadline deadline(call.deadline());
  auto server = Server::connect(settings, deadline.within(settings.sql_timeout));
  if (!server) return call.explain(OcfCode::error, server.error().what);
  const auto variables = server->variables(deadline.within(settings.sql_timeout));
  if (!variables) return call.explain(OcfCode::error, variables.error().what);
  if (variables->read_only) return call.fail(OcfCode::error, "this server is not the primary");
  std::vector<std::string> faults;
  if (std::string found = long_transactions(*server, deadline.within(settings.sql_timeout)); !found.empty())
    faults.push_back(std::move(found));
  Cluster cluster(call, settings);
  const auto hosts = replica_hosts(*server, call, cluster, deadline.within(settings.sql_timeout));
  if (hosts.empty()) faults.emplace_back("no replica is connected");
  const Deadline until = deadline.within(apply_timeout);
  const auto track = position_kind_of(settings, *server, *variables);
  if (!track) return call.explain(OcfCode::bad_arguments, track.error().what);
  if (*track != PositionKind::mariadb_gtid)
    return call.fail(OcfCode::error,
                     "without MariaDB's GTIDs, a switchover cannot be checked in advance: let the replica catch up, "
                     "then move the promoted role with the cluster manager");
  for (const std::string& host : hosts)
    if (std::string found = behind(*server, host, settings, variables->applied(), until); !found.empty())
      faults.push_back(std::move(found));
  return faults.empty() ? OcfCode::ok : call.explain(OcfCode::error, systole::join(faults, "; "));
}

}  // namespace systole::mysql
