// SPDX-License-Identifier: GPL-2.0-or-later
// The leader's decisions: when one is due, what it is based on, and how its transition is carried out.
#include <fmt/format.h>

#include <algorithm>

#include "cib/model/cluster_options.hpp"
#include "common/base/probe.hpp"
#include "common/base/text.hpp"
#include "crmd/controller/leader.hpp"
#include "crmd/scheduler/scheduler.hpp"

namespace systole::controller {

namespace {

/// After this many transitions in a row without news from outside, the next one waits for a second: the scheduler and
/// an agent disagree, and repeating the same actions at full speed would not help.
constexpr unsigned fruitless_limit = 20;

constexpr Duration undecided_pause = 5s;
constexpr Duration progress_shown_every = 1s;

}  // namespace

/// For every node it must be known what runs there: the node has said so, or its lease is over and nothing does.
bool Leader::knows_what_runs(Now now) const {
  if (std::ranges::any_of(unreleased_, [&](const auto& entry) { return entry.second > std::min(confirmed_, now.at); }))
    return false;
  return std::ranges::all_of(peers_, [&](const auto& entry) {
    const Peer& peer = entry.second;
    return runs_nothing(entry.first) || (peer.joined ? peer.in_flight.empty() : now.at >= peer.released);
  });
}

bool Leader::may_schedule(Now now) const {
  return ready_ && configuration_ && !run_ && !deciding_ && !dirty_.empty() && now.at >= not_before_ &&
         knows_what_runs(now) && !waits_for_fencing();
}

/// A node that is shutting down must be cleared like one in standby. A witness runs no resources.
cib::Status Leader::status_for_decisions() const {
  cib::Status status = known_.status;
  for (const membership::Member& node : config_.membership.nodes)
    if (node.witness) status.nodes.erase(NodeName{node.name});
  for (const auto& [id, peer] : peers_) {
    if ((peer.leaving && !runs_nothing(id)) || to_unfence_.contains(name_of(id).value))
      status.nodes[name_of(id)].transient["standby"] = "on";
  }
  for (auto& [node, attributes] : unstopped()) status.nodes[node].transient.merge(attributes);
  if (!fencing_is_enabled()) return status;
  // To the scheduler, a node without a status was never seen (startup-fencing).
  std::erase_if(status.nodes, [](const auto& node) { return node.second.expected.empty(); });
  for (auto& [name, node] : status.nodes)
    if (!node.online && node.expected == "down") node.history.clear();
  return status;
}

/// Saves what a decision was based on. A periodic check that changes nothing is not worth a file.
void Leader::keep_decision(Now now, cib::Status status) {
  const cib::Header header{true, std::to_string(config_.membership.self.value), known_.num_updates, now.epoch_s()};
  out_.push_back(KeepDecision{document_, header, std::move(status), last_.empty() ? 0 : transition_number_,
                              cib::property(*configuration_, "pe-input-series-max")});
}

/// The history ids of a globally unique clone's instances end with a number.
const cib::Primitive* Leader::configured(const ResourceId& history_id) const {
  const std::string_view id = history_id.value;
  auto found = primitives_.find(id);
  if (found == primitives_.end()) found = primitives_.find(id.substr(0, id.rfind(':')));
  return found == primitives_.end() ? nullptr : found->second;
}

/// Removes the history of resources that are off and were deleted or given another agent. Their old failures would keep
/// a new resource of the same name from running.
void Leader::forget_what_is_gone(Now now) {
  for (const auto& [id, peer] : peers_) {
    if (!peer.joined || runs_nothing(id)) continue;
    const NodeName node = name_of(id);
    std::vector<ResourceId> gone;
    for (const auto& [resource, history] : known_.status.nodes[node].history) {
      const cib::Primitive* now_is = configured(resource);
      const bool same = now_is != nullptr && now_is->standard == history.standard &&
                        now_is->provider == history.provider && now_is->type == history.type;
      if (!same && cib::shows_inactive(history)) gone.push_back(resource);
    }
    for (const ResourceId& resource : gone) {
      clear_fail_counts(now, node, resource);
      forget(node, resource, false);
    }
  }
}

scheduler::View Leader::view_of(Now now, const cib::Status& status) const {
  return {.configuration = &*configuration_,
          .status = &status,
          .quorate = true,
          .dc = name_of(config_.membership.self),
          .epoch_s = now.epoch_s(),
          .utc_offset_s = rules_.utc_offset ? rules_.utc_offset(now.epoch_s()) : 0};
}

Situation Leader::situation(Now now, cib::Status status) const {
  return {document_, std::move(status), name_of(config_.membership.self), now.epoch_s(),
          rules_.utc_offset ? rules_.utc_offset(now.epoch_s()) : 0};
}

void Leader::schedule(Now now) {
  forget_what_is_gone(now);
  rule_out_what_runs_here();
  deciding_ = Deciding{++next_order_, std::exchange(dirty_, {}), status_for_decisions()};
  out_.push_back(Decide{deciding_->number, situation(now, deciding_->status)});
}

void Leader::on(Now now, Decided answer) {
  if (!deciding_ || deciding_->number != answer.number) return;
  Deciding asked = std::move(*deciding_);
  deciding_.reset();
  if (!answer.transition) {
    if (dirty_.empty()) dirty_ = asked.why;
    undecided(now, answer.failure);
    return proceed(now);
  }
  undecided_.clear();
  // The answer does not consider what has happened since the question.
  if (dirty_.empty() && !knows_what_runs(now)) dirty_ = asked.why;
  if (!dirty_.empty()) return proceed(now);
  last_ = std::move(*answer.transition);
  recheck_ = now.at + config_.recheck_interval;
  if (last_.recheck_at) {  // a date in a rule may be centuries away
    const std::int64_t wait_s = std::clamp<std::int64_t>(*last_.recheck_at - now.epoch_s(), 1, 1'000'000);
    recheck_ = std::min(*recheck_, now.at + std::chrono::seconds(wait_s));
  }
  plan_fencing(now, last_);
  if (!dirty_.empty() || waits_for_fencing()) {
    keep_decision(now, std::move(asked.status));
    if (dirty_.empty()) dirty_ = asked.why;
    return proceed(now);
  }
  if (last_.empty()) {
    if (asked.why != time_has_passed) keep_decision(now, std::move(asked.status));
    settled_ = true;
    fruitless_ = 0;
    tell_version(now);
    let_empty_nodes_go(now);
    return proceed(now);
  }
  if (++fruitless_ > fruitless_limit) not_before_ = now.at + 1s;
  ++transition_number_;
  note(membership::Note::Level::notice, fmt::format("transition {}: {}, because {}", transition_number_,
                                                    plural(last_.actions.size(), "action"), asked.why));
  keep_decision(now, std::move(asked.status));
  run_.emplace(last_);
  orders_.clear();
  proceed(now);
}

/// All resources stay as they are until a decision succeeds.
void Leader::undecided(Now now, const std::string& why) {
  probe("no decision");
  not_before_ = now.at + undecided_pause;
  const std::string problem = fmt::format(
      "the cluster cannot decide what to run, so all resources stay as they are: {}. Undo the last change of the "
      "configuration ({})",
      why, configuration_->last_change);
  if (std::exchange(undecided_, problem) != problem) note(membership::Note::Level::warning, problem);
  // The scheduler cannot say what is active, but the history can.
  for (const auto& [id, peer] : peers_) {
    const auto node = known_.status.nodes.find(name_of(id));
    const bool empty = node == known_.status.nodes.end() || cib::shows_inactive(node->second);
    if (peer.leaving && peer.joined && empty) let_go(id);
  }
}

void Leader::proceed(Now now) {
  looked_at_ = now.at;
  for (;;) {
    if (run_) {
      dispatch(now);
      if (!run_->done()) break;
      finish_run();
    }
    if (may_schedule(now)) unfence(now);
    if (!may_schedule(now)) break;
    schedule(now);
  }
  show_progress(now);
}

void Leader::finish_run() {
  if (run_->aborted()) {
    probe("transition aborted");
    note(membership::Note::Level::info,
         fmt::format("transition {} ended early: {}", transition_number_, run_->abort_reason()));
  }
  if (dirty_.empty()) dirty_ = run_->failed() ? "an action failed" : "the last transition is complete";
  run_.reset();
  orders_.clear();
}

void Leader::dispatch(Now now) {
  for (std::vector<const scheduler::Action*> ready = run_->next(now.at); !ready.empty(); ready = run_->next(now.at)) {
    for (const scheduler::Action* action : ready) carry_out(now, *action);
  }
}

void Leader::carry_out(Now now, const scheduler::Action& action) {
  const std::string verb = action.kind == scheduler::ActionKind::cancel
                               ? fmt::format("cancel the {} of", action.operation)
                           : action.probe ? "probe"
                                          : action.operation;
  note(membership::Note::Level::info,
       fmt::format("{} {} on {}: {}", verb, action.resource.value, action.node.value, action.reason));
  if (action.kind == scheduler::ActionKind::clear_failure) {
    // A resource that is no longer configured is not probed again, so its history must still show that it runs.
    if (configured(action.resource) != nullptr)
      clear_failures(now, action.node, action.resource);
    else
      clear_fail_counts(now, action.node, action.resource);
    run_->ended(action.id, true);
    return;
  }
  const NodeId node = id_of(action.node);
  const auto peer = peers_.find(node);
  if (peer == peers_.end() || !peer->second.joined) {
    run_->ended(action.id, false);
    changed(fmt::format("node {} is not a member", action.node.value));
    return;
  }
  const executor::Request order = order_of(action);
  orders_[order.id] = action.id;
  send(node, RunOperation{term_, order});
}

executor::Request Leader::order_of(const scheduler::Action& action) {
  executor::Request order;
  order.id = ++next_order_;
  order.resource = action.resource;
  order.operation = action.kind == scheduler::ActionKind::cancel ? "cancel" : action.operation;
  order.interval = action.interval;
  order.standard = action.standard;
  order.provider = action.provider;
  order.type = action.type;
  order.parameters = action.parameters;
  order.own = action.own;
  order.meta = action.meta;
  order.timeout = action.timeout;
  order.expected_rc = action.expected_rc;
  order.probe = action.probe;
  order.transition_key = fmt::format("{}:{}:{}:{}", action.id, transition_number_, action.expected_rc, uuid_);
  return order;
}

/// A node that is shutting down may leave when nothing is active on it any longer.
void Leader::let_empty_nodes_go(Now now) {
  const auto waits = [](const auto& entry) { return entry.second.leaving && entry.second.joined; };
  if (std::ranges::none_of(peers_, waits)) return;
  if (shutdown_keeps_resources()) return let_all_go_together();
  const auto active = scheduler::observe_active(view_of(now, known_.status));
  for (const auto& [id, peer] : peers_) {
    if (!peer.leaving || !peer.joined) continue;
    const NodeName name = name_of(id);
    const bool busy = std::ranges::any_of(active, [&](const scheduler::Active& a) {
      return a.node == name && a.role != scheduler::Role::stopped && a.managed;
    });
    if (!busy) let_go(id);
  }
}

bool Leader::shutdown_keeps_resources() const {
  const auto is_set = [this](std::string_view name) {
    return parse_bool(cib::property(*configuration_, name).value_or("")).value_or(false);
  };
  return is_set("maintenance-mode") && is_set(cib::shutdown_keeps_resources);
}

/// A node that stayed could start elsewhere what still runs on those that have left. So the first nodes wait for the
/// last one. A witness cannot start anything.
void Leader::let_all_go_together() {
  for (const auto& [id, peer] : peers_)
    if (!runs_nothing(id) && !(peer.joined && peer.leaving)) return;
  for (const auto& [id, peer] : peers_)
    if (peer.leaving) let_go(id, true);
}

void Leader::let_go(NodeId id, bool keeps_resources) {
  // The node stops unmanaged and blocked resources itself. If that succeeds, it sends Farewell.
  if (!runs_nothing(id) && cib::shows_inactive(known_.status.nodes[name_of(id)]))
    publish(NodeChanged{name_of(id), std::to_string(id.value), true, true, "member", "down"});
  send(id, MayLeave{term_, keeps_resources});
}

void Leader::show_progress(Now now) {
  Progress progress{settled_, run_ ? run_->under_way(now.at) : std::vector<std::string>{}, problems()};
  add_fencing(progress);
  if (!ready_) progress.under_way = {"waiting until enough nodes have stored the configuration"};
  const bool same = progress.settled == known_.progress.settled && progress.problems == known_.progress.problems &&
                    progress.to_fence == known_.progress.to_fence &&
                    progress.under_way.empty() == known_.progress.under_way.empty();
  if (same && now.at < show_again_) return;
  tell_problems(known_.progress.problems, progress.problems);
  show_again_ = progress.under_way.empty() ? never : now.at + progress_shown_every;
  publish(progress);
}

}  // namespace systole::controller
