// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/protocol/lock.hpp"

#include <algorithm>

namespace systole::mysql {

namespace {

constexpr Duration lock_pause = 5ms;

constexpr bool is_in_order(const decltype(job_table)& table) {
  return std::ranges::all_of(table, [](const JobSpec& spec) { return &spec_of(spec.job) == &spec; });
}
static_assert(is_in_order(job_table));

}  // namespace

Result<bool> is_being_replaced(const Instance& instance) {
  const auto status = instance.host.job_status(Job::replacement);
  if (!status) return status.error();
  return status->kind == JobStatus::Kind::runs;
}

Result<void> end_jobs(const Instance& instance, const std::vector<Job>& jobs) {
  if (const auto killed = instance.host.kill_jobs(jobs); !killed) return killed;
  if (std::ranges::find(jobs, Job::repair) == jobs.end()) return {};
  if (const auto runs = is_being_replaced(instance); !runs || *runs) return {};  // the progress may be that job's
  // Old progress only misleads the status, or starts a job that finds nothing to do.
  if (const auto repairs = instance.state.repairs(); !repairs || repairs->progress != RepairProgress{})
    instance.warn_unless(instance.state.change_repairs([](Repairs& all) { all.progress = {}; }),
                         "the state of the repair");
  return {};
}

Result<void> enter_state(const Instance& instance, InstanceState state) {
  std::vector<Job> invalid;
  for (const JobSpec& spec : job_table)
    if (!spec.states.contains(state)) invalid.push_back(spec.job);
  return end_jobs(instance, invalid);
}

Result<Lock> seize_lock(const Instance& instance, InstanceState state, Time deadline) {
  for (;;) {
    const auto ended = enter_state(instance, state);
    auto lock = ended ? instance.host.try_lock() : Result<Lock>(ended.error());
    if (lock || !instance.host.pause(lock_pause, deadline)) return lock;
  }
}

Result<Lock> await_lock(const Instance& instance, Time deadline) {
  for (;;)
    if (auto lock = instance.host.try_lock(); lock || !instance.host.pause(lock_pause, deadline)) return lock;
}

void request_reconnect(const Instance& instance) {
  instance.warn_unless(
      instance.state.change_repairs([](Repairs& all) { all.request.is_due = all.request.wants_reconnect = true; }),
      "the helper cannot be asked to set replication up");
}

void request_repair(const Instance& instance) {
  instance.warn_unless(instance.state.change_repairs([](Repairs& all) { all.request.is_due = true; }),
                       "the helper cannot be asked to repair replication");
}

Result<void> note_doubt(const Instance& instance) {
  return instance.rejoins ? instance.state.change_repairs([](Repairs& all) { ++all.doubts; }) : Result<void>();
}

}  // namespace systole::mysql
