// SPDX-License-Identifier: GPL-2.0-or-later
// The helper's decisions about its jobs. It names the instance's state, ends the jobs whose reason has gone, replaces
// those that are frozen or overdue, and starts a repair when one is due.
#pragma once

#include <map>
#include <optional>

#include "agents/mysql/policy/repair.hpp"

namespace systole::mysql {

InstanceState state_of(const ServerView& seen);

class JobPolicy {
 public:
  /// Both must outlive this object.
  JobPolicy(const Instance& instance, RepairPort& port) : instance_(instance), port_(port) {}

  /// Ends the jobs that are not valid in this state, are frozen or are overdue. Call this after each sample.
  void supervise(InstanceState state);
  /// Starts the job `repair` if it was requested or replication is stuck. Call this afterwards for a read-only server.
  void repair_if_due(const Record& record);
  /// Call this when clients may have written to this replica.
  void note_writes() { was_written_to_ = true; }
  /// Returns whether no job has been able to check such writes for some seconds.
  bool is_in_doubt() const;
  /// As of the last step on a read-only server.
  const RepairProgress& progress() const { return progress_; }

 private:
  void watch(InstanceState state);
  std::optional<std::string> why_replaced(const JobSpec& spec, const JobStatus& status);
  void withdraw_requests();
  bool may_be_repairing() const;

  const Instance& instance_;
  RepairPort& port_;
  std::optional<InstanceState> state_;  // at the last step
  Time next_watch_{}, next_check_{};
  struct Run {
    int pid = 0;
    Time since{};  // when this helper first saw the process
  };
  std::map<Job, Run> runs_;
  std::optional<Time> stuck_since_, doubted_since_;
  bool was_written_to_ = false;  // and that is not stored yet
  RepairProgress progress_;
};

}  // namespace systole::mysql
