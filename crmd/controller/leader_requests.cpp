// SPDX-License-Identifier: GPL-2.0-or-later
// Requests from tools to the leader: configuration, attributes, cleanup and reasons.
#include <fmt/format.h>

#include <algorithm>

#include "common/base/exit_codes.hpp"
#include "common/base/limits.hpp"
#include "common/base/overloaded.hpp"
#include "common/base/text.hpp"
#include "crmd/controller/leader.hpp"

namespace systole::controller {
namespace {

/// Private attributes are not a part of the CIB, so no check of an edit has seen what it would overwrite.
Result<void> check_not_private(const attributes::Attributes& known, const cib::Status& before,
                               const cib::Status& wanted) {
  for (const auto& [node, state] : wanted.nodes) {
    const auto old = before.nodes.find(node);
    for (const auto& [name, value] : state.transient)
      if (known.has_private(name) && (old == before.nodes.end() || !old->second.transient.contains(name)))
        return Error{Errc::permission,
                     fmt::format("Permission denied: '{}' is a private attribute, which is not set in the CIB", name)};
  }
  return {};
}

}  // namespace

void Leader::request(Now now, const Origin& origin, const wire::ipc::Request& wanted) {
  if (!ready_) {
    if (waiting_.size() >= limits::queued_writes_max)
      return reply(origin, exit_code::no_quorum,
                   "the leader is not ready yet, and too many requests are already waiting; try again");
    waiting_.emplace_back(origin, wanted);
    return;
  }
  std::visit(Overloaded{
                 [&](const wire::ipc::ChangeCib& ask) {
                   cib::Request change_of_user = ask.request;
                   change_of_user.user = origin.user;  // as the daemon knows it, not as the tool claims
                   change(now, origin, change_of_user);
                 },
                 [&](const wire::ipc::Cleanup& ask) { cleanup(now, origin, ask); },
                 [&](const wire::ipc::ReportFailure& ask) { report_failure(origin, ask); },
                 [&](const wire::ipc::Fence& ask) { fence_for_tool(now, origin, ask); },
                 [&](const wire::ipc::Why& ask) { why(origin, ask); },
                 // The node that receives the other requests answers them; they never reach a leader.
                 [&](const auto&) { reply(origin, exit_code::usage, "the leader does not handle this request"); },
             },
             wanted);
  proceed(now);
}

void Leader::change(Now now, const Origin& origin, const cib::Request& wanted) {
  if (runs_nothing(config_.membership.self))
    return reply(origin, exit_code::no_quorum,
                 "the current leader is a witness, which cannot change the configuration; try again");
  if (writes_.size() + changes_.size() >= limits::queued_writes_max)
    return reply(
        origin, exit_code::no_quorum,
        fmt::format("{} changes are already waiting to be stored; try again", writes_.size() + changes_.size()));
  // Databases depend on root's changes, so they do not wait for those of other users, which may take long. One that is
  // being tried is then tried again later.
  const auto before = cib::is_privileged(wanted.user)
                          ? std::ranges::find_if_not(changes_, cib::is_privileged,
                                                     [](const WantedChange& each) { return each.request.user; })
                          : changes_.end();
  const bool is_next = before == changes_.begin();
  changes_.insert(before, {origin, wanted});
  if (is_next) try_next_change(now);
}

void Leader::try_next_change(Now now) {
  if (changes_.empty()) return;
  trying_ = ++next_order_;
  tried_on_ = known_.status;
  Situation present = situation(now, tried_on_);
  present.document = replica_.head().document;
  const cib::Header header{true, std::to_string(config_.membership.self.value), known_.num_updates};
  out_.push_back(Try{trying_, std::move(present), header, changes_.front().request});
}

void Leader::on(Now now, Tried answer) {
  if (changes_.empty() || answer.number != trying_) return;
  const WantedChange change = std::move(changes_.front());
  changes_.pop_front();
  if (answer.changed && answer.changed->status)
    if (const auto fine = check_not_private(known_.attributes, tried_on_, *answer.changed->status); !fine)
      answer = {answer.number, {}, fine.error().code, fine.error().what};
  if (answer.changed && change.request.dry_run) {
    reply(change.origin, exit_code::ok, answer.changed->output);
  } else if (answer.changed) {
    if (answer.changed->configuration) tell_change(change);
    carry_out(change.origin, std::move(*answer.changed));
  } else {
    const Error error{answer.code, answer.failure};
    reply(change.origin, error.code == Errc::permission ? exit_code::denied_by_acl : exit_code_of(error), error.what);
  }
  try_next_change(now);
  proceed(now);
}

void Leader::carry_out(const Origin& origin, cib::Changed changed) {
  if (!replica_.ready())
    return reply(origin, exit_code::no_quorum, "this node lost the lead before the change was stored; try again");
  if (!replica_.may_change() && (changed.configuration || !changed.status))
    return reply(origin, exit_code::no_quorum,
                 "nothing was changed, because the other node has neither joined nor been fenced; try again. If it "
                 "cannot be fenced, switch it off and run 'systole confirm-lost'");
  if (changed.status) status_replaced(tried_on_, *changed.status);
  if (!changed.configuration) {
    // This reply says that the configuration is as requested, which must be true of the committed one, too.
    const std::uint64_t newest = replica_.head().stamp.index;
    if (!origin.node || replica_.committed() >= newest) return reply(origin, exit_code::ok, changed.output);
    writes_.emplace(newest, PendingWrite{origin, std::move(changed.output)});
    return;
  }
  if (changed.document.size() > limits::document_bytes_max) {
    return reply(origin, exit_code::data,
                 fmt::format("the change is refused: the configuration would have {} bytes, and the limit is {}",
                             changed.document.size(), limits::document_bytes_max));
  }
  replica::Replica::Proposed proposed = replica_.propose(std::move(changed.document));
  known_.num_updates = 0;
  if (origin.node) writes_.emplace(proposed.index, PendingWrite{origin, std::move(changed.output)});
  pass_on(std::move(proposed.effects));
}

/// Only transient attributes and removed histories are taken from a tool's edit; the leader maintains everything else.
void Leader::status_replaced(const cib::Status& before, const cib::Status& wanted) {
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
  fruitless_ = 0;
  changed("the status was edited");
}

/// Returns true if a value was written at once and is news for the next decision.
bool Leader::set_attributes(Now now, const std::vector<attributes::Change>& changes) {
  for (const attributes::Change& wanted : changes) {
    if (!id_of(wanted.node)) continue;  // unknown or removed node
    const Result<std::optional<std::string>> after = known_.attributes.apply(wanted);
    if (!after) {
      note(membership::Note::Level::warning, after.error().what + ", ignoring");
      continue;
    }
    attributes::Change absolute = wanted;
    absolute.value = *after;
    publish(AttributeChanged{absolute});
    // Compare with the status: memory may already have the new value if a tool on this node has set it.
    const cib::Pairs& written = known_.status.nodes[wanted.node].transient;
    const auto said = written.find(wanted.name);
    const bool same = said == written.end() ? !after->has_value() : *after == said->second;
    if (same)
      known_.attributes.cancel_write(wanted.node, wanted.name);
    else if (!wanted.is_private)
      known_.attributes.schedule_write(now, absolute);
  }
  const auto due = known_.attributes.due(now);
  for (const auto& [node, name] : due) {
    publish(AttributeWritten{node, name});
    changed(fmt::format("attribute '{}' changed on {}", name, node.value));
  }
  return !due.empty();
}

void Leader::clear_fail_counts(Now now, const NodeName& node, const ResourceId& resource) {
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

void Leader::clear_failures(Now now, const NodeName& node, const ResourceId& resource) {
  clear_fail_counts(now, node, resource);
  const auto state = known_.status.nodes.find(node);
  if (state == known_.status.nodes.end() || !state->second.history.contains(resource)) return;
  forget(node, resource, true);
}

void Leader::cleanup(Now now, const Origin& origin, const wire::ipc::Cleanup& wanted) {
  if (!wanted.node.empty() && !id_of(NodeName{wanted.node}))
    return reply(origin, exit_code::no_such, fmt::format("there is no node '{}'", wanted.node));
  std::set<ResourceId> meant;
  if (configuration_) {
    for (const cib::Primitive* primitive : cib::primitives_of(*configuration_)) {
      const cib::Resource* top = cib::find_top(*configuration_, primitive->id);
      const bool asked = wanted.resource.empty() || primitive->id.value == wanted.resource ||
                         (top != nullptr && cib::id_of(*top).value == wanted.resource);
      if (asked) meant.insert(primitive->id);
    }
    for (const auto& [name, state] : known_.status.nodes)  // deleted, but not stopped
      for (const auto& [resource, history] : state.history)
        if (configured(resource) == nullptr && (wanted.resource.empty() || resource.value == wanted.resource))
          meant.insert(resource);
  }
  if (meant.empty() && !wanted.resource.empty())
    return reply(origin, exit_code::no_such, fmt::format("there is no resource '{}'", wanted.resource));
  std::vector<std::string> done;
  for (const auto& [name, state] : std::map(known_.status.nodes)) {
    if (!wanted.node.empty() && name.value != wanted.node) continue;
    for (const ResourceId& resource : meant) clear_failures(now, name, resource);
    done.push_back(name.value);
  }
  fruitless_ = 0;
  changed("failures were cleaned up");
  reply(origin, exit_code::ok,
        fmt::format("Cleaned up {} on {}", wanted.resource.empty() ? "all resources" : wanted.resource,
                    systole::join(done, ", ")));
}

/// The member keeps the failure in its history, so that the next leader knows it, too.
void Leader::report_failure(const Origin& origin, const wire::ipc::ReportFailure& wanted) {
  const NodeId node = id_of(NodeName{wanted.node});
  const auto peer = peers_.find(node);
  const cib::Primitive* const primitive = configured(ResourceId{wanted.resource});
  const bool joined = peer != peers_.end() && peer->second.joined;
  const auto known = known_.status.nodes.find(NodeName{wanted.node});
  const auto runs = [&](const auto& history) {
    return history.first.value == wanted.resource && !cib::shows_inactive(history.second);
  };
  if (!joined || primitive == nullptr || known == known_.status.nodes.end() ||
      std::ranges::none_of(known->second.history, runs))
    return reply(origin, exit_code::no_such, fmt::format("'{}' does not run on {}", wanted.resource, wanted.node));
  executor::Request failure;
  failure.resource = ResourceId{wanted.resource};
  failure.operation = executor::reported_failure;
  failure.standard = primitive->standard;
  failure.provider = primitive->provider;
  failure.type = primitive->type;
  send(node, RunOperation{term_, failure});
  reply(origin, exit_code::ok, fmt::format("'{}' is recovered on {}", wanted.resource, wanted.node));
}

void Leader::why(const Origin& origin, const wire::ipc::Why& wanted) {
  std::string text;
  for (const scheduler::Decision& decision : last_.decisions) {
    const std::string& name = decision.resource.value;
    const std::string plain = name.substr(0, name.find(':'));
    const cib::Resource* top = configuration_ ? cib::find_top(*configuration_, ResourceId{plain}) : nullptr;
    const bool asked = wanted.resource.empty() || name == wanted.resource || plain == wanted.resource ||
                       (top != nullptr && cib::id_of(*top).value == wanted.resource);
    if (!asked) continue;
    text += fmt::format("{}: {}{}: {}\n", name, decision.role,
                        decision.node.empty() ? "" : " on " + decision.node.value, decision.sentence);
  }
  for (const std::string& problem : last_.problems) text += "problem: " + problem + "\n";
  if (!text.empty()) return reply(origin, exit_code::ok, text);
  if (wanted.resource.empty())
    return reply(origin, exit_code::ok, "no resources are configured, so there is nothing to decide\n");
  reply(
      origin, exit_code::no_such,
      fmt::format("there is no decision about '{}': is it a resource of this cluster? 'systole why' lists all of them",
                  wanted.resource));
}

}  // namespace systole::controller
