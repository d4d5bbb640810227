// SPDX-License-Identifier: GPL-2.0-or-later
#include "crmd/controller/fencing.hpp"

#include <fmt/format.h>
#include <algorithm>
#include "common/base/coverage_marks.hpp"
#include "common/base/exit_codes.hpp"
#include "common/base/limits.hpp"
#include "common/base/text.hpp"
#include "crmd/controller/action_graph.hpp"

namespace systole::controller {
namespace {

/// The head start of the first of two nodes when both try to fence each other, unless their own delays differ.
constexpr Duration default_race_delay = 5s;
/// The pause after a failure grows by this much each time.
constexpr Duration fencing_retry_step = 2s, fencing_retry_max = 60s;

bool is_node_fencing(const scheduler::Action& action) {
  return action.kind == scheduler::ActionKind::fence;
}

}  // namespace

Fencing::Fencing(const LeaderState& state, Dice dice)
    : state_(state), fencer_(state.config.membership.deadtime + state.config.membership.takeover_delay, dice) {}

Time Fencing::next_deadline() const {
  Time soonest = fencer_.next_deadline();
  for (const auto* const nodes : {&to_fence_, &to_unfence_})
    for (const auto& [node, attempts] : *nodes) soonest = std::min(soonest, attempts.retry_at);
  return soonest;
}

bool Fencing::delays_decisions() const {
  return std::ranges::any_of(fencer_.pending(), [this](const fencer::Request* each) {
    const auto& nodes = each->action == "on" ? to_unfence_ : to_fence_;
    const auto attempts = nodes.find(each->target);
    return each->askers.empty() && (attempts == nodes.end() || attempts->second.failures == 0);
  });
}

/// Mode fencing has no leases. Returns the nodes that may run anything, whatever the CIB says about fencing.
std::vector<std::string> Fencing::unaccounted() const {
  std::vector<std::string> nodes;
  for (const auto& [name, state] : state_.known.status.nodes)
    if (state_.config.membership.fences && !state.online && state.expected != "down") nodes.push_back(name.value);
  return nodes;
}

bool Fencing::is_other_node_down() const {
  return std::ranges::all_of(state_.config.membership.nodes, [this](const membership::Member& node) {
    const auto state = state_.known.status.nodes.find(NodeName{node.name});
    const bool is_down = state != state_.known.status.nodes.end() && state->second.expected == "down";
    return is_down == (node.id != state_.self());
  });
}

void Fencing::on(Now now, const MembersChanged& changed) {
  const std::string& name = changed.node.value;
  (state_.peers.contains(state_.id_of(changed.node)) ? to_fence_ : to_unfence_).erase(name);
  unfenced_.erase(name);
  std::vector<std::string> nodes;
  for (const auto& [id, peer] : state_.peers)
    if (!state_.is_witness(id))
      nodes.insert(id == state_.self() ? nodes.begin() : nodes.end(), state_.name_of(id).value);
  step_fencer(now, fencer::Members{std::move(nodes)});
}

void Fencing::on(Now now, Scheduled scheduled) {
  const scheduler::Transition& transition = *scheduled.transition;
  auto before = std::exchange(to_fence_, {});
  for (const std::string& node : unaccounted())
    to_fence_[node] = {.why = "fencing is not enabled, or the cluster is in maintenance"};
  for (const scheduler::Action& action : transition.actions)
    if (is_node_fencing(action)) to_fence_[action.node.value] = before[action.node.value];
  for (const scheduler::Action& action : transition.actions) {
    const auto fences = [&](int id) { return is_node_fencing(transition.actions[static_cast<std::size_t>(id)]); };
    // With concurrent-fencing=false, and for the leader's own node, another one comes first.
    if (is_node_fencing(action) && std::ranges::none_of(action.after, fences) &&
        std::ranges::none_of(action.after_any, fences))
      fence(now, action);
  }
}

void Fencing::leave_out_blocked(scheduler::Transition& transition) const {
  if (to_fence_.empty()) return;
  const std::vector<std::string> unknown = unaccounted();
  leave_out(transition, [&](const scheduler::Action& action) {
    const bool takes_over = cib::activates(action.operation) && action.standard != "stonith";
    return is_node_fencing(action) || to_fence_.contains(action.node.value) || (takes_over && !unknown.empty());
  });
}

void Fencing::fence(Now now, const scheduler::Action& action) {
  const std::string& target = action.node.value;
  if (to_fence_[target].retry_at != never || steps_aside_for(target)) return;
  // A node that is about to leave must not switch off the one that serves the clients.
  const NodeId self = state_.self();
  const auto& nodes = state_.known.status.nodes;
  const auto own = nodes.find(state_.self_name());
  if (state_.peers.at(self).leaving && (own == nodes.end() || cib::shows_inactive(own->second))) return;
  out_.note(Level::warning, fmt::format("fencing {} ({}): {}", target, action.operation, action.reason));
  fencer::Request request = fencing_request(now, action.operation, target);
  if (!state_.peers.contains(state_.id_of(action.node))) request.delay = race_delay(action) + handicap(now, target);
  step_fencer(now, std::move(request));
}

/// A node cannot report its own fencing, so another one must lead.
bool Fencing::steps_aside_for(const std::string& target) {
  const NodeId self = state_.self();
  const auto can_lead = [&](const auto& peer) {
    return peer.first != self && peer.second.joined && !state_.is_witness(peer.first);
  };
  if (target != state_.name_of(self).value || std::ranges::none_of(state_.peers, can_lead)) return false;
  cover("fencing: the leader steps aside");
  out_.note(Level::warning, "this node is to be fenced, so it resigns as leader");
  out_.add(Resign{});
  return true;
}

/// Returns stonith-watchdog-timeout, or zero while fencing is disabled.
Duration Fencing::watchdog_wait() const {
  return state_.fencing_is_enabled() ? fencer::watchdog_wait(*state_.configuration) : Duration{};
}

bool Fencing::resets_itself(NodeId node) const {
  return node == state_.self() ? state_.config.watchdog_fences : state_.known.reset_themselves.contains(node);
}

fencer::Request Fencing::fencing_request(Now now, const std::string& action, const std::string& target) const {
  fencer::Request request{
      .action = action, .target = target, .levels = fencer::levels_for(*state_.configuration, target)};
  const NodeId node = state_.id_of(NodeName{target});
  const Duration wait = watchdog_wait();
  if (!fencer::is_fencing(action) || wait == Duration{} || !resets_itself(node)) return request;
  request.watchdog = wait;
  if (const auto lease = state_.unreleased.find(node); lease != state_.unreleased.end())
    request.watchdog += std::clamp<Duration>(lease->second - now.at, {}, 1h);
  return request;
}

/// Two nodes that lose each other both try to fence. One of them must be slower, or both are switched off.
Duration Fencing::race_delay(const scheduler::Action& action) const {
  if (state_.config.membership.mode == membership::Mode::majority) return {};
  if (const auto by_priority = action.meta.find("priority_fencing_delay"); by_priority != action.meta.end())
    return std::clamp<Duration>(parse_duration(by_priority->second).value_or(Duration{}), {}, 1h);
  if (fencer::delays_differ(*state_.configuration, action.node.value, state_.self_name().value)) return {};
  return state_.id_of(action.node) < state_.self() ? default_race_delay : Duration{};
}

/// A node that knows that its own network has failed must lose the race, whatever delays are configured. Each sign adds
/// more than the longest of them. Both nodes add the same for the same sign, so that the usual order applies if both
/// see it, as with a cable between them.
Duration Fencing::handicap(Now now, const std::string& target) const {
  const membership::Config& cluster = state_.config.membership;
  if (cluster.mode == membership::Mode::majority) return {};
  const Duration timeout = std::max(cluster.deadtime / 2, cluster.keepalive * 3 / 2);
  const bool misses_target = state_.config.pings && now.at > state_.known.target_answered_at + timeout;
  const int signs = (state_.known.has_carrier ? 0 : 1) + (misses_target ? 1 : 0);
  if (signs > 0) cover("fencing: a node without a network waits");
  const auto by_priority = parse_duration(cib::property(*state_.configuration, "priority-fencing-delay").value_or(""));
  const Duration longest = std::clamp<Duration>(by_priority.value_or(Duration{}), default_race_delay, 1h) +
                           fencer::longest_delay(*state_.configuration, target, state_.name_of(cluster.self).value);
  return signs * (longest + default_race_delay);
}

/// Devices that cut a node off from its disks must let it in again before it runs resources.
void Fencing::on(Now now, Unfence /*unfence*/) {
  std::vector<fencer::Device> devices;
  if (state_.fencing_is_enabled()) devices = fencer::devices_in(*state_.configuration);
  for (const auto& [id, peer] : state_.peers) {
    const std::string node = state_.name_of(id).value;
    fencer::Level level;
    for (const fencer::Device& device : devices)
      if (device.unfences && device.may_fence(node)) level.push_back(device);
    if (level.empty() || !peer.joined || unfenced_.contains(node) || state_.is_witness(id))
      to_unfence_.erase(node);
    else if (to_unfence_[node].retry_at == never)
      step_fencer(now, fencer::Request{"on", node, {std::move(level)}});
  }
}

void Fencing::on(Now now, const ToolRequest& asked) {
  const auto& [origin, wanted] = asked;
  if (!state_.configuration || state_.is_witness(state_.self()) || askers_.size() >= limits::queued_writes_max)
    return out_.reply(origin, exit_code::no_quorum, "the leader cannot fence now; try again");
  fencer::Request request{.action = wanted.action, .target = {}};
  const NodeId target = state_.id_of(NodeName{wanted.node});
  if (wanted.action == "devices") {
    std::string text;
    for (const fencer::Device& device : fencer::devices_in(*state_.configuration))
      if (wanted.node.empty() || device.may_fence(wanted.node)) text += fmt::format("{} {}\n", device.id, device.agent);
    return out_.reply(origin, exit_code::ok, text);
  }
  if (wanted.action == "monitor" || wanted.action == "list") {
    for (const fencer::Device& device : fencer::devices_in(*state_.configuration))
      if (device.id == wanted.device) request.levels.push_back({device});
    if (request.levels.empty())
      return out_.reply(origin, exit_code::no_such, fmt::format("there is no fencing device '{}'", wanted.device));
  } else if (!target || state_.is_witness(target)) {
    return out_.reply(origin, exit_code::no_host,
                      fmt::format("there is no node '{}' that runs resources", wanted.node));
  } else if (wanted.action == "confirm") {
    if (state_.peers.contains(target))
      return out_.reply(origin, exit_code::error,
                        fmt::format("{} is not off: the leader receives its heartbeats", wanted.node));
    step_fencer(now, fencer::Confirm{wanted.node});
    return out_.reply(origin, exit_code::ok, fmt::format("{} now counts as fenced", wanted.node));
  } else if (fencer::is_fencing(wanted.action) || wanted.action == "on" || wanted.action == "status") {
    if (fencer::is_fencing(wanted.action) && steps_aside_for(wanted.node)) return;  // its node asks the next leader
    request = fencing_request(now, wanted.action, wanted.node);
    if (fencer::is_fencing(wanted.action))
      out_.record({.what = wire::Happened::warned,
                   .node = wanted.node,
                   .why = fmt::format("{} asked to fence it ({})", origin.user, wanted.action)});
  } else {
    return out_.reply(origin, exit_code::usage, fmt::format("'{}' is not a fencing action", wanted.action));
  }
  askers_[request.askers.emplace_back(++last_asker_)] = origin;
  step_fencer(now, std::move(request));
}

void Fencing::step_fencer(Now now, fencer::Event event) {
  for (fencer::Effect& effect : fencer_.step(now.at, std::move(event))) {
    if (const auto* const call = std::get_if<fencer::Call>(&effect))
      out_.send(state_.id_of(NodeName{call->node}), CallDevice{state_.term, *call});
    else
      fencing_ended(now, std::get<fencer::Done>(effect));
  }
}

void Fencing::fencing_ended(Now now, const fencer::Done& done) {
  const bool failed = done.result == fencer::Done::Result::failed, unfences = done.action == "on";
  for (const std::uint64_t asker : done.askers)
    out_.reply(askers_.extract(asker).mapped(), failed ? exit_code::error : exit_code::ok, done.text);
  if (!fencer::is_fencing(done.action) && !unfences) return;
  out_.reschedule(fmt::format("fencing of {} has ended", done.target));
  if (done.result == fencer::Done::Result::unnecessary) return;
  auto& nodes = unfences ? to_unfence_ : to_fence_;
  if (!failed) nodes.erase(done.target);
  if (const auto found = nodes.find(done.target); found != nodes.end()) {
    cover("fencing: failed");
    Attempts& attempts = found->second;
    attempts.retry_at = now.at + std::min(fencing_retry_step * ++attempts.failures, fencing_retry_max);
    if (attempts.failures > 1) return;  // reasons contain times, so each would look like a new problem
    attempts.why = done.text;
  }
  out_.note(Level::warning, fmt::format("fencing of {} ({}) {}", done.target, done.action,
                                        failed ? "failed: " + done.text : "succeeded"));
  out_.record({.what = wire::Happened::fenced,
               .node = done.target,
               .resource = done.devices,
               .operation = done.action,
               .why = failed ? done.text : "",
               .lasted_ms = to_ms(done.took),
               .rc = failed ? 1 : 0});
  const NodeName node{done.target};
  if (unfences && !failed && state_.peers.contains(state_.id_of(node))) unfenced_.insert(done.target);
  if (done.is_down) out_.add(NodeDown{node});
}

/// The new configuration may have repaired a device, so failed attempts are repeated at once.
void Fencing::on(Now /*now*/, ConfigurationChanged /*changed*/) {
  for (auto* const nodes : {&to_fence_, &to_unfence_})
    for (auto& [node, attempts] : *nodes) attempts.retry_at = never;
  problems_.clear();
  if (!state_.fencing_is_enabled()) {
    if (state_.config.membership.fences)
      problems_.emplace_back(
          "fencing is not enabled, so there is no automatic failover: run 'systole fence add' for each node, then "
          "'systole fence enable'");
    return;
  }
  if (watchdog_wait() > Duration{}) return;                       // add_to() checks the nodes
  if (fencer::devices_in(*state_.configuration).empty()) return;  // the scheduler reports that
  for (const membership::Member& node : state_.config.membership.nodes)
    if (!node.witness && fencer::levels_for(*state_.configuration, node.name).empty())
      problems_.push_back(fmt::format(
          "no device can fence {0}, so nothing is taken over if it fails: run 'systole fence add {0} AGENT'",
          node.name));
}

void Fencing::on(Now now, membership::Tick /*tick*/) {
  step_fencer(now, fencer::Tick{});
  for (auto* const nodes : {&to_fence_, &to_unfence_})
    for (auto& [node, attempts] : *nodes) {
      if (now.at < attempts.retry_at) continue;
      attempts.retry_at = never;
      out_.reschedule(time_has_passed);
    }
}

void Fencing::add_to(Progress& progress) const {
  std::ranges::copy(problems_, std::back_inserter(progress.problems));
  const bool relies_on_watchdogs = watchdog_wait() > Duration{};
  for (const auto& [id, peer] : state_.peers)
    if (relies_on_watchdogs && peer.joined && !state_.is_witness(id) && !resets_itself(id))
      progress.problems.push_back(
          fmt::format("stonith-watchdog-timeout does not apply to {}: set watchdog_fencing in its cluster.conf, and "
                      "restart systole there",
                      state_.name_of(id).value));
  for (const fencer::Request* const each : fencer_.pending())
    if (!each->target.empty()) progress.under_way.push_back(fmt::format("fence {} ({})", each->target, each->action));
  for (const auto& [node, attempts] : to_fence_) {
    progress.to_fence.push_back(node);
    if (attempts.why.empty()) continue;
    // A node that is no longer in cluster.conf exists only in the CIB.
    const char* const command =
        state_.id_of(NodeName{node}) ? "systole confirm-lost" : "/usr/lib/systole/bin/crm_node --force --remove";
    progress.problems.push_back(fmt::format(
        "{0} cannot be fenced, so nothing is taken over from it. Switch it off, then run '{1} {0}'. The reason: {2}",
        node, command, attempts.why));
  }
  for (const auto& [node, attempts] : to_unfence_)
    if (!attempts.why.empty())
      progress.problems.push_back(
          fmt::format("{} cannot be unfenced, so it runs no resources: {}", node, attempts.why));
}

}  // namespace systole::controller
