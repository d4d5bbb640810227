// SPDX-License-Identifier: GPL-2.0-or-later
// A simulated cluster made from a CIB. It executes transitions; every action succeeds unless the caller says otherwise.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "cib/model/change.hpp"
#include "cib/model/configuration.hpp"
#include "cib/model/status.hpp"
#include "common/base/result.hpp"
#include "crmd/scheduler/scheduler.hpp"
#include "health/simulated_cluster.hpp"
#include "tests/conformance/crm_simulate/events.hpp"

namespace systole::tools {

class World {
 public:
  /// `now_s` is in seconds since 1970, and used if the CIB contains no time.
  static Result<World> of(std::string text, std::int64_t now_s);

  scheduler::View view() const;
  /// Follows the rules of crmd from now on. Otherwise Pacemaker's rules apply, unless crmd wrote the CIB.
  void as_crmd() { as_pacemaker_ = false; }
  /// Returns the time in the CIB, in seconds since 1970; nullopt if there is none.
  std::optional<std::int64_t> said_time() const { return said_time_; }
  /// Returns whether the CIB disables schema validation.
  bool unchecked() const { return unchecked_; }
  /// Overrides the time, in seconds since 1970.
  void set_time(std::int64_t now_s) { now_s_ = now_s; }
  /// Returns a line for each event. After Errc::not_found (no such node or resource), earlier events have been applied.
  Result<std::vector<std::string>> happen(const Events& events);
  /// Returns a line for each action, in order. An action in `failing` has the given result, and no other starts after
  /// it.
  std::vector<std::string> play(const scheduler::Transition& transition,
                                const std::vector<ImaginedResult>& failing = {});

  Result<std::string> document() const;

 private:
  cib::Header header() const;
  Result<void> set_property(const std::string& name, const std::string& value);
  Result<cib::NodeState*> state_of(const NodeName& node);
  Result<void> happen(const ImaginedResult& result, std::vector<std::string>& lines);
  /// Adds a line for each new or changed attribute.
  static void report_attributes(const cib::Pairs& before, const cib::NodeState& state, std::vector<std::string>& lines);
  bool do_action(const scheduler::Action& action, const std::vector<ImaginedResult>& failing,
                 std::vector<std::string>& lines);
  void mention(const NodeName& node, const ResourceId& resource);
  std::string shown_name(const scheduler::Action& action) const;
  std::string line_of(const scheduler::Action& action) const;
  bool stands_twice(const scheduler::Action& action) const;

  std::string source_;  // the CIB as it was last read
  cib::Configuration configuration_;
  cib::Status status_;
  cib::StatusOrder order_;
  std::set<std::pair<NodeName, ResourceId>> mentioned_;  // the resources in order_, once needed
  bool quorate_ = false, panics_ = false, unchecked_ = false, as_pacemaker_ = true;
  NodeName dc_;
  std::int64_t now_s_ = 0;
  std::optional<std::int64_t> said_time_;
  void read_history();
  void learn_names();
  std::set<std::string> known_;  // resources with a history that counts
  std::int32_t call_id_ = 0;
};

}  // namespace systole::tools
