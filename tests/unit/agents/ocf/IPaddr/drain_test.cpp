// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/ocf/IPaddr/drain.hpp"

#include <gtest/gtest.h>

namespace systole::agents::ipaddr {
namespace {

DrainPlan drain_at(Duration elapsed) {
  return {1500ms, elapsed};
}

TEST(DrainClock, a_stall_skips_no_stage_but_cannot_last_for_ever) {
  DrainClock clock(Time{}, 1500ms);
  EXPECT_EQ(clock.elapsed(Time{} + 100ms), 100ms);
  EXPECT_EQ(clock.elapsed(Time{} + 1400ms), 250ms);
  EXPECT_EQ(clock.elapsed(Time{} + 3s), 1500ms);
}

TEST(DrainPlan, unused_connections_cost_no_time) {
  EXPECT_TRUE(drain_at(0ms).is_complete({}));
  EXPECT_TRUE(drain_at(0ms).is_complete({{SessionState::idle, 2s}, {SessionState::dispensable, 0ms, true}}));
}

TEST(DrainPlan, a_request_may_pause_between_its_statements) {
  const DrainedConnection pausing{SessionState::idle, 300ms};
  EXPECT_FALSE(drain_at(700ms).is_complete({pausing}));
  EXPECT_EQ(drain_at(700ms).action_for(pausing), DrainAction::none);
}

TEST(DrainPlan, what_is_in_use_or_unknown_is_left_alone) {
  for (const DrainedConnection& each : {DrainedConnection{SessionState::in_transaction, 1h},
                                        {SessionState::running, 1h},
                                        {std::nullopt, 1h},
                                        {SessionState::idle, 1h, true}})
    for (Duration elapsed = 0ms; elapsed < 1350ms; elapsed += 50ms) {
      EXPECT_FALSE(drain_at(elapsed).is_complete({{SessionState::idle, 1h}, each}));
      EXPECT_EQ(drain_at(elapsed).action_for(each), DrainAction::none);
    }
}

TEST(DrainPlan, busy_connections_get_time_to_reach_a_boundary) {
  for (const Duration elapsed : {750ms, 1300ms}) {
    EXPECT_EQ(drain_at(elapsed).action_for({SessionState::idle, 0ms}), DrainAction::reset);
    EXPECT_EQ(drain_at(elapsed).action_for({SessionState::committing, 0ms}), DrainAction::refuse_next_statement);
  }
}

TEST(DrainPlan, at_last_only_running_statements_are_awaited) {
  EXPECT_EQ(drain_at(1400ms).stage(), DrainStage::at_statement);
  EXPECT_TRUE(drain_at(1400ms).is_complete({{SessionState::in_transaction}, {SessionState::idle}}));
  EXPECT_FALSE(drain_at(1400ms).is_complete({{SessionState::committing}}));
  EXPECT_FALSE(drain_at(1400ms).is_complete({{SessionState::in_transaction, 0ms, true}}));
  EXPECT_TRUE(drain_at(1500ms).is_complete({{SessionState::running}, {std::nullopt}}));
}

}  // namespace
}  // namespace systole::agents::ipaddr
