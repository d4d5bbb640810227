// SPDX-License-Identifier: GPL-2.0-or-later
// What the leader knows about lasting resources (cib/model/lasting.hpp) on nodes that have not joined it. The end of a
// lease says nothing about them, so each may be active on such a node until there is evidence against that: the node's
// own report, its fencing, an administrator's word, or the resource itself on another node. ADR 48 has the reasons.
#pragma once

#include <map>
#include <vector>
#include "cib/model/lasting.hpp"
#include "crmd/controller/leader_state.hpp"
#include "crmd/controller/transition_runner.hpp"

namespace systole::controller {

class AbsentNodes {
 public:
  /// ruled_out: Known::absent, which outlasts the term.
  AbsentNodes(const LeaderState& state, std::map<NodeName, Absent>& ruled_out) : state_(state), ruled_out_(ruled_out) {}

  /// Call it before `next` becomes the configuration. A new resource was never started on an absent node, but it may be
  /// a deleted one under another name.
  void configure(const cib::Configuration& next);
  /// A member leaves, is lost or is expelled. Its history holds for the resources for which no order is unanswered.
  void remember_history(NodeId id, const TransitionRunner& transition);
  /// If all permitted instances are on members, an absent node has none: the cluster would not have started one more.
  /// The history of a busy resource proves nothing.
  void rule_out_what_runs_here(const Resources& busy);
  /// The node was fenced, or an administrator has confirmed that it is off.
  void rule_out_all(const NodeName& node);
  /// Returns the attributes that show the scheduler what may be active on absent nodes. With fencing, it has these
  /// nodes fenced anyway. The modes none and ping take over without proof.
  std::map<NodeName, cib::Pairs> unstopped() const;

 private:
  std::vector<NodeName> absent_nodes() const;

  const LeaderState& state_;
  std::map<NodeName, Absent>& ruled_out_;
  std::vector<cib::Lasting> lasting_;  // in the configuration
};

}  // namespace systole::controller
