// SPDX-License-Identifier: GPL-2.0-or-later
// Applies updates to a node's knowledge of the cluster. The leader and all members use the same function, so that they
// all know the same.
#include <utility>

#include "common/base/overloaded.hpp"
#include "crmd/controller/messages.hpp"

namespace systole::controller {

namespace {

void take_in(Known& known, const NodeJoined& joined) {
  cib::NodeState& node = known.status.nodes[joined.node];
  cib::forget_results(node);
  for (const auto& [resource, locked] : std::exchange(node.history, joined.history))
    node.history.try_emplace(resource, locked).first->second.locked_s = locked.locked_s;
  node.transient.clear();
  for (const auto& [name, value] : joined.attributes) {
    if (!value.is_private) node.transient[name] = value.text;
  }
  known.attributes.replace(joined.node, joined.attributes);
}

void forget(cib::NodeState& node, const HistoryForgotten& gone) {
  const auto history = node.history.find(gone.resource);
  if (history == node.history.end()) return;
  if (gone.failures_only) {
    history->second.locked_s = 0;
    std::erase_if(history->second.entries, [](const auto& entry) { return entry.second.failed(); });
    if (!history->second.entries.empty()) return;
  }
  node.history.erase(history);
}

void add(cib::Status& status, const HistoryAdded& added) {
  cib::NodeState& node = status.nodes[added.node];
  const executor::Report& report = added.report;
  const ResourceId& resource = report.result.resource;
  // The end of a monitor says nothing about the resource. Without a history, it must still be probed.
  if (report.result.operation == "cancel" && !node.history.contains(resource)) return;
  executor::record(node.history[resource], report);
  if (added.locked_s != 0) node.history[resource].locked_s = added.locked_s;
  if (!cib::activates(report.result.operation)) return;
  for (auto& [name, each] : status.nodes)
    if (const auto history = each.history.find(resource); history != each.history.end()) history->second.locked_s = 0;
}

}  // namespace

void learn(Known& known, const Update& update) {
  std::visit(Overloaded{
                 [&](const NodeChanged& changed) {
                   cib::NodeState& node = known.status.nodes[changed.node];
                   node.uname = changed.node;
                   node.id = changed.id;
                   node.member = changed.member;
                   node.online = changed.online;
                   node.join = changed.join;
                   node.expected = changed.expected;
                 },
                 [&](const NodeJoined& joined) { take_in(known, joined); },
                 [&](const NodeGone& gone) {
                   known.status.nodes[gone.node].transient.clear();
                   known.attributes.forget(gone.node);
                 },
                 [&](const HistoryAdded& added) {
                   add(known.status, added);
                   if (added.report.result.operation == "promote") known.last_promoted = {added.node};
                 },
                 [&](const HistoryForgotten& gone) { forget(known.status.nodes[gone.node], gone); },
                 [&](const AttributeChanged& changed) {
                   static_cast<void>(known.attributes.apply(changed.change));
                   known.attributes.keep_dampening(changed.change);
                 },
                 [&](const AttributeWritten& written) {
                   cib::Pairs& transient = known.status.nodes[written.node].transient;
                   const attributes::Value* value = known.attributes.find(written.node, written.name);
                   if (value != nullptr && !value->is_private) {
                     transient[written.name] = value->text;
                   } else {
                     transient.erase(written.name);
                   }
                 },
                 [&](const TicketsChanged& changed) {
                   known.tickets = changed;
                   known.status.tickets = changed.tickets;
                 },
                 [&](const Progress& progress) { known.progress = progress; },
             },
             update);
  if (!std::holds_alternative<Progress>(update)) ++known.num_updates;
}

}  // namespace systole::controller
