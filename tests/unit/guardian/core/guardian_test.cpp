// SPDX-License-Identifier: GPL-2.0-or-later
// Tests the guardian's rules, with a simulated clock.
#include "guardian/core/guardian.hpp"

#include <gtest/gtest.h>

#include <algorithm>

#include "tests/golden/facts.hpp"
#include "tests/unit/guardian/core/active_resources.hpp"

namespace systole::guardian {
namespace {

using tests::has_facts;

constexpr Time start{100s};

struct Machine {
  explicit Machine(Settings settings = {}) : guardian(settings) {}

  /// Returns all effects except notes, accepted lists and lists to remember, which have members of their own.
  std::vector<Effect> at(Duration when, const Event& event) {
    std::vector<Effect> effects;
    for (Effect& effect : guardian.step(start + when, event)) {
      if (const auto* const note = std::get_if<Note>(&effect))
        notes.push_back(note->text);
      else if (const auto* const accept = std::get_if<Accept>(&effect))
        accepted.push_back(accept->number);
      else if (const auto* const remember = std::get_if<Remember>(&effect))
        remembered = remember->active;
      else
        effects.push_back(std::move(effect));
    }
    return effects;
  }
  std::vector<Effect> tick(Duration when) { return at(when, Tick{}); }

  Guardian guardian;
  std::vector<std::string> notes;
  std::vector<std::uint64_t> accepted;
  std::vector<ActiveResource> remembered;
};

template <class E>
const E* find(const std::vector<Effect>& effects) {
  for (const Effect& effect : effects)
    if (const E* const found = std::get_if<E>(&effect)) return found;
  return nullptr;
}

Machine with_lease_and(std::vector<ActiveResource> active, Settings settings = {}) {
  Machine machine(settings);
  machine.at(0s, CrmdHere{});
  machine.at(0s, LeaseUntil{start + 1s});
  machine.at(0s, Guard{std::move(active)});
  return machine;
}

// ---- the lease

TEST(Guardian, logs_a_lease_as_valid_again_only_after_a_teardown) {
  Machine machine = with_lease_and({vip});
  machine.at(1200ms, LeaseUntil{start + 2s});
  machine.tick(1200ms);
  EXPECT_TRUE(machine.notes.empty()) << machine.notes.front();
  machine.tick(2s);
  machine.at(2s, TeardownRan{true, ""});
  machine.at(2100ms, LeaseUntil{start + 3s});
  EXPECT_TRUE(has_facts(machine.notes.back(), {"valid again"}));
}

TEST(Guardian, lease_expiry_tears_down_all_active_resources) {
  Machine machine = with_lease_and({vip, db});
  EXPECT_EQ(machine.guardian.lease_end(), start + 1s);
  EXPECT_TRUE(machine.tick(999ms).empty());
  const auto effects = machine.tick(1s);
  ASSERT_NE(find<RunTeardown>(effects), nullptr);
  EXPECT_EQ(find<RunTeardown>(effects)->active, (std::vector{vip, db}));
}

TEST(Guardian, the_teardown_comes_before_any_other_effect) {
  Machine machine = with_lease_and({vip});
  const auto effects = machine.guardian.step(start + 1s, Tick{});
  ASSERT_FALSE(effects.empty());
  EXPECT_TRUE(std::holds_alternative<RunTeardown>(effects[0]));
}

TEST(Guardian, a_lease_renewed_in_time_drops_nothing) {
  Machine machine = with_lease_and({vip});
  machine.at(900ms, LeaseUntil{start + 2s});
  EXPECT_TRUE(machine.tick(1s).empty());
  EXPECT_EQ(machine.guardian.lease_end(), start + 2s);
}

TEST(Guardian, an_update_cannot_shorten_the_lease) {
  Machine machine = with_lease_and({vip});
  machine.at(100ms, LeaseUntil{start + 500ms});
  EXPECT_TRUE(machine.tick(600ms).empty());
  EXPECT_EQ(machine.guardian.until(), start + 1s);
}

TEST(Guardian, until_the_first_lease_is_known_nothing_happens) {
  Machine machine;
  machine.at(0s, CrmdHere{});
  EXPECT_TRUE(machine.at(1s, Guard{{vip}}).empty());
  EXPECT_TRUE(machine.tick(1000s).empty());
  EXPECT_EQ(machine.guardian.lease_end(), never);
}

TEST(Guardian, a_lease_longer_than_an_hour_counts_as_an_hour) {
  Machine machine;
  machine.at(0s, LeaseUntil{never});
  machine.at(0s, Guard{{vip}});
  EXPECT_EQ(machine.guardian.lease_end(), start + lease_longest);
  EXPECT_NE(find<RunTeardown>(machine.tick(lease_longest)), nullptr);
}

TEST(Guardian, lease_expiry_without_active_resources_does_nothing) {
  Machine machine = with_lease_and({});
  EXPECT_EQ(machine.guardian.lease_end(), never);
  EXPECT_TRUE(machine.tick(5s).empty());
}

TEST(Guardian, a_resource_added_after_expiry_is_torn_down_immediately) {
  Machine machine = with_lease_and({});
  machine.tick(1s);
  EXPECT_NE(find<RunTeardown>(machine.at(5s, Guard{{vip}})), nullptr);
}

TEST(Guardian, the_teardown_skips_resources_that_are_no_longer_active) {
  Machine machine = with_lease_and({vip, db});
  machine.at(500ms, Guard{{db}});
  const auto effects = machine.tick(1s);
  ASSERT_NE(find<RunTeardown>(effects), nullptr);
  EXPECT_EQ(find<RunTeardown>(effects)->active, std::vector{db});
}

// ---- which lists are accepted

TEST(Guardian, accepts_a_list_immediately_unless_the_lease_has_expired) {
  Machine machine;
  machine.at(0s, Guard{{vip}, 1});
  machine.at(0s, LeaseUntil{start + 1s});
  machine.at(500ms, Guard{{vip, db}, 2});
  EXPECT_EQ(machine.accepted, (std::vector<std::uint64_t>{1, 2}));
}

TEST(Guardian, never_accepts_a_list_that_arrives_after_expiry) {
  Machine machine = with_lease_and({});
  machine.accepted.clear();
  machine.at(1s, Guard{{vip}, 7});
  machine.at(1002ms, TeardownRan{true, ""});
  machine.at(2s, LeaseUntil{start + 3s});
  EXPECT_TRUE(machine.accepted.empty());
}

TEST(Guardian, defers_a_list_during_teardown_and_accepts_it_after_renewal) {
  Machine machine = with_lease_and({vip});
  machine.accepted.clear();
  machine.tick(1s);
  machine.at(1001ms, Guard{{db}, 7});
  machine.at(1002ms, LeaseUntil{start + 3s});
  EXPECT_TRUE(machine.accepted.empty());
  machine.at(1003ms, TeardownRan{true, ""});
  EXPECT_EQ(machine.accepted, std::vector<std::uint64_t>{7});
}

TEST(Guardian, accepts_an_empty_list_even_after_expiry) {
  Machine machine = with_lease_and({});
  machine.at(5s, Guard{{}, 7});
  EXPECT_EQ(machine.accepted.back(), 7u);
}

// ---- crmd ends and restarts

TEST(Guardian, crmd_may_return_until_its_lease_expires) {
  Machine machine = with_lease_and({vip});
  EXPECT_TRUE(machine.at(200ms, CrmdGone{}).empty());
  ASSERT_EQ(machine.notes.size(), 1u);
  EXPECT_NE(machine.notes[0].find("800 ms"), std::string::npos) << machine.notes[0];
  EXPECT_TRUE(machine.at(700ms, CrmdHere{}).empty());
  EXPECT_EQ(machine.guardian.active(), std::vector{vip});
  machine.at(800ms, LeaseUntil{start + 3s});
  EXPECT_TRUE(machine.tick(1s).empty());
}

TEST(Guardian, tears_down_if_crmd_does_not_return) {
  Machine machine = with_lease_and({vip});
  machine.at(200ms, CrmdGone{});
  EXPECT_NE(find<RunTeardown>(machine.tick(1s)), nullptr);
}

TEST(Guardian, it_ends_with_a_crmd_that_ended_in_order) {
  Machine machine = with_lease_and({vip});
  EXPECT_NE(find<Exit>(machine.at(500ms, Done{})), nullptr);
}

TEST(Guardian, crmds_death_without_active_resources_changes_nothing) {
  Machine machine = with_lease_and({});
  EXPECT_TRUE(machine.at(1s, CrmdGone{}).empty());
  EXPECT_TRUE(machine.tick(100s).empty());
}

TEST(Guardian, exits_on_a_signal_only_without_active_resources) {
  Machine machine = with_lease_and({vip});
  EXPECT_TRUE(machine.at(100ms, Asked{"SIGTERM"}).empty());
  ASSERT_EQ(machine.notes.size(), 1u);
  EXPECT_TRUE(has_facts(machine.notes[0], {"SIGTERM", "vip"}));
  machine.at(200ms, Guard{{}});
  EXPECT_NE(find<Exit>(machine.at(300ms, Asked{"SIGTERM"})), nullptr);
}

TEST(Guardian, when_unreachable_exits_once_no_resource_is_active) {
  Machine machine = with_lease_and({vip});
  EXPECT_TRUE(machine.at(100ms, Unreachable{"s is gone"}).empty()) << "its crmd is there";
  machine.at(200ms, CrmdGone{});
  EXPECT_TRUE(machine.at(300ms, Unreachable{"s is gone"}).empty()) << "something is held";
  ASSERT_NE(find<RunTeardown>(machine.tick(1s)), nullptr);
  EXPECT_TRUE(machine.at(1s, Unreachable{"s is gone"}).empty()) << "a teardown is running";
  machine.at(1001ms, TeardownRan{true, ""});
  EXPECT_NE(find<Exit>(machine.at(2s, Unreachable{"s is gone"})), nullptr);
  EXPECT_TRUE(has_facts(machine.notes.back(), {"s is gone"}));
}

TEST(Guardian, when_unreachable_keeps_feeding_the_watchdog) {
  Machine machine({.watchdog_timeout = 3s});
  EXPECT_EQ(find<Exit>(machine.at(1s, Unreachable{"s is gone"})), nullptr);
  EXPECT_NE(find<FeedWatchdog>(machine.tick(5s)), nullptr);
}

// ---- the teardown

TEST(Guardian, a_complete_teardown_leaves_no_active_resources) {
  Machine machine = with_lease_and({vip, db});
  machine.tick(1s);
  EXPECT_TRUE(machine.guardian.is_tearing_down());
  machine.at(1002ms, TeardownRan{true, ""});
  EXPECT_FALSE(machine.guardian.is_tearing_down());
  EXPECT_TRUE(machine.guardian.active().empty());
  EXPECT_TRUE(machine.tick(10s).empty());
}

TEST(Guardian, while_something_is_left_it_retries_every_100_ms) {
  Machine machine = with_lease_and({vip});
  machine.tick(1s);
  machine.at(1020ms, TeardownRan{false, "process 7"});
  EXPECT_EQ(machine.guardian.checks_at(start + 1020ms), start + 1120ms);
  EXPECT_EQ(find<RunTeardown>(machine.tick(1119ms)), nullptr);
  EXPECT_NE(find<RunTeardown>(machine.tick(1120ms)), nullptr);
  EXPECT_EQ(find<RunTeardown>(machine.tick(1500ms)), nullptr) << "the last teardown has not been answered";
  machine.at(1600ms, TeardownRan{false, "process 7"});
  EXPECT_NE(find<RunTeardown>(machine.tick(1700ms)), nullptr);
}

TEST(Guardian, a_renewed_lease_does_not_stop_a_running_teardown) {
  Machine machine = with_lease_and({vip});
  machine.tick(1s);
  machine.at(1010ms, TeardownRan{false, "process 7"});
  machine.at(1050ms, LeaseUntil{start + 9s});
  EXPECT_NE(find<RunTeardown>(machine.tick(1110ms)), nullptr);
}

TEST(Guardian, a_list_received_during_a_teardown_applies_after_it) {
  Machine machine = with_lease_and({vip});
  machine.tick(1s);
  machine.at(1010ms, TeardownRan{false, "process 7"});
  EXPECT_TRUE(machine.at(1050ms, Guard{{db}}).empty());
  EXPECT_EQ(machine.guardian.active(), std::vector{vip});
  machine.at(1060ms, LeaseUntil{start + 9s});
  machine.tick(1110ms);
  const auto effects = machine.at(1111ms, TeardownRan{true, ""});
  EXPECT_EQ(find<RunTeardown>(effects), nullptr);
  EXPECT_EQ(machine.guardian.active(), std::vector{db});
}

TEST(Guardian, resources_added_during_teardown_are_torn_down_without_a_renewal) {
  Machine machine = with_lease_and({vip});
  machine.tick(1s);
  machine.at(1001ms, Guard{{db}});
  const auto effects = machine.at(1002ms, TeardownRan{true, ""});
  ASSERT_NE(find<RunTeardown>(effects), nullptr);
  EXPECT_EQ(find<RunTeardown>(effects)->active, std::vector{db});
}

TEST(Guardian, a_lease_that_comes_back_after_the_teardown_starts_again) {
  Machine machine = with_lease_and({vip});
  machine.tick(1s);
  machine.at(1s, TeardownRan{true, ""});
  machine.at(2s, LeaseUntil{start + 3s});
  EXPECT_TRUE(machine.at(2s, Guard{{vip}}).empty());
  EXPECT_NE(find<RunTeardown>(machine.tick(3s)), nullptr);
}

TEST(Guardian, an_orderly_end_during_a_teardown_waits_for_it) {
  Machine machine = with_lease_and({vip});
  machine.tick(1s);
  EXPECT_TRUE(machine.at(1001ms, Done{}).empty());
  EXPECT_NE(find<Exit>(machine.at(1002ms, TeardownRan{true, ""})), nullptr);
}

TEST(Guardian, ignores_an_unrequested_teardown_result) {
  Machine machine = with_lease_and({vip});
  EXPECT_TRUE(machine.at(500ms, TeardownRan{true, ""}).empty());
  EXPECT_EQ(machine.guardian.active(), std::vector{vip});
}

// ---- what crmd is told

TEST(Guardian, reports_a_teardown_to_crmd_only_until_acknowledged) {
  Machine machine = with_lease_and({vip});
  machine.tick(1s);
  const auto effects = machine.at(1003ms, TeardownRan{true, ""});
  ASSERT_NE(find<Notify>(effects), nullptr);
  EXPECT_TRUE(find<Notify>(effects)->news.all_gone);
  EXPECT_EQ(find<Notify>(effects)->news.at, start + 1s);
  EXPECT_NE(find<Notify>(effects)->news.text.find("vip"), std::string::npos);
  machine.at(1004ms, Heard{});
  machine.at(2s, CrmdGone{});
  EXPECT_EQ(find<Notify>(machine.at(3s, CrmdHere{})), nullptr);
}

TEST(Guardian, reports_a_missed_teardown_when_crmd_connects) {
  Machine machine = with_lease_and({vip});
  machine.at(500ms, CrmdGone{});
  machine.tick(1s);
  EXPECT_EQ(find<Notify>(machine.at(1003ms, TeardownRan{true, ""})), nullptr);
  EXPECT_NE(find<Notify>(machine.at(5s, CrmdHere{})), nullptr);
}

TEST(Guardian, reports_an_unacknowledged_teardown_to_the_next_crmd) {
  Machine machine = with_lease_and({vip});
  machine.tick(1s);
  EXPECT_NE(find<Notify>(machine.at(1003ms, TeardownRan{true, ""})), nullptr);
  machine.at(2s, CrmdGone{});
  EXPECT_NE(find<Notify>(machine.at(3s, CrmdHere{})), nullptr);
}

TEST(Guardian, reports_an_incomplete_teardown_once_and_its_completion_once) {
  Machine machine = with_lease_and({vip});
  machine.tick(1s);
  const auto first = machine.at(1020ms, TeardownRan{false, "process 7"});
  ASSERT_NE(find<Notify>(first), nullptr);
  EXPECT_FALSE(find<Notify>(first)->news.all_gone);
  EXPECT_NE(find<Notify>(first)->news.text.find("process 7"), std::string::npos);
  machine.tick(1120ms);
  EXPECT_EQ(find<Notify>(machine.at(1140ms, TeardownRan{false, "process 7"})), nullptr);
  machine.tick(1240ms);
  const auto last = machine.at(1250ms, TeardownRan{true, ""});
  ASSERT_NE(find<Notify>(last), nullptr);
  EXPECT_TRUE(find<Notify>(last)->news.all_gone);
}

// ---- the watchdog

constexpr Settings with_watchdog{.watchdog_timeout = 3s, .starve_after = 1s};

TEST(Guardian, the_watchdog_is_fed_three_times_within_its_timeout) {
  Machine machine(with_watchdog);
  EXPECT_NE(find<FeedWatchdog>(machine.tick(0s)), nullptr);
  EXPECT_EQ(machine.guardian.checks_at(start + 900ms), start + 1s);
  EXPECT_EQ(find<FeedWatchdog>(machine.tick(500ms)), nullptr);
  EXPECT_NE(find<FeedWatchdog>(machine.tick(1s)), nullptr);
}

TEST(Guardian, feeds_the_watchdog_during_leases_and_after_complete_teardowns) {
  Machine machine = with_lease_and({vip}, with_watchdog);
  machine.at(900ms, LeaseUntil{start + 2s});
  EXPECT_NE(find<FeedWatchdog>(machine.tick(1s)), nullptr);
  machine.tick(2s);
  EXPECT_NE(find<FeedWatchdog>(machine.at(2010ms, TeardownRan{true, ""})), nullptr);
  EXPECT_NE(find<FeedWatchdog>(machine.tick(10s)), nullptr);
}

TEST(Guardian, the_watchdog_is_not_fed_during_a_teardown) {
  Machine machine = with_lease_and({vip}, with_watchdog);
  EXPECT_EQ(find<FeedWatchdog>(machine.tick(1s)), nullptr);
  EXPECT_EQ(find<FeedWatchdog>(machine.at(1500ms, TeardownRan{false, "process 7"})), nullptr);
}

TEST(Guardian, stops_feeding_the_watchdog_when_a_teardown_takes_too_long) {
  Machine machine = with_lease_and({vip}, with_watchdog);
  machine.tick(1s);
  for (Duration now = 1020ms; now < 1850ms; now += 100ms) {
    EXPECT_EQ(find<StopFeeding>(machine.at(now, TeardownRan{false, "process 7"})), nullptr);
    machine.tick(now + 100ms);
  }
  const auto effects = machine.tick(2s);
  machine.at(2020ms, TeardownRan{false, "process 7"});
  EXPECT_NE(find<StopFeeding>(effects), nullptr);
  EXPECT_TRUE(machine.guardian.stopped_feeding());
  EXPECT_NE(find<RunTeardown>(machine.tick(2200ms)), nullptr) << "it keeps retrying until the machine is reset";
}

TEST(Guardian, feeds_the_watchdog_again_when_a_late_teardown_completes) {
  Machine machine = with_lease_and({vip}, with_watchdog);
  machine.tick(1s);
  machine.at(1020ms, TeardownRan{false, "process 7"});
  machine.tick(2s);
  machine.at(2020ms, TeardownRan{false, "process 7"});
  ASSERT_TRUE(machine.guardian.stopped_feeding());
  machine.tick(2200ms);
  EXPECT_NE(find<FeedWatchdog>(machine.at(2201ms, TeardownRan{true, ""})), nullptr)
      << "else a node that holds nothing is reset";
  EXPECT_FALSE(machine.guardian.stopped_feeding());
}

TEST(Guardian, without_a_watchdog_nothing_fires_and_the_teardown_continues) {
  Machine machine = with_lease_and({vip});
  machine.tick(1s);
  for (Duration now = 1020ms; now < 9s; now += 200ms) {
    EXPECT_EQ(find<StopFeeding>(machine.at(now, TeardownRan{false, "process 7"})), nullptr);
    EXPECT_NE(find<RunTeardown>(machine.tick(now + 100ms)), nullptr);
  }
}

TEST(Guardian, a_watchdog_that_fences_is_not_fed_after_a_teardown) {
  Machine machine = with_lease_and({vip}, {.watchdog_fences = true});
  machine.at(0s, Armed{3s});
  machine.tick(1s);
  for (Duration now = 1020ms; now < 9s; now += 200ms) {
    EXPECT_EQ(find<FeedWatchdog>(machine.at(now, TeardownRan{true, ""})), nullptr);
    EXPECT_EQ(find<FeedWatchdog>(machine.at(now + 100ms, LeaseUntil{start + now + 1s})), nullptr);
  }
  EXPECT_FALSE(machine.guardian.unheard()->all_gone) << "crmd would rejoin the cluster";
}

TEST(Guardian, a_watchdog_that_fences_spares_a_node_without_resources) {
  Machine machine = with_lease_and({}, {.watchdog_timeout = 3s, .watchdog_fences = true});
  EXPECT_NE(find<FeedWatchdog>(machine.tick(10s)), nullptr);
}

// ---- a guardian that was killed

TEST(Guardian, saves_a_list_before_accepting_it) {
  Machine machine;
  machine.at(0s, LeaseUntil{start + 1s});
  const auto effects = machine.guardian.step(start, Guard{{vip}, 7});
  ASSERT_GE(effects.size(), 2u);
  ASSERT_TRUE(std::holds_alternative<Remember>(effects[0]));
  EXPECT_EQ(std::get<Remember>(effects[0]).active, std::vector{vip});
  EXPECT_TRUE(std::holds_alternative<Accept>(effects[1]));
}

TEST(Guardian, keeps_resources_under_teardown_saved_beside_a_newer_list) {
  Machine machine = with_lease_and({vip});
  machine.tick(1s);
  machine.at(1010ms, TeardownRan{false, "process 7"});
  machine.at(1050ms, Guard{{db}});
  EXPECT_EQ(machine.remembered, (std::vector{vip, db}));
  machine.at(1060ms, LeaseUntil{start + 9s});
  machine.tick(1110ms);
  machine.at(1111ms, TeardownRan{true, ""});
  EXPECT_EQ(machine.remembered, std::vector{db});
  machine.at(1200ms, Done{});
  EXPECT_TRUE(machine.remembered.empty());
}

TEST(Guardian, inherits_the_active_resources_of_a_killed_guardian) {
  Machine machine;
  machine.at(0s, LeaseUntil{start + 1s});
  EXPECT_TRUE(machine.at(0s, Remembered{{vip}}).empty());
  EXPECT_EQ(machine.guardian.active(), std::vector{vip});
  EXPECT_NE(find<RunTeardown>(machine.tick(1s)), nullptr);
}

TEST(Guardian, tears_down_inherited_resources_immediately_if_the_lease_expired) {
  Machine machine;
  machine.at(1s, LeaseUntil{start + 1s});
  EXPECT_NE(find<RunTeardown>(machine.at(1s, Remembered{{vip}})), nullptr);
  EXPECT_EQ(find<FeedWatchdog>(machine.tick(1s)), nullptr) << "an armed watchdog keeps counting";
  machine.at(1010ms, TeardownRan{true, ""});
  EXPECT_NE(find<FeedWatchdog>(machine.at(1011ms, Armed{3s})), nullptr);
  EXPECT_EQ(machine.guardian.checks_at(start + 2s), start + 2011ms);
}

}  // namespace
}  // namespace systole::guardian
