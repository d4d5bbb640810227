// SPDX-License-Identifier: GPL-2.0-or-later
// The first step reads the cluster options and determines which nodes can run resources: those that are online, clean,
// not in standby, not in maintenance and not leaving. If fencing is expected (stonith-enabled, true by default), a node
// that disappeared without shutting down is unclean, because its resources may still run. Without fencing, they count
// as stopped; the leases and the guardian are responsible for that, not the scheduler.
#include <fmt/format.h>

#include <algorithm>

#include "common/base/text.hpp"
#include "crmd/scheduler/plan.hpp"

namespace systole::scheduler {

namespace {

bool property_bool(const Plan& plan, std::string_view name, bool otherwise) {
  const auto text = cib::property(plan.configuration, name);
  return text ? parse_bool(*text).value_or(otherwise) : otherwise;
}

bool attribute_true(const PlanNode& node, const std::string& name) {
  const auto found = node.attributes.find(name);
  return found != node.attributes.end() && parse_bool(found->second).value_or(false);
}

/// The attribute is the time of the request; 0 or empty: none.
bool wants_to_leave(const PlanNode& node) {
  const auto found = node.attributes.find("shutdown");
  return found != node.attributes.end() && !found->second.empty() && found->second != "0";
}

bool asked_to_be_shot(const PlanNode& node) {
  const auto found = node.attributes.find("terminate");
  if (found == node.attributes.end() || found->second.empty()) return false;
  const char first = found->second.front();
  return parse_bool(found->second).value_or(first >= '1' && first <= '9');  // it may be the time of the request
}

void make_unclean(PlanNode& node, std::string why) {
  node.unclean = true;
  if (node.fence_why.empty()) node.fence_why = std::move(why);
}

/// Like Pacemaker with fencing: a node in an uncertain state is fenced.
void judge_with_fencing(PlanNode& node) {
  const cib::NodeState& state = *node.state;
  const bool terminate = asked_to_be_shot(node);
  node.online = state.member;
  if (node.leaving) {
    node.online = state.online;
  } else if (!state.seen) {
    make_unclean(node, "peer has not been seen by the cluster");
  } else if (state.join == "banned") {
    make_unclean(node, "peer failed Pacemaker membership criteria");
  } else if (!terminate && state.expected == "down") {
    node.pending = state.member || state.online;
  } else if (terminate && state.join == "down" && !state.member && !state.online) {
    node.online = false;  // it was just fenced
  } else if (!state.member) {
    make_unclean(node, "peer is no longer part of the cluster");
  } else if (!state.online) {
    make_unclean(node, "peer process is no longer available");
  } else if (terminate) {
    make_unclean(node, "termination was requested");
  } else if (state.join == "pending" || state.join == "down") {
    node.pending = true;
  } else if (state.join != "member") {
    make_unclean(node, "peer was in an unknown state");
  }
}

void judge_without_fencing(PlanNode& node) {
  const cib::NodeState& state = *node.state;
  if (!state.member) return;
  node.online = state.online && state.join == "member";
  if (!state.online && state.expected == "member" && !node.leaving) make_unclean(node, "peer is unexpectedly down");
}

void judge(Plan& plan, PlanNode& node) {
  node.standby = node.state != nullptr && attribute_true(node, "standby");
  node.maintenance = attribute_true(node, "maintenance");
  node.leaving = wants_to_leave(node);
  if (node.state == nullptr) {
    if (plan.options.stonith && plan.options.startup_fencing) make_unclean(node, "node is unclean");
  } else if (plan.view.can.manage_nodes && node.state->member && node.state->join == "pending") {
    node.pending = true;  // the leader waits for it, or has it fenced
  } else if (plan.options.stonith) {
    judge_with_fencing(node);
  } else {
    judge_without_fencing(node);
  }
  if (plan.options.no_quorum_policy == "suicide" && !plan.view.quorate && node.online && node.state != nullptr)
    make_unclean(node, "cluster does not have quorum");
}

}  // namespace

bool comes_before(const NodeName& a, const NodeName& b) {
  const auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
  const std::string_view left = a.value, right = b.value;
  std::size_t i = 0, j = 0;
  while (i < left.size() && j < right.size()) {
    if (!is_digit(left[i]) || !is_digit(right[j])) {
      if (left[i] != right[j]) return left[i] < right[j];
      ++i, ++j;
      continue;
    }
    const auto number = [&](std::string_view text, std::size_t& at) {
      const std::size_t begin = std::min(text.find_first_not_of('0', at), text.size());
      for (at = begin; at < text.size() && is_digit(text[at]);) ++at;
      return std::pair(at - begin, text.substr(begin, at - begin));
    };
    const auto one = number(left, i), other = number(right, j);
    if (one != other) return one < other;
  }
  if (i < left.size() || j < right.size()) return i == left.size();
  return left < right;
}

int Plan::node_index(const NodeName& name) const {
  const auto found = std::ranges::lower_bound(nodes, name, comes_before, &PlanNode::name);
  return found != nodes.end() && found->name == name ? static_cast<int>(found - nodes.begin()) : nowhere;
}

namespace {
void read_quorum_policy(Plan& plan) {
  std::string& policy = plan.options.no_quorum_policy;
  policy = cib::property(plan.configuration, "no-quorum-policy").value_or("stop");
  if (policy == "stop" || policy == "ignore" || policy == "freeze" || policy == "demote") return;
  // A cluster that has never had quorum cannot have lost it.
  if (policy == "suicide" && plan.options.stonith && (plan.view.had_quorum || plan.view.quorate)) return;
  if (policy != "suicide") {
    plan.problems.push_back(fmt::format(
        "no-quorum-policy={} is invalid (valid: stop, freeze, demote, ignore, suicide); using stop", policy));
  } else if (!plan.options.stonith) {
    plan.problems.push_back("no-quorum-policy=suicide needs fencing; using stop");
  }
  policy = "stop";
}
}  // namespace

void read_options(Plan& plan) {
  Options& options = plan.options;
  options.symmetric = property_bool(plan, "symmetric-cluster", true);
  options.stop_all = property_bool(plan, "stop-all-resources", false);
  options.maintenance = property_bool(plan, "maintenance-mode", false);
  options.startup_probes = property_bool(plan, "enable-startup-probes", true);
  options.stonith = property_bool(plan, "stonith-enabled", true);
  options.startup_fencing = property_bool(plan, "startup-fencing", true);
  options.stop_orphans = property_bool(plan, "stop-orphan-resources", true);
  options.stop_orphan_actions = property_bool(plan, "stop-orphan-actions", true);
  options.concurrent_fencing = property_bool(plan, "concurrent-fencing", true);
  const std::string action = lower(cib::property(plan.configuration, "stonith-action").value_or(""));
  options.stonith_action = action == "off" || action == "poweroff" ? "off" : "reboot";
  const auto primitives = cib::primitives_of(plan.configuration);
  // A node that its own watchdog resets needs no other device.
  options.have_stonith_device =
      property_bool(plan, "have-watchdog", false) ||
      std::ranges::any_of(primitives, [](const auto* primitive) { return primitive->standard == "stonith"; });
  const std::string placement = lower(cib::property(plan.configuration, "placement-strategy").value_or(""));
  if (placement == "minimal" || placement == "balanced" || placement == "utilization") options.placement = placement;
  read_quorum_policy(plan);
  if (options.stonith && !options.have_stonith_device) {
    plan.problems.push_back(
        "stonith-enabled is true (the default) and there is no fencing device: no resource is started or stopped. "
        "Add a device (systole fence add), or set stonith-enabled=false.");
  }
}

void judge_nodes(Plan& plan) {
  for (const cib::Node& configured : plan.configuration.nodes) {
    PlanNode node;
    node.name = configured.uname;
    node.id = configured.id;
    node.attributes = cib::all_values(configured.attributes);
    plan.nodes.push_back(std::move(node));
  }
  for (const auto& [name, state] : plan.status.nodes) {  // nodes that the configuration does not know yet
    const auto same = [&name = name](const PlanNode& node) { return node.name == name; };
    if (!plan.view.can.manage_nodes || std::ranges::any_of(plan.nodes, same)) continue;
    PlanNode node;
    node.name = name;
    node.id = state.id;
    plan.nodes.push_back(std::move(node));
  }
  std::ranges::sort(plan.nodes, comes_before, &PlanNode::name);
  for (PlanNode& node : plan.nodes) {
    const auto state = plan.status.nodes.find(node.name);
    if (state != plan.status.nodes.end()) {
      node.state = &state->second;
      for (const auto& [name, value] : state->second.transient) node.attributes[name] = value;
    }
    if (const auto cluster = cib::property(plan.configuration, "cluster-name"))
      node.attributes["#cluster-name"] = node.attributes["#site-name"] = *cluster;
    if (const auto site = node.attributes.find("site-name"); site != node.attributes.end())
      node.attributes["#site-name"] = site->second;
    judge(plan, node);
  }
}

}  // namespace systole::scheduler
