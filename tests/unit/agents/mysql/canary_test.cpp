// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/policy/canary.hpp"

#include <gtest/gtest.h>

#include "agents/mysql/protocol/failover_readiness.hpp"

namespace systole::mysql {
namespace {

class CanaryTest : public ::testing::Test {
 protected:
  using Kind = AttemptResult::Kind;
  using State = CanaryReport::State;

  /// Each attempt ends with `kind` after `takes`.
  void run(Duration span, Kind kind, Duration takes = 100ms) {
    for (const Time end = now_ + span; now_ < end; now_ += 100ms) {
      Canary::Seen seen = seen_;
      if (probed_at_ && now_ - *probed_at_ >= takes) {
        seen.result = AttemptResult{kind, "it says why"};
        probed_at_.reset();
      }
      const Canary::Effects effects = canary_.step(now_, seen);
      changes_.insert(changes_.end(), effects.changes.begin(), effects.changes.end());
      if (!effects.attempt) continue;
      EXPECT_FALSE(probed_at_) << "one attempt at a time";
      probed_at_ = now_;
      attempts_.push_back(*effects.attempt);
    }
  }
  void serve_first() {
    run(3s, Kind::served);
    changes_.clear();
  }
  State state() const { return canary_.report().state; }

  Time now_ = Time{} + 1h;
  Canary canary_{now_};
  Canary::Seen seen_{.is_in_sync = true, .has_contact = true};
  std::optional<Time> probed_at_;
  std::vector<Attempt> attempts_;
  std::vector<Canary::Change> changes_;
};

TEST_F(CanaryTest, writes_each_second_and_logs_in_less_often) {
  EXPECT_EQ(state(), State::pending);
  run(10s, Kind::served);
  EXPECT_EQ(std::ranges::count(attempts_, true, &Attempt::writes), 10);
  EXPECT_EQ(std::ranges::count(attempts_, true, &Attempt::logs_in), 2);
  EXPECT_EQ(state(), State::quiet);
  ASSERT_EQ(changes_.size(), 1U) << "it ends an outage that its predecessor has reported";
  EXPECT_TRUE(changes_[0].works);
}

TEST_F(CanaryTest, writes_of_others_end_the_outage_of_its_predecessor) {
  seen_.writes_arrive = true;
  run(8s, Kind::no_connection);
  ASSERT_EQ(changes_.size(), 1U);
  EXPECT_TRUE(changes_[0].works);
}

TEST_F(CanaryTest, that_cannot_run_says_so) {
  serve_first();
  run(5s, Kind::unknown);
  EXPECT_EQ(state(), State::quiet) << "the machine may have stood still";
  run(5s, Kind::unknown);
  const Report report = *parse_report(to_string(Report{.canary = canary_.report()}));
  EXPECT_EQ(warnings_of({.reports = {{"n2", report}}}, "db").size(), 1U);
  EXPECT_TRUE(changes_.empty()) << "it is not an outage";
  run(2s, Kind::served);
  EXPECT_EQ(state(), State::quiet);
}

TEST(LagMeter, gives_the_age_of_the_oldest_unapplied_transaction) {
  LagMeter meter;
  const auto lag = [&](Duration at, std::uint64_t received, std::uint64_t applied) {
    return meter.step(Time{} + at, GtidList{{0, 1, received}}, GtidList{{0, 1, applied}});
  };
  EXPECT_EQ(lag(0s, 1, 1), 0s);
  EXPECT_EQ(lag(60s, 2, 1), 0s) << "the primary was idle";
  EXPECT_EQ(lag(61s, 3, 1), 1s);
  EXPECT_EQ(lag(70s, 3, 1), 10s);
  EXPECT_EQ(lag(71s, 3, 2), 10s);
  EXPECT_EQ(lag(72s, 2, 2), 0s) << "the relay log was discarded";
}

TEST_F(CanaryTest, writes_only_while_its_own_server_acknowledges) {
  seen_.is_in_sync = false;
  run(10s, Kind::served);
  EXPECT_EQ(std::ranges::count(attempts_, true, &Attempt::writes), 0);
}

TEST_F(CanaryTest, dates_an_outage_within_a_second) {
  for (const Kind kind : {Kind::no_connection, Kind::no_write}) {
    serve_first();
    const Time begin = now_;
    run(998s, kind, 2s);
    EXPECT_EQ(state(), kind == Kind::no_write ? State::no_write : State::no_connection);
    const Time end = now_;
    run(3s, Kind::served);
    ASSERT_EQ(changes_.size(), 2U);
    EXPECT_LE(std::chrono::abs(changes_[0].at - begin), 1s);
    EXPECT_LE(std::chrono::abs(changes_[1].at - end), 1s);
    EXPECT_EQ(state(), State::quiet);
  }
}

TEST_F(CanaryTest, leaves_a_short_interruption_to_the_manager) {
  serve_first();
  run(1s, Kind::no_connection);
  run(3s, Kind::served);
  EXPECT_TRUE(changes_.empty());
}

TEST_F(CanaryTest, does_not_blame_the_primary_for_its_own_isolation) {
  serve_first();
  seen_.has_contact = false;
  run(60s, Kind::no_connection, 2s);
  EXPECT_EQ(state(), State::quiet);
  run(1s, Kind::served);
  EXPECT_TRUE(changes_.empty());
}

TEST_F(CanaryTest, does_not_date_an_outage_back_to_its_isolation) {
  serve_first();
  seen_.has_contact = false;
  run(600s, Kind::no_connection, 2s);
  seen_.has_contact = true;
  run(1s, Kind::no_connection, 2s);
  EXPECT_LT(now_ - changes_.at(0).at, 20s);
}

TEST(WriteWatch, needs_steady_writes_that_end_with_replication) {
  const auto has_ceased = [](Duration every, Duration from, Duration until) {
    const Time cut = Time{} + 1h;
    WriteWatch watch;
    for (Time now = cut + from; now < cut + until; now += every) watch.note_write(now);
    return watch.has_ceased(cut + 2min, cut + 3s);
  };
  EXPECT_TRUE(has_ceased(200ms, -60s, 0s));
  EXPECT_FALSE(has_ceased(1s, -60s, 0s)) << "only the canary has written";
  EXPECT_FALSE(has_ceased(200ms, -2s, 0s)) << "a burst";
  EXPECT_FALSE(has_ceased(200ms, -60s, 30s)) << "clients still got through";
  EXPECT_FALSE(has_ceased(200ms, -60s, -30s));
}

TEST_F(CanaryTest, a_lucky_login_does_not_end_an_outage) {
  serve_first();
  seen_.is_crowded = true;
  for (int round = 0; round < 3; ++round) {
    run(6s, Kind::no_write);
    run(1s, Kind::served);
  }
  EXPECT_EQ(changes_.size(), 1U);
  run(3s, Kind::served);
  EXPECT_EQ(state(), State::quiet);
}

TEST_F(CanaryTest, a_full_primary_is_out_only_if_writes_cease) {
  serve_first();
  seen_.sees_writes = false;
  run(20s, Kind::no_room);
  EXPECT_TRUE(changes_.empty());
  EXPECT_EQ(state(), State::blind);
  seen_.sees_writes = true;
  run(8s, Kind::no_room);
  EXPECT_EQ(state(), State::no_write);
}

TEST_F(CanaryTest, a_full_primary_can_still_become_unreachable) {
  serve_first();
  seen_.writes_arrive = true;
  run(20s, Kind::no_room);
  EXPECT_EQ(state(), State::fails_alone);
  seen_.writes_arrive = false;
  run(10s, Kind::no_connection);
  EXPECT_EQ(state(), State::no_connection);
  ASSERT_EQ(changes_.size(), 1U);
  EXPECT_FALSE(changes_[0].works);
}

TEST_F(CanaryTest, only_warns_while_other_clients_write) {
  serve_first();
  seen_.writes_arrive = true;
  run(60s, Kind::no_connection, 2s);
  seen_.writes_arrive = false;  // and they may pause
  run(60s, Kind::no_connection, 2s);
  EXPECT_EQ(state(), State::fails_alone);
  EXPECT_TRUE(changes_.empty());
}

TEST_F(CanaryTest, forgets_the_time_in_which_its_machine_stood_still) {
  serve_first();
  run(500ms, Kind::no_connection);
  run(300ms, Kind::unknown);
  now_ += 60s;
  run(3s, Kind::served);
  EXPECT_TRUE(changes_.empty());
}

TEST_F(CanaryTest, without_a_write_it_believes_that_commits_wait) {
  seen_.is_in_sync = false;
  serve_first();
  seen_.blocked_since = now_ - 7s;
  run(2s, Kind::served);
  ASSERT_EQ(changes_.size(), 1U);
  EXPECT_EQ(changes_[0].at, *seen_.blocked_since);
  EXPECT_EQ(state(), State::no_write);
}

TEST_F(CanaryTest, its_report_counts_only_for_the_present_primary) {
  run(10s, Kind::no_connection);
  DatabaseFacts facts{.record = {.epoch = 2, .primary = "n1"}};
  facts.reports["n1"] = {.kind = Report::Kind::primary, .epoch = 2};
  facts.reports["n2"] =
      *parse_report(to_string(Report{.kind = Report::Kind::replica, .epoch = 2, .canary = canary_.report()}));
  ASSERT_TRUE(fault_of_primary(facts));
  EXPECT_NE(fault_of_primary(facts)->why.find("it says why"), std::string::npos);
  facts.reports["n2"].epoch = 1;
  EXPECT_FALSE(fault_of_primary(facts));
}

}  // namespace
}  // namespace systole::mysql
