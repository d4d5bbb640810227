// SPDX-License-Identifier: GPL-2.0-or-later
// The leader's part in fencing. The scheduler says whom to fence. That happens outside of any transition, because it
// may fail for hours: the actions that depend on it are left out, and a new decision follows when the node is down.
#include <fmt/format.h>

#include <algorithm>

#include "common/base/exit_codes.hpp"
#include "common/base/limits.hpp"
#include "common/base/names.hpp"
#include "common/base/probe.hpp"
#include "common/base/text.hpp"
#include "crmd/controller/leader.hpp"

namespace systole::controller {
namespace {

/// The head start of the first of two nodes when both try to fence each other, unless their own delays differ.
constexpr Duration default_race_delay = 5s;
/// The pause after a failure grows by this much each time.
constexpr Duration fencing_retry_step = 2s, fencing_retry_max = 60s;

bool is_node_fencing(const scheduler::Action& action) {
  return action.kind == scheduler::ActionKind::fence;
}

/// Turns the chosen actions and all that come after them into pseudo actions, which do nothing.
void leave_out(scheduler::Transition& transition, const std::function<bool(const scheduler::Action&)>& is_chosen) {
  std::set<int> out;
  const auto is_out = [&](int id) { return out.contains(id); };
  for (bool grows = true; std::exchange(grows, false);)
    for (scheduler::Action& action : transition.actions)
      if (is_chosen(action) || std::ranges::any_of(action.after, is_out) ||
          std::ranges::any_of(action.after_any, is_out)) {
        action.kind = scheduler::ActionKind::pseudo;
        grows = out.insert(action.id).second || grows;
      }
  // Notifications alone would announce the same actions again and again.
  if (std::ranges::all_of(transition.actions, [](const scheduler::Action& action) {
        return action.kind == scheduler::ActionKind::pseudo || action.operation == "notify";
      }))
    transition.actions.clear();
}

}  // namespace

bool Leader::fencing_is_enabled() const {
  return configuration_ && fencer::is_enabled(*configuration_);
}

/// Decisions wait for the first attempt, so that no transition delays the takeover, and for a node that has returned
/// while a device is about to switch it off.
bool Leader::waits_for_fencing() const {
  return std::ranges::any_of(fencer_.pending(), [this](const fencer::Request* each) {
    const auto& nodes = each->action == "on" ? to_unfence_ : to_fence_;
    const auto attempts = nodes.find(each->target);
    return each->askers.empty() && (attempts == nodes.end() || attempts->second.failures == 0);
  });
}

/// Mode fencing has no leases. Returns the nodes that may run anything, whatever the CIB says about fencing.
std::vector<std::string> Leader::unaccounted() const {
  std::vector<std::string> nodes;
  for (const auto& [name, state] : known_.status.nodes)
    if (config_.membership.fences && !state.online && state.expected != "down") nodes.push_back(name.value);
  return nodes;
}

/// Two nodes that have both been allowed to leave count each other as down, and neither may continue alone.
bool Leader::is_other_node_down() const {
  return std::ranges::all_of(config_.membership.nodes, [this](const membership::Member& node) {
    const auto state = known_.status.nodes.find(NodeName{node.name});
    const bool is_down = state != known_.status.nodes.end() && state->second.expected == "down";
    return is_down == (node.id != config_.membership.self);
  });
}

void Leader::plan_fencing(Now now, scheduler::Transition& transition) {
  const std::vector<std::string> unknown = unaccounted();
  auto before = std::exchange(to_fence_, {});
  for (const std::string& node : unknown)
    to_fence_[node] = {.why = "fencing is not enabled, or the cluster is in maintenance"};
  for (const scheduler::Action& action : transition.actions)
    if (is_node_fencing(action)) to_fence_[action.node.value] = before[action.node.value];
  if (to_fence_.empty()) return;
  for (const scheduler::Action& action : transition.actions) {
    const auto fences = [&](int id) { return is_node_fencing(transition.actions[static_cast<std::size_t>(id)]); };
    // With concurrent-fencing=false, and for the leader's own node, another one comes first.
    if (is_node_fencing(action) && std::ranges::none_of(action.after, fences) &&
        std::ranges::none_of(action.after_any, fences))
      fence(now, action);
  }
  leave_out(transition, [&](const scheduler::Action& action) {
    const bool takes_over =
        (action.operation == "start" || action.operation == "promote") && action.standard != "stonith";
    return is_node_fencing(action) || to_fence_.contains(action.node.value) || (takes_over && !unknown.empty());
  });
}

void Leader::fence(Now now, const scheduler::Action& action) {
  const std::string& target = action.node.value;
  if (to_fence_[target].retry_at != never || steps_aside_for(target)) return;
  // A node that is about to leave must not switch off the one that serves the clients.
  const NodeId self = config_.membership.self;
  if (peers_.at(self).leaving && cib::shows_inactive(known_.status.nodes[name_of(self)])) return;
  note(membership::Note::Level::warning, fmt::format("fencing {} ({}): {}", target, action.operation, action.reason));
  fencer::Request request = fencing_request(now, action.operation, target);
  if (!peers_.contains(id_of(action.node))) request.delay = race_delay(action) + handicap(now, target);
  tell_fencer(now, std::move(request));
}

/// A node cannot report its own fencing, so another one must lead.
bool Leader::steps_aside_for(const std::string& target) {
  const NodeId self = config_.membership.self;
  const auto can_lead = [&](const auto& peer) {
    return peer.first != self && peer.second.joined && !runs_nothing(peer.first);
  };
  if (target != name_of(self).value || std::ranges::none_of(peers_, can_lead)) return false;
  probe("fencing: the leader steps aside");
  note(membership::Note::Level::warning, "this node is to be fenced, so it resigns as leader");
  out_.push_back(Resign{});
  return true;
}

/// Returns stonith-watchdog-timeout, or zero while fencing is disabled.
Duration Leader::watchdog_wait() const {
  return fencing_is_enabled() ? fencer::watchdog_wait(*configuration_) : Duration{};
}

bool Leader::resets_itself(NodeId node) const {
  return node == config_.membership.self ? config_.watchdog_fences : known_.reset_themselves.contains(node);
}

fencer::Request Leader::fencing_request(Now now, const std::string& action, const std::string& target) const {
  fencer::Request request{.action = action, .target = target, .levels = fencer::levels_for(*configuration_, target)};
  const NodeId node = id_of(NodeName{target});
  const Duration wait = watchdog_wait();
  if (!fencer::is_fencing(action) || wait == Duration{} || !resets_itself(node)) return request;
  request.watchdog = wait;
  if (const auto lease = unreleased_.find(node); lease != unreleased_.end())
    request.watchdog += std::clamp<Duration>(lease->second - now.at, {}, 1h);
  return request;
}

/// Two nodes that lose each other both try to fence. One of them must be slower, or both are switched off.
Duration Leader::race_delay(const scheduler::Action& action) const {
  if (config_.membership.mode == membership::Mode::majority) return {};
  if (const auto by_priority = action.meta.find("priority_fencing_delay"); by_priority != action.meta.end())
    return std::clamp<Duration>(parse_duration(by_priority->second).value_or(Duration{}), {}, 1h);
  if (fencer::delays_differ(*configuration_, action.node.value, name_of(config_.membership.self).value)) return {};
  return id_of(action.node) < config_.membership.self ? default_race_delay : Duration{};
}

/// A node that knows that its own network has failed must lose the race, whatever delays are configured. Each sign adds
/// more than the longest of them. Both nodes add the same for the same sign, so that the usual order applies if both
/// see it, as with a cable between them.
Duration Leader::handicap(Now now, const std::string& target) const {
  const membership::Config& cluster = config_.membership;
  if (cluster.mode == membership::Mode::majority) return {};
  const Duration patience = std::max(cluster.deadtime / 2, cluster.keepalive * 3 / 2);
  const bool misses_target = config_.pings && now.at > known_.target_answered_at + patience;
  const int signs = (known_.has_carrier ? 0 : 1) + (misses_target ? 1 : 0);
  if (signs > 0) probe("fencing: a node without a network waits");
  const auto by_priority = parse_duration(cib::property(*configuration_, "priority-fencing-delay").value_or(""));
  const Duration longest = std::clamp<Duration>(by_priority.value_or(Duration{}), default_race_delay, 1h) +
                           fencer::longest_delay(*configuration_, target, name_of(cluster.self).value);
  return signs * (longest + default_race_delay);
}

/// Devices that cut a node off from its disks must let it in again before it runs resources.
void Leader::unfence(Now now) {
  std::vector<fencer::Device> devices;
  if (fencing_is_enabled()) devices = fencer::devices_in(*configuration_);
  for (const auto& [id, peer] : peers_) {
    const std::string node = name_of(id).value;
    fencer::Level level;
    for (const fencer::Device& device : devices)
      if (device.unfences && device.may_fence(node)) level.push_back(device);
    if (level.empty() || !peer.joined || peer.was_unfenced || runs_nothing(id))
      to_unfence_.erase(node);
    else if (to_unfence_[node].retry_at == never)
      tell_fencer(now, fencer::Request{"on", node, {std::move(level)}});
  }
}

void Leader::fence_for_tool(Now now, const Origin& origin, const wire::ipc::Fence& wanted) {
  if (!configuration_ || runs_nothing(config_.membership.self) || fence_askers_.size() >= limits::queued_writes_max)
    return reply(origin, exit_code::no_quorum, "the leader cannot fence now; try again");
  fencer::Request request{.action = wanted.action, .target = {}};
  const NodeId target = id_of(NodeName{wanted.node});
  if (wanted.action == "devices") {
    std::string text;
    for (const fencer::Device& device : fencer::devices_in(*configuration_))
      if (wanted.node.empty() || device.may_fence(wanted.node)) text += fmt::format("{} {}\n", device.id, device.agent);
    return reply(origin, exit_code::ok, text);
  }
  if (wanted.action == "monitor" || wanted.action == "list") {
    for (const fencer::Device& device : fencer::devices_in(*configuration_))
      if (device.id == wanted.device) request.levels.push_back({device});
    if (request.levels.empty())
      return reply(origin, exit_code::no_such, fmt::format("there is no fencing device '{}'", wanted.device));
  } else if (!target || runs_nothing(target)) {
    return reply(origin, exit_code::no_host, fmt::format("there is no node '{}' that runs resources", wanted.node));
  } else if (wanted.action == "confirm") {
    if (peers_.contains(target))
      return reply(origin, exit_code::error,
                   fmt::format("{} is not off: the leader receives its heartbeats", wanted.node));
    tell_fencer(now, fencer::Confirm{wanted.node});
    return reply(origin, exit_code::ok, fmt::format("{} now counts as fenced", wanted.node));
  } else if (fencer::is_fencing(wanted.action) || wanted.action == "on" || wanted.action == "status") {
    if (fencer::is_fencing(wanted.action) && steps_aside_for(wanted.node)) return;  // its node asks the next leader
    request = fencing_request(now, wanted.action, wanted.node);
    if (fencer::is_fencing(wanted.action))
      tell({.what = wire::Happened::warned,
            .node = wanted.node,
            .why = fmt::format("{} asked to fence it ({})", origin.user, wanted.action)});
  } else {
    return reply(origin, exit_code::usage, fmt::format("'{}' is not a fencing action", wanted.action));
  }
  fence_askers_[request.askers.emplace_back(++next_order_)] = origin;
  tell_fencer(now, std::move(request));
}

void Leader::tell_fencer(Now now, fencer::Event event) {
  for (fencer::Effect& effect : fencer_.step(now.at, std::move(event))) {
    if (const auto* const call = std::get_if<fencer::Call>(&effect))
      send(id_of(NodeName{call->node}), CallDevice{term_, *call});
    else
      fencing_ended(now, std::get<fencer::Done>(effect));
  }
}

void Leader::tell_fencer_of_members(Now now) {
  std::vector<std::string> nodes;
  for (const auto& [id, peer] : peers_)
    if (!runs_nothing(id)) nodes.insert(id == config_.membership.self ? nodes.begin() : nodes.end(), name_of(id).value);
  tell_fencer(now, fencer::Members{std::move(nodes)});
}

void Leader::fencing_ended(Now now, const fencer::Done& done) {
  const bool failed = done.result == fencer::Done::Result::failed, unfences = done.action == "on";
  for (const std::uint64_t asker : done.askers)
    reply(fence_askers_.extract(asker).mapped(), failed ? exit_code::error : exit_code::ok, done.text);
  if (!fencer::is_fencing(done.action) && !unfences) return;
  changed(fmt::format("fencing of {} has ended", done.target));
  if (done.result == fencer::Done::Result::unnecessary) return;
  auto& nodes = unfences ? to_unfence_ : to_fence_;
  if (!failed) nodes.erase(done.target);
  if (const auto found = nodes.find(done.target); found != nodes.end()) {
    probe("fencing: failed");
    Attempts& attempts = found->second;
    attempts.retry_at = now.at + std::min(fencing_retry_step * ++attempts.failures, fencing_retry_max);
    if (attempts.failures > 1) return;  // reasons contain times, so each would look like a new problem
    attempts.why = done.text;
  }
  note(membership::Note::Level::warning,
       fmt::format("fencing of {} ({}) {}", done.target, done.action, failed ? "failed: " + done.text : "succeeded"));
  tell({.what = wire::Happened::fenced,
        .node = done.target,
        .resource = done.devices,
        .operation = done.action,
        .why = failed ? done.text : "",
        .lasted_ms = to_ms(done.took),
        .rc = failed ? 1 : 0});
  const NodeName node{done.target};
  if (const auto peer = peers_.find(id_of(node)); unfences && !failed && peer != peers_.end())
    peer->second.was_unfenced = true;
  if (!done.is_down) return;
  mark_down(node);
  ensure_nodes_are_configured(now);  // a first leader that is alone could not do it earlier
}

void Leader::mark_down(const NodeName& node) {
  probe("fencing: a node is down");
  const cib::NodeState before = known_.status.nodes[node];
  publish(NodeChanged{node, before.id, false, false, "down", "down"});
  for (const auto& [resource, history] : before.history) publish(HistoryForgotten{node, resource, false});
  if (before.expected == "member") publish(AttributeChanged{{node, fenced_attribute, "1", std::nullopt, true}});
  rule_out_all(node);
  fruitless_ = 0;
}

/// Called for each new configuration. It may have repaired a device, so failed attempts are repeated at once.
void Leader::check_devices() {
  for (auto* const nodes : {&to_fence_, &to_unfence_})
    for (auto& [node, attempts] : *nodes) attempts.retry_at = never;
  fencing_problems_.clear();
  if (!fencing_is_enabled()) {
    if (config_.membership.fences)
      fencing_problems_.emplace_back(
          "fencing is not enabled, so there is no automatic failover: run 'systole fence add' for each node, then "
          "'systole fence enable'");
    return;
  }
  if (watchdog_wait() > Duration{}) return;                 // add_fencing() checks the nodes
  if (fencer::devices_in(*configuration_).empty()) return;  // the scheduler reports that
  for (const membership::Member& node : config_.membership.nodes)
    if (!node.witness && fencer::levels_for(*configuration_, node.name).empty())
      fencing_problems_.push_back(fmt::format(
          "no device can fence {0}, so nothing is taken over if it fails: run 'systole fence add {0}'", node.name));
}

void Leader::look_at_fencing(Now now) {
  tell_fencer(now, fencer::Tick{});
  for (auto* const nodes : {&to_fence_, &to_unfence_})
    for (auto& [node, attempts] : *nodes) {
      if (now.at < attempts.retry_at) continue;
      attempts.retry_at = never;
      changed(std::string(time_has_passed));
    }
}

void Leader::add_fencing(Progress& progress) const {
  std::ranges::copy(fencing_problems_, std::back_inserter(progress.problems));
  const bool relies_on_watchdogs = watchdog_wait() > Duration{};
  for (const auto& [id, peer] : peers_)
    if (relies_on_watchdogs && peer.joined && !runs_nothing(id) && !resets_itself(id))
      progress.problems.push_back(
          fmt::format("stonith-watchdog-timeout does not apply to {}: set watchdog_fencing in its cluster.conf, and "
                      "restart systole there",
                      name_of(id).value));
  for (const fencer::Request* const each : fencer_.pending())
    if (!each->target.empty()) progress.under_way.push_back(fmt::format("fence {} ({})", each->target, each->action));
  for (const auto& [node, attributes] : unstopped()) progress.to_fence.push_back(node.value);
  for (const auto& [node, attempts] : to_fence_) {
    progress.to_fence.push_back(node);
    if (attempts.why.empty()) continue;
    // A node that is no longer in cluster.conf exists only in the CIB.
    const char* const command =
        id_of(NodeName{node}) ? "systole confirm-lost" : "/usr/lib/systole/bin/crm_node --force --remove";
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
