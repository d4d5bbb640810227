// SPDX-License-Identifier: GPL-2.0-or-later
#include "crmd/controller/transition_runner.hpp"

#include <fmt/format.h>
#include <algorithm>
#include "common/base/probe.hpp"
#include "common/base/result.hpp"
#include "common/base/text.hpp"

namespace systole::controller {
namespace {

std::string random_uuid(Dice& dice) {
  const std::uint64_t a = dice.next(), b = dice.next();
  return fmt::format("{:08x}-{:04x}-4{:03x}-{:04x}-{:012x}", static_cast<std::uint32_t>(a >> 32), (a >> 16) & 0xffff,
                     a & 0xfff, 0x8000 | ((b >> 48) & 0x3fff), b & 0xffffffffffffULL);
}

}  // namespace

TransitionRunner::TransitionRunner(const LeaderState& state, Dice& dice)
    : state_(state), uuid_(random_uuid(dice)), last_order_(state.first_number()) {}

const scheduler::Action* TransitionRunner::action_of(std::uint64_t order) const {
  const auto found = orders_.find(order);
  return found == orders_.end() ? nullptr : &graph_->action(found->second);
}

bool TransitionRunner::is_activating(const NodeName& node, const ResourceId& resource) const {
  return std::ranges::any_of(orders_, [&](const auto& order) {
    const scheduler::Action& action = graph_->action(order.second);
    return action.node == node && action.resource == resource &&
           (action.operation == "start" || action.operation == "promote");
  });
}

void TransitionRunner::on(Now /*now*/, Begin begin) {
  ensure(!graph_);
  out_.note(Level::notice, fmt::format("transition {}: {}, because {}", ++number_,
                                       plural(begin.transition.actions.size(), "action"), begin.why));
  graph_.emplace(std::move(begin.transition));
}

void TransitionRunner::on(Now now, Dispatch /*dispatch*/) {
  if (!graph_) return;
  const std::vector<const scheduler::Action*> ready = graph_->next(now.at);
  for (const scheduler::Action* action : ready) carry_out(*action);
  if (!ready.empty() || !graph_->done()) return;
  if (graph_->aborted()) {
    probe("transition aborted");
    out_.note(Level::info, fmt::format("transition {} ended early: {}", number_, graph_->abort_reason()));
  }
  out_.reschedule(graph_->failed() ? "an action failed" : "the last transition is complete");
  graph_.reset();
  orders_.clear();
}

void TransitionRunner::on(Now /*now*/, Abort abort) {
  if (graph_) graph_->abort(std::move(abort.why));
}

void TransitionRunner::on(Now /*now*/, const NodeLost& lost) {
  std::erase_if(orders_, [&](const auto& order) { return graph_->action(order.second).node == lost.node; });
  if (graph_) graph_->node_lost(lost.node);
}

void TransitionRunner::on(Now /*now*/, const executor::Report& report) {
  const cib::OperationResult& result = report.result;
  const scheduler::Action& action = graph_->action(orders_.at(report.request));
  const bool success = !result.failed() || (action.probe && result.status == cib::OpStatus::done);
  if (!success) {
    out_.reschedule(fmt::format(
        "{} of {} on {} failed: {}", result.operation, result.resource.value, action.node.value,
        result.exit_reason.empty() ? std::string(cib::to_words(static_cast<OcfCode>(result.rc))) : result.exit_reason));
  } else if (action.probe && result.rc != action.expected_rc) {
    out_.reschedule(fmt::format("{} was found active on {}", result.resource.value, action.node.value));
  }
  graph_->ended(action.id, success);
  orders_.erase(report.request);
}

void TransitionRunner::on(Now now, membership::Tick /*tick*/) {
  if (!graph_) return;
  for (const int late : graph_->overdue(now.at)) {
    const scheduler::Action& action = graph_->action(late);
    out_.note(Level::warning, fmt::format("{} {} on {} did not return a result in time", action.operation,
                                          action.resource.value, action.node.value));
    std::erase_if(orders_, [&](const auto& order) { return order.second == late; });
    graph_->ended(late, false);
    out_.reschedule("an operation did not return a result in time");
  }
}

void TransitionRunner::carry_out(const scheduler::Action& action) {
  const std::string verb = action.kind == scheduler::ActionKind::cancel
                               ? fmt::format("cancel the {} of", action.operation)
                           : action.probe ? "probe"
                                          : action.operation;
  out_.note(Level::info, fmt::format("{} {} on {}: {}", verb, action.resource.value, action.node.value, action.reason));
  if (action.kind == scheduler::ActionKind::clear_failure) {
    out_.add(ClearFailure{action.node, action.resource});
    graph_->ended(action.id, true);
    return;
  }
  const NodeId node = state_.id_of(action.node);
  if (!state_.has_joined(node)) {
    graph_->ended(action.id, false);
    out_.reschedule(fmt::format("node {} is not a member", action.node.value));
    return;
  }
  const executor::Request order = order_of(action);
  orders_[order.id] = action.id;
  out_.send(node, RunOperation{state_.term, order});
}

executor::Request TransitionRunner::order_of(const scheduler::Action& action) {
  executor::Request order;
  order.id = ++last_order_;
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
  order.transition_key = fmt::format("{}:{}:{}:{}", action.id, number_, action.expected_rc, uuid_);
  return order;
}

}  // namespace systole::controller
