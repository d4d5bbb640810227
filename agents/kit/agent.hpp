// SPDX-License-Identifier: GPL-2.0-or-later
// Agent is the base class of all resource agents: one function for each action, and one table (table.hpp) that
// describes the agent. Only run_agent() knows argv, the environment, exit codes and the destinations of the log. An
// action gets a Call, works until call.deadline() at most, and returns an exit code. Therefore a test can run any
// action with a Call made from a map.
//
//   int main(int argc, char** argv) { MyAgent agent; return systole::agents::run_agent(argc, argv, agent); }
//
// Keep three steps apart in each action: read the facts of the machine into values, judge them in a pure function, act.
#pragma once

#include <fmt/format.h>
#include <string>
#include <string_view>
#include <utility>
#include "agents/kit/table.hpp"
#include "agents/kit/values.hpp"
#include "common/base/time.hpp"
#include "common/log/log.hpp"

namespace systole::agents {

/// One call of an agent, with everything that an action may know.
class Call {
 public:
  /// `about` and `env` must outlive the call. `now` is when the process began its work; the deadline depends on it.
  Call(const About& about, const Environment& env, std::string action, Time now);
  /// Returns a call without a deadline, for a process that outlives its action (resident.hpp).
  static Call without_end(const About& about, const Environment& env, std::string task);

  /// The NAME in ocf:systole:NAME.
  std::string_view agent_name() const;
  const About& about() const { return about_; }
  const std::string& action() const { return action_; }
  const Values& params() const { return params_; }
  void fall_back(const About& about, const Fallbacks& fallbacks) { params_.fall_back(about, fallbacks); }
  const Meta& meta() const { return meta_; }
  const Environment& environment() const { return env_; }
  const Paths& paths() const { return paths_; }
  Log& log() { return log_; }

  /// Reports whether this is a single monitor, sent to find out what runs on a node. The software may be missing there.
  bool is_probe() const;
  /// Returns the time after which no step may begin: the manager's timeout (CRM_meta_timeout, or the table's) minus a
  /// reserve of a tenth, from 200 ms to 2 s, so that the agent can report why it was late before it is killed.
  Time deadline() const { return deadline_; }
  Duration left() const;
  /// The time between deadline() and the manager's timeout.
  Duration reserve() const { return reserve_; }

  /// Reports why in the log and on stderr as "ocf-exit-reason:", which the manager shows. Returns `code`.
  template <class... A>
  OcfCode fail(OcfCode code, fmt::format_string<A...> why, A&&... values) {
    return explain(code, fmt::format(why, std::forward<A>(values)...));
  }
  OcfCode explain(OcfCode code, std::string_view why);
  /// The last reason that was reported, for tests and for actions that call others.
  const std::string& reason() const { return reason_; }

 private:
  const About& about_;
  const Environment& env_;
  std::string action_;
  Values params_;
  Meta meta_;
  Paths paths_;
  Log log_;
  Time deadline_;
  Duration reserve_{};
  std::string reason_;
};

class Agent {
 public:
  virtual ~Agent() = default;
  virtual const About& about() const = 0;

  /// Returns values for missing parameters if the machine knows better than the table. Called before validate or stop.
  virtual Fallbacks fallbacks(Call&) { return {}; }
  /// Called for validate-all, and before every other action except stop and meta-data. It must also work for an
  /// unprivileged user. If the software is missing it returns `installed`; a probe then reports not_running.
  virtual OcfCode validate(Call& call) = 0;
  virtual OcfCode start(Call& call) = 0;
  /// Succeeds if nothing is running. Parameters with invalid values have their fallback values here.
  virtual OcfCode stop(Call& call) = 0;
  virtual OcfCode monitor(Call& call) = 0;
  /// Called when validate() or start() has made the action start fail.
  virtual void start_failed(Call&) {}
  virtual OcfCode promote(Call&) { return OcfCode::unimplemented; }
  virtual OcfCode demote(Call&) { return OcfCode::unimplemented; }
  virtual OcfCode notify(Call&) { return OcfCode::unimplemented; }
  virtual OcfCode reload(Call&) { return OcfCode::unimplemented; }  // action reload-agent
  /// Returns false if the action may exceed its timeout: in agents that test managers, and for watch, which waits.
  virtual bool keeps_time(std::string_view action) const { return action != "watch"; }
  /// Runs actions that OCF does not have, such as watch, if they are in the table.
  virtual OcfCode extra(Call&) { return OcfCode::unimplemented; }
};

/// The main() of every agent. OCF 1.1: extra arguments are ignored, and without any the result is OCF_ERR_ARGS.
int run_agent(int argc, const char* const* argv, Agent& agent);

/// The same, for a program that contains several agents.
template <typename A>
int run_as(int argc, char** argv) {
  A agent;
  return run_agent(argc, argv, agent);
}

/// The same for tests: it uses no process state except stdout and stderr.
OcfCode run_call(Agent& agent, Call& call);

// Makes an agent exit shortly before the manager would kill it, so that it can report a reason. Actions observe
// Call::deadline(); this is for those that hang nevertheless, in a system call or because of a bug.

/// After `rest`, the process writes `reason` to stderr and exits with `code`. Forked children are not affected.
void end_process_after(Duration rest, std::string reason, int code);

/// Cancels that: the work is done and has its own exit code, however long the exit of the process takes.
void keep_process();

}  // namespace systole::agents
