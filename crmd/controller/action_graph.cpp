// SPDX-License-Identifier: GPL-2.0-or-later
#include "crmd/controller/action_graph.hpp"

#include <algorithm>

#include "common/base/limits.hpp"
#include "common/base/result.hpp"
#include "common/wire/under_way.hpp"

namespace systole::controller {

namespace {
/// How long a result may take beyond the action's own timeout before it counts as lost (Pacemaker's cluster-delay).
constexpr Duration cluster_delay = 60s;
}  // namespace

ActionGraph::ActionGraph(scheduler::Transition transition)
    : transition_(std::move(transition)), states_(transition_.actions.size(), State::waits) {}

bool ActionGraph::may_begin(const scheduler::Action& action) const {
  return std::ranges::all_of(action.after, [&](int before) { return state(before) == State::succeeded; }) &&
         std::ranges::all_of(action.after_any, [&](int before) {
           return state(before) == State::succeeded || state(before) == State::failed;
         });
}

bool ActionGraph::has_room_on_node(const scheduler::Action& action) const {
  const auto there = std::ranges::count_if(
      running_, [&](const auto& running) { return this->action(running.first).node == action.node; });
  return there < (action.operation == "monitor" ? limits::monitors_at_once_max : limits::actions_at_once_max);
}

/// After an abort, only notifications about completed actions are still sent. Without the news of a promotion, the
/// other instances would continue to follow the wrong one.
bool ActionGraph::still_wanted(const scheduler::Action& action) const {
  if (!aborted() || action.kind == scheduler::ActionKind::pseudo) return true;
  const auto type = action.meta.find("notify_type");
  return action.operation == "notify" && type != action.meta.end() && type->second == "post";
}

std::vector<const scheduler::Action*> ActionGraph::next(Time now) {
  std::vector<const scheduler::Action*> ready;
  for (bool progress = true; progress;) {
    progress = false;
    skip_hopeless();
    for (const scheduler::Action& action : transition_.actions) {
      State& mine = states_[static_cast<std::size_t>(action.id)];
      if (mine != State::waits || !still_wanted(action) || !may_begin(action)) continue;
      if (action.kind == scheduler::ActionKind::pseudo) {
        mine = State::succeeded;
        progress = true;
        continue;
      }
      if (!has_room_on_node(action)) continue;
      mine = State::runs;
      running_[action.id] = Started{now, now + action.timeout + cluster_delay};
      ready.push_back(&action);
    }
  }
  return ready;
}

/// An action cannot begin if one that must succeed before it has failed. It then counts as failed, too, which releases
/// those that only wait for its end.
void ActionGraph::skip_hopeless() {
  for (bool changed = true; changed;) {
    changed = false;
    for (const scheduler::Action& action : transition_.actions) {
      if (state(action.id) != State::waits) continue;
      if (std::ranges::any_of(action.after, [&](int before) { return state(before) == State::failed; })) {
        states_[static_cast<std::size_t>(action.id)] = State::failed;
        changed = true;
      }
    }
  }
}

void ActionGraph::ended(int id, bool success) {
  ensure(id >= 0 && static_cast<std::size_t>(id) < states_.size());
  if (running_.erase(id) == 0) return;
  const bool counts = success || action(id).may_fail;
  states_[static_cast<std::size_t>(id)] = counts ? State::succeeded : State::failed;
  if (!counts) failed_ = true;
}

void ActionGraph::abort(std::string reason) {
  if (!aborted()) abort_reason_ = std::move(reason);
}

void ActionGraph::node_lost(const NodeName& node) {
  std::vector<int> there;
  for (const auto& [id, started] : running_) {
    if (action(id).node == node) there.push_back(id);
  }
  for (const int id : there) ended(id, false);
}

std::vector<int> ActionGraph::overdue(Time now) const {
  std::vector<int> late;
  for (const auto& [id, started] : running_) {
    if (started.overdue <= now) late.push_back(id);
  }
  return late;
}

Time ActionGraph::next_deadline() const {
  Time soonest = never;
  for (const auto& [id, started] : running_) soonest = std::min(soonest, started.overdue);
  return soonest;
}

bool ActionGraph::done() const {
  if (!running_.empty()) return false;
  return std::ranges::none_of(transition_.actions, [&](const scheduler::Action& action) {
    return state(action.id) == State::waits && still_wanted(action) && may_begin(action);
  });
}

std::vector<std::string> ActionGraph::under_way(Time now) const {
  std::vector<std::string> lines;
  for (const auto& [id, started] : running_) {
    const scheduler::Action& what = action(id);
    const double seconds = std::chrono::duration<double>(now - started.at).count();
    lines.push_back(
        wire::under_way_entry(what.probe ? "probe" : what.operation, what.resource.value, what.node.value, seconds));
  }
  return lines;
}

}  // namespace systole::controller
