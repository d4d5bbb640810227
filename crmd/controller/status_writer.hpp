// SPDX-License-Identifier: GPL-2.0-or-later
// Changes the status and the attributes on the leader, and sends each change to the members in the same order.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <string>
#include <vector>
#include "crmd/controller/leader_state.hpp"

namespace systole::controller {

class StatusWriter {
 public:
  /// reschedule: called with the reason when an attribute that decisions depend on has changed.
  StatusWriter(const LeaderState& state, Known& known, Outbox<LeaderEffect>& out,
               std::function<void(std::string)> reschedule)
      : state_(state), known_(known), out_(out), reschedule_(std::move(reschedule)) {}

  void publish(Update update);
  /// Resets the status of nodes that are no longer on the list, because what was last heard of them is outdated.
  void forget_removed();
  /// Has a stopped resource probed again, because it may have been started by hand. One that has failed or is locked
  /// there keeps its history.
  void forget_if_stopped(const NodeName& node, const ResourceId& resource);
  /// It is proven that the node runs nothing.
  void mark_down(const NodeName& node);
  void set_disk_state(const NodeName& node, bool works);
  /// Only tickets, transient attributes and removed histories are taken from a tool's edit; the leader maintains
  /// everything else.
  void take_edit(const cib::Status& before, const cib::Status& wanted);

  /// Returns true if a value was written at once and is news for the next decision.
  bool set_attributes(Now now, const std::vector<attributes::Change>& changes);
  /// Writes the attributes whose dampening is over. Returns true if there was one.
  bool write_due_attributes(Now now);
  void count_failure(Now now, const NodeName& node, const cib::OperationResult& result);
  void clear_fail_counts(Now now, const NodeName& node, const ResourceId& resource);
  /// Also removes the failures from the history.
  void clear_failures(Now now, const NodeName& node, const ResourceId& resource);
  /// Removes the history of resources that are off and were deleted or given another agent. Their old failures would
  /// keep a new resource of the same name from running. A busy resource may no longer be off.
  void forget_what_is_gone(Now now, const Resources& busy);

  void forget(const NodeName& node, const ResourceId& resource, bool failures_only);
  /// Removes what a member reported before it had received a Forget; only: about this resource.
  void forget_again(NodeId id, const std::optional<ResourceId>& only = {});
  /// The member has confirmed the oldest Forget.
  /// Returns true if it has confirmed all of them.
  bool forgotten(NodeId id);
  /// The member has come up or was lost, so it will confirm none.
  void reset(NodeId id) { forgets_.erase(id); }

 private:
  const LeaderState& state_;
  Known& known_;
  Outbox<LeaderEffect>& out_;
  std::function<void(std::string)> reschedule_;
  std::map<NodeId, std::deque<Forget>> forgets_;  // not yet confirmed
};

}  // namespace systole::controller
