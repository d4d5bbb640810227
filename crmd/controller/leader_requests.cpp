// SPDX-License-Identifier: GPL-2.0-or-later
#include "crmd/controller/leader_requests.hpp"

#include <fmt/format.h>
#include <algorithm>
#include "common/base/exit_codes.hpp"
#include "common/base/text.hpp"

namespace systole::controller {

wire::ipc::Reply clean_up(Now now, const LeaderState& state, StatusWriter& status, const wire::ipc::Cleanup& wanted) {
  if (!wanted.node.empty() && !state.id_of(NodeName{wanted.node}))
    return {exit_code::no_such, fmt::format("there is no node '{}'", wanted.node)};
  std::set<ResourceId> meant;
  if (state.configuration) {
    for (const cib::Primitive* primitive : cib::primitives_of(*state.configuration)) {
      const cib::Resource* top = cib::find_top(*state.configuration, primitive->id);
      const bool asked = wanted.resource.empty() || primitive->id.value == wanted.resource ||
                         (top != nullptr && cib::id_of(*top).value == wanted.resource);
      if (asked) meant.insert(primitive->id);
    }
    for (const auto& [name, node] : state.known.status.nodes)  // deleted, but not stopped
      for (const auto& [resource, history] : node.history)
        if (state.configured(resource) == nullptr && (wanted.resource.empty() || resource.value == wanted.resource))
          meant.insert(resource);
  }
  if (meant.empty() && !wanted.resource.empty())
    return {exit_code::no_such, fmt::format("there is no resource '{}'", wanted.resource)};
  std::vector<std::string> done;
  for (const auto& [name, node] : std::map(state.known.status.nodes)) {
    if (!wanted.node.empty() && name.value != wanted.node) continue;
    for (const ResourceId& resource : meant) {
      status.forget_if_stopped(name, resource);
      status.clear_failures(now, name, resource);
    }
    done.push_back(name.value);
  }
  return {exit_code::ok, fmt::format("Cleaned up {} on {}", wanted.resource.empty() ? "all resources" : wanted.resource,
                                     systole::join(done, ", "))};
}

wire::ipc::Reply report_failure(const LeaderState& state, Outbox<LeaderEffect>& out,
                                const wire::ipc::ReportFailure& wanted) {
  const NodeId node = state.id_of(NodeName{wanted.node});
  const cib::Primitive* const primitive = state.configured(ResourceId{wanted.resource});
  const auto known = state.known.status.nodes.find(NodeName{wanted.node});
  const auto runs = [&](const auto& history) {
    return history.first.value == wanted.resource && !cib::shows_inactive(history.second);
  };
  if (!state.has_joined(node) || primitive == nullptr || known == state.known.status.nodes.end() ||
      std::ranges::none_of(known->second.history, runs))
    return {exit_code::no_such, fmt::format("'{}' does not run on {}", wanted.resource, wanted.node)};
  executor::Request failure;
  failure.resource = ResourceId{wanted.resource};
  failure.operation = executor::reported_failure;
  failure.standard = primitive->standard;
  failure.provider = primitive->provider;
  failure.type = primitive->type;
  out.send(node, RunOperation{state.term, failure});
  return {exit_code::ok, fmt::format("'{}' is recovered on {}", wanted.resource, wanted.node)};
}

wire::ipc::Reply explain(const LeaderState& state, const scheduler::Transition& last, const wire::ipc::Why& wanted) {
  std::string text;
  for (const scheduler::Decision& decision : last.decisions) {
    const std::string& name = decision.resource.value;
    const std::string plain = name.substr(0, name.find(':'));
    const cib::Resource* top = state.configuration ? cib::find_top(*state.configuration, ResourceId{plain}) : nullptr;
    const bool asked = wanted.resource.empty() || name == wanted.resource || plain == wanted.resource ||
                       (top != nullptr && cib::id_of(*top).value == wanted.resource);
    if (!asked) continue;
    text += fmt::format("{}: {}{}: {}\n", name, decision.role,
                        decision.node.empty() ? "" : " on " + decision.node.value, decision.sentence);
  }
  for (const std::string& problem : last.problems) text += "problem: " + problem + "\n";
  if (!text.empty()) return {exit_code::ok, text};
  if (wanted.resource.empty()) return {exit_code::ok, "no resources are configured, so there is nothing to decide\n"};
  return {
      exit_code::no_such,
      fmt::format("there is no decision about '{}': is it a resource of this cluster? 'systole why' lists all of them",
                  wanted.resource)};
}

}  // namespace systole::controller
