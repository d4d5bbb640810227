// SPDX-License-Identifier: GPL-2.0-or-later
// A witness in the hands of an attacker. A real Membership keeps its sessions alive; everything else that it sends may
// be forged. It changes its kinds of lies now and then, because some do harm only when they are repeated.
#pragma once

#include <optional>
#include <vector>

#include "crmd/controller/messages.hpp"
#include "crmd/membership/membership.hpp"

namespace systole::sim {

class Liar {
 public:
  Liar(membership::Config config, Dice dice) : config_(std::move(config)), dice_(dice) {}

  std::vector<membership::Transmit> step(Now now, const membership::Event& event);

 private:
  enum Lie { terms, leads, votes, requests, times, sequences, restarts, documents, messages, sizes, kinds };
  bool tells(Lie lie) const { return (mood_ >> lie & 1U) != 0; }
  std::uint64_t any_number();
  void hear(NodeId from, const controller::Message& message);
  void talk(NodeId to);
  void forge(wire::Packet& packet);
  void send(NodeId to, const controller::Message& message);

  membership::Config config_;
  Dice dice_;
  std::optional<membership::Membership> members_;
  std::uint64_t mood_ = 0;
  Time mood_until_{};
  Term heard_, claimed_;  // the nodes' latest term, and the one that it pretends to be in
  controller::JoinOffer offer_;
  std::vector<Stamped> documents_;  // all that the nodes have sent, with their proofs
};

}  // namespace systole::sim
