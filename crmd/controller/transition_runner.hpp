// SPDX-License-Identifier: GPL-2.0-or-later
// Carries out one transition at a time: sends its actions to the members as orders, and matches their results. The
// order of the actions is ActionGraph's subject.
#pragma once

#include <map>
#include <optional>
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
  /// No transition may be running.
  struct Begin {
    scheduler::Transition transition;
    std::string why;
  };
  /// Begins the actions that are ready, or ends the transition. Repeat it until it has no effects.
  struct Dispatch {};
  struct Abort {
    std::string why;
  };
  /// The node will not answer its orders.
  struct NodeLost {
    NodeName node;
  };
  /// A Report must be about an order that action_of() knows.
  using Event = std::variant<Begin, Dispatch, Abort, NodeLost, executor::Report, membership::Tick>;

  /// An action that the leader carries out itself.
  struct ClearFailure {
    NodeName node;
    ResourceId resource;
  };
  using Effect = std::variant<SendTo, membership::Note, Reschedule, ClearFailure>;

  TransitionRunner(const LeaderState& state, Dice& dice);

  Time next_deadline() const { return graph_ ? graph_->next_deadline() : never; }

  bool is_running() const { return graph_.has_value(); }
  /// Returns the number of the newest transition of this term; the first one is 1.
  std::uint64_t number() const { return number_; }
  /// Returns nullptr unless the order belongs to the running transition and has no result yet.
  const scheduler::Action* action_of(std::uint64_t order) const;
  /// Returns true if a start or a promotion has no result yet.
  bool is_activating(const NodeName& node, const ResourceId& resource) const;
  std::vector<std::string> under_way(Time now) const {
    return graph_ ? graph_->under_way(now) : std::vector<std::string>{};
  }

 private:
  friend StateMachine;

  void on(Now now, Begin begin);
  void on(Now now, Dispatch dispatch);
  void on(Now now, Abort abort);
  void on(Now now, const NodeLost& lost);
  void on(Now now, const executor::Report& report);
  void on(Now now, membership::Tick tick);
  void carry_out(const scheduler::Action& action);
  executor::Request order_of(const scheduler::Action& action);

  const LeaderState& state_;
  const std::string uuid_;  // in transition keys
  std::optional<ActionGraph> graph_;
  std::map<std::uint64_t, int> orders_;  // order id → action of graph_
  std::uint64_t number_ = 0, last_order_;
  Outbox<Effect> out_;
};

}  // namespace systole::controller
