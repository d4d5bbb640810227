// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/policy/job_policy.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "agents/mysql/protocol/lock.hpp"
#include "common/base/coverage_marks.hpp"

namespace systole::mysql {

namespace {

constexpr Duration watch_every = 1s, stuck_before_check = 500ms, stuck_check_again = 10s, resume_after = 1s;
constexpr Duration doubt_checked_every = 2s, doubt_shown_after = 5s;

}  // namespace

InstanceState state_of(const ServerView& seen) {
  if (!seen.alive) return InstanceState::stopped;
  if (!seen.answers) return InstanceState::unresponsive;
  if (seen.writable) return InstanceState::primary;
  const bool flows = seen.streams && !seen.applier_failed && seen.why_incomplete.empty();
  return flows ? InstanceState::replica : InstanceState::detached;
}

void JobPolicy::supervise(InstanceState state) {
  const bool has_changed = std::exchange(state_, state) != state;
  if (has_changed || instance_.host.time() >= next_watch_) {
    watch(state);
    if (state == InstanceState::primary) withdraw_requests();
  }
  if (state == InstanceState::replica || state == InstanceState::detached) return;
  stuck_since_.reset();
  if (state == InstanceState::unresponsive) return;
  progress_ = {};
  doubted_since_.reset();
}

void JobPolicy::watch(InstanceState state) {
  next_watch_ = instance_.within(watch_every);
  for (const JobSpec& spec : job_table) {
    // The monitor watches these two, and reports a start that has failed.
    if (spec.job == Job::helper || spec.job == Job::start) continue;
    const auto status = instance_.host.job_status(spec.job);
    if (!status || status->kind == JobStatus::Kind::none) continue;
    const bool is_valid = spec.states.contains(state);
    const auto why = is_valid ? why_replaced(spec, *status) : std::nullopt;
    if (is_valid && !why) continue;
    if (why) {
      cover(fmt::format("job replaced: {}", spec.name));
      instance_.warn(fmt::format("the background process '{}' {}, and is replaced", spec.name, *why));
    }
    instance_.warn_unless(end_jobs(instance_, {spec.job}), fmt::format("the background process '{}'", spec.name));
    // The other jobs are started whenever they are missing. A new proxy comes with a new connection.
    if (why && spec.job == Job::repair) request_repair(instance_);
    if (why && spec.job == Job::proxy) request_reconnect(instance_);
  }
}

std::optional<std::string> JobPolicy::why_replaced(const JobSpec& spec, const JobStatus& status) {
  Run& run = runs_[spec.job];
  if (run.pid != status.pid) run = {.pid = status.pid, .since = instance_.host.time()};
  if (status.kind == JobStatus::Kind::frozen) return "is frozen";
  if (status.kind == JobStatus::Kind::runs && spec.timeout > 0s && instance_.host.time() - run.since > spec.timeout)
    return fmt::format("has not finished within {} h", spec.timeout / 1h);
  // Only the proxy never exits by itself. A repair replaces it, so the status may already be that of its predecessor.
  if (status.kind != JobStatus::Kind::exited || spec.job != Job::proxy || may_be_repairing()) return std::nullopt;
  const auto again = instance_.host.job_status(spec.job);
  return again && again->kind == JobStatus::Kind::exited ? std::optional("has exited") : std::nullopt;
}

void JobPolicy::repair_if_due(const Record& record) {
  const bool is_stuck = state_ == InstanceState::detached && record.primary != instance_.self();
  const Time now = instance_.host.time();
  stuck_since_ = is_stuck ? std::optional(stuck_since_.value_or(now)) : std::nullopt;
  if (was_written_to_ && note_doubt(instance_)) {
    was_written_to_ = false;
    next_check_ = now;
  }
  const auto repairs = instance_.state.repairs();
  if (!repairs) return;
  progress_ = repairs->progress;
  // A repair that has a result, or is under way, compares the histories anyway.
  const bool is_doubted = instance_.rejoins && repairs->doubts > 0 && progress_.kind == RepairProgress::Kind::none;
  doubted_since_ = is_doubted ? std::optional(doubted_since_.value_or(now)) : std::nullopt;

  const bool may_check = instance_.rejoins && now >= next_check_;
  const bool is_interrupted = may_check && progress_.is_under_way();
  const bool is_suspect = may_check && stuck_since_ && now - *stuck_since_ >= stuck_before_check;
  const bool is_written_to = may_check && is_doubted;
  if (!(repairs->request.is_due || is_interrupted || is_suspect || is_written_to) || may_be_repairing()) return;

  const RepairCause cause = repairs->request.is_due ? RepairCause::requested
                            : is_written_to         ? RepairCause::written_to
                                                    : RepairCause::stuck;
  if (cause == RepairCause::requested)
    instance_.warn_unless(instance_.state.change_repairs([](Repairs& all) { all.request.is_due = false; }),
                          "the state of the repair");
  if (cause == RepairCause::written_to)
    next_check_ = now + std::clamp(now - *doubted_since_, doubt_checked_every, stuck_check_again);
  if (cause == RepairCause::stuck) next_check_ = now + (is_interrupted ? resume_after : stuck_check_again);
  instance_.warn_unless(port_.start_job(cause), "replication cannot be repaired");
}

bool JobPolicy::is_in_doubt() const {
  return doubted_since_ && instance_.host.time() - *doubted_since_ >= doubt_shown_after;
}

/// A request that was made of a replica must not take effect when the primary is a replica again. Neither must a doubt.
void JobPolicy::withdraw_requests() {
  const auto repairs = instance_.state.repairs();
  const bool has_request = repairs && (repairs->request.wants_copy || repairs->request.wants_reconnect);
  if (!has_request && (!repairs || repairs->doubts == 0)) return;
  const auto withdraw = [&](Repairs& all) {
    if (has_request) all.request = {.refusal = "this node is the primary now"};
    all.doubts = 0;
  };
  instance_.warn_unless(instance_.state.change_repairs(withdraw), "the state of the repair");
}

bool JobPolicy::may_be_repairing() const {
  const auto status = instance_.host.job_status(Job::repair);
  return !status || status->is_alive();
}

}  // namespace systole::mysql
