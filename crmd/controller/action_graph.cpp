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

/// After an abort, only notifications about completed actions are still sent. Without the news of a promotion, the
/// other instances would continue to follow the wrong one.
bool survives_an_abort(const scheduler::Action& action) {
  if (action.kind == scheduler::ActionKind::pseudo) return true;
  const auto type = action.meta.find("notify_type");
  return action.operation == "notify" && type != action.meta.end() && type->second == "post";
}

std::ptrdiff_t at_once_max(const scheduler::Action& action) {
  return action.operation == "monitor" ? limits::monitors_at_once_max : limits::actions_at_once_max;
}

}  // namespace

void leave_out(scheduler::Transition& transition, const std::function<bool(const scheduler::Action&)>& is_chosen) {
  std::vector<scheduler::Action>& actions = transition.actions;
  std::set<int> out;
  const auto is_out = [&](int id) { return out.contains(id); };
  for (bool grows = true; std::exchange(grows, false);)
    for (const scheduler::Action& action : actions)
      if (is_chosen(action) || std::ranges::any_of(action.after, is_out) ||
          std::ranges::any_of(action.after_any, is_out))
        grows = out.insert(action.id).second || grows;
  std::erase_if(actions, [&](const scheduler::Action& action) { return is_out(action.id); });
  std::map<int, int> new_ids;
  for (const scheduler::Action& action : actions) new_ids.emplace(action.id, static_cast<int>(new_ids.size()));
  for (scheduler::Action& action : actions) {
    action.id = new_ids.at(action.id);
    for (int& id : action.after) id = new_ids.at(id);
    for (int& id : action.after_any) id = new_ids.at(id);
  }
  // Notifications alone would announce the same actions again and again.
  if (std::ranges::all_of(actions, [](const scheduler::Action& action) {
        return action.kind == scheduler::ActionKind::pseudo || action.operation == "notify";
      }))
    actions.clear();
}

ActionGraph::ActionGraph(scheduler::Transition transition)
    : transition_(std::move(transition)), states_(transition_.actions.size(), State::waits) {}

bool ActionGraph::may_begin(const scheduler::Action& action) const {
  return std::ranges::all_of(action.after, [&](int before) { return state(before) == State::succeeded; }) &&
         std::ranges::all_of(action.after_any, [&](int before) {
           return state(before) == State::succeeded || state(before) == State::failed;
         });
}

bool ActionGraph::is_open(const scheduler::Action& action) const {
  return state(action.id) == State::waits || state(action.id) == State::runs;
}

std::vector<const scheduler::Action*> ActionGraph::next(Time now, Load load) {
  for (const auto& [id, started] : running_) ++load[action(id).node];
  std::vector<const scheduler::Action*> ready;
  for (bool progress = true; progress;) {
    progress = false;
    skip_hopeless();
    for (const scheduler::Action& action : transition_.actions) {
      State& mine = states_[static_cast<std::size_t>(action.id)];
      if (mine != State::waits || !may_begin(action)) continue;
      if (action.kind == scheduler::ActionKind::pseudo) {
        mine = State::succeeded;
        progress = true;
        continue;
      }
      if (load[action.node] >= at_once_max(action)) continue;
      ++load[action.node];
      mine = State::runs;
      running_[action.id] = Started{now, now + action.timeout + cluster_delay};
      ready.push_back(&action);
    }
  }
  return ready;
}

/// An action cannot begin if one that must succeed before it has failed. It then counts as failed, too, which releases
/// those that only wait for its end. An action that an abort has dropped never ends, so it releases none.
void ActionGraph::skip_hopeless() {
  const auto has_failed = [&](int id) { return state(id) == State::failed; };
  const auto is_dropped = [&](int id) { return state(id) == State::dropped; };
  for (bool changed = true; std::exchange(changed, false);) {
    for (const scheduler::Action& action : transition_.actions) {
      State& mine = states_[static_cast<std::size_t>(action.id)];
      if (mine != State::waits) continue;
      if (std::ranges::any_of(action.after, has_failed))
        mine = State::failed;
      else if ((aborted() && !survives_an_abort(action)) || std::ranges::any_of(action.after, is_dropped) ||
               std::ranges::any_of(action.after_any, is_dropped))
        mine = State::dropped;
      changed = changed || mine != State::waits;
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
    return state(action.id) == State::waits && may_begin(action) && (!aborted() || survives_an_abort(action));
  });
}

Resources ActionGraph::busy() const {
  Resources resources;
  for (const scheduler::Action& action : transition_.actions)
    if (action.kind != scheduler::ActionKind::pseudo && is_open(action)) resources.insert(action.resource);
  return resources;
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
