// SPDX-License-Identifier: GPL-2.0-or-later
// Each resource has a lane, in which one call runs while the others wait in order. A recurring monitor is a call that
// is queued again one interval after it has ended.
#include "crmd/executor/executor.hpp"

#include <algorithm>

#include "cib/model/digest.hpp"
#include "common/base/result.hpp"
#include "common/base/text.hpp"

namespace systole::executor {

namespace {

constexpr std::string_view feature_set = "3.16.1";
// A watch that ends as soon as it has started must not make monitors run without a pause.
constexpr Duration watch_pause_min = 1s, watch_pause_max = 60s;

bool is_recurring(const Request& request) {
  return request.operation == "monitor" && request.interval > Duration{};
}

/// Returns true if the operation may change the resource's state, which ends its recurring monitors.
bool changes_state(const Request& request) {
  return request.operation != "monitor" && request.operation != "notify";
}

/// Returns true if exit code 0 of this operation means "not promoted".
bool reports_role(const std::string& operation) {
  return operation != "promote" && operation != "notify";
}

cib::Pairs all_parameters(const Request& request) {
  cib::Pairs all = request.own;
  all.insert(request.parameters.begin(), request.parameters.end());
  return all;
}

void add_restart_digest(cib::Digests& digests, cib::Pairs parameters, const std::vector<std::string>& names) {
  std::erase_if(parameters, [&](const auto& each) { return !has(names, each.first); });
  digests.restart = cib::digest_of(parameters);
  digests.restart_only = " " + join(names, " ") + " ";
}

}  // namespace

void record(cib::ResourceHistory& history, const Report& report) {
  const bool same =
      history.standard == report.standard && history.provider == report.provider && history.type == report.type;
  if (!same && report.result.operation != "cancel")  // a cancel names the agent of its order
    history = {report.standard, report.provider, report.type, {}};
  cib::record(history, report.result);
}

cib::Pairs Executor::environment_of(const Request& request) const {
  cib::Pairs env = environment_;
  env["LC_ALL"] = "C";
  if (request.standard == "lsb" || request.standard == "service") return env;  // init scripts get no parameters
  env["OCF_RA_VERSION_MAJOR"] = "1";
  env["OCF_RA_VERSION_MINOR"] = "1";
  env["OCF_RESOURCE_INSTANCE"] = request.resource.value;
  env["OCF_RESOURCE_TYPE"] = request.type;
  env["OCF_RESOURCE_PROVIDER"] = request.provider;
  env["OCF_EXIT_REASON_PREFIX"] = "ocf-exit-reason:";
  env["OCF_OUTPUT_FORMAT"] = "text";
  env["OCF_RESKEY_crm_feature_set"] = feature_set;
  for (const auto& [name, value] : all_parameters(request)) {
    env[name == "OCF_CHECK_LEVEL" ? name : "OCF_RESKEY_" + name] = value;
  }
  for (const auto& [name, value] : request.meta) env["OCF_RESKEY_CRM_meta_" + name] = value;
  return env;
}

std::vector<Effect> Executor::request(Now now, const Request& request) {
  Lane& lane = lanes_[request.resource];
  if (request.operation == reported_failure) return note_failure(now, request, lane);
  unasked_.erase(request.resource);
  if (request.operation == "cancel") return cancel(now, request, lane);
  std::vector<Effect> effects;
  if (changes_state(request)) cancel_all_recurring(effects, lane);
  Call call;
  call.request = request;
  call.queued = now.at;
  if (is_recurring(request)) {
    // A monitor with the same interval replaces the earlier one and runs at once.
    std::erase_if(lane.waiting, [&](const Call& other) {
      return other.request.operation == "monitor" && other.request.interval == request.interval;
    });
    lane.recurring[to_ms(request.interval)] =
        Recurring{.request = request, .next = never, .last = std::nullopt, .call_id = 0};
  }
  lane.waiting.push_back(std::move(call));
  for (Effect& effect : begin_next(now, request.resource, lane)) effects.push_back(std::move(effect));
  return effects;
}

std::vector<Effect> Executor::cancel(Now now, const Request& request, Lane& lane) {
  std::vector<Effect> effects;
  const auto matches = [&](const Call& call) {
    return is_recurring(call.request) && call.request.interval == request.interval;
  };
  lane.recurring.erase(to_ms(request.interval));
  if (lane.recurring.empty()) end_watch(lane, effects);
  std::erase_if(lane.waiting, matches);
  if (lane.running && matches(*lane.running)) kill_call(*lane.running, effects);
  cib::OperationResult result;
  result.resource = request.resource;
  result.operation = "cancel";
  result.interval = request.interval;
  result.transition_key = request.transition_key;
  result.last_rc_change = now.epoch_s();
  if (const auto known = history_.find(request.resource); known != history_.end()) cib::record(known->second, result);
  effects.push_back(Report{request.id, request.standard, request.provider, request.type, result, true});
  return effects;
}

std::vector<Effect> Executor::note_failure(Now now, const Request& request, Lane& lane) {
  Call call;
  call.request = request;
  call.queued = call.started = now.at;
  Outcome failed;
  failed.rc = static_cast<std::int32_t>(OcfCode::error);
  failed.exit_reason = "reported by an administrator or a program";
  Report report = finished(now, call, failed, lane);
  record(history_[request.resource], report);
  return {std::move(report)};
}

void Executor::cancel_all_recurring(std::vector<Effect>& effects, Lane& lane) {
  lane.recurring.clear();
  end_watch(lane, effects);
  std::erase_if(lane.waiting, [](const Call& call) { return is_recurring(call.request); });
  if (lane.running && is_recurring(lane.running->request)) kill_call(*lane.running, effects);
}

void Executor::kill_call(Call& call, std::vector<Effect>& effects) {
  if (!std::exchange(call.cancelled, true)) effects.push_back(KillAgent{call.number});
}

std::vector<Effect> Executor::begin_next(Now now, const ResourceId& resource, Lane& lane) {
  if (lane.running || lane.waiting.empty()) return {};
  lane.running = std::move(lane.waiting.front());
  lane.waiting.pop_front();
  Call& call = *lane.running;
  call.number = next_call_++;
  call.started = now.at;
  calls_[call.number] = resource;
  use_definition_of_start(call);
  const Request& request = call.request;
  if (request.operation == "promote") lane.promoted = true;
  active_.begins(request);
  return {RunAgent{call.number, request.standard, request.provider, request.type, request.operation,
                   environment_of(request), request.timeout, request.resource.value}};
}

Report Executor::finished(Now now, Call& call, const Outcome& outcome, Lane& lane) {
  const Request& request = call.request;
  Report report{request.id, request.standard, request.provider, request.type, {}, request.operation != "notify"};
  cib::OperationResult& result = report.result;
  result.resource = request.resource;
  result.operation = request.operation;
  result.interval = request.interval;
  result.rc = outcome.rc;
  result.expected_rc = request.expected_rc;
  result.status = outcome.status;
  result.transition_key = request.transition_key;
  result.last_rc_change = now.epoch_s();
  result.exec_ms = to_ms(outcome.ran);
  result.queue_ms = to_ms(call.started - call.queued);
  // Notifications cannot fail. A stop succeeds, too, if the agent is missing and the resource was never started here.
  const bool nothing_to_stop =
      request.operation == "stop" && says_not_installed(outcome) && !active_.contains(request.resource);
  if (request.operation == "notify" || nothing_to_stop) {
    result.rc = result.expected_rc = 0;
    result.status = cib::OpStatus::done;
  }
  // The probe of a unit says why it could not be started.
  if (result.failed() || result.degraded() || request.standard == "systemd") result.exit_reason = outcome.exit_reason;
  const auto recurring = is_recurring(request) ? lane.recurring.find(to_ms(request.interval)) : lane.recurring.end();
  result.call_id =
      recurring != lane.recurring.end() && recurring->second.call_id != 0 ? recurring->second.call_id : next_call_id_++;
  if (recurring != lane.recurring.end()) {
    recurring->second.call_id = result.call_id;
    recurring->second.next = now.at + request.interval;
  }
  // For a recurring monitor, the digest identifies its latest order; otherwise, the parameters with which the resource
  // runs.
  const Request& digested = recurring != lane.recurring.end() ? recurring->second.request : request;
  result.digests.all = cib::digest_of(all_parameters(digested), request.interval, request.timeout);
  if (outcome.not_reloadable && !is_recurring(request) && !result.failed())
    add_restart_digest(result.digests, all_parameters(request), *outcome.not_reloadable);
  cib::note_migration(result, request.meta);
  // The resource now runs as if it had got its role with these parameters.
  if (request.operation == "reload-agent" && !result.failed()) result.operation = lane.promoted ? "promote" : "start";
  judge_role(lane, result);
  return report;
}

/// An active resource is monitored, demoted and stopped with the definition of its start, even if the configuration has
/// changed: the agent might not find it otherwise, and a deleted resource has no other.
void Executor::use_definition_of_start(Call& call) const {
  const auto started_as = active_.definition(call.request.resource);
  if (!started_as || defines(call.request) || *started_as == definition_of(call.request)) return;
  if (call.request.probe) call.then = call.request;
  set_definition(call.request, *started_as);
}

/// Repeats a probe that found nothing while the resource may still run. It first looks for the resource as it was
/// started, then as its order says, and starts over if the resource was reported as possibly running meanwhile.
bool Executor::checks_again(Lane& lane, Call& call, const Outcome& outcome) {
  if (!call.request.probe || !shows_that_it_is_off(call.request, outcome)) return false;
  active_.ended(call.request, outcome);
  if (!call.then && !active_.definition(call.request.resource)) return false;
  if (call.then) call.request = *std::exchange(call.then, std::nullopt);
  lane.waiting.push_front(std::move(call));
  return true;
}

/// A failed stop or reload leaves the role as it was. A resource that may still be promoted must be reported as
/// promoted, or another instance would be promoted beside it.
void Executor::judge_role(Lane& lane, cib::OperationResult& result) {
  const auto rc = static_cast<OcfCode>(result.rc);
  if (rc == OcfCode::promoted || rc == OcfCode::failed_promoted || rc == OcfCode::degraded_promoted) {
    lane.promoted = true;
  } else if ((result.operation == "stop" || result.operation == "reload-agent") && result.failed()) {
    if (lane.promoted) result.rc = static_cast<int>(OcfCode::failed_promoted);
  } else if (rc == OcfCode::not_running || (!result.failed() && reports_role(result.operation))) {
    lane.promoted = false;
  }
}

std::vector<Effect> Executor::done(Now now, std::uint64_t number, Outcome outcome) {
  const auto known = calls_.find(number);
  if (known == calls_.end()) return {};  // reported twice; the first result counts
  const ResourceId resource = known->second;
  calls_.erase(known);
  Lane& lane = lanes_.at(resource);
  ensure(lane.running && lane.running->number == number);
  Call call = std::move(*lane.running);
  lane.running.reset();
  std::vector<Effect> effects;
  const bool is_in_turn = !call.cancelled && call.request.operation == "stop" && call.request.id == 0;
  if (is_in_turn && !active_.contains(resource)) {
    active_.ended(call.request, outcome);
  } else if (!call.cancelled && !checks_again(lane, call, outcome)) {
    active_.ended(call.request, outcome);
    // The resource may still run with another definition. After a recurring monitor, the leader decides what to do.
    if (!is_recurring(call.request) && shows_that_it_is_off(call.request, outcome) && active_.contains(resource))
      unasked_.insert(resource);
    Report report = finished(now, call, outcome, lane);
    bool notify = true;
    if (is_recurring(call.request)) {
      Recurring& recurring = lane.recurring.at(to_ms(call.request.interval));
      // Report only the first result of each order, and changes.
      notify = call.first_result || !recurring.last || recurring.last->rc != report.result.rc ||
               recurring.last->status != report.result.status;
      if (!call.first_result) report.request = 0;
      recurring.last = report.result;
      if (!report.result.failed()) begin_watch(now, call.request, lane, effects);
    }
    if (notify) {
      if (report.recorded) record(history_[resource], report);
      effects.push_back(std::move(report));
    }
  }
  for (Effect& effect : begin_next(now, resource, lane)) effects.push_back(std::move(effect));
  if (is_in_turn)
    for (Effect& effect : stopped_in_turn(now, call.request, outcome)) effects.push_back(std::move(effect));
  return effects;
}

std::vector<Effect> Executor::tick(Now now) {
  std::vector<Effect> effects;
  for (auto& [resource, lane] : lanes_) {
    for (auto& [interval, recurring] : lane.recurring) {
      if (recurring.next > now.at) continue;
      recurring.next = never;  // set again when the call has ended
      Call call;
      call.request = recurring.request;
      call.queued = now.at;
      call.first_result = false;
      lane.waiting.push_back(std::move(call));
    }
    for (Effect& effect : begin_next(now, resource, lane)) effects.push_back(std::move(effect));
  }
  return effects;
}

/// Watches run only beside recurring monitors, which judge what a watch notices. Scripts have no such action.
void Executor::begin_watch(Now now, const Request& request, Lane& lane, std::vector<Effect>& effects) {
  const std::string agent = request.provider + "/" + request.type;
  const bool script = request.standard == "lsb" || request.standard == "heartbeat" || request.standard == "stonith";
  const bool must_be_off = request.expected_rc == static_cast<int>(OcfCode::not_running);
  if (script || must_be_off || without_watch_.contains(agent)) return;
  if (!lane.watch) lane.watch = Watch{};
  Watch& watch = *lane.watch;
  if (watch.call != 0 || now.at < watch.next) return;
  watch.agent = agent;
  watch.call = next_call_++;
  watch.begun = now.at;
  watches_[watch.call] = request.resource;
  effects.push_back(BeginWatch{{watch.call, request.standard, request.provider, request.type, "watch",
                                environment_of(request), Duration{}, request.resource.value}});
}

void Executor::end_watch(Lane& lane, std::vector<Effect>& effects) {
  if (lane.watch && watches_.erase(lane.watch->call) > 0) effects.push_back(EndWatch{lane.watch->call});
  lane.watch.reset();
}

std::vector<Effect> Executor::watch_ended(Now now, std::uint64_t call, bool offered) {
  const auto known = watches_.find(call);
  if (known == watches_.end()) return {};
  Lane& lane = lanes_.at(known->second);
  watches_.erase(known);
  Watch& watch = *lane.watch;
  watch.call = 0;
  if (!offered) {
    without_watch_.insert(watch.agent);
    return {};
  }
  const bool at_once = now.at - watch.begun < watch_pause_min;
  watch.pause = at_once ? std::clamp(watch.pause * 2, watch_pause_min, watch_pause_max) : Duration{};
  watch.next = now.at + watch.pause;
  for (auto& [interval, recurring] : lane.recurring)
    if (recurring.next != never) recurring.next = now.at;
  return tick(now);
}

std::vector<Effect> Executor::end_watches() {
  std::vector<Effect> effects;
  for (auto& [resource, lane] : lanes_) end_watch(lane, effects);
  return effects;
}

Time Executor::next_deadline() const {
  Time soonest = never;
  for (const auto& [resource, lane] : lanes_) {
    for (const auto& [interval, recurring] : lane.recurring) soonest = std::min(soonest, recurring.next);
  }
  return soonest;
}

std::vector<Effect> Executor::forget(const ResourceId& resource) {
  history_.erase(resource);
  if (active_.contains(resource)) unasked_.insert(resource);
  const auto known = lanes_.find(resource);
  if (known == lanes_.end()) return {};
  Lane& lane = known->second;
  std::vector<Effect> effects;
  // The leader waits for the first result of a recurring monitor, and decides nothing meanwhile.
  const auto answer = [&](const Call& call) {
    if (!is_recurring(call.request) || !call.first_result || call.cancelled) return;
    Report report{
        .request = call.request.id, .standard = {}, .provider = {}, .type = {}, .result = {}, .recorded = false};
    report.result.resource = resource;
    report.result.operation = call.request.operation;
    report.result.status = cib::OpStatus::cancelled;
    effects.push_back(std::move(report));
  };
  if (lane.running) answer(*lane.running);
  std::ranges::for_each(lane.waiting, answer);
  cancel_all_recurring(effects, lane);
  return effects;
}

void Executor::forget_failures(const ResourceId& resource) {
  const auto known = history_.find(resource);
  if (known == history_.end()) return;
  std::erase_if(known->second.entries, [](const auto& entry) { return entry.second.failed(); });
  if (const auto lane = lanes_.find(resource); lane != lanes_.end())
    for (auto& [interval, recurring] : lane->second.recurring)
      if (recurring.last && recurring.last->failed()) recurring.last.reset();  // report the same failure again
  if (!known->second.entries.empty()) return;
  history_.erase(known);
  if (active_.contains(resource)) unasked_.insert(resource);
}

std::vector<InFlight> Executor::in_flight() const {
  std::vector<InFlight> requests;
  for (const auto& [resource, lane] : lanes_) {
    const auto add = [&](const Call& call) {
      const Request& request = call.request;
      if (!is_recurring(request) && request.id != 0 && !call.cancelled)
        requests.push_back({request.id, request.resource, request.probe ? "probe" : request.operation});
    };
    if (lane.running) add(*lane.running);
    for (const Call& call : lane.waiting) add(call);
  }
  return requests;
}

std::vector<Effect> Executor::forget_everything() {
  std::vector<Effect> effects;
  for (auto& [resource, lane] : lanes_) {
    lane.waiting.clear();
    lane.recurring.clear();
    end_watch(lane, effects);
    lane.promoted = false;
    if (lane.running) kill_call(*lane.running, effects);
  }
  history_.clear();
  unasked_.clear();
  stops_ = {};
  return effects;
}

void Executor::inherit(const std::vector<ActiveResource>& active) {
  active_.inherit(active);
  for (const ActiveResource& one : active) {
    const auto lane = lanes_.find(one.resource);
    const bool asked = lane != lanes_.end() && (lane->second.running || !lane->second.waiting.empty());
    if (!one.as.agent.empty() && !asked) unasked_.insert(one.resource);
  }
}

std::vector<Effect> Executor::check_unasked(Now now) {
  std::vector<Effect> effects;
  for (const ResourceId& resource : std::exchange(unasked_, {})) {
    Request probe;
    probe.resource = resource;
    probe.operation = "monitor";
    probe.probe = true;
    probe.expected_rc = static_cast<int>(OcfCode::not_running);
    probe.timeout = 20s;
    probe.meta = {{"name", "monitor"}, {"timeout", "20000"}};
    const auto started_as = active_.definition(resource);
    if (!started_as) continue;
    set_definition(probe, *started_as);
    for (Effect& effect : request(now, probe)) effects.push_back(std::move(effect));
  }
  return effects;
}

bool Executor::checks() const {
  const auto is_check = [](const Call& call) { return call.request.probe && call.request.id == 0; };
  return std::ranges::any_of(lanes_, [&](const auto& each) {
    const Lane& lane = each.second;
    return (lane.running && is_check(*lane.running)) || std::ranges::any_of(lane.waiting, is_check);
  });
}

std::vector<Effect> Executor::stop_in_turn(Now now, const std::vector<ActiveResource>& resources,
                                           const std::map<ResourceId, Duration>& timeouts) {
  for (auto each = resources.rbegin(); each != resources.rend(); ++each) {
    Request& stop = stops_.waiting.emplace_back();
    stop.resource = each->resource;
    stop.operation = "stop";
    if (const auto known = history_.find(stop.resource); known != history_.end()) {
      stop.standard = known->second.standard;
      stop.provider = known->second.provider;
      stop.type = known->second.type;
    }
    set_definition(stop, each->as);
    const auto timeout = timeouts.find(ResourceId{stop.resource.value.substr(0, stop.resource.value.find(':'))});
    stop.timeout = timeout == timeouts.end() ? 20s : timeout->second;
    stop.meta = {{"name", "stop"}, {"timeout", std::to_string(to_ms(stop.timeout))}};
  }
  return stop_next(now);
}

std::vector<Effect> Executor::stop_next(Now now) {
  if (stops_.is_running) return {};
  if (stops_.waiting.empty() && std::exchange(stops_.may_retry, false)) std::swap(stops_.waiting, stops_.failed);
  if (stops_.waiting.empty()) return {};
  const Request stop = std::move(stops_.waiting.front());
  stops_.waiting.pop_front();
  stops_.is_running = true;
  return request(now, stop);
}

std::vector<Effect> Executor::stopped_in_turn(Now now, const Request& stop, const Outcome& outcome) {
  stops_.is_running = false;
  if (shows_that_it_is_off(stop, outcome))
    stops_.may_retry = !stops_.failed.empty();
  else
    stops_.failed.push_back(stop);
  return stop_next(now);
}

std::vector<ResourceId> Executor::not_stopped() const {
  std::vector<ResourceId> resources;
  for (const Request& stop : stops_.failed) resources.push_back(stop.resource);
  return resources;
}

}  // namespace systole::executor
