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

  void requests(std::int64_t at_s, const std::string& event) {
    happens(at_s, Happened::noted);
    entries_.back().operation = event;
  }

  /// The primary's node is lost, and the service returns 2 s later.
  void fail_over(std::int64_t at_s) {
    happens(at_s, Happened::lost);
    happens(at_s, Happened::out_of_service);
    happens(at_s + 2, Happened::in_service);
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

TEST_F(AlertScheduleTest, a_known_fault_does_not_hide_another_one) {
  for (const Health health : {Health::problems, Health::no_redundancy}) {
    const auto tell = [&](std::int64_t at_s, std::int32_t topic) {
      happens(at_s, Happened::reported, health);
      entries_.back().status = topic;
    };
    entries_.resize(1);
    tell(100, 1);
    EXPECT_EQ(due(100, 500, {health, false, 1}), 0);
    EXPECT_EQ(due(500, 529, {health, false, 3}) + due(530, 530, {health, false, 1}), 0) << "it does not last";
    EXPECT_EQ(due(531, 560, {health, false, 4}), 0);
    EXPECT_EQ(due(561, 900, {health, false, 2}), 591) << "a further one that comes and goes does not delay it";
    tell(591, 2);
    tell(700, 1);
    tell(800, 2);
    EXPECT_EQ(due(801, 2000, {health, false, 1}), 1000) << "repetitions are collected";
  }
}

TEST_F(AlertScheduleTest, a_clean_shutdown_is_reported_only_after_five_minutes) {
  happens(100, Happened::shuts_down);
  happens(103, Happened::lost);
  EXPECT_EQ(due(104, 1000, lacking), 404);
}

TEST_F(AlertScheduleTest, a_standby_is_reported_only_after_five_minutes) {
  requests(100, "done standby ann n1");
  EXPECT_EQ(due(104, 1000, lacking), 404);
}

TEST_F(AlertScheduleTest, an_earlier_request_does_not_delay_a_fault) {
  requests(10, "done standby ann n1");
  requests(90, "running switch ann n2");
  requests(95, "done switch ann n2");
  EXPECT_EQ(due(100, 1000, lacking), 110);
}

TEST_F(AlertScheduleTest, the_same_pause_is_reported_only_without_a_request) {
  requests(100, "running switch ann n2");
  happens(100, Happened::out_of_service);
  happens(105, Happened::in_service);
  requests(105, "done switch ann n2");
  EXPECT_EQ(due(106, 300, well), 0);
  happens(300, Happened::out_of_service);
  happens(305, Happened::in_service);
  EXPECT_NE(due(306, 315, well), 0);
}

TEST_F(AlertScheduleTest, a_request_that_fails_is_reported) {
  requests(100, "running switch ann n2");
  requests(105, "failed switch ann n2");
  EXPECT_EQ(due(105, 300, well), 115);
}

TEST_F(AlertScheduleTest, each_rollout_gets_one_message_at_its_end) {
  for (const std::int64_t begin : {100, 500, 900, 1300}) {
    requests(begin, "running reboot ann n1");
    EXPECT_EQ(due(begin, begin + 200, lacking), 0);
    requests(begin + 200, "done reboot ann n1");
    EXPECT_EQ(due(begin + 200, begin + 400, well), begin + 210);
    happens(begin + 210, Happened::reported);
  }
}

TEST_F(AlertScheduleTest, a_restore_may_interrupt_clients_for_a_minute) {
  requests(99, "running restore ann -");
  EXPECT_EQ(due(100, 300, {.health = Health::out_of_service, .announced_ms = announced_pause_ms(entries_, 100'000)}),
            160);
}

TEST_F(AlertScheduleTest, reports_only_a_switchover_that_hangs) {
  requests(99, "running switch ann n2");
  const Condition pause{.health = Health::out_of_service, .announced_ms = announced_pause_ms(entries_, 100'000)};
  for (const std::int64_t begin : {100, 111, 122}) {
    EXPECT_EQ(due(begin, begin + 3, pause), 0);
    EXPECT_EQ(due(begin + 4, begin + 10, well), 0);
  }
  EXPECT_EQ(due(133, 200, pause), 143);
}

TEST_F(AlertScheduleTest, brief_trouble_is_not_reported) {
  happens(100, Happened::problem, Health::well, "no fencing");
  happens(101, Happened::problem_over, Health::well, "no fencing");
  EXPECT_EQ(due(100, 300, well), 0);
  happens(300, Happened::problem, Health::well, "no space");
  EXPECT_EQ(due(300, 400, well), 310);
}

TEST_F(AlertScheduleTest, a_due_message_waits_out_a_moment_of_ignorance) {
  happens(100, Happened::lost);
  EXPECT_EQ(due(100, 399, healing), 0);
  EXPECT_EQ(due(400, 402, {Health::unknown, true}), 0);
  EXPECT_EQ(due(403, 500, well), 403);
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

TEST_F(AlertScheduleTest, a_flood_does_not_hold_back_a_worse_state) {
  for (std::int64_t second = 100; second < 1200; second += 100) happens(second, Happened::reported);
  fail_over(1110);
  EXPECT_EQ(due(1113, 2000, lacking), 1122);
}

TEST_F(AlertScheduleTest, a_flood_holds_back_only_what_was_brief) {
  for (std::int64_t second = 100; second < 1200; second += 100) happens(second, Happened::reported);
  fail_over(1110);
  EXPECT_EQ(due(1113, 1200, well), 0);
  EXPECT_EQ(due(1200, 1205, {Health::problems}), 0) << "the next failure begins";
  happens(1200, Happened::out_of_service);
  happens(1230, Happened::in_service);
  EXPECT_EQ(due(1240, 2000, well), 1240);
  happens(1300, Happened::reported, Health::unknown);
  EXPECT_EQ(due(1305, 2000, well), 1315);
}

TEST_F(AlertScheduleTest, a_flood_does_not_hold_back_a_second_fault) {
  for (std::int64_t second = 100; second < 1200; second += 100) happens(second, Happened::reported, lacking.health);
  fail_over(1110);
  EXPECT_EQ(due(1113, 2000, {.health = lacking.health, .topic = 7}), 1122);
}

TEST_F(AlertScheduleTest, only_the_end_of_a_returning_fault_is_delayed) {
  std::int64_t now_s = 100;
  for (const std::int64_t pause_s : {60, 300, 1500, 1500}) {
    happens(now_s, Happened::lost);
    ASSERT_EQ(due(now_s, now_s + 3000, lacking), now_s + 10);
    happens(now_s += 10, Happened::reported, lacking.health);
    ASSERT_EQ(due(now_s + 1, now_s + 3000, well), now_s + pause_s);
    happens(now_s += pause_s, Happened::reported);
    ASSERT_EQ(due(now_s, now_s + 4, well), 0);
    now_s += 5;
  }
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

TEST(AlertTopic, stays_while_the_free_space_for_backups_changes) {
  const auto topic = [](const char* node, const char* text) {
    health::StatusView view;
    view.findings.add({health::Kind::archive_behind, node, "db", text});
    return condition_of(view).topic;
  };
  EXPECT_EQ(topic("n1", "9 MB are free"), topic("n1", "8 MB are free"));
  EXPECT_NE(topic("n1", "9 MB are free"), topic("n2", "9 MB are free"));
}

TEST(AlertTopic, has_the_problems_behind_a_worse_fault) {
  const auto topic = [](const char* error, const char* warning) {
    health::StatusView view;
    view.findings.add({health::Kind::no_failover, "n1", "db", error});
    view.findings.add({health::Kind::database_warning, "", "db", warning});
    return condition_of(view).topic;
  };
  EXPECT_EQ(topic("its disk is full", "9 % are free"), topic("it does not start", "10 % are free"));
  EXPECT_NE(topic("its disk is full", "9 % are free"), topic("its disk is full", "a table differs"));
  EXPECT_NE(topic("", "the disk on n1 is nearly full"), topic("", "the disk on n2 is nearly full"));
  EXPECT_NE(topic("", "it does not reach 192.0.2.1."), topic("", "it does not reach 192.0.2.2."));
  EXPECT_NE(topic("", "no answer (2001:db8::1)"), topic("", "no answer (2001:db8::2)"));
  EXPECT_EQ(topic("", "late since 14:05:00, by 1.5 s"), topic("", "late since 14:06:00, by 2.5 s"));
}

TEST(AlertTopic, changes_with_a_second_kind_of_problem) {
  health::StatusView view;
  view.findings.add({health::Kind::database_warning, "", "db", "it stays"});
  const std::int32_t before = condition_of(view).topic;
  view.findings.add({health::Kind::copy_behind, "", "db", "it is new"});
  EXPECT_NE(condition_of(view).topic, before);
}

}  // namespace
}  // namespace systole::tools
