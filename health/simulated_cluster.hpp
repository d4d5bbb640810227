// SPDX-License-Identifier: GPL-2.0-or-later
// A cluster of crmd in which things can be made to happen, as its leader would notice them. Every action succeeds.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cib/model/configuration.hpp"
#include "cib/model/status.hpp"
#include "common/base/result.hpp"
#include "crmd/scheduler/scheduler.hpp"

namespace systole::health {

struct Situation;

/// Removes the instance number: "db:0" becomes "db".
std::string without_number(const std::string& id);

/// Returns the actions in an order in which they can run. Among those that are ready, the order of `listed` counts.
std::vector<const scheduler::Action*> in_execution_order(const std::vector<const scheduler::Action*>& listed);

/// Returns the action with its reason; nullopt for probes, monitors and pseudo actions.
/// The scheduler's reason may name scores.
std::optional<std::string> in_words(const scheduler::Action& action, bool with_reason);

/// Errors of the events: not_found: the node or resource does not exist; refused: it is in the wrong state.
class SimulatedCluster {
 public:
  /// `now_s` is in seconds since 1970. A stored decision has its own time, which is used instead.
  static Result<SimulatedCluster> of(std::string_view cib, std::int64_t now_s);
  static SimulatedCluster of(const Situation& situation);

  scheduler::View view() const;
  /// Returns the actions in the order in which it has run them.
  std::vector<const scheduler::Action*> run(const scheduler::Transition& transition);
  /// Returns whether `asked` is the name of `id`, its primitive, or its clone or group.
  bool means(const std::string& asked, const ResourceId& id) const;

  void set_quorum(bool quorate) { quorate_ = quorate; }
  void pass_time(Duration time);
  /// The node vanishes. Its lease has expired, and nothing runs there.
  Result<void> lose(const NodeName& node);
  Result<void> ask_to_leave(const NodeName& node);
  /// The node has shut down cleanly.
  void gone(const NodeName& node);
  /// The node has rebooted, and nothing runs there.
  Result<void> bring_back(const NodeName& node);
  Result<void> set_attribute(const NodeName& node, const std::string& name, const std::string& value);
  /// Replaces the configuration by that of a CIB; the status stays.
  Result<void> configure(const std::string& cib);
  /// The monitor of RESOURCE or RESOURCE@NODE finds it not running. Returns a remark for the user.
  Result<std::string> fail_resource(const std::string& asked);

 private:
  SimulatedCluster(cib::Configuration configuration, cib::Status status, std::int64_t now_s);
  Result<cib::NodeState*> state_of(const NodeName& node);

  cib::Configuration configuration_;
  cib::Status status_;
  std::int64_t now_s_;
  bool quorate_ = false;
  NodeName dc_;
  std::int32_t call_id_ = 0;  // the highest so far
};

}  // namespace systole::health
