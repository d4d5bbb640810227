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

Result<void> end_jobs(const Instance& it, const std::vector<Job>& jobs) {
  if (const auto killed = it.host.kill_jobs(jobs); !killed) return killed;
  if (std::ranges::find(jobs, Job::repair) == jobs.end()) return {};
  // Old progress only misleads the status, or starts a job that finds nothing to do.
  if (const auto repairs = it.state.repairs(); !repairs || repairs->progress != RepairProgress{})
    it.warn_unless(it.state.change_repairs([](Repairs& all) { all.progress = {}; }), "the state of the repair");
  return {};
}

Result<Lock> seize_lock(const Instance& it, InstanceState state, Time deadline) {
  std::vector<Job> invalid;
  for (const JobSpec& spec : job_table)
    if (!spec.states.contains(state)) invalid.push_back(spec.job);
  for (;;) {
    const auto ended = end_jobs(it, invalid);
    auto lock = ended ? it.host.try_lock() : Result<Lock>(ended.error());
    if (lock || !it.host.pause(lock_pause, deadline)) return lock;
  }
}

Result<Lock> await_lock(const Instance& it, Time deadline) {
  for (;;)
    if (auto lock = it.host.try_lock(); lock || !it.host.pause(lock_pause, deadline)) return lock;
}

void request_reconnect(const Instance& it) {
  it.warn_unless(it.state.change_repairs([](Repairs& all) { all.request.is_due = all.request.wants_reconnect = true; }),
                 "the helper cannot be asked to set replication up");
}

void request_repair(const Instance& it) {
  it.warn_unless(it.state.change_repairs([](Repairs& all) { all.request.is_due = true; }),
                 "the helper cannot be asked to repair replication");
}

}  // namespace systole::mysql
