// SPDX-License-Identifier: GPL-2.0-or-later
// Starts, finds and kills the jobs of one instance (jobs.hpp), and takes its lock. A job is known by its pid file, so
// it can outlive the helper, and an operation can end it.
#pragma once

#include <functional>
#include <string>

#include "agents/kit/agent.hpp"
#include "agents/mysql/protocol/jobs.hpp"
#include "agents/mysql/server/settings.hpp"
#include "agents/mysql/store/state_file.hpp"
#include "common/os/child.hpp"

namespace systole::mysql {

inline StateFile state_file(const agents::Call& call) {
  return {call.paths(), call.meta().resource()};
}
/// Changes the state file, and only logs an error.
void change_state(agents::Call& call, const std::function<void(State&)>& change);

class JobRunner {
 public:
  /// `call` must outlive this object.
  explicit JobRunner(const agents::Call& call) : call_(call) {}

  /// Gets the job's own call and settings. It must capture by value, because the simulator's processes share their
  /// memory.
  using Work = std::function<int(agents::Call&, Settings&)>;
  /// Runs `work` in a new process, which exits with its result. It replaces an earlier process of this job.
  Result<ProcessId> start(Job job, const Settings& settings, const Work& work) const;
  /// Succeeds if the job is not running. Its status is `none` afterwards.
  Result<void> kill(Job job) const;
  /// For the job itself: makes its status `none` instead of `exited`.
  Result<void> forget(Job job) const;

  Result<JobStatus> status(Job job) const;
  /// Returns false only if it is certain that the job is not running.
  bool may_be_alive(Job job) const;
  /// Returns whether the job was started under another cluster manager than the one that has made this call.
  bool has_other_manager(Job job) const;

  /// See Host::try_lock().
  Result<Lock> try_lock() const;

 private:
  std::string pid_file(Job job) const;

  const agents::Call& call_;
};

}  // namespace systole::mysql
