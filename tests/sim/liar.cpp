// SPDX-License-Identifier: GPL-2.0-or-later
// The lying witness (liar.hpp), and what the nodes must achieve in spite of it.
#include "tests/sim/liar.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "common/wire/codec.hpp"
#include "tests/sim/world.hpp"

namespace systole::sim {

/// Prefers the values next to limits.
std::uint64_t Liar::any_number() {
  static constexpr std::uint64_t limits[] = {0, 1ULL << 16, 1ULL << 32, 1ULL << 62, 1ULL << 63};
  return dice_.chance(1, 6) ? dice_.next() : limits[dice_.below(std::size(limits))] + dice_.below(3) - 1;
}

std::vector<membership::Transmit> Liar::step(Now now, const membership::Event& event) {
  if (now.at >= mood_until_) {
    mood_ = dice_.below(1U << kinds) & dice_.below(1U << kinds);
    mood_until_ = now.at + config_.deadtime * dice_.between(1, 8);
    members_.reset();
  }
  if (!members_ || (tells(restarts) && dice_.chance(1, 30)))
    members_.emplace(config_, dice_.next(), Vote{}, Stamp{}, Dice(dice_.next()), now);
  const auto* const in = std::get_if<membership::PacketIn>(&event);
  if (in != nullptr) heard_ = std::max(heard_, in->packet.term);
  if (in == nullptr) {
    const std::uint64_t ahead = dice_.chance(1, 4) ? any_number() : dice_.below(3);
    claimed_ = {heard_.number + (tells(terms) ? ahead : 0), tells(leads) ? config_.self : heard_.node};
    for (const NodeId node : members_->up()) talk(node);
  }
  std::vector<membership::Transmit> out;
  for (membership::Effect& effect : members_->step(now, event)) {
    if (const auto* const delivered = std::get_if<membership::Deliver>(&effect))
      hear(delivered->from, wire::decode<controller::Message>(delivered->message).value());
    auto* const transmit = std::get_if<membership::Transmit>(&effect);
    if (transmit == nullptr) continue;
    forge(transmit->packet);
    if (in != nullptr && in->packet.ballot && tells(votes)) {
      wire::Ballot& reply = transmit->packet.ballot.emplace(*in->packet.ballot);
      reply.kind =
          reply.kind == wire::Ballot::Kind::vote ? wire::Ballot::Kind::vote_reply : wire::Ballot::Kind::pre_vote_reply;
      reply.granted = reply.waited = true;
    }
    if (wire::decode_packet(wire::encode_packet(transmit->packet))) out.push_back(std::move(*transmit));
  }
  return out;
}

void Liar::send(NodeId to, const controller::Message& message) {
  members_->send(to, wire::encode(message));
}

void Liar::hear(NodeId from, const controller::Message& message) {
  if (const auto* const offer = std::get_if<controller::JoinOffer>(&message)) offer_ = *offer;
  const auto* const inner = std::get_if<cib_sync::Message>(&message);
  const auto* const keep = inner == nullptr ? nullptr : std::get_if<cib_sync::Replicate>(inner);
  if (keep == nullptr) return;
  documents_.push_back(keep->document);
  const Stamp stamp = tells(documents) ? Stamp{keep->term, any_number()} : keep->document.stamp;
  send(from, cib_sync::Message{cib_sync::Replicated{keep->term, stamp}});
}

void Liar::talk(NodeId to) {
  if (tells(leads) && !documents_.empty()) {
    Stamped document = dice_.chance(1, 2) ? documents_.back() : documents_[dice_.below(documents_.size())];
    if (document.history.size() == cib_sync::history_terms_max) document.history.erase(document.history.begin());
    document.history.push_back(document.stamp);
    document.stamp = {claimed_, tells(documents) ? any_number() : document.stamp.index + 1};
    if (tells(sizes)) document.history.insert(document.history.begin(), 100, Stamp{});
    send(to, cib_sync::Message{cib_sync::Replicate{claimed_, document}});
  }
  if (tells(sizes) && dice_.chance(1, 20)) members_->send(to, std::string(dice_.below(20'000), '\5'));
  if (!tells(messages)) return;
  send(to, controller::JoinRequest{
               offer_.term, offer_.number, {}, {}, {{any_number(), ResourceId{"db"}, "start"}}, dice_.chance(1, 2)});
  send(to, controller::Leaving{});
  send(to, controller::Restarting{any_number()});
  send(to, controller::Expelled{claimed_, "is not wanted"});
  send(to, controller::Forward{any_number(), wire::ipc::Fence{"off", fmt::format("node{}", to.value)}, "root"});
}

void Liar::forge(wire::Packet& packet) {
  packet.term = claimed_;
  packet.role = tells(leads) ? wire::Role::leader : wire::Role::follower;
  packet.grants = tells(leads);
  if (tells(requests)) {
    const auto kind = dice_.chance(1, 2) ? wire::Ballot::Kind::vote : wire::Ballot::Kind::pre_vote;
    packet.ballot = {kind, claimed_.number + 1, config_.self, {{any_number(), config_.self}, any_number()}};
    packet.ballot->restarting.assign(dice_.below(20), NodeId{static_cast<std::uint32_t>(any_number())});
  }
  if (tells(times)) {
    for (Duration* const time : {&packet.sent, &packet.echo, &packet.echo_age})
      if (dice_.chance(1, 2)) *time = Duration(static_cast<std::int64_t>(any_number()));
    packet.deserts = dice_.chance(1, 2);
  }
  if (!tells(sequences) || !dice_.chance(1, 10)) return;
  for (std::uint64_t* const number : {&packet.seq, &packet.boot, &packet.ack.all, &packet.ack.further})
    if (dice_.chance(1, 3)) *number = any_number();
}

// ---- the world around it

void World::liar_takes(const membership::Event& event) {
  for (const membership::Transmit& packet : liar_->step(Now{now_ + 1h, 0}, event)) send(*plan_.witness, packet);
}

void World::liar_ticks() {
  if (!liar_) return;
  liar_takes(membership::Tick{});
  at(now_ + plan_.keepalive / 2, [this] { liar_ticks(); });
}

/// While nodes are disconnected, a lying witness can break every promise. So the judge looks away during the faults.
/// Afterwards the nodes must recover and stay in service, with the liar, without it, and with a new witness.
void World::meet_a_liar() {
  notify("--- the witness begins to lie");
  Node& witness = nodes_[plan_.witness->value - 1];
  crash(witness, true);
  witness.in_service = false;
  witness.lost_document = {{~std::uint64_t{0}, {}}, 0};  // it may acknowledge anything
  liar_.emplace(config_of(witness), Dice(dice_.next()));
  liar_ticks();
  if (plan_.seed % 2 == 0) {
    judge_.check_away(true);
    storming_ = true;
    storm(now_ + plan_.deadtime * 12);
    client_writes();
    run_until(now_ + plan_.deadtime * 12);
    end_faults();
    run_until(now_ + plan_.extra_time);
    judge_.check_away(false);
    wait_for_rest();
  }
  for (int i = 0; i < 100 && !judge_.verdict(); ++i) {
    if (i % 10 == 0) client_write(next_write_++);
    run_until(now_ + plan_.keepalive);
    if (!resources_in_place()) judge_.broken("the witness has interrupted the service: " + where_resources_are());
  }
  wait_for_rest();
  write_once();
  notify("--- the witness is switched off");
  liar_.reset();
  power_cut();
  run_until(now_ + plan_.deadtime * 3);
  wait_for_rest();
  for (const Node& node : nodes_) {
    const Stamped& stored = node.disk.document;
    if (node.disk.vote.number >> 24 != 0 || stored.stamp.index >> 16 != 0 ||
        stored.history.size() > cib_sync::history_terms_max)
      judge_.broken(fmt::format("node {} has stored a number that the witness chose", node.id.value));
  }
  notify("--- a new witness starts");
  witness.disk = {};
  witness.in_service = true;
  judge_.disk_lost(witness.id);
  start(witness);
  wait_for_rest();
}

}  // namespace systole::sim
