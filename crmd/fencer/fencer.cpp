// SPDX-License-Identifier: GPL-2.0-or-later
#include "crmd/fencer/fencer.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/base/coverage_marks.hpp"
#include "common/base/text.hpp"

namespace systole::fencer {
namespace {

constexpr Duration retry_after = 1s;
/// How much later than expected the result of a call, or the loss of a fenced node, may be noticed.
constexpr Duration margin = 5s;
constexpr int status_off = 2;

}  // namespace

bool is_fencing(const std::string& action) {
  return action == "off" || action == "reboot";
}

std::vector<Effect> Fencer::step(Time now, Event event) {
  std::visit([&](auto& which) { on(now, std::move(which)); }, event);
  // A job that ends may free a device for an earlier one.
  do {
    for (Job& job : jobs_) advance(now, job);
  } while (std::erase_if(jobs_, [](const Job& job) { return job.phase == Job::Phase::ended; }) > 0);
  return std::exchange(out_, {});
}

Time Fencer::next_deadline() const {
  Time soonest = never;
  for (const Job& job : jobs_) soonest = std::min(soonest, job.due);
  return soonest;
}

std::vector<const Request*> Fencer::pending() const {
  std::vector<const Request*> all;
  for (const Job& job : jobs_) all.push_back(&job.request);
  return all;
}

bool Fencer::keeps_out(const std::string& node) const {
  return std::ranges::any_of(jobs_, [&](const Job& job) {
    return job.request.target == node && is_fencing(job.request.action) && job.may_switch() && !job.may_have_joined;
  });
}

void Fencer::on(Time now, Request request) {
  for (Job& job : jobs_) {
    // The cluster needs the node to be down, no matter how.
    const bool serves = job.request.action == request.action ||
                        (request.askers.empty() && is_fencing(request.action) && is_fencing(job.request.action));
    if (!serves || request.target.empty() || job.request.target != request.target) continue;
    std::ranges::copy(request.askers, std::back_inserter(job.request.askers));
    return;
  }
  Job& job = jobs_.emplace_back(Job{.request = std::move(request), .begun = now, .due = now});
  const Request& asked = job.request;
  job.act_at = now;
  if (asked.levels.empty())
    job.failures.emplace_back("no fencing device is configured for it");
  else if (is_fencing(asked.action))
    job.act_at += asked.delay + asked.levels.front().front().delay_for(asked.target, dice_);
  next_level(now, job);
}

/// Several devices may be the power supplies of one machine, so a reboot switches all of them off before any is on
/// again.
void Fencer::next_level(Time now, Job& job) {
  const Request& asked = job.request;
  job.steps.clear();
  if (job.next_level == asked.levels.size()) {
    if (asked.watchdog == Duration{} || has(members_, asked.target)) return finish(now, job, Done::Result::failed);
    job.phase = Job::Phase::watchdog;
    job.devices = "watchdog";
    job.due = job.begun + asked.watchdog;
    return;
  }
  const Level& level = asked.levels[job.next_level++];
  const bool in_two_parts = asked.action == "reboot" && level.size() > 1;
  std::vector<std::string> ids;
  for (const Device& device : level) {
    ids.push_back(device.id);
    if (!asked.target.empty() && !device.check().empty())
      job.steps.push_back({Step::Kind::check, device, device.check()});
  }
  job.devices = join(ids, ", ");
  if (level.size() == 1 && !has(members_, asked.target))
    job.steps.push_back({Step::Kind::peek, level.front(), "status"});
  for (const Device& device : level)
    job.steps.push_back({Step::Kind::act, device, in_two_parts ? "off" : asked.action});
  for (const Device& device : level)
    if (in_two_parts && !device.unfences) job.steps.push_back({Step::Kind::restore, device, "on"});
}

void Fencer::on(Time now, const CallEnded& ended) {
  const auto job = std::ranges::find(jobs_, ended.id, &Job::call);
  if (job == jobs_.end() || ended.id == 0) return;
  job->call = 0;
  job->due = now;
  const Step& step = job->steps.front();
  const bool is_off = step.action == "status" && ended.code == status_off;
  if (step.kind == Step::Kind::peek) {
    if (is_off) {
      cover("fencing: no delay for a node that is off");
      job->act_at = now;
    }
  } else if (ended.code != 0 && !is_off) {
    return call_failed(now, *job, ended);
  } else if (step.kind == Step::Kind::check && step.action == "list" &&
             !step.device.lists(ended.text, job->request.target)) {
    job->failures.push_back(fmt::format("{} does not list it (set pcmk_host_list or pcmk_host_map)", step.device.id));
    return next_level(now, *job);
  } else if (step.kind == Step::Kind::act) {
    job->has_switched = true;
    job->output = step.action != "status" ? ended.text : is_off ? "off" : "on";
  }
  job->steps.pop_front();
}

void Fencer::call_failed(Time now, Job& job, const CallEnded& ended) {
  cover(ended.timed_out ? "fencing: a call timed out" : "fencing: a call failed");
  Step& step = job.steps.front();
  const std::string failure = fmt::format("{} on {}: {}", step.device.id, job.caller,
                                          ended.text.empty() ? fmt::format("exit code {}", ended.code) : ended.text);
  if (!has(job.failures, failure)) job.failures.push_back(failure);
  if (!ended.timed_out && ++step.attempts < step.device.attempts_of(step.action)) {
    job.due = now + retry_after;
    return;
  }
  step.attempts = 0;
  if (step.action == "reboot" && !ended.timed_out) {
    step.action = "off";  // not every device can reboot
    return;
  }
  step.tried_on.insert(job.caller);
  if (step.kind == Step::Kind::act && job.request.levels[job.next_level - 1].size() == 1)
    step.action = job.request.action;
}

void Fencer::on(Time now, Members members) {
  const std::vector<std::string> before = std::exchange(members_, std::move(members.nodes));
  for (Job& job : jobs_) {
    if (has(members_, job.request.target) && !has(before, job.request.target)) job.has_returned = true;
    if (job.call != 0 && !has(members_, job.caller)) on(now, CallEnded{job.call, 1, true, "that node was lost"});
  }
}

void Fencer::on(Time /*now*/, const Confirm& confirm) {
  Done done{.action = "off", .target = confirm.target, .result = Done::Result::succeeded, .is_down = true};
  for (Job& job : jobs_) {
    if (job.request.target != confirm.target || !is_fencing(job.request.action)) continue;
    std::ranges::copy(job.request.askers, std::back_inserter(done.askers));
    job.phase = Job::Phase::ended;
  }
  out_.push_back(std::move(done));
}

void Fencer::on(Time now, Tick /*tick*/) {
  for (const Job& job : jobs_)
    if (job.call != 0 && now >= job.due) on(now, CallEnded{job.call, 1, true, "no result in time"});
}

void Fencer::advance(Time now, Job& job) {
  if (job.phase == Job::Phase::ended) return;
  const Request& asked = job.request;
  if (job.has_returned && !job.may_switch()) {
    job.may_have_joined = true;
    if (asked.askers.empty()) return finish(now, job, Done::Result::unnecessary);
  }
  while (job.phase == Job::Phase::devices && job.call == 0 && (now >= job.due || job.due == never)) {
    if (job.steps.empty()) {
      job.phase = Job::Phase::silence;
      job.due = now + lost_after_ + margin;
    } else if (!begin_step(now, job)) {
      return;
    }
  }
  if (job.phase == Job::Phase::watchdog && now >= job.due)
    return finish(now, job, job.has_returned ? Done::Result::failed : Done::Result::succeeded);
  if (job.phase != Job::Phase::silence) return;
  if (job.has_returned && now >= job.due) job.may_have_joined = true;  // it has booted before the device answered
  if (!is_fencing(asked.action) || job.may_have_joined || !has(members_, asked.target))
    return finish(now, job, Done::Result::succeeded);
  if (now < job.due) return;
  job.failures.push_back(fmt::format("{} reported success, but the node still sends heartbeats", job.devices));
  job.phase = Job::Phase::devices;
  next_level(now, job);
  advance(now, job);
}

/// Returns true if the step was skipped or has failed without a call, so that the next one can begin.
bool Fencer::begin_step(Time now, Job& job) {
  const Step& step = job.steps.front();
  const std::string& target = job.request.target;
  // A node cannot report its own fencing, but only the node itself can register with a disk again.
  const bool on_target = job.request.action == "on" && step.device.unfences;
  const auto caller = std::ranges::find_if(members_, [&](const std::string& node) {
    return (node == target) == on_target && !step.tried_on.contains(node) && !step.device.banned_on.contains(node);
  });
  const bool peeks = step.kind == Step::Kind::peek, is_optional = peeks || step.kind == Step::Kind::restore;
  if ((caller == members_.end() && is_optional) || (peeks && now >= job.act_at)) {
    job.steps.pop_front();
    return true;
  }
  if (caller == members_.end()) {
    if (step.tried_on.empty()) job.failures.push_back(fmt::format("no other node can use {}", step.device.id));
    next_level(now, job);
    return true;
  }
  // Many devices accept only one connection at a time.
  const bool is_busy = std::ranges::any_of(
      jobs_, [&](const Job& other) { return other.call != 0 && other.steps.front().device.id == step.device.id; });
  if (is_busy || (step.kind == Step::Kind::act && now < job.act_at)) {
    job.due = is_busy ? never : job.act_at;
    return false;
  }
  const Duration timeout = peeks ? job.act_at - now : step.device.timeout_of(step.action);
  job.call = ++calls_;
  job.caller = *caller;
  job.due = now + timeout + margin;
  out_.push_back(Call{job.call, job.caller, step.device.agent, step.device.command_for(step.action),
                      step.device.options_for(step.action == "list" ? "" : target), timeout});
  return false;
}

void Fencer::finish(Time now, Job& job, Done::Result result) {
  const Request& asked = job.request;
  const bool succeeded = result == Done::Result::succeeded;
  if (job.has_returned)
    cover(succeeded ? "fencing: the node returned before the result" : "fencing: no longer necessary");
  const bool is_down = succeeded && is_fencing(asked.action) && !job.may_have_joined;
  out_.push_back(Done{asked.action, asked.target, result, is_down, job.devices,
                      succeeded ? job.output : join(job.failures, "; "), now - job.begun, asked.askers});
  job.phase = Job::Phase::ended;
}

}  // namespace systole::fencer
