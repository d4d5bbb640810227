// SPDX-License-Identifier: GPL-2.0-or-later
#include "crmd/controller/status_writer.hpp"

#include <fmt/format.h>
#include "common/base/coverage_marks.hpp"
#include "common/base/names.hpp"
#include "common/base/text.hpp"

namespace systole::controller {

void StatusWriter::publish(Update update) {
  learn(known_, update);
  // A node that has not joined may join the next leader, and must not bring a revoked ticket with it.
  const auto* const tickets = std::get_if<TicketsChanged>(&update);
  const bool is_for_all = tickets != nullptr && tickets->term == state_.term.number;
  for (const auto& [peer, state] : state_.peers) {
    if ((state.joined || is_for_all) && peer != state_.self()) out_.send(peer, Updates{state_.term, {update}});
  }
}

void StatusWriter::forget_removed() {
  const auto before = known_.status.nodes;
  for (const auto& [name, state] : before) {
    if (state_.id_of(name)) continue;
    publish(NodeChanged{name, state.id, false, false, "down", "down"});
    publish(NodeGone{name});
  }
}

void StatusWriter::mark_down(const NodeName& node) {
  cover("fencing: a node is down");
  const cib::NodeState before = known_.status.nodes[node];
  publish(NodeChanged{node, before.id, false, false, "down", "down"});
  for (const auto& [resource, history] : before.history) publish(HistoryForgotten{node, resource, false});
  if (before.expected == "member") publish(AttributeChanged{{node, fenced_attribute, "1", std::nullopt, true}});
}

void StatusWriter::set_disk_state(const NodeName& node, bool works) {
  const bool has_failed = known_.attributes.find(node, disk_attribute) != nullptr;
  if (has_failed != works) return;
  out_.record({.what = works ? wire::Happened::problem_over : wire::Happened::problem,
               .why = fmt::format("{} cannot write to its disk", node.value)});
  cover(works ? "disk works again" : "disk does not work");
  out_.note(works ? Level::notice : Level::warning,
            works ? fmt::format("{} can write to its disk again", node.value)
                  : fmt::format("{} cannot write to its disk (is it full or hanging?), so it has no vote", node.value));
  std::optional<std::string> value;
  if (!works) value = "failed";
  publish(AttributeChanged{{node, disk_attribute, value, std::nullopt, true}});
}

void StatusWriter::take_edit(const cib::Status& before, const cib::Status& wanted) {
  if (wanted.tickets != before.tickets)
    publish(TicketsChanged{state_.term.number, known_.tickets.number + 1, wanted.tickets});
  for (const auto& [name, old] : before.nodes) {
    const auto found = wanted.nodes.find(name);
    const cib::NodeState state = found == wanted.nodes.end() ? cib::NodeState{} : found->second;
    for (const auto& [attribute, value] : state.transient) {
      const auto known = old.transient.find(attribute);
      if (known != old.transient.end() && known->second == value) continue;
      publish(AttributeChanged{{name, attribute, value, std::nullopt, false}});
      publish(AttributeWritten{name, attribute});
    }
    for (const auto& [attribute, value] : old.transient) {
      if (state.transient.contains(attribute)) continue;
      publish(AttributeChanged{{name, attribute, std::nullopt, std::nullopt, false}});
      publish(AttributeWritten{name, attribute});
    }
    for (const auto& [resource, history] : old.history) {
      if (state.history.contains(resource)) continue;
      forget(name, resource, false);
    }
  }
}

bool StatusWriter::set_attributes(Now now, const std::vector<attributes::Change>& changes) {
  for (const attributes::Change& wanted : changes) {
    if (!state_.id_of(wanted.node)) continue;  // unknown or removed node
    const Result<std::optional<std::string>> after = known_.attributes.apply(wanted);
    if (!after) {
      out_.note(Level::warning, after.error().what + ", ignoring");
      continue;
    }
    attributes::Change absolute = wanted;
    absolute.value = *after;
    // Compare with the status: memory may already have the new value if a tool on this node has set it.
    const cib::Pairs& written = known_.status.nodes[wanted.node].transient;
    const auto said = written.find(wanted.name);
    const bool same = said == written.end() ? !after->has_value() : *after == said->second;
    if (same)
      known_.attributes.cancel_write(wanted.node, wanted.name);
    else if (!wanted.is_private)
      known_.attributes.schedule_write(now, absolute);
    publish(AttributeChanged{absolute});
  }
  return write_due_attributes(now);
}

bool StatusWriter::write_due_attributes(Now now) {
  const auto due = known_.attributes.due(now);
  for (const auto& [node, name] : due) {
    publish(AttributeWritten{node, name});
    reschedule_(fmt::format("attribute '{}' changed on {}", name, node.value));
  }
  return !due.empty();
}

void StatusWriter::count_failure(Now now, const NodeName& node, const cib::OperationResult& result) {
  bool fatal = result.operation == "stop";
  if (result.operation == "start") {
    const auto setting =
        state_.configuration ? cib::property(*state_.configuration, "start-failure-is-fatal") : std::nullopt;
    fatal = !setting || parse_bool(*setting).value_or(true);
  }
  const std::string count = cib::fail_count_name(result.resource, result.operation, result.interval);
  const std::string when = cib::last_failure_name(result.resource, result.operation, result.interval);
  set_attributes(now, {{node, count, fatal ? "INFINITY" : "value++", Duration{}, false},
                       {node, when, std::to_string(now.epoch_s()), Duration{}, false}});
}

void StatusWriter::clear_fail_counts(Now now, const NodeName& node, const ResourceId& resource) {
  const attributes::Memory memory = known_.attributes.memory();
  std::vector<attributes::Change> gone;
  if (const auto values = memory.find(node); values != memory.end()) {
    for (const auto& [name, value] : values->second) {
      if (name.starts_with("fail-count-" + resource.value + "#") ||
          name.starts_with("last-failure-" + resource.value + "#")) {
        gone.push_back({node, name, std::nullopt, Duration{}, false});
      }
    }
  }
  set_attributes(now, gone);
}

void StatusWriter::clear_failures(Now now, const NodeName& node, const ResourceId& resource) {
  clear_fail_counts(now, node, resource);
  const auto state = known_.status.nodes.find(node);
  if (state == known_.status.nodes.end() || !state->second.history.contains(resource)) return;
  forget(node, resource, true);
}

void StatusWriter::forget_what_is_gone(Now now, const Resources& busy) {
  for (const auto& [id, peer] : state_.peers) {
    if (!peer.joined || state_.is_witness(id)) continue;
    const NodeName node = state_.name_of(id);
    std::vector<ResourceId> gone;
    for (const auto& [resource, history] : known_.status.nodes[node].history) {
      const cib::Primitive* now_is = state_.configured(resource);
      const bool same = now_is != nullptr && now_is->standard == history.standard &&
                        now_is->provider == history.provider && now_is->type == history.type;
      if (!same && !busy.contains(resource) && cib::shows_inactive(history)) gone.push_back(resource);
    }
    for (const ResourceId& resource : gone) {
      clear_fail_counts(now, node, resource);
      forget(node, resource, false);
    }
  }
}

void StatusWriter::forget_if_stopped(const NodeName& node, const ResourceId& resource) {
  if (!state_.has_joined(state_.id_of(node))) return;
  const auto& all = known_.status.nodes[node].history;
  const auto history = all.find(resource);
  if (history == all.end() || !cib::shows_inactive(history->second) || history->second.locked_s != 0) return;
  if (std::ranges::none_of(history->second.entries, [](const auto& entry) { return entry.second.failed(); }))
    forget(node, resource, false);
}

void StatusWriter::forget(const NodeName& node, const ResourceId& resource, bool failures_only) {
  publish(HistoryForgotten{node, resource, failures_only});
  const NodeId id = state_.id_of(node);
  if (state_.peers.contains(id)) out_.send(id, forgets_[id].emplace_back(Forget{state_.term, resource, failures_only}));
}

void StatusWriter::forget_again(NodeId id, const std::optional<ResourceId>& only) {
  for (const Forget& each : forgets_[id])
    if (!only || each.resource == *only)
      publish(HistoryForgotten{state_.name_of(id), each.resource, each.failures_only});
}

bool StatusWriter::forgotten(NodeId id) {
  if (!forgets_[id].empty()) forgets_[id].pop_front();
  return forgets_[id].empty();
}

}  // namespace systole::controller
