// SPDX-License-Identifier: GPL-2.0-or-later
// A transition in progress: which actions may begin, run or have ended. An action begins when all that must succeed
// before it have succeeded, and all that must only end before it have ended. The scheduler determines this order; there
// is no other rule.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "common/base/time.hpp"
#include "crmd/controller/relations.hpp"
#include "crmd/scheduler/scheduler.hpp"

namespace systole::controller {

/// Removes the chosen actions and all that come after them. The others get new ids.
void leave_out(scheduler::Transition& transition, const std::function<bool(const scheduler::Action&)>& is_chosen);

class ActionGraph {
 public:
  using Load = std::map<NodeName, std::ptrdiff_t>;  // how many actions each node runs

  explicit ActionGraph(scheduler::Transition transition);

  /// Returns the actions that may begin now, and counts them as running. Pseudo actions succeed by themselves. The
  /// others wait while their node runs too many (see limits.hpp). load: the actions of other transitions.
  std::vector<const scheduler::Action*> next(Time now, Load load = {});
  void ended(int action, bool success);
  /// Begins no further actions, except notifications about completed ones (post notifications). Running actions
  /// continue.
  void abort(std::string reason);
  /// Returns the running actions whose deadline (their timeout plus cluster-delay) has passed: their results are lost.
  std::vector<int> overdue(Time now) const;
  Time next_deadline() const;

  bool done() const;  // nothing runs, and nothing more can begin
  /// Returns the resources that have an action which runs or may still begin.
  Resources busy() const;
  bool failed() const { return failed_; }
  bool aborted() const { return !abort_reason_.empty(); }
  const std::string& abort_reason() const { return abort_reason_; }
  const scheduler::Action& action(int id) const { return transition_.actions[static_cast<std::size_t>(id)]; }
  std::vector<std::string> under_way(Time now) const;

 private:
  enum class State { waits, runs, succeeded, failed, dropped };
  bool may_begin(const scheduler::Action& action) const;
  bool is_open(const scheduler::Action& action) const;
  State state(int id) const { return states_[static_cast<std::size_t>(id)]; }
  void skip_hopeless();

  scheduler::Transition transition_;
  std::vector<State> states_;
  struct Started {
    Time at{}, overdue{};
  };
  std::map<int, Started> running_;
  bool failed_ = false;
  std::string abort_reason_;
};

}  // namespace systole::controller
