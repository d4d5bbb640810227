// SPDX-License-Identifier: GPL-2.0-or-later
// What the leader knows about lasting resources (cib/model/lasting.hpp) on nodes that have not joined it. The end of a
// lease says nothing about them, so each may be active on such a node until there is evidence against that: the node's
// own report, its fencing, an administrator's word, or the resource itself on another node. ADR 48 has the reasons.
#include <algorithm>

#include "crmd/controller/leader.hpp"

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

std::vector<NodeName> Leader::absent_nodes() const {
  std::vector<NodeName> names;
  for (const membership::Member& node : config_.membership.nodes) {
    const auto peer = peers_.find(node.id);
    if (!node.witness && (peer == peers_.end() || !peer->second.joined)) names.push_back(NodeName{node.name});
  }
  return names;
}

/// A member leaves, is lost or is expelled. Its history holds for the resources for which no order is unanswered.
void Leader::remember_history(NodeId id) {
  const auto peer = peers_.find(id);
  if (peer == peers_.end() || !peer->second.joined || !peer->second.in_flight.empty()) return;
  const NodeName node = name_of(id);
  Absent& absent = known_.absent[node];
  for (const auto& [resource, history] : known_.status.nodes[node].history) {
    const auto changes_it = [&, &resource = resource](const auto& order) {
      const scheduler::Action& action = run_->action(order.second);
      return action.node == node && action.resource == resource &&
             (action.operation == "start" || action.operation == "promote");
    };
    if (run_ && std::ranges::any_of(orders_, changes_it)) continue;
    const auto role = proven_role(history);
    if (role == scheduler::Role::stopped) absent.stopped.insert(resource);
    if (role && role != scheduler::Role::promoted) absent.unpromoted.insert(resource);
  }
}

/// If all permitted instances are on members, an absent node has none: the cluster would not have started one more.
void Leader::rule_out_what_runs_here() {
  const std::vector<NodeName> nodes = absent_nodes();
  if (nodes.empty() || lasting_.empty()) return;
  std::map<std::string, int> active, promoted;
  for (const auto& [name, node] : known_.status.nodes) {
    if (!node.online) continue;
    for (const auto& [resource, history] : node.history) {
      const std::string id = resource.value.substr(0, resource.value.find(':'));
      const auto role = proven_role(history).value_or(scheduler::Role::stopped);
      active[id] += role != scheduler::Role::stopped ? 1 : 0;
      promoted[id] += role == scheduler::Role::promoted ? 1 : 0;
    }
  }
  for (const NodeName& node : nodes)
    for (const cib::Lasting& resource : lasting_) {
      Absent& absent = known_.absent[node];
      if (active[resource.id.value] >= std::max(1, resource.instances_max)) absent.stopped.insert(resource.id);
      if (promoted[resource.id.value] >= std::max(1, resource.promoted_max)) absent.unpromoted.insert(resource.id);
    }
}

/// Called before `next` becomes the configuration. A new resource was never started on an absent node, but it may be a
/// deleted one under another name.
void Leader::rule_out_what_is_new(const cib::Configuration& next) {
  if (!configuration_) return;
  for (const NodeName& node : absent_nodes()) {
    Absent& absent = known_.absent[node];
    for (const cib::Lasting& resource : lasting_)
      if (!covers(absent.stopped, resource) && cib::find_primitive(next, resource.id) == nullptr)
        absent.has_deleted_one = true;
    for (const cib::Primitive* primitive : cib::primitives_of(next))
      if (!absent.has_deleted_one && configured(primitive->id) == nullptr) absent.stopped.insert(primitive->id);
  }
}

void Leader::rule_out_all(const NodeName& node) {
  Absent& absent = known_.absent[node] = {};
  for (const auto& [id, primitive] : primitives_) absent.stopped.insert(primitive->id);
}

/// Returns the attributes that tell the scheduler what may be active on absent nodes. With fencing, it has these nodes
/// fenced anyway. The modes none and ping take over without proof.
std::map<NodeName, cib::Pairs> Leader::unstopped() const {
  std::map<NodeName, cib::Pairs> all;
  if (lasting_.empty() || config_.membership.mode != membership::Mode::majority || fencing_is_enabled()) return all;
  const Absent nothing_known;
  for (const NodeName& node : absent_nodes()) {
    const auto found = known_.absent.find(node);
    const Absent& absent = found == known_.absent.end() ? nothing_known : found->second;
    for (const cib::Lasting& resource : lasting_) {
      if (covers(absent.stopped, resource)) continue;
      const bool promoted = resource.promoted_max > 0 && !covers(absent.unpromoted, resource);
      all[node][cib::unstopped_attribute(resource.id)] = promoted ? "Promoted" : "Started";
    }
  }
  return all;
}

}  // namespace systole::controller
