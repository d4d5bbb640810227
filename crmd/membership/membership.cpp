// SPDX-License-Identifier: GPL-2.0-or-later
// Combines the parts of membership: packets are assigned to sessions (peer.hpp) and passed to the election
// (election.hpp) and the streams (stream.hpp); at the end of each step, everything due is sent. The order of the
// effects matters to the caller: first which nodes are up, then which one leads, then messages.
#include "crmd/membership/membership.hpp"
#include <fmt/format.h>
#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>
#include "common/base/coverage_marks.hpp"
#include "common/base/limits.hpp"
#include "common/base/result.hpp"
#include "crmd/membership/election.hpp"
#include "crmd/membership/lease.hpp"
#include "crmd/membership/node_list.hpp"
#include "crmd/membership/peer.hpp"

namespace systole::membership {
namespace {

constexpr Duration complaint_every = 60s;  // each kind of bad packet is logged at most once in this time

/// A witness is ahead of a node by the elections that this node has missed. The limit leaves room for very many of
/// them, and a lying witness needs years to raise the term to 2^32.
constexpr std::int64_t witness_terms_max = 1 << 16;
constexpr Duration witness_term_interval = 100ms;
constexpr std::int64_t witness_sessions_max = 16;

std::string seconds(Duration duration) {
  return fmt::format("{:.1f} s", std::chrono::duration<double>(duration).count());
}

/// Returns how many bytes of a message fit into one fragment, even beside a ballot.
std::size_t piece_bytes(const Config& config) {
  wire::Packet fullest;
  fullest.cluster = config.cluster;
  fullest.ballot.emplace().restarting.resize(limits::nodes_max);
  return wire::fragment_room(fullest) - wire::fragment_header_bytes;
}

constexpr int lossy_keepalives = 100;  // how long a link is distrusted after a late echo

}  // namespace

struct Membership::Impl {
  Impl(Config&& configuration, std::uint64_t boot_id, Vote stored, Stamp document, Dice chance, Now now);

  std::vector<Effect> step(Now now, const Event& event);
  void packet_in(Time now, const PacketIn& in);
  void complain(Time now, const char* kind, std::string text);
  bool ours(Time now, const PacketIn& in);
  bool is_plausible(Time now, Peer& witness, const wire::Packet& packet);
  void of_session(Time now, Peer& peer, const wire::Packet& packet, bool newest);
  void echoed(Time now, Peer& peer, const wire::Packet& packet);
  void begin(Time now, Peer& peer, const PacketIn& in);
  void lose(Peer& peer, const std::string& reason, Time released, bool is_back = false);
  void forgive_own_stall(Time now);
  void expire(Time now);
  void check_links(Time now, Peer& peer);
  void reconfigure(Time now, const std::vector<Member>& nodes);
  Peer unheard(const Member& member);
  void announce(Time now);
  void count_silent_nodes();
  Time granted_until(const Peer& peer) const;
  void flush(Time now);
  void flush(Time now, Peer& peer, bool heartbeat);
  void urge(Time now);
  bool hopes_for_echo(const Peer& peer) const;
  Time urge_at(const Session& session) const;
  Duration trusting() const;
  bool may_have_deserted(const Session& session, Time sent) const;
  void check_for_desertion(Peer& peer, const wire::Packet& packet);
  bool deserts(Time now, const Peer& peer);
  void desert(Time now);
  bool is_needed_by_a_deserter() const;
  Time desert_at() const;
  bool deserted() const { return deserted_term != 0 && deserted_term == election.term().number; }
  bool keeps_term() const { return is_fencing && election.role() == wire::Role::leader; }
  void keep_time_with(Time now, const Peer& peer, const wire::Packet& packet);
  void transmit(Time now, Peer& peer, wire::Packet packet);
  wire::Packet blank(Time now) const;
  std::uint64_t fresh_number();
  Peer* find(NodeId id);
  Time next_deadline() const;
  void say(Note::Level level, std::string text) { effects.push_back(Note{level, std::move(text)}); }

  Config config;
  std::uint64_t boot;
  Dice dice;
  Time started;
  Duration lost_after;
  Election election;
  Lease lease;
  std::vector<Peer> peers;
  Counters counters;
  Time keepalive_at;
  Time denied_until{};  // modes without votes: nothing renews the lease before, because the leader refuses it
  Time beat_at{};       // when the last heartbeat to all peers was sent
  Time wake_at;         // when the last step asked to be called again; if it is later, this process stalled
  Time led_since{};     // when this node began to lead reported_term
  std::uint64_t deserted_term = 0;        // the term in which this node deserted the leader; 0: none
  std::pair<Term, Duration> leader_echo;  // the newest one
  Time leader_heard_at{};                 // when that arrived
  Time confirms_again_at{};               // until then, leases that this deserter granted may last
  bool is_fencing = false;                // see set_fencing()
  Term reported_term;
  std::map<std::string, Time> complained;
  std::vector<Effect> effects;
};

Membership::Impl::Impl(Config&& configuration, std::uint64_t boot_id, Vote stored, Stamp document, Dice chance, Now now)
    : config(std::move(configuration)),
      boot(boot_id),
      dice(chance),
      started(now.at),
      lost_after(config.deadtime + config.takeover_delay),
      election(config, stored, document, Dice(dice.next()), now.at),
      lease(config),
      keepalive_at(now.at),
      wake_at(now.at),
      reported_term(election.term()) {
  ensure(config.keepalive > Duration::zero() && config.deadtime > config.keepalive);
  ensure(config.lease > Duration::zero() && config.lease < lost_after);
  ensure(config.mode == Mode::majority || config.nodes.size() <= 2);
  for (const Member& member : config.nodes)
    if (member.id != config.self) peers.push_back(unheard(member));
  ensure(peers.size() + 1 == config.nodes.size());
}

Peer Membership::Impl::unheard(const Member& member) {
  Peer peer{member.id, member.name, member.links, LinkHealth(config.keepalive, config.deadtime), fresh_number()};
  if (member.witness)
    peer.witness = Allowance{{witness_terms_max, witness_term_interval}, {witness_sessions_max, 2 * lost_after}};
  return peer;
}

std::uint64_t Membership::Impl::fresh_number() {
  return std::max<std::uint64_t>(dice.next(), 1);  // 0 means "none" on the wire
}

Peer* Membership::Impl::find(NodeId id) {
  const auto found = std::find_if(peers.begin(), peers.end(), [id](const Peer& peer) { return peer.id == id; });
  return found == peers.end() ? nullptr : &*found;
}

std::vector<Effect> Membership::Impl::step(Now now, const Event& event) {
  effects.clear();
  forgive_own_stall(now.at);
  if (const auto* in = std::get_if<PacketIn>(&event)) packet_in(now.at, *in);
  if (const auto* stored = std::get_if<VoteStored>(&event)) election.vote_stored(stored->vote);
  if (const auto* answer = std::get_if<PingAnswered>(&event)) {
    election.ping_answered(*answer);
    if (!answer->of_peer && config.mode == Mode::ping && answer->sent >= denied_until) lease.granted(answer->sent);
  }
  if (const auto* changed = std::get_if<Reconfigure>(&event)) reconfigure(now.at, changed->nodes);
  expire(now.at);
  lease.tick(now.at);
  election.authority(lease.authority());
  election.tick(now.at);
  announce(now.at);
  desert(now.at);
  urge(now.at);
  flush(now.at);
  wake_at = std::max(next_deadline(), now.at);
  return std::exchange(effects, {});
}

// ---- input

void Membership::Impl::complain(Time now, const char* kind, std::string text) {
  const auto [found, first] = complained.try_emplace(kind, now);
  if (!first && now - found->second < complaint_every) return;
  found->second = now;
  say(Note::Level::warning, std::move(text));
}

/// Returns true if the packet is for this node and from a configured node of this cluster.
bool Membership::Impl::ours(Time now, const PacketIn& in) {
  const wire::Packet& packet = in.packet;
  if (packet.cluster != config.cluster) {
    ++counters.foreign_cluster;
    complain(now, "foreign cluster",
             fmt::format("received a packet of cluster \"{}\" that is sealed with the key of this cluster, \"{}\": "
                         "give each cluster its own key and port",
                         packet.cluster, config.cluster));
    return false;
  }
  if (packet.from == config.self) {
    if (packet.boot == boot) return false;  // our own packet, returned by broadcast or a loop
    ++counters.same_node_id;
    complain(now, "same id as ours",
             fmt::format("another machine uses this node's nodeid {}: give each node its own nodeid in cluster.conf",
                         packet.from.value));
    return false;
  }
  if (packet.to && packet.to != config.self) return false;  // sent to a group of nodes; this is not an error
  const Peer* peer = find(packet.from);
  if (peer == nullptr) {
    ++counters.unknown_node;
    complain(now, "unknown node",
             fmt::format("ignoring packets from nodeid {}, which is not in this node's nodelist: is cluster.conf the "
                         "same on all nodes?",
                         packet.from.value));
    return false;
  }
  if (in.link >= peer->links.size() || packet.session == 0) {
    ++counters.malformed;
    return false;
  }
  return true;
}

bool Membership::Impl::is_plausible(Time now, Peer& witness, const wire::Packet& packet) {
  const std::uint64_t ours = election.term().number;
  const std::uint64_t theirs = std::max(packet.term.number, packet.ballot ? packet.ballot->number : 0);
  if (theirs <= ours || witness.witness->terms.allows(now, theirs - ours)) return true;
  cover("witness sends an implausible term");
  witness.witness->ignored_until = now + lost_after;
  complain(now, "implausible term",
           fmt::format("ignoring witness {}: its term {} is too far ahead of this node's term {}", witness.name, theirs,
                       ours));
  return false;
}

void Membership::Impl::packet_in(Time now, const PacketIn& in) {
  if (!ours(now, in)) return;
  Peer& peer = *find(in.packet.from);
  if (peer.witness && !is_plausible(now, peer, in.packet)) return;
  const std::uint64_t term_before = election.term().number;
  switch (peer.judge(now, in.packet, in.link)) {
    case Kind::hello:
    case Kind::copy:
      break;
    case Kind::newest:
      of_session(now, peer, in.packet, true);
      break;
    case Kind::overtaken:
      of_session(now, peer, in.packet, false);
      break;
    case Kind::begins:
      if (peer.witness && !peer.witness->sessions.take(now)) break;
      begin(now, peer, in);
      of_session(now, peer, in.packet, true);
      break;
    case Kind::replayed:
      ++counters.replayed;
      break;
    case Kind::old_session:
      ++counters.old_session;
      break;
    case Kind::impostor:
      ++counters.same_node_id;
      complain(now, "same id",
               fmt::format("two machines use nodeid {} ({}): give each node its own nodeid in cluster.conf",
                           peer.id.value, peer.name));
      break;
  }
  if (peer.witness) peer.witness->terms.spend(now, election.term().number - term_before);
}

void Membership::Impl::begin(Time now, Peer& peer, const PacketIn& in) {
  if (peer.session) {
    const bool restarted = peer.session->boot != in.packet.boot;
    cover(restarted ? "peer restarted" : "peer had lost this node");
    lose(peer, restarted ? "its daemon restarted" : "it had lost this node and reconnected", now + lost_after, true);
  }
  const Duration resend_after = std::clamp<Duration>(config.keepalive / 2, 10ms, 50ms);
  Session next{Outgoing(piece_bytes(config), resend_after)};
  peer.begin(now, in.packet, in.link, std::move(next), fresh_number());
  effects.push_back(PeerUp{peer.id});
  election.peer_up(peer.id);
}

void Membership::Impl::of_session(Time now, Peer& peer, const wire::Packet& packet, bool newest) {
  Session& session = *peer.session;
  session.out.acknowledged(packet.ack);
  if (newest) {
    session.lost_at = std::max(now + lost_after, peer.restarting_until);
    session.heard_sent = packet.sent;
    session.heard_at = now;
    if (packet.urgent) session.answer_due = true;
    if (!keeps_term()) {
      election.heard(now, peer.id, packet.term, packet.role);
      if (config.fences && packet.role == wire::Role::leader && packet.deserts) election.being_fenced();
    }
    announce(now);  // what an echo is worth depends on who leads
    check_for_desertion(peer, packet);
    echoed(now, peer, packet);
    keep_time_with(now, peer, packet);
  }
  if (packet.ballot) election.ballot(now, peer.id, *packet.ballot);
  announce(now);  // the caller must know the sender first
  for (const wire::Fragment& fragment : packet.fragments) {
    session.answer_due = true;
    for (std::string& message : session.in.take(fragment)) effects.push_back(Deliver{peer.id, std::move(message)});
  }
  if (session.in.overflowed())
    peer.doomed = fmt::format("it sent a message longer than {} bytes", limits::message_bytes_max);
}

/// A follower answers the leader's heartbeat immediately, so that both processes wake up only once per keepalive.
void Membership::Impl::keep_time_with(Time now, const Peer& peer, const wire::Packet& packet) {
  if (packet.role != wire::Role::leader || election.term().node != peer.id) return;
  if (now >= beat_at + config.keepalive / 2) keepalive_at = std::min(keepalive_at, now);
}

// ---- deadlines

/// Gives the peers time to be heard after this process did not run (SIGSTOP, a suspended machine). With two nodes and
/// no tie-breaker, it would otherwise take its own pause for the peer's silence and lead a solo term. With votes no
/// care is needed: no node would vote for it or confirm it.
void Membership::Impl::forgive_own_stall(Time now) {
  const Duration late = now - wake_at;
  // An answer to our offer that has waited here for so long proves nothing about the present.
  if (late > lost_after)
    for (Peer& peer : peers) peer.renew_offer(fresh_number());
  if (config.mode == Mode::majority || late <= std::max(config.keepalive, config.deadtime / 4)) return;
  cover("daemon did not run for a while");
  say(Note::Level::warning,
      fmt::format("this process was suspended for {}; waiting {} for the other nodes before they count as lost",
                  seconds(late), seconds(2 * config.keepalive)));
  for (Peer& peer : peers)
    if (peer.session) peer.session->lost_at = std::max(peer.session->lost_at, now + 2 * config.keepalive);
  if (late >= config.lease) election.overslept();
}

void Membership::Impl::lose(Peer& peer, const std::string& reason, Time released, bool is_back) {
  const Time heard = peer.session ? peer.session->heard_at : Time{};
  peer.end();
  peer.released = std::max(released, peer.restarting_until);
  effects.push_back(PeerLost{peer.id, reason, peer.released, heard, is_back});
  election.peer_lost(peer.id);
  if (config.mode != Mode::majority || election.term().node != config.self) return;
  for (Peer& each : peers)  // a leader must be confirmed again before it acts on this
    if (each.session) each.session->answer_due = each.session->urging = true;
}

void Membership::Impl::expire(Time now) {
  for (Peer& peer : peers) {
    if (!peer.session) continue;
    if (peer.doomed) {
      lose(peer, std::string(*peer.doomed), now + lost_after);
    } else if (now >= peer.session->lost_at) {
      cover("peer silent");
      lose(peer, fmt::format("silent for {} on all links", seconds(lost_after)), std::max(now, granted_until(peer)));
    }
  }
}

/// A node that is new here may already be a member for other nodes and run resources, so it is not released at once.
void Membership::Impl::reconfigure(Time now, const std::vector<Member>& nodes) {
  const auto listed = [&](NodeId id) { return std::ranges::find(nodes, id, &Member::id) != nodes.end(); };
  config.nodes = nodes;
  std::erase_if(peers, [&](const Peer& peer) { return !listed(peer.id); });
  for (const Member& member : nodes) {
    if (member.id == config.self || find(member.id) != nullptr) continue;
    peers.push_back(unheard(member));
    if (config.mode == Mode::majority) peers.back().released = now + lost_after;
  }
  election.reconfigure(config);
  lease.reconfigure(config);
}

void Membership::Impl::check_links(Time now, Peer& peer) {
  for (std::size_t i = 0; i < peer.links.size(); ++i) {
    Link& link = peer.links[i];
    const bool dead = link.health.state(now) == LinkState::dead;
    if (dead == link.reported_dead || peer.links.size() == 1) continue;
    link.reported_dead = dead;
    cover(dead ? "link dead" : "link recovered");
    std::string text = fmt::format("link {} to {} ", i, peer.name);
    if (dead)
      text += fmt::format("is dead: silent for {}; other links still work", seconds(config.deadtime));
    else if (const Duration probation = link.health.probation(now); probation > Duration::zero())
      text += fmt::format("recovered ({} flaps); it will be used for messages after {} without interruption",
                          link.health.flaps(), seconds(probation));
    else
      text += "recovered";
    // If all links fail, the loss of the node is the event.
    const bool is_heard =
        std::ranges::any_of(peer.links, [&](const Link& each) { return each.health.state(now) == LinkState::up; });
    effects.push_back(Note{
        .level = dead ? Note::Level::warning : Note::Level::notice, .text = std::move(text), .is_event = is_heard});
  }
}

Time Membership::Impl::next_deadline() const {
  Time next = std::min({keepalive_at, election.next_deadline(), desert_at()});
  for (const Peer& peer : peers) {
    if (!peer.session) continue;
    next = std::min({next, peer.session->lost_at, peer.session->out.next_deadline()});
    if (hopes_for_echo(peer)) next = std::min(next, urge_at(*peer.session));
    if (peer.doomed) return Time::min();
  }
  return next;
}

// ---- output

/// Returns until when a silent peer may have a lease from the previous leader, which may have heard it until just
/// before this term. That leader's own lease is over if all voters had waited for it. Only a leader elected by a
/// majority must consider this.
Time Membership::Impl::granted_until(const Peer& peer) const {
  const bool may_be =
      config.mode == Mode::majority && reported_term.node == config.self && peer.id != election.outlasted();
  return may_be ? led_since + lost_after : Time{};
}

void Membership::Impl::count_silent_nodes() {
  for (Peer& peer : peers)
    if (!peer.session) peer.released = std::max({peer.released, granted_until(peer), peer.restarting_until});
}

void Membership::Impl::announce(Time now) {
  for (Note& note : election.take_notes()) effects.push_back(std::move(note));
  if (const auto vote = election.take_vote()) effects.push_back(StoreVote{*vote});
  if (const Term term = election.term(); term != reported_term) {
    if (term.number != reported_term.number) {
      lease.term_changed();
      confirms_again_at = {};
    }
    reported_term = term;
    if (term.node == config.self) {
      lease.led();
      deserted_term = 0;
      led_since = now;
      for (Peer& peer : peers)  // a voter's promise may be newer than ours
        if (election.awaited().contains(peer.id)) peer.restarting_until = now + 2 * lost_after;
      count_silent_nodes();
    }
    effects.push_back(LeaderChanged{term, term.node});
  }
}

void Membership::Impl::flush(Time now) {
  bool heartbeat = election.take_announcement();
  if (now >= keepalive_at) {
    heartbeat = true;
    const NodeId leader = election.term().node;
    // A follower sends on its own only if the leader is silent.
    const bool keeps_time = leader && leader != config.self;
    keepalive_at = keeps_time ? now + config.keepalive * 5 / 4
                              : std::max(keepalive_at + config.keepalive, now + config.keepalive / 2);
    for (Peer& peer : peers)
      if (peer.session) check_links(now, peer);
  }
  if (heartbeat) {
    if (now >= denied_until) lease.heartbeat(now);
    if (config.mode == Mode::ping && election.replaces_target()) lease.granted(now);
    beat_at = now;
  }
  for (Peer& peer : peers) flush(now, peer, heartbeat);
}

void Membership::Impl::flush(Time now, Peer& peer, bool heartbeat) {
  if (std::exchange(peer.hello_answer_due, false)) {
    wire::Packet packet = blank(now);
    peer.address(now, packet, true);
    transmit(now, peer, std::move(packet));
  }
  bool due = heartbeat;
  if (peer.session && std::exchange(peer.session->answer_due, false)) due = true;
  while (true) {
    wire::Packet packet = blank(now);
    if (peer.session) {
      packet.grants = packet.grants && peer.session->grants;
      packet.deserts = deserts(now, peer) || keeps_term();
      packet.urgent = std::exchange(peer.session->urging, false);
      packet.ballot = election.take_ballot(peer.id);
      if (packet.ballot) due = true;
      if (peer.session->out.fill(now, packet)) due = true;
    }
    if (!due) return;
    peer.address(now, packet, false);
    transmit(now, peer, std::move(packet));
    due = false;
  }
}

wire::Packet Membership::Impl::blank(Time now) const {
  wire::Packet packet;
  packet.cluster = config.cluster;
  packet.from = config.self;
  packet.boot = boot;
  packet.term = election.term();
  packet.role = election.role();
  packet.grants =
      packet.role == wire::Role::leader && now < (config.mode == Mode::ping ? lease.until() : lease.authority());
  return packet;
}

/// Heartbeats are sent over every link, so that a dead one is noticed when it works again. Fragments avoid dead links,
/// and also those that have just come back if there is another.
void Membership::Impl::transmit(Time now, Peer& peer, wire::Packet packet) {
  const auto alive = [&](const Link& link) { return link.health.state(now) != LinkState::dead; };
  const auto steady = [&](const Link& link) { return link.health.carries(now); };
  const bool leads_by_votes = packet.role == wire::Role::leader && config.mode == Mode::majority;
  const Time good_until = leads_by_votes ? lease.authority() : never;
  const bool some_steady = std::ranges::any_of(peer.links, steady);
  const bool everywhere = packet.fragments.empty() || std::ranges::none_of(peer.links, alive);
  for (std::size_t i = 0; i < peer.links.size(); ++i)
    if (everywhere || (some_steady ? steady(peer.links[i]) : alive(peer.links[i])))
      effects.push_back(Transmit{peer.id, i, packet, good_until});
}

// ---- public interface

Membership::Membership(Config config, std::uint64_t boot_id, Vote stored, Stamp document, Dice dice, Now now)
    : impl_(std::make_unique<Impl>(std::move(config), boot_id, stored, document, dice, now)) {}
Membership::~Membership() = default;
Membership::Membership(Membership&&) noexcept = default;

std::vector<Effect> Membership::step(Now now, const Event& event) {
  return impl_->step(now, event);
}

Time Membership::next_deadline() const {
  return impl_->next_deadline();
}

void Membership::send(NodeId to, std::string message) {
  Peer* peer = impl_->find(to);
  if (peer == nullptr || !peer->session) return;
  if (message.size() > limits::message_bytes_max) {
    peer->doomed =
        fmt::format("a message for it has {} bytes, and the limit is {}", message.size(), limits::message_bytes_max);
    return;
  }
  if (!peer->session->out.push(std::move(message)))
    peer->doomed = fmt::format("it does not acknowledge messages: {} bytes are waiting for it, and the limit is {}",
                               peer->session->out.backlog_bytes(), limits::stream_backlog_bytes_max);
}

void Membership::set_document(Stamp stored) {
  impl_->election.document(stored);
}

void Membership::grant(NodeId peer, bool yes) {
  if (Peer* const known = impl_->find(peer); known != nullptr && known->session) known->session->grants = yes;
}

void Membership::set_restarting(Now now, NodeId peer) {
  Peer* const known = impl_->find(peer);
  if (known == nullptr || !known->session) return;
  known->restarting_until = now.at + 2 * impl_->lost_after;
  known->session->lost_at = std::max(known->session->lost_at, known->restarting_until);
  impl_->election.set_restarting(peer, known->restarting_until);
}

void Membership::agreed_restart(Time asked) {
  impl_->lease.agreed_restart(asked);
  impl_->election.set_restarting(impl_->config.self, asked + 2 * impl_->lost_after);
}

Time Membership::restarts_end() const {
  Time last{};
  for (const Peer& peer : impl_->peers) last = std::max(last, peer.restarting_until);
  return last;
}

Duration Membership::restart_lease() const {
  return impl_->lease.restart_length();
}

void Membership::confirm_lost() {
  impl_->election.confirm_lost();
}

void Membership::set_up_to_date(bool yes) {
  impl_->election.set_up_to_date(yes);
}

void Membership::set_fencing(bool yes) {
  impl_->is_fencing = yes;
}

std::set<NodeId> Membership::blank_nodes() const {
  return impl_->election.blank_nodes();
}

std::optional<std::string> Membership::why_not_usable(Now now, const std::vector<Member>& nodes) const {
  Presence presence{up(), {}, quorate()};
  for (const Peer& peer : impl_->peers)
    if (!peer.session && now.at < peer.released) presence.unreleased.insert(peer.id);
  return why_not_changeable(impl_->config, nodes, presence);
}

Time Membership::lease_until() const {
  return impl_->lease.until();
}

Time Membership::released_at(NodeId peer) const {
  const Peer* const known = impl_->find(peer);
  return known == nullptr ? Time{} : known->released;
}

void Membership::resign(bool waits_for_node) {
  impl_->election.resign(waits_for_node);
}

void Membership::withdraw_resignation() {
  impl_->election.withdraw_resignation();
}

Term Membership::term() const {
  return impl_->election.term();
}

NodeId Membership::leader() const {
  return term().node;
}

bool Membership::leads() const {
  return leader() == impl_->config.self;
}

bool Membership::can_vote(Time now) const {
  return impl_->election.can_vote(now);
}

bool Membership::store_damaged() const {
  return impl_->election.store_damaged();
}

bool Membership::quorate() const {
  return impl_->election.quorate();
}

std::set<NodeId> Membership::up() const {
  std::set<NodeId> nodes{impl_->config.self};
  for (const Peer& peer : impl_->peers)
    if (peer.session) nodes.insert(peer.id);
  return nodes;
}

Time Membership::confirmed_at() const {
  return impl_->config.mode == Mode::ping ? never : impl_->lease.confirmed();
}

bool Membership::hears(Time now, NodeId id) const {
  const auto peer = std::ranges::find(impl_->peers, id, &Peer::id);
  return peer != impl_->peers.end() && peer->session &&
         std::ranges::any_of(peer->links, [&](const Link& link) { return link.health.state(now) == LinkState::up; });
}

bool Membership::any_peer_late(Time now) const {
  return std::ranges::any_of(impl_->peers, [&](const Peer& peer) { return !hears(now, peer.id); });
}

std::vector<PeerView> Membership::peers(Time now) const {
  std::vector<PeerView> views;
  for (const Peer& peer : impl_->peers) {
    PeerView view{peer.id, peer.name, peer.session.has_value(), now < peer.restarting_until, {}};
    for (std::size_t i = 0; i < peer.links.size(); ++i)
      view.links.push_back(peer.links[i].health.view(now, impl_->started, peer.arrivals.loss(i)));
    view.is_ignored = peer.witness && now < peer.witness->ignored_until;
    views.push_back(std::move(view));
  }
  return views;
}

const Counters& Membership::counters() const {
  return impl_->counters;
}

// Decides which echo renews which lease, when a follower deserts its leader, and when to ask for an echo. See
// lease.hpp.

/// The peer has received our packet of the time packet.echo. If it may grant our lease, the lease is renewed from then
/// on.
void Membership::Impl::echoed(Time now, Peer& peer, const wire::Packet& packet) {
  const Time sent{packet.echo};
  if (packet.echo <= Duration::zero() || sent > now) return;
  peer.session->echoed = std::max(peer.session->echoed, sent);
  const Term term = election.term();
  // A witness that leads speaks for a majority only if it is one together with this node.
  const bool grants = packet.grants && (!peer.witness || config.nodes.size() <= 3);
  if (config.mode != Mode::majority) {
    const bool is_denied = packet.role == wire::Role::leader && packet.term == term && !grants;
    denied_until = is_denied ? sent + config.lease : Time{};
  }
  if (config.mode == Mode::ping) {
    if (sent >= denied_until) lease.granted(sent);
  } else if (packet.term == term && term.node == config.self) {
    lease.follower_heard(peer.id, sent, !packet.deserts && !may_have_deserted(*peer.session, sent));
  } else if (packet.term.number == term.number && packet.deserts && deserted() && election.has_followed()) {
    lease.deserter_heard(peer.id, sent);
  } else if (packet.term == term && term.node == peer.id && packet.role == wire::Role::leader && grants) {
    lease.granted(sent);
  }
}

/// Returns true if an earlier daemon of this follower may have granted a lease that lasted until our packet was sent.
bool Membership::Impl::may_have_deserted(const Session& session, Time sent) const {
  return desertion_of(config) && session.begun > led_since && sent < session.begun + lost_after;
}

/// A peer may have deserted its leader, and the leader of a deserter may be back.
void Membership::Impl::check_for_desertion(Peer& peer, const wire::Packet& packet) {
  peer.session->deserted = packet.deserts ? packet.term.number : 0;
  const Term term = election.term();
  if (term.node != peer.id || packet.term != term || packet.role != wire::Role::leader) return;
  if (std::pair(term, packet.echo) <= leader_echo) return;
  leader_echo = {term, packet.echo};
  deserted_term = 0;
  leader_heard_at = peer.session->heard_at;
}

/// Returns true if this peer must hear that we have deserted the leader. A leader that is back is confirmed only when
/// the leases granted without it are over.
bool Membership::Impl::deserts(Time now, const Peer& peer) {
  if (peer.id == election.term().node) return deserted() || now < confirms_again_at;
  if (deserted()) confirms_again_at = now + lost_after;
  return deserted();
}

/// Returns true if another follower has deserted our leader, and its lease depends on us. A witness needs no lease.
bool Membership::Impl::is_needed_by_a_deserter() const {
  const std::uint64_t term = election.term().number;
  return term != 0 && std::ranges::any_of(peers, [&](const Peer& peer) {
           return peer.session && !peer.witness && peer.session->deserted == term;
         });
}

Time Membership::Impl::desert_at() const {
  const auto desertion = desertion_of(config);
  const NodeId leader = election.term().node;
  if (!desertion || deserted() || leader == config.self) return never;
  const bool is_needed = is_needed_by_a_deserter();
  // A node with a blank store may have voted in a later term.
  if (!leader && is_needed && !election.blank_nodes().contains(config.self)) return Time::min();
  // An election does not end. Deserters delay the takeovers of its winner, so this waits for the last moment.
  if (!election.followed_in_term())
    return election.has_followed() && !election.is_witness() && lease.until() > beat_at
               ? lease.until() - desertion->margin
               : never;
  const auto peer = std::ranges::find(peers, leader, &Peer::id);
  const Time until = peer != peers.end() && peer->session ? peer->session->echoed + config.lease : lease.until();
  return std::clamp(is_needed ? Time::min() : until - desertion->margin, leader_heard_at + desertion->earliest,
                    leader_heard_at + desertion->latest);
}

/// Deserts a silent leader. All peers are told at once, because a lease of theirs may be about to expire. They must
/// answer at once, too: the packet of a peer that deserted a moment earlier has not renewed our lease.
void Membership::Impl::desert(Time now) {
  if (now < desert_at()) return;
  deserted_term = election.term().number;
  for (Peer& peer : peers)
    if (peer.session) peer.session->urging = true;
  keepalive_at = std::min(keepalive_at, now);
}

// ---- requests for echoes

/// Returns true if this peer's echo matters for our lease or the state of the link.
bool Membership::Impl::hopes_for_echo(const Peer& peer) const {
  if (!peer.session) return false;
  const NodeId leader = election.term().node;
  if (config.mode != Mode::majority) return config.mode == Mode::ping;
  return leader == config.self || leader == peer.id || (deserted() && election.has_followed());
}

/// Returns when to ask for an echo. It normally comes with the peer's next heartbeat, at most two keepalives after our
/// packet. A later one may be lost: we then ask repeatedly, so that packet loss alone does not end a lease, and earlier
/// if this has happened recently.
Time Membership::Impl::urge_at(const Session& session) const {
  const Duration timeout = session.lossy ? std::min(trusting(), config.lease / 2) : trusting();
  return std::max(session.echoed + timeout, session.urge_again);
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
