// SPDX-License-Identifier: GPL-2.0-or-later
// Carries out transitions: sends their actions to the members as orders, and matches their results. The order of the
// actions is ActionGraph's subject. Several transitions may run at a time, but a resource is busy in at most one of
// them.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <variant>
#include <vector>
#include "common/base/dice.hpp"
#include "crmd/controller/action_graph.hpp"
#include "crmd/controller/leader_state.hpp"
#include "crmd/controller/outbox.hpp"

namespace systole::controller {

class TransitionRunner : public StateMachine<TransitionRunner> {
 public:
  /// The transition must have no action for a resource that was busy when it was asked for.
  struct Begin {
    scheduler::Transition transition;
    std::string why;
  };
  /// Begins the actions that are ready, and ends the transitions that are done. Repeat it until it has no effects.
  struct Dispatch {};
  /// Aborts all transitions.
  struct Abort {
    std::string why;
  };
  /// The node will not answer its orders.
  struct NodeLost {
    NodeName node;
  };
  /// The node has confirmed every ForgetHistory.
  struct HasForgotten {
    NodeName node;
  };
  /// A Report must be about an order that action_of() knows.
  using Event = std::variant<Begin, Dispatch, Abort, NodeLost, HasForgotten, executor::Report, membership::Tick>;

  /// An action that the leader carries out itself.
  struct ClearFailure {
    NodeName node;
    ResourceId resource;
  };
  /// The resource may become active on the node without an operation there. Without a history, it is probed there
  /// before it starts anywhere, whichever node fails meanwhile.
  struct ForgetHistory {
    NodeName node;
    ResourceId resource;
  };
  /// Resources are no longer busy, so a decision is due. Unlike a Reschedule, this makes no transition outdated.
  struct Finished {
    std::string why;
  };
  using Effect = std::variant<SendTo, membership::Note, Reschedule, ClearFailure, ForgetHistory, Finished>;

  TransitionRunner(const LeaderState& state, Dice& dice);

  Time next_deadline() const;

  bool is_running() const { return !running_.empty(); }
  /// Returns the resources that have an action which runs or may still begin, and all that were related to them when
  /// their transition began.
  Resources busy() const;
  /// Returns the number of the newest transition of this term; the first one is 1.
  std::uint64_t number() const { return number_; }
  /// Returns nullptr unless the order belongs to a running transition and has no result yet.
  const scheduler::Action* action_of(std::uint64_t id) const;
  /// Returns true if a start or a promotion has no result yet.
  bool is_activating(const NodeName& node, const ResourceId& resource) const;
  std::vector<std::string> under_way(Time now) const;

 private:
  friend StateMachine;
  struct Running {
    ActionGraph graph;
    std::shared_ptr<const Relations> relations;
  };
  struct PendingAction {
    std::uint64_t transition = 0;
    const scheduler::Action* action = nullptr;
    NodeName waits_for = {};  // the order is sent when this node HasForgotten
  };

  void on(Now now, Begin begin);
  void on(Now now, Dispatch dispatch);
  void on(Now now, const Abort& abort);
  void on(Now now, const NodeLost& lost);
  void on(Now now, const HasForgotten& done);
  void on(Now now, const executor::Report& report);
  void on(Now now, membership::Tick tick);
  void carry_out(Now now, PendingAction pending);
  void send(PendingAction pending);
  executor::Request request_for(PendingAction pending);
  void end_action(Now now, PendingAction pending, bool success);
  /// Reports the resources that are no longer busy although other ones still are.
  void report_finished();

  const LeaderState& state_;
  const std::string uuid_;                          // in transition keys
  std::map<std::uint64_t, Running> running_;        // by number
  std::map<std::uint64_t, PendingAction> pending_;  // those without a result, by id
  Resources was_busy_;                              // at some time since the last Finished
  Time report_at_ = never;                          // when report_finished() is due
  std::uint64_t number_ = 0, last_id_;
  Outbox<Effect> out_;
};

}  // namespace systole::controller
