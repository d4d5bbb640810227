// SPDX-License-Identifier: GPL-2.0-or-later
// Tests how the state of a systemd unit is interpreted, and the messages about it.
#include "agents/systemd/facts.hpp"

#include <gtest/gtest.h>

#include "common/base/names.hpp"
#include "common/base/time.hpp"
#include "tests/golden/facts.hpp"

namespace systole::agents::systemd {
namespace {

using tests::has_facts;

Facts facts(const std::string& active, const std::string& load = "loaded") {
  Facts facts;
  facts.load = load;
  facts.active = active;
  return facts;
}

TEST(UnitName, is_a_services_unless_it_says_otherwise) {
  EXPECT_EQ(unit_name("nginx"), "nginx.service");
  EXPECT_EQ(unit_name("getty@tty1"), "getty@tty1.service");
  EXPECT_EQ(unit_name("org.example.web"), "org.example.web.service");
  for (const char* const whole : {"nginx.service", "x.socket", "x.timer", "srv-data.mount"})
    EXPECT_EQ(unit_name(whole), whole);
}

TEST(UnitFacts, a_unit_that_changes_is_waited_for) {
  EXPECT_TRUE(is_settled(facts("active")));
  EXPECT_TRUE(is_settled(facts("failed")));
  EXPECT_FALSE(is_settled(facts("deactivating")));
  Facts queued = facts("inactive");
  queued.job = 7;
  EXPECT_FALSE(is_settled(queued)) << "its start is queued";
}

TEST(UnitFacts, a_unit_whose_start_is_queued_is_not_off) {
  Facts unit = facts("inactive");
  EXPECT_EQ(phase_of(unit), Phase::off);
  unit.job = 7;
  EXPECT_EQ(phase_of(unit), Phase::changing);
  unit.active = "active";
  EXPECT_EQ(phase_of(unit), Phase::on);
}

TEST(UnitFacts, an_unknown_state_is_neither_on_nor_off) {
  EXPECT_EQ(phase_of("reloading"), Phase::on);
  EXPECT_EQ(phase_of("failed"), Phase::off);
  EXPECT_EQ(phase_of("maintenance"), Phase::unknown);
  EXPECT_EQ(phase_of(""), Phase::unknown);
}

TEST(UnitFacts, a_unit_that_cannot_be_loaded_is_not_installed) {
  EXPECT_FALSE(obstacle_to("a.service", facts("inactive")));
  for (const char* const load : {"not-found", "masked", "bad-setting", "error"}) {
    const auto obstacle = obstacle_to("a.service", facts("inactive", load));
    ASSERT_TRUE(obstacle) << load;
    EXPECT_EQ(obstacle->code, OcfCode::not_installed) << load;
  }
  EXPECT_NE(obstacle_to("a.service", facts("inactive", "masked"))->reason.find("systemctl unmask a.service"),
            std::string::npos);
}

TEST(UnitFacts, a_failed_start_names_unit_cause_and_what_to_type) {
  const std::string why = why_not_started("a.service", facts("failed"), "failed", "exit-code");
  EXPECT_TRUE(has_facts(why, {"a.service", "exit-code", "systemctl status a.service"}));
  EXPECT_NE(
      why_not_started("a.service", facts("inactive"), "dependency", "success").find("a unit that it needs failed"),
      std::string::npos);
  EXPECT_NE(why_not_started("a.service", facts("inactive"), "assert", "success").find("Assert…="), std::string::npos);
  EXPECT_NE(why_not_started("a.service", facts("inactive"), "done", "success").find("RemainAfterExit="),
            std::string::npos);
  Facts unmet = facts("inactive");
  unmet.condition = false;
  EXPECT_NE(why_not_started("a.service", unmet, "done", "success").find("Condition…="), std::string::npos);
}

TEST(UnitFacts, a_unit_that_the_boot_starts_too_is_warned_of) {
  Facts enabled = facts("inactive");
  EXPECT_EQ(warning_about_boot("a.service", enabled), "");
  enabled.file_state = "enabled";
  EXPECT_NE(warning_about_boot("a.service", enabled).find("systemctl disable a.service"), std::string::npos);
}

}  // namespace
}  // namespace systole::agents::systemd
