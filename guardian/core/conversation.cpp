// SPDX-License-Identifier: GPL-2.0-or-later
// See conversation.hpp.
#include "guardian/core/conversation.hpp"

#include <algorithm>

namespace systole::guardian {

std::vector<FromCrmd> Conversation::guard(std::vector<ActiveResource> active) {
  active_ = std::move(active);
  ++number_;
  std::vector<FromCrmd> said;
  if (ready_) said.emplace_back(GuardList{number_, *active_});
  return said;
}

std::vector<FromCrmd> Conversation::done() {
  active_.reset();
  std::vector<FromCrmd> said;
  if (ready_) said.emplace_back(std::in_place_type<CrmdDone>);  // g++ 12 considers a temporary uninitialized
  return said;
}

bool Conversation::meet(const State& state) {
  ready_ = true;
  told_at_meeting_ = number_;
  if (std::exchange(met_, true)) return false;
  // A list that was made before these resources were known would release them, so add them to it.
  for (const ActiveResource& left : state.active)
    if (active_ && std::ranges::find(*active_, left.resource, &ActiveResource::resource) == active_->end())
      active_->push_back(left);
  return true;
}

std::vector<FromCrmd> Conversation::follow_up(const State& state) {
  std::vector<FromCrmd> said;
  if (state.teardown) said.emplace_back(std::in_place_type<HeardNews>);
  // If guard() was called since meet(), the newer list has already been sent.
  if (active_ && number_ == told_at_meeting_) said.emplace_back(GuardList{number_, *active_});
  return said;
}

State state_of(const Guardian& guardian, pid_t pid, std::string watchdog) {
  State state;
  state.pid = pid;
  state.until = guardian.until();
  state.watchdog = std::move(watchdog);
  state.teardown = guardian.unheard();
  state.active = guardian.active();
  return state;
}

}  // namespace systole::guardian
