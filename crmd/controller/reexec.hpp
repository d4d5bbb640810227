// SPDX-License-Identifier: GPL-2.0-or-later
// Finds the moment at which crmd can be replaced by the installed version while its resources keep running. First
// another node takes the lead, if one is up, so that the cluster has a leader. Then no agent may run, because its
// result would be lost; that moment comes soon, unless an agent hangs. Then the members agree to wait for this node.
// They also agree to that before the handover, so that the lease lasts if the successor fails.
#pragma once

#include <optional>
#include <set>
#include <variant>
#include "crmd/controller/core.hpp"
#include "crmd/controller/outbox.hpp"

namespace systole::controller {

class Reexec : public StateMachine<Reexec> {
 public:
  struct Request {
    std::uint64_t client;
    Duration lease;  // the longest that the other members can promise
    bool is_leaving, has_lost_lease;
    bool will_be_alone = false;  // the new process has no other member to wait for
  };
  enum class Lead { another, undecided, can_be_handed_over, has_no_successor };
  /// The state of the node, after each of its steps while is_pending().
  struct Check {
    std::set<NodeId> up;  // including this node
    Lead lead;
    bool runs_agents;  // or the guardian is stopping the resources
    bool has_active_resources;
  };
  /// A member has agreed, in this node's term.
  struct Agreed {
    NodeId node;
    std::uint64_t number;
  };
  /// A member or the leader has changed, so all must be asked again.
  struct MembersChanged {};
  using Event = std::variant<Request, Check, Agreed, MembersChanged>;

  /// All members have agreed to a question that was sent at this time.
  struct ExtendLease {
    Time asked;
  };
  using Effect = std::variant<SendTo, Reply, membership::Note, ExtendLease, Resign, ReplaceProcess>;

  explicit Reexec(const membership::Config& config) : config_(config) {}

  bool is_pending() const { return client_.has_value(); }

 private:
  friend StateMachine;

  void on(Now now, Request request);
  void on(Now now, const Check& node);
  void on(Now now, Agreed promise);
  void on(Now /*now*/, MembersChanged /*changed*/) { asked_.reset(); }
  bool all_agreed(Now now, const Check& node);
  std::string who_is_missing() const;

  const membership::Config& config_;
  std::optional<std::uint64_t> client_;
  Time begun_{};
  Duration lease_{};  // see Request
  bool will_be_alone_ = false;
  std::optional<Time> resigned_, unanswered_since_;
  std::uint64_t number_ = 0;  // of the question to the members
  std::optional<Time> asked_;
  std::set<NodeId> missing_;
  Outbox<Effect> out_;
};

}  // namespace systole::controller
