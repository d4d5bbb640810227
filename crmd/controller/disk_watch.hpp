// SPDX-License-Identifier: GPL-2.0-or-later
// The leader watches whether each member can store the configuration. One that must store it and does not would block
// all changes, and one with a full disk cannot vote, which would otherwise be noticed only when its vote is needed.
#pragma once

#include <map>
#include <string>
#include <variant>
#include "crmd/controller/leader_state.hpp"
#include "crmd/controller/outbox.hpp"

namespace systole::controller {

class DiskWatch : public StateMachine<DiskWatch> {
 public:
  /// The node has come up or was lost, so nothing is known about its disk but has_failed().
  struct Reset {
    NodeId node;
  };
  using Event = std::variant<Reset, membership::Tick>;

  struct Expel {
    NodeId node;
    std::string reason;
  };
  /// The result of a check; it is repeated while it holds.
  struct DiskChecked {
    NodeName node;
    bool works;
  };
  using Effect = std::variant<membership::Note, cib_sync::Effect, Resign, Expel, DiskChecked>;

  DiskWatch(const LeaderState& state, cib_sync::CibSync& documents) : state_(state), sync_(documents) {}

  Time next_deadline() const;
  /// Returns true for a member that did not store within store_timeout(), until it has.
  bool has_failed(NodeId node) const { return failed_.contains(node); }

 private:
  friend StateMachine;

  struct Disk {
    std::uint64_t behind = 0;  // a document that it has not stored yet
    Time behind_since = never;
    bool timed_out = false;
    Time checked = never;  // when it was last asked to write
  };

  void on(Now /*now*/, Reset reset) { disks_.erase(reset.node); }
  void on(Now now, membership::Tick tick);
  /// Returns how long a member may take to store the configuration.
  Duration store_timeout(NodeId id) const;
  /// Returns from when on the disk counts as failed; never: nothing is overdue.
  Time blame_at(NodeId id, const Disk& disk) const;
  Duration check_interval() const;
  void does_not_store(NodeId id);
  void check_disk(Now now, NodeId id, Disk& disk);

  const LeaderState& state_;
  cib_sync::CibSync& sync_;
  std::map<NodeId, Disk> disks_;
  std::set<NodeId> failed_;
  Outbox<Effect> out_;
};

}  // namespace systole::controller
