// SPDX-License-Identifier: GPL-2.0-or-later
// Decides which echo renews which lease, when a follower deserts its leader, and when to ask for an echo. See
// lease.hpp.
#include "crmd/membership/membership_impl.hpp"

namespace systole::membership {

namespace {

constexpr int lossy_keepalives = 100;  // how long a link is distrusted after a late echo

}  // namespace

/// The peer has received our packet of the time packet.echo. If it may grant our lease, the lease is renewed from then
/// on.
void Membership::Impl::echoed(Time now, Peer& peer, const wire::Packet& packet) {
  const Time sent{packet.echo};
  if (packet.echo <= Duration::zero() || sent > now) return;
  peer.session->echoed = std::max(peer.session->echoed, sent);
  const Term term = election.term();
  // A witness that leads speaks for a majority only if it is one together with this node.
  const bool grants = packet.grants && (!peer.witness || config.nodes.size() <= 3);
  if (config.mode == Mode::ping)
    lease.granted(sent);
  else if (packet.term == term && term.node == config.self && !packet.deserts)
    follower_confirms(now, peer, sent);
  else if (packet.term.number == term.number && packet.deserts && deserted() && election.followed_in_term())
    lease.deserter_heard(peer.id, sent);
  else if (packet.term == term && term.node == peer.id && packet.role == wire::Role::leader && grants)
    lease.granted(sent);
}

/// Counts a follower's confirmation, unless its daemon may have restarted after it had deserted us: it would have
/// forgotten that. If the lease is too short for desertion, every confirmation counts.
void Membership::Impl::follower_confirms(Time now, Peer& peer, Time sent) {
  Session& session = *peer.session;
  const Duration silence = desertion_after(config);
  const Time deserts = std::max(peer.confirmed, led_since) + silence;
  const bool never_turned_away = silence == Duration::zero() || session.begun <= deserts;
  session.trusted = session.trusted || never_turned_away || now >= session.begun + lost_after;
  if (!session.trusted && config.mode == Mode::majority) return;
  peer.confirmed = std::max(peer.confirmed, sent);
  lease.follower_heard(peer.id, sent);
}

/// A follower may desert this leader, and the leader of a deserter may be back.
void Membership::Impl::look_for_desertion(const Peer& peer, const wire::Packet& packet) {
  const Term term = election.term();
  if (term.node == config.self && packet.term.number == term.number) election.deserted_by(peer.id, packet.deserts);
  if (term.node == peer.id && packet.term == term && packet.role == wire::Role::leader) deserted_term = 0;
}

/// Returns true if this peer must hear that we have deserted the leader. A leader that is back is confirmed only when
/// the leases granted without it are over.
bool Membership::Impl::deserts(Time now, const Peer& peer) {
  if (peer.id == election.term().node) return deserted() || now < confirms_again_at;
  if (deserted()) confirms_again_at = now + lost_after;
  return deserted();
}

Time Membership::Impl::desert_at() const {
  const NodeId leader = election.term().node;
  const Duration silence = desertion_after(config);
  if (!leader || leader == config.self || silence == Duration{} || deserted()) return never;
  const auto peer = std::ranges::find(peers, leader, &Peer::id);
  return peer == peers.end() || !peer->session ? never : peer->session->heard_at + silence;
}

/// Deserts a silent leader. All peers are told at once, because a lease of theirs may be about to expire.
void Membership::Impl::desert(Time now) {
  if (now < desert_at()) return;
  deserted_term = election.term().number;
  keepalive_at = std::min(keepalive_at, now);
}

// ---- requests for echoes

/// Returns true if this peer's echo matters for our lease or the state of the link.
bool Membership::Impl::hopes_for_echo(const Peer& peer) const {
  if (!peer.session) return false;
  const NodeId leader = election.term().node;
  if (config.mode != Mode::majority) return config.mode == Mode::ping;
  return leader == config.self || leader == peer.id || (deserted() && election.followed_in_term());
}

/// Returns when to ask for an echo. It normally comes with the peer's next heartbeat, at most two keepalives after our
/// packet. A later one may be lost: we then ask repeatedly, so that packet loss alone does not end a lease, and earlier
/// if this has happened recently.
Time Membership::Impl::urge_at(const Session& session) const {
  const Duration patience = session.lossy ? std::min(trusting(), config.lease / 2) : trusting();
  return std::max(session.echoed + patience, session.urge_again);
}

/// How old the newest echo may be before we suspect the link.
Duration Membership::Impl::trusting() const {
  return std::min(config.keepalive * 9 / 4, config.lease * 3 / 4);
}

void Membership::Impl::urge(Time now) {
  const Duration pause = std::max<Duration>(std::min(config.keepalive / 8, config.lease / 16), 1ms);
  for (Peer& peer : peers) {
    if (!hopes_for_echo(peer)) continue;
    Session& session = *peer.session;
    if (now >= session.echoed + trusting()) session.lossy_until = now + lossy_keepalives * config.keepalive;
    session.lossy = now < session.lossy_until;
    if (now < urge_at(session)) continue;
    session.urge_again = now + pause;
    session.answer_due = session.urging = true;
  }
}

}  // namespace systole::membership
