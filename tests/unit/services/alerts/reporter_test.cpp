// SPDX-License-Identifier: GPL-2.0-or-later
// Tests who reports, to whom, and how often, with a simulated clock.
#include "services/alerts/reporter.hpp"

#include "common/base/text.hpp"
#include "tests/unit/health/shop.hpp"
#include "tools/cluster/alert_and_web.hpp"

namespace systole::tools::test {
namespace {

using namespace alerts;
using wire::Happened;

class ReporterTest : public testing::Test {
 protected:
  ReporterTest() {
    shop_.daemon.cluster.leader = shop_.daemon.cluster.self;
    EXPECT_EQ(add_recipient(shop_.context, {.recipient = "ann@example.org", .smtp = {}, .from = {}}), 0);
    changed();
  }

  /// The reporter reads the alerts again.
  void changed() { ++shop_.daemon.cluster.configuration.index; }
  void happens(Happened what) {
    shop_.daemon.chronicle.push_back(
        {.life = 1, .number = ++number_, .at_ms = now_ms_, .by = "n1", .what = what, .node = "n2"});
  }
  void run(int seconds, int step = 1) {
    for (int second = 0; second < seconds; second += step, now_ms_ += step * 1000)
      EXPECT_TRUE(reporter_->poll(now_ms_));
  }
  /// Only the status shows this, and not the chronicle.
  void address(bool works) { shop_.done("n1", "vip", works ? "start" : "stop"); }
  void another_leader() { reporter_.emplace(shop_.daemon, outlets_); }
  /// Returns those of the messages since the last call.
  std::vector<std::string> verdicts() {
    std::vector<std::string> all;
    for (const Message& message : std::exchange(sent_, {})) all.emplace_back(trim(split(message.subject, ':').at(1)));
    return all;
  }

  Shop shop_;
  std::vector<Message> sent_;
  std::vector<Occasion> occasions_;
  std::string log_;
  bool fails_ = false;
  std::uint32_t number_ = 0;
  std::int64_t now_ms_ = 1'797'649'924'000;
  Outlets outlets_{.send = [this](const Message& message, const cib::Recipient&) -> Result<void> {
                     if (fails_) return Error{Errc::io, "no route"};
                     sent_.push_back(message);
                     return {};
                   },
                   .run_programs =
                       [this](const std::vector<Occasion>& occasions, const std::vector<cib::Alert>&) {
                         occasions_.insert(occasions_.end(), occasions.begin(), occasions.end());
                       },
                   .log = [this](const std::string& line) { log_ += line + "\n"; }};
  std::optional<Reporter> reporter_{std::in_place, shop_.daemon, outlets_};
};

const std::string out = "OUT OF SERVICE", still_out = "STILL OUT OF SERVICE", back = "IN SERVICE AGAIN";
using Verdicts = std::vector<std::string>;

TEST_F(ReporterTest, each_outage_gets_a_message_and_an_all_clear) {
  run(5);
  for (int outage = 0; outage < 8; ++outage) {
    address(false);
    run(20);
    ASSERT_EQ(verdicts(), Verdicts{out}) << outage;
    address(true);
    run(20);
    ASSERT_EQ(verdicts(), Verdicts{back}) << outage;
  }
}

TEST_F(ReporterTest, each_failover_gets_a_message_until_they_flood) {
  run(5);
  for (int failover = 0; failover < 14; ++failover) {
    for (const Happened what : {Happened::failed, Happened::out_of_service, Happened::in_service}) happens(what);
    run(20);
    EXPECT_EQ(verdicts(), failover < 9 ? Verdicts{back} : Verdicts{}) << failover;
  }
  run(600, 10);
  EXPECT_EQ(verdicts(), Verdicts{back});
}

TEST_F(ReporterTest, a_node_that_is_cut_off_alerts_and_reminds) {
  run(5);
  shop_.lose("n2");
  shop_.daemon.cluster.leader.clear();
  run(40);
  EXPECT_EQ(verdicts(), Verdicts{"SERVICE UNKNOWN"});
  run(11 * 60, 10);
  EXPECT_EQ(verdicts(), Verdicts{"SERVICE UNKNOWN"});
}

TEST_F(ReporterTest, reminds_while_an_outage_lasts) {
  run(5);
  address(false);
  run(9 * 60, 10);
  EXPECT_EQ(verdicts(), Verdicts{out});
  run(23 * 60, 30);
  EXPECT_EQ(verdicts(), (Verdicts{still_out, still_out}));
}

TEST_F(ReporterTest, a_lasting_outage_does_not_hide_that_of_another_resource) {
  run(5);
  address(false);
  run(20);
  shop_.done("n1", "db", "demote");
  run(20);
  shop_.done("n1", "db", "promote");
  run(20);
  EXPECT_EQ(verdicts(), (Verdicts{out, out, out}));
}

TEST_F(ReporterTest, the_next_leader_sends_the_all_clear) {
  run(5);
  address(false);
  run(20);
  another_leader();
  run(20);
  EXPECT_EQ(verdicts(), Verdicts{out});
  now_ms_ -= 3'600'000;  // its clock is behind
  another_leader();
  address(true);
  run(60);
  EXPECT_EQ(verdicts(), Verdicts{back});
}

TEST_F(ReporterTest, a_clock_that_is_set_back_hides_no_incident) {
  run(5);
  happens(Happened::lost);
  run(100);
  EXPECT_EQ(verdicts().size(), 1U);
  now_ms_ -= 7'200'000;
  run(100);
  for (const Happened what : {Happened::failed, Happened::out_of_service, Happened::in_service}) happens(what);
  run(100);
  EXPECT_EQ(verdicts(), Verdicts{back});
  run(3 * 3600, 60);
  EXPECT_EQ(verdicts(), Verdicts{}) << "when the clock passes the old entries";
}

TEST_F(ReporterTest, a_failed_delivery_is_repeated_after_the_problem_has_ended) {
  run(5);
  fails_ = true;
  shop_.record("-");
  run(400, 5);
  ASSERT_TRUE(log_.contains("no route"));
  shop_.record("n2");
  run(400, 5);
  EXPECT_TRUE(control::gather_status(shop_.daemon)->findings.has(health::Kind::alert_undelivered));
  fails_ = false;
  run(400, 5);
  EXPECT_EQ(sent_.size(), 1U);
}

TEST_F(ReporterTest, an_undelivered_outage_is_reported_by_the_next_leader) {
  run(5);
  fails_ = true;
  address(false);
  run(30);
  address(true);
  run(30);
  another_leader();
  fails_ = false;
  run(90);
  ASSERT_EQ(sent_.size(), 1U);
  EXPECT_NE(sent_[0].text.find("out of service: vip runs nowhere"), std::string::npos) << sent_[0].text;
  EXPECT_EQ(verdicts(), Verdicts{back});
}

TEST_F(ReporterTest, reports_an_outage_in_maintenance_mode) {
  shop_.begin_maintenance();
  run(5);
  shop_.notify("n1", "down 3.7");
  run(20);
  shop_.notify("n1", "primary 3.7");
  run(20);
  EXPECT_EQ(verdicts(), (Verdicts{out, back + ", NO REDUNDANCY"}));
}

TEST_F(ReporterTest, a_new_recipient_learns_of_a_lasting_outage) {
  address(false);
  run(20);
  EXPECT_EQ(verdicts(), Verdicts{out});
}

TEST_F(ReporterTest, a_new_recipient_does_not_get_the_past) {
  happens(Happened::lost);
  run(300);
  EXPECT_TRUE(sent_.empty());
}

TEST_F(ReporterTest, sends_one_message_for_an_incident) {
  run(5);
  happens(Happened::lost);
  run(3);
  happens(Happened::joined);
  run(600);
  ASSERT_EQ(sent_.size(), 1U);
  EXPECT_NE(sent_[0].subject.find("n2 was lost"), std::string::npos);
}

TEST_F(ReporterTest, tries_again_if_the_mail_server_is_down) {
  run(5);
  fails_ = true;
  happens(Happened::lost);
  run(200);
  EXPECT_NE(log_.find("no route"), std::string::npos);
  EXPECT_LE(std::ranges::count(log_, '\n'), 5);
  fails_ = false;
  run(70);
  EXPECT_EQ(sent_.size(), 1U);
}

TEST_F(ReporterTest, the_status_shows_an_undelivered_alert) {
  const auto is_shown = [&] {
    return control::gather_status(shop_.daemon)->findings.has(health::Kind::alert_undelivered);
  };
  const auto fail = [&] {
    fails_ = true;
    happens(Happened::lost);
    run(600, 5);
    EXPECT_TRUE(is_shown());
    fails_ = false;
  };
  run(5);
  fail();
  run(600, 5);
  EXPECT_FALSE(is_shown());
  ASSERT_EQ(sent_.size(), 1U);
  EXPECT_FALSE(sent_[0].subject.contains("alert"));
  fail();
  shop_.daemon.cluster.leader = "n2";
  run(1);
  EXPECT_FALSE(is_shown());
  shop_.daemon.cluster.leader = shop_.daemon.cluster.self;
  fail();
  EXPECT_EQ(remove_recipient(shop_.context, "ann@example.org"), 0);
  EXPECT_FALSE(is_shown()) << "crmd ends the reporter now";
  changed();
  run(1);
  EXPECT_FALSE(is_shown());
}

TEST_F(ReporterTest, does_not_send_all_night_what_fails_all_night) {
  run(5);
  for (int minute = 0; minute < 8 * 60; ++minute) {
    happens(Happened::failed);
    run(60, 5);
  }
  EXPECT_GE(sent_.size(), 3U);
  EXPECT_LE(sent_.size(), 7U);
}

/// Each node has a reporter, but people want one message.
TEST_F(ReporterTest, is_silent_while_another_node_leads) {
  run(5);
  shop_.daemon.cluster.leader = "n2";
  happens(Happened::lost);
  run(300);
  EXPECT_TRUE(sent_.empty());
  shop_.daemon.cluster.leader = "";
  run(15);
  EXPECT_TRUE(sent_.empty());
  run(30);
  EXPECT_EQ(sent_.size(), 1U) << "without a leader, no other node would report it";
}

TEST_F(ReporterTest, reports_a_leader_that_is_lost_during_a_poll) {
  shop_.daemon.change(R"(<alerts><alert id="own" path="/usr/bin/own"/></alerts>)", "alerts");
  changed();
  shop_.daemon.cluster.leader = "n2";
  run(5);
  shop_.daemon.after_next_answer = [this] {
    shop_.daemon.cluster.leader = "n1";
    happens(Happened::lost);
  };
  run(5);
  ASSERT_EQ(occasions_.size(), 1U);
  EXPECT_EQ(occasions_[0].entry.what, Happened::lost);
}

TEST_F(ReporterTest, runs_programs_for_news_only) {
  shop_.daemon.change(R"(<alerts><alert id="own" path="/usr/bin/own"/></alerts>)", "alerts");
  changed();
  happens(Happened::lost);
  run(5);
  EXPECT_TRUE(occasions_.empty());
  // The second entry is about an earlier time.
  shop_.daemon.chronicle.push_back({.life = 1,
                                    .number = number_ + 2,
                                    .at_ms = now_ms_ - 2000,
                                    .by = "n1",
                                    .what = Happened::out_of_service,
                                    .resource = "vip"});
  happens(Happened::joined);
  run(5);
  ASSERT_EQ(occasions_.size(), 2U);
  EXPECT_EQ(occasions_[1].entry.what, Happened::joined);
  EXPECT_TRUE(sent_.empty());
}

}  // namespace
}  // namespace systole::tools::test
