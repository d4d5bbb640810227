// SPDX-License-Identifier: GPL-2.0-or-later
// Fencing decides when a node is fenced, which of two nodes waits in a race, when to retry, and what must wait for the
// result. It runs no fence agent: it passes each request to crmd/fencer, which does.
//
// The scheduler says which nodes to fence. They are fenced outside of any transition, because that may fail for hours:
// the actions that depend on it are left out, and a new decision follows when the node is down.
#pragma once

#include <map>
#include <set>
#include <string>
#include <variant>
#include <vector>
#include "common/base/dice.hpp"
#include "crmd/controller/leader_state.hpp"
#include "crmd/controller/outbox.hpp"

namespace systole::controller {

class Fencing : public StateMachine<Fencing> {
 public:
  /// The term has begun (no node), or this node has come up or was lost.
  struct MembersChanged {
    NodeName node;
  };
  struct ConfigurationChanged {};
  /// The scheduler has decided. The pointer is used only during the step.
  struct Scheduled {
    const scheduler::Transition* transition;
  };
  /// A decision is about to be made: members that need it are unfenced first.
  struct Unfence {};
  struct ToolRequest {
    Origin origin;
    wire::ipc::Fence request;
  };
  using Event = std::variant<MembersChanged, ConfigurationChanged, Scheduled, Unfence, ToolRequest, fencer::CallEnded,
                             membership::Tick>;

  /// It is proven that the node runs nothing.
  struct NodeDown {
    NodeName node;
  };
  using Effect = std::variant<SendTo, AnswerTo, membership::Note, wire::ChronicleEntry, Resign, Reschedule, NodeDown>;

  Fencing(const LeaderState& state, Dice dice);

  Time next_deadline() const;

  /// Decisions wait for the first attempt, so that no transition delays the takeover, and for a node that has returned
  /// while a device is about to switch it off.
  bool delays_decisions() const;
  /// Returns true for a node that must not join, because a device may be switching it off.
  bool keeps_out(NodeId node) const { return fencer_.keeps_out(state_.name_of(node).value); }
  /// Returns true for a member that must not run resources yet.
  bool awaits_unfencing(const NodeName& node) const { return to_unfence_.contains(node.value); }
  /// Turns the actions that must wait for fencing into pseudo actions. Call it after the step for Scheduled.
  void leave_out_blocked(scheduler::Transition& transition) const;
  /// Two nodes that have both been allowed to leave count each other as down, and neither may continue alone.
  bool is_other_node_down() const;
  void add_to(Progress& progress) const;

 private:
  friend StateMachine;

  /// The attempts to fence or unfence a node.
  struct Attempts {
    unsigned failures = 0;
    std::string why = {};   // the last one failed
    Time retry_at = never;  // never: the next decision may try again
  };

  void on(Now now, const MembersChanged& changed);
  void on(Now now, ConfigurationChanged changed);
  void on(Now now, Scheduled scheduled);
  void on(Now now, Unfence unfence);
  void on(Now now, const ToolRequest& asked);
  void on(Now now, const fencer::CallEnded& ended) { step_fencer(now, ended); }
  void on(Now now, membership::Tick tick);
  std::vector<std::string> unaccounted() const;
  void fence(Now now, const scheduler::Action& action);
  bool steps_aside_for(const std::string& target);
  Duration watchdog_wait() const;
  bool resets_itself(NodeId node) const;
  fencer::Request fencing_request(Now now, const std::string& action, const std::string& target) const;
  Duration race_delay(const scheduler::Action& action) const;
  Duration handicap(Now now, const std::string& target) const;
  void step_fencer(Now now, fencer::Event event);
  void fencing_ended(Now now, const fencer::Done& done);

  const LeaderState& state_;
  fencer::Fencer fencer_;
  std::map<std::string, Attempts> to_fence_;    // by node that must be fenced
  std::map<std::string, Attempts> to_unfence_;  // by member that must be unfenced
  std::set<std::string> unfenced_;              // since they came up
  std::map<std::uint64_t, Origin> askers_;
  std::uint64_t last_asker_ = 0;
  std::vector<std::string> problems_;  // of the configuration
  Outbox<Effect> out_;
};

}  // namespace systole::controller
