// SPDX-License-Identifier: GPL-2.0-or-later
// How a server becomes a replica of the primary, in all actions; see mysql_agent.hpp.
#include <fmt/format.h>

#include "agents/mysql/replication/lost_tables.hpp"
#include "agents/mysql/replication/rejoin_mark.hpp"
#include "agents/mysql/replication/sessions.hpp"
#include "agents/mysql/server/database_identity.hpp"
#include "agents/ocf/mysql/mysql_agent.hpp"
#include "common/clock/clock.hpp"

namespace systole::mysql {

Result<void> follow_and_wait(Server& server, const Settings& settings, Cluster& cluster, const PrimaryAddress& primary,
                             Deadline deadline, Duration patience, Log& log) {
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
    const auto around = cluster.cluster_facts();
    if (!around) return Error{Errc::not_connected, around.error().what};
    const auto followed = follow_plain(server, settings, *track, *around, primary, deadline, log);
    if (!followed) return followed;
    // On this track crash recovery never removes transactions. The mark belongs to a database that was created here and
    // is empty.
    const MustFollow empty(settings);
    empty.set_target({});
    if (caught_up_plain(server, *track, deadline.within(patience))) empty.clear_when_reached({});
    return {};
  }
  const auto position = follow(server, settings, primary, cluster.receipts(), acknowledges, deadline, log);
  if (!position) return position.error();
  const MustFollow mark(settings);
  mark.set_target(*position);
  if (caught_up(server, *position, deadline.within(patience))) mark.clear_when_reached(*position);
  return {};
}

}  // namespace systole::mysql
