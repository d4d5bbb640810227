// SPDX-License-Identifier: GPL-2.0-or-later
#include "health/simulated_cluster.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "cib/xml/cib_xml.hpp"
#include "common/base/text.hpp"
#include "common/base/time.hpp"
#include "crmd/scheduler/outcome.hpp"
#include "health/failure_impact.hpp"

namespace systole::health {

namespace {

using scheduler::Action;
using scheduler::ActionKind;
using scheduler::Active;
using scheduler::Role;

/// Returns the recurring monitor that runs while the resource has this role; nullptr if there is none.
const cib::Operation* monitor_for(const cib::Primitive& primitive, Role role) {
  for (const cib::Operation& operation : primitive.operations) {
    if (operation.name != "monitor" || operation.interval == Duration{}) continue;
    const auto given = operation.attributes.find("role");
    const std::string wanted = given == operation.attributes.end() ? "" : cib::modern_role(given->second);
    const bool promoted = wanted == "Promoted";
    if (wanted == "Stopped" || promoted != (role == Role::promoted)) continue;
    return &operation;
  }
  return nullptr;
}

}  // namespace

std::string without_number(const std::string& id) {
  const std::size_t colon = id.rfind(':');
  const bool numbered = colon != std::string::npos && parse_int<int>(id.substr(colon + 1));
  return numbered ? id.substr(0, colon) : id;
}

std::vector<const Action*> in_execution_order(const std::vector<const Action*>& listed) {
  std::vector<const Action*> order;
  std::vector<bool> done(listed.size());
  const auto is_done = [&](int id) -> bool { return done[std::size_t(id)]; };
  for (bool progress = true; progress;) {
    progress = false;
    for (const Action* action : listed) {
      const bool waits =
          !std::ranges::all_of(action->after, is_done) || !std::ranges::all_of(action->after_any, is_done);
      if (is_done(action->id) || waits) continue;
      order.push_back(action);
      done[std::size_t(action->id)] = progress = true;
    }
  }
  return order;
}

std::optional<std::string> in_words(const Action& action, bool with_reason) {
  const std::string why = with_reason && !action.reason.empty() ? ": " + action.reason : "";
  if (action.kind == ActionKind::fence) return fmt::format("fence {} ({}){}", action.node.value, action.operation, why);
  if (action.kind == ActionKind::clear_failure)
    return fmt::format("forget the failures of {} on {}", action.resource.value, action.node.value);
  if (action.operation == "migrate_from")
    return fmt::format("migrate {} to {}{}", action.resource.value, action.node.value, why);
  const bool reported = action.operation == "start" || action.operation == "stop" || action.operation == "promote" ||
                        action.operation == "demote" || action.operation == "reload-agent";
  if (action.kind != ActionKind::operation || !reported) return std::nullopt;
  return fmt::format("{} {} on {}{}", action.operation == "reload-agent" ? "reload" : action.operation,
                     action.resource.value, action.node.value, why);
}

SimulatedCluster::SimulatedCluster(cib::Configuration configuration, cib::Status status, std::int64_t now_s)
    : configuration_(std::move(configuration)), status_(std::move(status)), now_s_(now_s) {
  for (const auto& [name, node] : status_.nodes)
    for (const auto& [id, history] : node.history)
      for (const auto& [key, entry] : history.entries) call_id_ = std::max(call_id_, entry.call_id);
}

Result<SimulatedCluster> SimulatedCluster::of(std::string_view cib, std::int64_t now_s) {
  auto whole = cib::parse_whole(cib);
  if (!whole) return whole.error();
  SimulatedCluster cluster(std::move(whole->configuration), std::move(whole->status),
                           whole->header.decided_at_s.value_or(now_s));
  cluster.quorate_ = whole->header.have_quorum;
  for (const cib::Node& node : cluster.configuration_.nodes)
    if (node.id == whole->header.dc_uuid) cluster.dc_ = node.uname;
  return cluster;
}

SimulatedCluster SimulatedCluster::of(const Situation& situation) {
  SimulatedCluster cluster(situation.configuration, situation.status, situation.now_s);
  cluster.quorate_ = situation.cluster.quorate;
  cluster.dc_ = NodeName{situation.cluster.leader};
  return cluster;
}

scheduler::View SimulatedCluster::view() const {
  return {.configuration = &configuration_,
          .status = &status_,
          .quorate = quorate_,
          .dc = dc_,
          .epoch_s = now_s_,
          .had_quorum = quorate_,
          .utc_offset_s = utc_offset(now_s_)};
}

std::vector<const Action*> SimulatedCluster::run(const scheduler::Transition& transition) {
  std::vector<const Action*> listed;
  for (const Action& action : transition.actions) listed.push_back(&action);
  const std::vector<const Action*> order = in_execution_order(listed);
  for (const Action* action : order) scheduler::succeed(status_, *action, ++call_id_, now_s_);
  return order;
}

Result<cib::NodeState*> SimulatedCluster::state_of(const NodeName& node) {
  const auto found = std::ranges::find(configuration_.nodes, node, &cib::Node::uname);
  if (found == configuration_.nodes.end()) {
    std::vector<std::string> names;
    for (const cib::Node& each : configuration_.nodes) names.push_back(each.uname.value);
    return Error{Errc::not_found, fmt::format("no node is named '{}'; there are: {}", node.value, join(names, " "))};
  }
  cib::NodeState& state = status_.nodes[node];
  if (state.id.empty()) state.id = found->id;
  state.uname = node;
  return &state;
}

bool SimulatedCluster::means(const std::string& asked, const ResourceId& id) const {
  const std::string plain = without_number(id.value);
  if (asked == id.value || asked == plain) return true;
  const cib::Resource* top = cib::find_top(configuration_, ResourceId{plain});
  return top != nullptr && cib::id_of(*top).value == asked;
}

void SimulatedCluster::pass_time(Duration time) {
  now_s_ += std::chrono::duration_cast<std::chrono::seconds>(time).count();
}

Result<void> SimulatedCluster::lose(const NodeName& node) {
  const auto state = state_of(node);
  if (!state) return state.error();
  (*state)->member = (*state)->online = false;
  (*state)->join = "down";
  (*state)->transient.clear();
  if (dc_ != node) return {};
  dc_ = NodeName{};
  for (const auto& [name, other] : status_.nodes)
    if (other.online && dc_.empty()) dc_ = name;
  return {};
}

Result<void> SimulatedCluster::ask_to_leave(const NodeName& node) {
  const auto state = state_of(node);
  if (!state) return state.error();
  if (!(*state)->online) return Error{Errc::refused, fmt::format("node {} is not online", node.value)};
  (*state)->transient["shutdown"] = std::to_string(now_s_);
  return {};
}

void SimulatedCluster::gone(const NodeName& node) {
  static_cast<void>(lose(node));
  status_.nodes[node].expected = "down";
  status_.nodes[node].history.clear();
}

Result<void> SimulatedCluster::bring_back(const NodeName& node) {
  const auto state = state_of(node);
  if (!state) return state.error();
  if ((*state)->online) return Error{Errc::refused, fmt::format("node {} is already online", node.value)};
  (*state)->member = (*state)->online = true;
  (*state)->join = (*state)->expected = "member";
  (*state)->history.clear();
  if (dc_.empty()) dc_ = node;
  return {};
}

Result<void> SimulatedCluster::set_attribute(const NodeName& node, const std::string& name, const std::string& value) {
  const auto state = state_of(node);
  if (!state) return state.error();
  (*state)->transient[name] = value;
  return {};
}

Result<void> SimulatedCluster::configure(const std::string& cib) {
  auto configuration = cib::parse_configuration(cib);
  if (!configuration) return configuration.error();
  configuration_ = std::move(*configuration);
  return {};
}

Result<std::string> SimulatedCluster::fail_resource(const std::string& asked) {
  const std::size_t at = asked.find('@');
  const std::string resource = asked.substr(0, at), node = at == std::string::npos ? "" : asked.substr(at + 1);
  std::vector<Active> found;
  for (const Active& active : scheduler::observe_active(view()))
    if (means(resource, active.resource) && (node.empty() || active.node.value == node)) found.push_back(active);
  const auto promoted = [](const Active& active) { return active.role == Role::promoted; };
  if (found.size() > 1 && std::ranges::count_if(found, promoted) == 1) found = {*std::ranges::find_if(found, promoted)};
  if (found.empty())
    return Error{Errc::not_found, fmt::format("'{}' is not active{}", resource, node.empty() ? "" : " on " + node)};
  if (found.size() > 1)
    return Error{Errc::invalid,
                 fmt::format("'{}' is active {} times: choose the instance that fails, such as {}@{}", resource,
                             found.size(), found.front().resource.value, found.front().node.value)};
  const Active& failed = found.front();
  const cib::Primitive* primitive =
      cib::find_primitive(configuration_, ResourceId{without_number(failed.resource.value)});
  const cib::Operation* monitor = primitive == nullptr ? nullptr : monitor_for(*primitive, failed.role);
  if (monitor == nullptr)
    return fmt::format("  ! the cluster would not notice: {} has no recurring monitor in the role {}\n",
                       failed.resource.value, scheduler::to_words(failed.role));
  cib::NodeState& state = status_.nodes[failed.node];
  cib::OperationResult result;
  result.resource = failed.resource;
  result.operation = "monitor";
  result.interval = monitor->interval;
  result.call_id = ++call_id_;
  result.rc = int(OcfCode::not_running);
  result.expected_rc = failed.role == Role::promoted ? int(OcfCode::promoted) : int(OcfCode::ok);
  result.transition_key = scheduler::simulated_key(1, result.expected_rc);
  result.last_rc_change = now_s_;
  cib::record(state.history[failed.resource], result);
  scheduler::count_failure(state, result, now_s_);
  return fmt::format("  the monitor on {} finds {} not running, after {} at most\n", failed.node.value,
                     failed.resource.value, to_text(monitor->interval));
}

}  // namespace systole::health
