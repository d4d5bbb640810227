// SPDX-License-Identifier: GPL-2.0-or-later
// What the scheduler has observed and decided, as a tree like that of the configuration, for crm_simulate.
// It contains everything, including what needs no action.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "crmd/scheduler/plan.hpp"

namespace systole::scheduler {

/// A possible action. optional: nothing requires it. Not runnable: something prevents it.
struct ShownAct {
  std::string task;  // start, stop, promote, demote, monitor, …
  NodeName node;
  bool optional = true, runnable = true;
  std::string cause;  // in Pacemaker's words; "": the resource itself
};

struct ShownResource {
  enum class Kind { primitive, group, clone };
  Kind kind = Kind::primitive;
  std::string id;    // with the number of the instance
  std::string name;  // for display: without the number of an anonymous instance
  std::string standard, provider, type;
  std::vector<ShownResource> children;
  bool orphan = false, managed = true, blocked = false, failed = false, failure_ignored = false;
  std::string pending;  // the operation in progress; "": none
  std::optional<NodeName> pending_on = {}, locked_to = {};
  bool promotable = false, unique = false;  // clones
  int instances = 0;                        // clones: clone-max
  std::string target_role;                  // as configured; "": not set
  Role role = Role::stopped;
  std::vector<NodeName> running_on;
  std::vector<NodeName> not_installed_on;  // where a probe returned "not installed"
  std::vector<NodeName> possible_on;       // nodes that are not ruled out

  // The decision, or the current state without one.
  Role next_role = Role::stopped;
  std::optional<NodeName> next_node;
  std::vector<ShownAct> acts;
};

/// The recorded failures of a resource on a node.
struct ShownFailures {
  ResourceId resource;
  int threshold = 0;  // migration-threshold
  Score count;
  std::int64_t last = 0;  // wall clock time, s; 0: unknown
};

struct ShownNode {
  NodeName name;
  bool online = false, standby = false, standby_on_fail = false, maintenance = false, unclean = false, pending = false;
  bool busy = false;        // a resource is active on it
  std::string fenced = {};  // how it is fenced: reboot or off; "": not at all
  std::string fence_why = {};
  cib::Pairs attributes = {};  // permanent ones, overridden by transient ones
  std::vector<ShownFailures> failures = {};
  std::string health = {};  // RED, YELLOW or ""
};

/// A point of the graph: a possible action. One that is not done is impossible or optional, or its resource is
/// unmanaged.
struct ShownPoint {
  std::string name;  // as in Pacemaker's graphs: "db:0_start_0 n1"
  bool done = true, optional = false, managed = true, pseudo = false;
};

struct PlanSnapshot {
  bool maintenance = false;      // of the whole cluster
  bool stops_all = false;        // stop-all-resources
  std::vector<ShownNode> nodes;  // by name; numbers in names are compared by value
  // By priority, then as configured, then those that are no longer configured.
  std::vector<ShownResource> resources;
  std::vector<ShownPoint> points;
  std::vector<std::pair<std::size_t, std::size_t>> arrows;  // the first comes before the second
  std::vector<ShownScore> scores;                           // in the order in which they were used
};

/// Returns the current state, without decisions.
PlanSnapshot snapshot_of(const View& view);

struct Planned {
  Transition transition;
  PlanSnapshot snapshot;
};
/// Like schedule(), with everything that was considered.
Planned schedule_and_draw(const View& view);

}  // namespace systole::scheduler
