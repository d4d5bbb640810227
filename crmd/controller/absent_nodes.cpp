// SPDX-License-Identifier: GPL-2.0-or-later
#include "crmd/controller/absent_nodes.hpp"

#include <algorithm>

namespace systole::controller {
namespace {

/// Returns true if the set has the resource, or each of its numbered instances.
bool covers(const std::set<ResourceId>& ids, const cib::Lasting& resource) {
  if (ids.contains(resource.id)) return true;
  for (int number = 0; number < resource.instances_max; ++number)
    if (!ids.contains(ResourceId{resource.id.value + ":" + std::to_string(number)})) return false;
  return true;
}

/// Returns the role that the newest result proves; nullopt if that is a failure, or if there is none.
std::optional<scheduler::Role> proven_role(const cib::ResourceHistory& history) {
  if (history.entries.empty()) return std::nullopt;
  if (cib::shows_inactive(history)) return scheduler::Role::stopped;
  const cib::OperationResult& last = *cib::in_order(history).back();
  if (last.failed() || last.pending() || last.rc == int(OcfCode::not_running)) return std::nullopt;
  const bool promoted =
      last.operation == "promote" || last.rc == int(OcfCode::promoted) || last.rc == int(OcfCode::degraded_promoted);
  return promoted ? scheduler::Role::promoted : scheduler::Role::started;
}

}  // namespace

std::vector<NodeName> AbsentNodes::absent_nodes() const {
  std::vector<NodeName> names;
  for (const membership::Member& node : state_.config.membership.nodes)
    if (!node.witness && !state_.has_joined(node.id)) names.push_back(NodeName{node.name});
  return names;
}

void AbsentNodes::remember_history(NodeId id, const TransitionRunner& transition) {
  if (state_.is_witness(id) || !state_.has_joined(id)) return;
  Resources in_flight;
  for (const executor::InFlight& order : state_.peers.at(id).in_flight) in_flight.insert(order.resource);
  const NodeName node = state_.name_of(id);
  Absent& absent = ruled_out_[node];
  for (const auto& [resource, history] : state_.known.status.nodes.at(node).history) {
    if (in_flight.contains(resource) || transition.is_activating(node, resource)) continue;
    const auto role = proven_role(history);
    if (role == scheduler::Role::stopped) absent.stopped.insert(resource);
    if (role && role != scheduler::Role::promoted) absent.unpromoted.insert(resource);
  }
}

void AbsentNodes::rule_out_what_runs_here(const Resources& busy) {
  const std::vector<NodeName> nodes = absent_nodes();
  if (nodes.empty() || lasting_.empty()) return;
  std::map<std::string, int> active, promoted;
  for (const auto& [name, node] : state_.known.status.nodes) {
    if (!node.online) continue;
    for (const auto& [resource, history] : node.history) {
      if (busy.contains(resource)) continue;
      const std::string id = resource.value.substr(0, resource.value.find(':'));
      const auto role = proven_role(history).value_or(scheduler::Role::stopped);
      active[id] += role != scheduler::Role::stopped ? 1 : 0;
      promoted[id] += role == scheduler::Role::promoted ? 1 : 0;
    }
  }
  for (const NodeName& node : nodes)
    for (const cib::Lasting& resource : lasting_) {
      Absent& absent = ruled_out_[node];
      if (active[resource.id.value] >= std::max(1, resource.instances_max)) absent.stopped.insert(resource.id);
      if (promoted[resource.id.value] >= std::max(1, resource.promoted_max)) absent.unpromoted.insert(resource.id);
    }
}

void AbsentNodes::configure(const cib::Configuration& next) {
  const std::vector<cib::Lasting> before = std::exchange(lasting_, cib::lasting_resources(next));
  if (!state_.configuration) return;
  for (const NodeName& node : absent_nodes()) {
    Absent& absent = ruled_out_[node];
    for (const cib::Lasting& resource : before)
      if (!covers(absent.stopped, resource) && cib::find_primitive(next, resource.id) == nullptr)
        absent.has_deleted_one = true;
    for (const cib::Primitive* primitive : cib::primitives_of(next))
      if (!absent.has_deleted_one && state_.configured(primitive->id) == nullptr) absent.stopped.insert(primitive->id);
  }
}

void AbsentNodes::rule_out_all(const NodeName& node) {
  Absent& absent = ruled_out_[node] = {};
  for (const auto& [id, primitive] : state_.primitives) absent.stopped.insert(primitive->id);
}

std::map<NodeName, cib::Pairs> AbsentNodes::unstopped() const {
  std::map<NodeName, cib::Pairs> all;
  if (lasting_.empty() || state_.config.membership.mode != membership::Mode::majority || state_.fencing_is_enabled())
    return all;
  const Absent nothing_known;
  for (const NodeName& node : absent_nodes()) {
    const auto found = ruled_out_.find(node);
    const Absent& absent = found == ruled_out_.end() ? nothing_known : found->second;
    for (const cib::Lasting& resource : lasting_) {
      if (covers(absent.stopped, resource)) continue;
      const bool promoted = resource.promoted_max > 0 && !covers(absent.unpromoted, resource);
      all[node][cib::unstopped_attribute(resource.id)] = promoted ? "Promoted" : "Started";
    }
  }
  return all;
}

}  // namespace systole::controller
