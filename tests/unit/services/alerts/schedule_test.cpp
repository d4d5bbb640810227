// SPDX-License-Identifier: GPL-2.0-or-later
// Tests when people get a message.
#include "services/alerts/schedule.hpp"

#include <gtest/gtest.h>

namespace systole::tools {
namespace {

using namespace alerts;
using namespace health;
using wire::ChronicleEntry;
using wire::Happened;

constexpr Condition well{Health::well, false}, lacking{Health::no_redundancy, false},
    healing{Health::no_redundancy, true};

class AlertScheduleTest : public testing::Test {
 protected:
  AlertScheduleTest() { happens(1, Happened::reported); }

  void happens(std::int64_t at_s, Happened what, Health health = Health::well, const std::string& why = {}) {
    entries_.push_back({.at_ms = at_s * 1000,
                        .what = what,
                        .node = "n1",
                        .resource = what == Happened::reported ? "ann" : "",
                        .why = why,
                        .rc = static_cast<std::int32_t>(health)});
  }

  /// Looks each second, as the reporter does. Returns the first second at which a message is due; 0: none until then.
  std::int64_t due(std::int64_t from_s, std::int64_t until_s, const Condition& condition) {
    for (std::int64_t now_s = from_s; now_s <= until_s; ++now_s) {
      schedule_.observe(condition, now_s * 1000);
      if (schedule_.is_due(entries_, "ann")) return now_s;
    }
    return 0;
  }

  AlertSchedule schedule_;
  AlertSchedule::Entries entries_;
};

TEST_F(AlertScheduleTest, one_message_when_the_incident_is_over) {
  happens(100, Happened::lost);
  happens(102, Happened::done);
  happens(107, Happened::done);
  EXPECT_EQ(due(100, 200, well), 117);
  happens(117, Happened::reported);
  EXPECT_EQ(due(117, 1000, well), 0);
}

TEST_F(AlertScheduleTest, a_retry_with_another_error_is_not_a_new_incident) {
  happens(100, Happened::failed, Health::well, "the server ended");
  happens(110, Happened::reported, Health::no_redundancy);
  happens(190, Happened::failed, Health::well, "the disk is full");
  EXPECT_EQ(due(190, 400, lacking), 0);
  happens(400, Happened::lost);
  EXPECT_EQ(due(400, 500, lacking), 410);
}

TEST_F(AlertScheduleTest, one_that_continues_is_told_after_a_minute) {
  for (std::int64_t second = 100; second < 300; second += 5) happens(second, Happened::failed);
  EXPECT_EQ(due(100, 300, lacking), 160);
}

TEST_F(AlertScheduleTest, a_cluster_that_repairs_itself_gets_five_minutes) {
  happens(100, Happened::lost);
  EXPECT_EQ(due(100, 300, healing), 0);
  EXPECT_EQ(due(300, 500, healing), 400);
}

TEST_F(AlertScheduleTest, what_people_did_themselves_is_not_told) {
  for (const Happened what : {Happened::configured, Happened::shuts_down, Happened::out_of_service, Happened::done,
                              Happened::in_service, Happened::started, Happened::joined})
    happens(100, what);
  EXPECT_EQ(due(100, 1000, well), 0);
}

/// A replica may stop without any event, for example if a disk fills up.
TEST_F(AlertScheduleTest, health_changes_are_reported_even_without_an_event) {
  EXPECT_EQ(due(100, 200, lacking), 110);
  happens(110, Happened::reported, Health::no_redundancy);
  EXPECT_EQ(due(111, 500, lacking), 0);
  EXPECT_EQ(due(500, 600, well), 510);
}

TEST_F(AlertScheduleTest, a_clean_shutdown_is_reported_only_after_five_minutes) {
  happens(100, Happened::shuts_down);
  happens(103, Happened::lost);
  EXPECT_EQ(due(104, 1000, lacking), 404);
}

TEST_F(AlertScheduleTest, brief_trouble_is_not_reported) {
  happens(100, Happened::problem, Health::well, "no fencing");
  happens(101, Happened::problem_over, Health::well, "no fencing");
  EXPECT_EQ(due(100, 300, well), 0);
  happens(300, Happened::problem, Health::well, "no space");
  EXPECT_EQ(due(300, 400, well), 310);
}

TEST_F(AlertScheduleTest, brief_returns_to_service_do_not_hide_an_outage) {
  constexpr Condition out{Health::out_of_service, true};
  EXPECT_EQ(due(100, 106, out), 0);
  EXPECT_EQ(due(107, 111, well), 0);
  EXPECT_EQ(due(112, 118, out), 112);
}

TEST_F(AlertScheduleTest, a_repetition_does_not_delay_another_alarm) {
  for (std::int64_t second = 100; second < 500; second += 100) {
    happens(second, Happened::failed);
    happens(second + 10, Happened::reported);
  }
  happens(500, Happened::failed);
  EXPECT_EQ(due(500, 1000, well), 0);
  happens(1000, Happened::lost);
  EXPECT_EQ(due(1000, 1100, well), 1010);
}

TEST_F(AlertScheduleTest, each_recipient_has_its_own_news) {
  happens(100, Happened::lost);
  happens(120, Happened::reported);
  EXPECT_EQ(AlertSchedule::informed(entries_, "ann").until_ms, 120'000);
  EXPECT_EQ(AlertSchedule::informed(entries_, "ben").until_ms, 0);
  schedule_.observe(well, 200'000);
  EXPECT_FALSE(schedule_.is_due(entries_, "ann"));
  EXPECT_TRUE(schedule_.is_due(entries_, "ben"));
}

}  // namespace
}  // namespace systole::tools
