// SPDX-License-Identifier: GPL-2.0-or-later
#include "crmd/controller/transition_runner.hpp"

#include <fmt/format.h>
#include <algorithm>
#include "common/base/coverage_marks.hpp"
#include "common/base/text.hpp"

namespace systole::controller {
namespace {

/// While other actions run, results are collected for this long before they cause a decision. Otherwise each resource
/// of a large transition would cause one.
constexpr Duration results_collected_for = 50ms;

/// Version 8 of RFC 9562, which begins with the term: see cib::is_from_later_transition().
std::string uuid_of(std::uint64_t term, Dice& dice) {
  const std::uint64_t a = dice.next(), b = dice.next();
  return fmt::format("{:08x}-{:04x}-8{:03x}-{:04x}-{:012x}", static_cast<std::uint32_t>(term >> 16), term & 0xffff,
                     a & 0xfff, 0x8000 | ((b >> 48) & 0x3fff), b & 0xffffffffffffULL);
}

}  // namespace

TransitionRunner::TransitionRunner(const LeaderState& state, Dice& dice)
    : state_(state), uuid_(uuid_of(state.term.number, dice)), last_id_(state.first_number()) {}

Time TransitionRunner::next_deadline() const {
  Time soonest = report_at_;
  for (const auto& [number, each] : running_) soonest = std::min(soonest, each.graph.next_deadline());
  return soonest;
}

Resources TransitionRunner::busy() const {
  Resources all;
  for (const auto& [number, each] : running_) all.insert(each.relations->with_related(each.graph.busy()));
  return all;
}

const scheduler::Action* TransitionRunner::action_of(std::uint64_t id) const {
  const auto found = pending_.find(id);
  return found == pending_.end() ? nullptr : found->second.action;
}

bool TransitionRunner::is_activating(const NodeName& node, const ResourceId& resource) const {
  return std::ranges::any_of(pending_, [&](const auto& pending) {
    const scheduler::Action& action = *pending.second.action;
    return action.node == node && action.resource == resource && cib::activates(action.operation);
  });
}

std::vector<std::string> TransitionRunner::under_way(Time now) const {
  std::vector<std::string> lines;
  for (const auto& [number, each] : running_) std::ranges::move(each.graph.under_way(now), std::back_inserter(lines));
  return lines;
}

void TransitionRunner::on(Now /*now*/, Begin begin) {
  if (is_running()) cover("transition begins beside an earlier one");
  out_.note(Level::notice, fmt::format("transition {}: {}, because {}", ++number_,
                                       plural(begin.transition.actions.size(), "action"), begin.why));
  running_.emplace(number_, Running{ActionGraph(std::move(begin.transition)), state_.relations});
  was_busy_.insert(busy());
}

void TransitionRunner::on(Now now, Dispatch /*dispatch*/) {
  for (auto each = running_.begin(); each != running_.end();) {
    const std::uint64_t number = each->first;
    ActionGraph& graph = each->second.graph;
    ActionGraph::Load others;
    for (const auto& [id, pending] : pending_)
      if (pending.transition != number) ++others[pending.action->node];
    const std::vector<const scheduler::Action*> ready = graph.next(now.at, std::move(others));
    for (const scheduler::Action* action : ready) carry_out(now, {number, action});
    if (!ready.empty() || !graph.done()) {
      ++each;
      continue;
    }
    std::string why = graph.failed() ? "an action failed" : "the last transition is complete";
    if (graph.aborted()) {
      cover("transition aborted");
      why = graph.abort_reason();
      out_.note(Level::info, fmt::format("transition {} ended early: {}", number, why));
    }
    each = running_.erase(each);
    if (is_running()) continue;
    out_.add(Finished{std::move(why)});
    was_busy_ = {};
    report_at_ = never;
  }
}

void TransitionRunner::on(Now /*now*/, const Abort& abort) {
  for (auto& [number, each] : running_) each.graph.abort(abort.why);
}

void TransitionRunner::on(Now now, const NodeLost& lost) {
  for (const auto& [id, pending] : std::map(pending_)) {
    if (pending.action->node != lost.node && pending.waits_for != lost.node) continue;
    pending_.erase(id);
    end_action(now, pending, false);
  }
}

void TransitionRunner::on(Now /*now*/, const HasForgotten& done) {
  for (const auto& [id, pending] : std::map(pending_)) {
    if (pending.waits_for != done.node) continue;
    pending_.erase(id);
    send({pending.transition, pending.action});
  }
}

void TransitionRunner::on(Now now, const executor::Report& report) {
  const cib::OperationResult& result = report.result;
  const PendingAction pending = pending_.at(report.request);
  const scheduler::Action& action = *pending.action;
  const bool success = !result.failed() || (action.probe && result.status == cib::OpStatus::done);
  if (!success) {
    out_.reschedule(fmt::format(
        "{} of {} on {} failed: {}", result.operation, result.resource.value, action.node.value,
        result.exit_reason.empty() ? std::string(cib::to_words(static_cast<OcfCode>(result.rc))) : result.exit_reason));
  } else if (action.probe && result.rc != action.expected_rc) {
    out_.reschedule(fmt::format("{} was found active on {}", result.resource.value, action.node.value));
  }
  pending_.erase(report.request);
  end_action(now, pending, success);
}

void TransitionRunner::on(Now now, membership::Tick /*tick*/) {
  if (report_at_ <= now.at) report_finished();
  for (auto& [number, each] : running_) {
    for (const int late : each.graph.overdue(now.at)) {
      const scheduler::Action& action = each.graph.action(late);
      out_.note(Level::warning, fmt::format("{} {} on {} did not return a result in time", action.operation,
                                            action.resource.value, action.node.value));
      std::erase_if(pending_, [&](const auto& pending) { return pending.second.action == &action; });
      end_action(now, {number, &action}, false);
      out_.reschedule("an operation did not return a result in time");
    }
  }
}

void TransitionRunner::end_action(Now now, PendingAction pending, bool success) {
  running_.at(pending.transition).graph.ended(pending.action->id, success);
  report_at_ = std::min(report_at_, now.at + results_collected_for);
}

void TransitionRunner::report_finished() {
  report_at_ = never;
  const Resources before = std::exchange(was_busy_, busy());
  const auto idle = std::ranges::find_if(before, [&](const ResourceId& id) { return !was_busy_.contains(id); });
  if (idle != before.end()) out_.add(Finished{fmt::format("the actions for {} have ended", idle->value)});
}

void TransitionRunner::carry_out(Now now, PendingAction pending) {
  const scheduler::Action& action = *pending.action;
  const std::string verb = action.kind == scheduler::ActionKind::cancel
                               ? fmt::format("cancel the {} of", action.operation)
                           : action.probe ? "probe"
                                          : action.operation;
  out_.note(Level::info, fmt::format("{} {} on {}: {}", verb, action.resource.value, action.node.value, action.reason));
  if (action.kind == scheduler::ActionKind::clear_failure) {
    out_.add(ClearFailure{action.node, action.resource});
    end_action(now, pending, true);
    return;
  }
  const NodeId node = state_.id_of(action.node);
  if (!state_.has_joined(node)) {
    end_action(now, pending, false);
    out_.reschedule(fmt::format("node {} is not a member", action.node.value));
    return;
  }
  if (action.operation != "migrate_to") return send(pending);
  pending.waits_for = NodeName{action.meta.at("migrate_target")};
  pending_[++last_id_] = pending;
  out_.add(ForgetHistory{pending.waits_for, action.resource});
}

void TransitionRunner::send(PendingAction pending) {
  const executor::Request request = request_for(pending);
  pending_[request.id] = pending;
  out_.send(state_.id_of(pending.action->node), RunOperation{state_.term, request});
}

executor::Request TransitionRunner::request_for(PendingAction pending) {
  const scheduler::Action& action = *pending.action;
  executor::Request request;
  request.id = ++last_id_;
  request.resource = action.resource;
  request.operation = action.kind == scheduler::ActionKind::cancel ? "cancel" : action.operation;
  request.interval = action.interval;
  request.standard = action.standard;
  request.provider = action.provider;
  request.type = action.type;
  request.parameters = action.parameters;
  request.own = action.own;
  request.meta = action.meta;
  request.timeout = action.timeout;
  request.expected_rc = action.expected_rc;
  request.probe = action.probe;
  request.transition_key = fmt::format("{}:{}:{}:{}", action.id, pending.transition, action.expected_rc, uuid_);
  return request;
}

}  // namespace systole::controller
