// SPDX-License-Identifier: GPL-2.0-or-later
// The notify action. The cluster ignores its failures, so they are logged, and the monitor does the same work later.
#include <fmt/format.h>
#include <algorithm>
#include "agents/kit/resident.hpp"
#include "agents/mysql/failover/sync_coordinator.hpp"
#include "agents/mysql/replication/lost_tables.hpp"
#include "agents/mysql/replication/sessions.hpp"
#include "agents/mysql/server/datadir_mark.hpp"
#include "agents/ocf/mysql/mysql_agent.hpp"
#include "agents/ocf/mysql/rejoin_process.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql {

using agents::Call;

namespace {

constexpr Duration follow_timeout = 60s;

/// Publishes the history of this instance before a promotion, unless there is no other live instance to compare with.
void before_promotion(Server& server, const Settings& settings, Call& call, Cluster& cluster, Deadline deadline) {
  if (cluster.live_others().empty()) return;
  if (const auto track = track_now(server, settings, deadline); track && *track != PositionKind::mariadb_gtid) {
    const auto facts = cluster.cluster_facts();
    const auto progress = facts ? progress_here(server, *track, *facts, deadline) : facts.error();
    if (progress) return cluster.publish_progress(*progress);
    return call.log().warning("the position of the received transactions cannot be published: {}",
                              progress.error().what);
  }
  const auto status = server.replication(deadline);
  const bool apart = status && *status && says_diverged(**status);
  if (apart || MustFollow(settings).is_set() || IncompleteMark(settings).is_set())
    return cluster.publish_progress(to_string(GtidList{}));  // takes part in no election
  const auto history = history_here(server, settings, deadline);
  if (history) {
    cluster.publish_progress(to_string(*history));
  } else {
    call.log().warning("the position of the received transactions cannot be published: {}", history.error().what);
  }
}

/// Returns the node that was just promoted; "" if it is this one, or if there is none.
std::string promoted_elsewhere(const Call& call, Cluster& cluster) {
  const std::vector<std::string> promoted = call.meta().notify_nodes("promote");
  const bool elsewhere = !promoted.empty() && std::ranges::find(promoted, cluster.self()) == promoted.end();
  return elsewhere ? promoted.front() : std::string{};
}

void follow_promoted(Server& server, const Settings& settings, Call& call, Cluster& cluster, const std::string& node,
                     Deadline deadline) {
  const auto variables = server.variables(deadline);
  if (!variables) return call.log().warning("replication is not set up: {}", variables.error().what);
  if (!variables->read_only)
    return call.log().error("{} was promoted, but this server is writable, too, so it is not made a replica", node);
  const PrimaryAddress primary{.host = cluster.address_of(node), .port = settings.peer_port()};
  const Duration timeout = settings.keeps_record() ? Duration::zero() : Duration(1s);
  const auto followed = follow_and_wait(server, settings, cluster, primary, deadline, timeout, call.log());
  if (followed) return;
  const auto track = track_now(server, settings, deadline);
  if (!track || *track != PositionKind::mariadb_gtid)
    return call.log().error("cannot follow the new primary {}: {}", node, followed.error().what);
  const auto instead = rejoin_instead(call, settings, server, primary, followed.error(), deadline);
  if (instead) return call.log().notice("{}", *instead);
  call.log().error("cannot follow the new primary {}: {}", node, instead.error().what);
}

/// With a record, the new primary needs no replica at first. The cluster starts the clients' address only after this
/// notification, so a process of its own does the rest.
void follow_beside(const Settings& settings, Call& call, const std::string& node) {
  const auto child = agents::launch_resident(call, "follow", follow_pid_file(call), [&](Call& own) {
    const Deadline deadline = Deadline::in(follow_timeout);
    Cluster cluster(own, settings);
    auto server = Server::connect(settings, deadline.within(settings.sql_timeout));
    if (server)
      follow_promoted(*server, settings, own, cluster, node, deadline);
    else
      own.log().warning("cannot follow the new primary {} yet: {}", node, server.error().what);
    return 0;
  });
  if (!child) call.log().warning("{}; the monitor makes this server a replica", child.error().what);
}

/// Enables semi-sync on the primary as soon as the replica that was just started is connected.
void after_start(Server& server, const Settings& settings, Call& call, Deadline deadline) {
  const Deadline until = deadline.within(500ms);
  do {
    const auto variables = server.variables(deadline);
    if (!variables || variables->read_only || variables->semi_sync_source) return;
    if (!variables->has_semi_sync) return;
    if (variables->dump_threads == 0) continue;
    if (const auto on = server.set_semi_sync(true, settings, deadline); !on)
      call.log().warning("semi-sync stays off: {}", on.error().what);
    return;
  } while (pause_for(20ms, until.at()));
}

}  // namespace

OcfCode MysqlAgent::notify(Call& call) {
  const Settings settings = settings_of(call);
  const std::string when = call.meta().notify_type(), operation = call.meta().notify_operation();
  const bool pre_promote = when == "pre" && operation == "promote";
  const bool post_promote = when == "post" && operation == "promote";
  const bool post_start = when == "post" && operation == "start" && settings.semi_sync && !settings.keeps_record();
  if (!pre_promote && !post_promote && !post_start) return OcfCode::ok;
  if (is_absent(find_server(settings))) return OcfCode::ok;
  Cluster cluster(call, settings);
  const std::string promoted = post_promote ? promoted_elsewhere(call, cluster) : std::string{};
  if (post_promote && promoted.empty()) return OcfCode::ok;
  if (post_promote && settings.keeps_record()) {
    follow_beside(settings, call, promoted);
    return OcfCode::ok;
  }
  const Deadline deadline(call.deadline());
  auto server = Server::connect(settings, deadline.within(settings.sql_timeout));
  if (!server) {
    call.log().warning("{}-{}: {}", when, operation, server.error().what);
    return OcfCode::ok;
  }
  if (pre_promote) before_promotion(*server, settings, call, cluster, deadline);
  if (post_promote) follow_promoted(*server, settings, call, cluster, promoted, deadline);
  if (post_start) after_start(*server, settings, call, deadline);
  return OcfCode::ok;
}

// How a server becomes a replica of the primary, in all actions; see mysql_agent.hpp.

Result<void> follow_and_wait(Server& server, const Settings& settings, Cluster& cluster, const PrimaryAddress& primary,
                             Deadline deadline, Duration timeout, Log& log) {
  if (const auto known = cluster.learn_tls(primary.host); !known) return known;
  if (RejoinMark(settings).may_be_set())
    return Error{Errc::refused, "the errant transactions of this database are being rolled back"};
  if (const std::string why = why_a_copy_is_needed(settings); !why.empty())
    return Error{Errc::refused, fmt::format("this node needs a copy of the primary's database: {}", why)};
  cluster.remember([&](Memo& memo) {
    memo.primary_host = primary.host;
    memo.primary_port = primary.port;
    memo.published.clear();
  });
  // Only the replica in sync may acknowledge: the primary cannot tell whose acknowledgement it receives.
  std::optional<bool> acknowledges;
  if (settings.keeps_record()) {
    const auto own = cluster.own_copy();
    if (!own) return own.error();
    acknowledges = is_in_sync(*own, cluster.self(), database_identity(settings));
  }
  SessionGuard guard(settings, log, "the change of the primary");
  const Precedence precedence(server, settings, guard, rejoin_grace);
  const auto track = track_now(server, settings, deadline);
  if (!track) return track.error();
  if (*track != PositionKind::mariadb_gtid) {
    const auto facts = cluster.cluster_facts();
    if (!facts) return Error{Errc::not_connected, facts.error().what};
    const auto followed = follow_plain(server, settings, *track, *facts, primary, deadline, log);
    if (!followed) return followed;
    // On this track crash recovery never removes transactions. The mark belongs to a database that was created here and
    // is empty.
    const MustFollow empty(settings);
    empty.set_target({});
    if (caught_up_plain(server, *track, deadline.within(timeout))) empty.clear_when_reached({});
    return {};
  }
  const auto position = follow(server, settings, primary, cluster.receipts(), acknowledges, deadline, log);
  if (!position) return position.error();
  const MustFollow mark(settings);
  mark.set_target(*position);
  if (caught_up(server, *position, deadline.within(timeout))) mark.clear_when_reached(*position);
  return {};
}

}  // namespace systole::mysql
