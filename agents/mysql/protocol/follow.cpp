// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/protocol/follow.hpp"

#include <fmt/format.h>

#include <utility>

namespace systole::mysql {
namespace {

struct Compared {
  Variables own;
  PeerHistory peer;
};

Error divergence(std::string_view errant, const std::string& primary) {
  return {errc::diverged, fmt::format("this database has transaction {}, which the primary {} never had, so it cannot "
                                      "follow it. Save what you need, then run 'systole mysql reseed' on this node",
                                      errant, primary)};
}

/// Fails if this server has a transaction that the primary never had. The primary is asked last, because replication
/// from it may be running.
Result<Compared> compare_with_primary(FollowSteps& steps, const std::string& primary) {
  auto own = steps.variables();
  if (!own) return own.error();
  auto peer = steps.ask_primary();
  if (!peer) return peer.error();
  if (const auto errant = diverged(own->position(), peer->state)) return divergence(*errant, primary);
  // Also check what was written here since the start: transactions of the primary may have been applied after it.
  for (const Gtid& last : own->binlog_state)
    if (last.server == own->server_id && !has_transaction(peer->state.list, last))
      return divergence(to_string(last), primary);
  return Compared{std::move(*own), std::move(*peer)};
}

Result<void> archive_foreign(FollowSteps& steps, const std::string& primary, const PeerHistory& peer,
                             const std::string& foreign) {
  if (const auto stopped = steps.stop_replication(); !stopped) return stopped;
  const auto kept = steps.archive_received(peer);
  if (kept) {
    steps.warn(fmt::format("received and not applied, unknown to the primary {}: up to {}{}", primary, foreign,
                           *kept ? fmt::format(", kept in {}", **kept) : std::string{}));
    return {};
  }
  if (kept.error().code != Errc::invalid && kept.error().code != Errc::corrupt) return kept.error();
  // A copy keeps the old database, and with it the relay log that cannot be read.
  const std::string why =
      fmt::format("it has received transaction {}, which the primary never had: {}", foreign, kept.error().what);
  const auto marked = steps.mark_incomplete(why);
  return marked ? Error{errc::diverged, why} : marked.error();
}

/// Applies what was received from the old primary, if the new primary has it too: if that one dies before it has sent
/// it again, this may be the last copy. What the new primary does not have is archived.
Result<void> settle_received(FollowSteps& steps, const std::string& primary) {
  // First, because what arrives after this comparison would be acknowledged, and then deleted.
  if (const auto gone = steps.stop_receiver(); !gone) return gone;
  const auto received = steps.received();
  if (!received) return received.error();
  const auto own = steps.variables();
  if (!own) return own.error();
  if (contains(own->position(), *received)) return {};
  const auto peer = steps.ask_primary();  // last, see compare_with_primary()
  if (!peer) return peer.error();
  if (const auto foreign = diverged(*received, peer->state)) return archive_foreign(steps, primary, *peer, *foreign);
  const auto drained = steps.drain();
  if (drained) return {};
  steps.warn(fmt::format("{}; they will be fetched from the primary {} again", drained.error().what, primary));
  return steps.require_following();
}

}  // namespace

Result<History> follow_primary(FollowSteps& steps, const std::string& primary, const MayAcknowledge& acknowledges) {
  if (const auto converted = steps.convert_position(); !converted) return converted.error();
  const auto first = compare_with_primary(steps, primary);
  if (!first) return first.error();
  if (const auto fit = steps.check_fit(first->peer); !fit) return fit.error();

  if (const auto settled = settle_received(steps, primary); !settled) return settled.error();
  if (const auto stopped = steps.stop_replication(); !stopped) return stopped.error();
  const auto last = compare_with_primary(steps, primary);  // the applier may have continued until now
  if (!last) return last.error();
  if (const auto changed = steps.change_primary(last->own); !changed) return changed.error();

  // No monitor sets up a replication again that works, so nothing that the mark needs may come after its start.
  if (const auto set = steps.end_following_at(last->peer.logged); !set) return set.error();
  // Not earlier, because the helper revokes the permission while an old connection is up; and not later: the replica in
  // sync never acknowledges what it has received without the permission, and after two such commits the primary's
  // writers would wait forever.
  if (const auto set = steps.set_may_acknowledge(acknowledges()); !set) return set.error();
  if (const auto started = steps.start_replication(); !started) return started.error();
  return last->peer.logged;
}

}  // namespace systole::mysql
