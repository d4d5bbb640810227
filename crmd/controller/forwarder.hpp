// SPDX-License-Identifier: GPL-2.0-or-later
// Sends the requests of this node's tools to the leader, and keeps each until it has an answer or a deadline has
// passed.
#pragma once

#include <map>
#include <variant>
#include "crmd/controller/core.hpp"
#include "crmd/controller/outbox.hpp"

namespace systole::controller {

class Forwarder : public StateMachine<Forwarder> {
 public:
  /// leader: the node that accepts requests; none: the request waits for one.
  struct Ask {
    ClientRequest request;
    NodeId leader;
  };
  /// Requests are sent again, except changes: they may have taken effect.
  struct NewLeader {
    NodeId leader;
  };
  /// A tick. The numbers of nodes are for the error message.
  struct Expire {
    std::size_t up, configured;
  };
  using Event = std::variant<Ask, NewLeader, ForwardReply, Expire>;
  using Effect = std::variant<SendTo, Reply>;

  /// first_id: random, so that answers to the previous process match no request.
  explicit Forwarder(std::uint64_t first_id) : next_id_(first_id) {}

  Time next_deadline() const;

 private:
  friend StateMachine;

  struct Pending {
    ClientRequest asked;
    Time until;
    bool sent;
  };

  void on(Now now, Ask ask);
  void on(Now now, NewLeader changed);
  void on(Now now, ForwardReply answer);
  void on(Now now, Expire nodes);
  void forward(Now now, std::uint64_t id, NodeId leader);

  std::map<std::uint64_t, Pending> pending_;
  std::uint64_t next_id_;
  Outbox<Effect> out_;
};

}  // namespace systole::controller
