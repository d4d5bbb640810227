// SPDX-License-Identifier: GPL-2.0-or-later
// Which state a scheduled event gets on a primary.
#include "agents/mysql/policy/event_states.hpp"

#include <gtest/gtest.h>

namespace systole::mysql {
namespace {

using Events = std::vector<EventState>;
constexpr std::uint32_t former_id = 1, present_id = 2;

EventState event_with(const std::string& status, std::int64_t altered_s = 100, std::uint32_t originator = former_id) {
  return {.schema = "app", .name = "purge", .status = status, .altered_s = altered_s, .originator = originator};
}

EventPlan plan_for(const EventState& event, const Events& notes) {
  return plan_events({event}, notes, present_id, 200);
}

TEST(EventStates, restores_what_the_former_primary_noted) {
  for (const char* const status : {"ENABLED", "DISABLED"})
    EXPECT_EQ(plan_for(event_with("SLAVESIDE_DISABLED"), {event_with(status)}).restore, Events{event_with(status)});
  const EventPlan plan = plan_for(event_with("SLAVESIDE_DISABLED"), {event_with("SLAVESIDE_DISABLED")});
  EXPECT_TRUE(plan.restore.empty() && plan.left_off.empty() && plan.note.empty());
}

TEST(EventStates, leaves_an_event_off_that_changed_after_its_note) {
  for (const Events& notes : {Events{}, Events{event_with("ENABLED", 99)}}) {
    const EventPlan plan = plan_for(event_with("SLAVESIDE_DISABLED"), notes);
    EXPECT_TRUE(plan.restore.empty() && plan.note.empty());
    EXPECT_EQ(plan.left_off.size(), 1U);
  }
}

TEST(EventStates, restores_an_event_from_a_session_with_an_earlier_id) {
  EXPECT_EQ(plan_for(event_with("SLAVESIDE_DISABLED", 100, 7), {event_with("ENABLED")}).restore,
            Events{event_with("ENABLED")});
}

TEST(EventStates, does_not_enable_an_event_after_its_last_run) {
  const EventPlan plan = plan_for(event_with("DISABLED"), {event_with("ENABLED")});
  EXPECT_TRUE(plan.restore.empty());
  EXPECT_EQ(plan.note, Events{event_with("DISABLED")});
  EXPECT_EQ(plan_for(event_with("ENABLED"), plan.note).restore, plan.note) << "on the primary before";
}

TEST(EventStates, does_not_repeat_an_event_that_may_have_run) {
  EventState once = event_with("SLAVESIDE_DISABLED");
  once.is_due = true;
  const EventPlan plan = plan_for(once, {event_with("ENABLED")});
  EXPECT_TRUE(plan.restore.empty());
  EXPECT_EQ(plan.left_off, Events{once});
  EXPECT_EQ(plan_for(once, {event_with("DISABLED")}).restore, Events{event_with("DISABLED")});
  EventState on_former_primary = once;
  on_former_primary.status = "ENABLED";
  for (const Events& notes : {Events{}, Events{event_with("ENABLED")}})
    EXPECT_EQ(plan_for(on_former_primary, notes).restore, Events{once});
}

TEST(EventStates, notes_a_change_only_when_its_second_is_over) {
  const EventPlan early = plan_for(event_with("ENABLED", 200, present_id), {});
  EXPECT_TRUE(early.unsettled && early.note.empty());
  EXPECT_EQ(plan_for(event_with("SLAVESIDE_DISABLED", 199, present_id), {}).note.size(), 1U);
  EXPECT_EQ(plan_events({}, {event_with("ENABLED")}, present_id, 200).forget.size(), 1U);
}

}  // namespace
}  // namespace systole::mysql
