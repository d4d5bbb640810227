// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/ocf/IPaddr/drain.hpp"

#include <algorithm>
#include <utility>

namespace systole::agents::ipaddr {
namespace {

DrainStage stage_at(Duration timeout, Duration elapsed) {
  if (elapsed < timeout / 10) return DrainStage::waiting;
  if (elapsed < timeout / 2) return DrainStage::at_ping;
  if (elapsed < timeout * 9 / 10) return DrainStage::at_boundary;
  return elapsed < timeout ? DrainStage::at_statement : DrainStage::over;
}

}  // namespace

bool is_in_use(const DrainedConnection& connection) {
  return connection.session != SessionState::dispensable &&
         (connection.session != SessionState::idle || connection.has_queued_data);
}

Duration DrainClock::elapsed(Time now) {
  counted_ += std::min(now - std::exchange(last_, now), timeout_ / 10);
  return std::max(counted_, now - begin_ - timeout_);
}

DrainPlan::DrainPlan(Duration timeout, Duration elapsed)
    : stage_(stage_at(timeout, elapsed)), unused_after_(timeout / 4) {}

DrainAction DrainPlan::action_for(const DrainedConnection& connection) const {
  if (stage_ != DrainStage::at_boundary) return DrainAction::none;
  if (connection.session == SessionState::committing) return DrainAction::refuse_next_statement;
  return is_in_use(connection) ? DrainAction::none : DrainAction::reset;
}

bool DrainPlan::is_complete(const std::vector<DrainedConnection>& all) const {
  return stage_ == DrainStage::over || std::ranges::all_of(all, [this](const DrainedConnection& each) {
           if (stage_ == DrainStage::at_statement)
             return !is_in_use(each) || (each.session == SessionState::in_transaction && !each.has_queued_data);
           return each.session == SessionState::dispensable || (!is_in_use(each) && each.idle >= unused_after_);
         });
}

}  // namespace systole::agents::ipaddr
