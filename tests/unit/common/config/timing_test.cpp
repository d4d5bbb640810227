// SPDX-License-Identifier: GPL-2.0-or-later
// Tests that every accepted timing satisfies the inequality that prevents two nodes from running the same resource.
#include "common/config/timing.hpp"

#include <gtest/gtest.h>

#include "tests/golden/facts.hpp"

namespace systole::config {
namespace {

using tests::has_facts;

ClusterConf three_nodes(Duration deadtime) {
  ClusterConf conf;
  conf.cluster_name = "test";
  conf.deadtime = deadtime;
  conf.keepalive = std::min<Duration>(200ms, deadtime / 5);
  for (std::uint32_t id = 1; id <= 3; ++id) conf.nodes.push_back({NodeId{id}, "n" + std::to_string(id), {"192.0.2.1"}});
  return conf;
}

bool holds(const ClusterConf& conf, const Timing& timing) {
  return timing.lease + timing.guard + timing.teardown + timing.watchdog <=
         (conf.deadtime + timing.takeover_delay) * 98 / 100;
}

TEST(Timing, the_inequality_holds_for_every_deadtime_from_50_ms) {
  for (int ms = 50; ms <= 30'000; ms += ms < 400 ? 1 : 177) {
    const ClusterConf conf = three_nodes(std::chrono::milliseconds(ms));
    const auto timing = timing_of(conf, true);
    ASSERT_TRUE(timing.has_value()) << ms << ": " << timing.error().what;
    EXPECT_TRUE(holds(conf, *timing)) << ms << ": " << inequality(conf, *timing);
    EXPECT_GE(timing->lease, conf.deadtime / 2 - 1ms) << ms;
    if (ms >= 100) {
      EXPECT_EQ(timing->takeover_delay, 0ms) << ms;
    }
  }
}

TEST(Timing, in_mode_none_a_long_lease_ends_before_the_deadtime) {
  ClusterConf conf = three_nodes(1s);
  conf.mode = QuorumMode::none;
  conf.lease = 2s;
  const auto timing = timing_of(conf, true);
  EXPECT_LT(timing->lease, timing->lost_after);
}

TEST(Timing, takeover_delay_does_not_depend_on_real_time_priority) {
  const ClusterConf conf = three_nodes(300ms);
  const auto with = timing_of(conf, true), without = timing_of(conf, false);
  ASSERT_TRUE(with && without);
  EXPECT_EQ(with->takeover_delay, without->takeover_delay);
  EXPECT_GT(with->lease, without->lease);
  EXPECT_TRUE(holds(conf, *without));
}

TEST(Timing, a_deadtime_too_short_for_a_lease_is_explained) {
  const auto timing = timing_of(three_nodes(100ms), false);
  ASSERT_FALSE(timing.has_value());
  EXPECT_NE(timing.error().what.find("real-time"), std::string::npos) << timing.error().what;
}

TEST(Timing, a_watchdog_without_a_timeout_gets_the_default) {
  ClusterConf conf = three_nodes(1s);
  conf.guardian = {"/dev/watchdog", std::nullopt};
  const auto timing = timing_of(conf, true);
  ASSERT_TRUE(timing);
  EXPECT_EQ(timing->watchdog, watchdog_timeout_default);
  EXPECT_GT(timing->takeover_delay, 4s);
}

TEST(Timing, a_watchdog_makes_the_others_wait_for_it) {
  ClusterConf conf = three_nodes(1s);
  conf.guardian = {"/dev/watchdog", 5s};
  const auto timing = timing_of(conf, true);
  ASSERT_TRUE(timing.has_value());
  EXPECT_EQ(timing->watchdog, 5s);
  EXPECT_TRUE(holds(conf, *timing));
  EXPECT_GT(timing->takeover_delay, 4s);
}

/// With a shorter lease, the leader's death would make the watchdogs reset all other nodes.
TEST(Timing, a_watchdog_leaves_a_lease_that_outlasts_the_leader) {
  for (const Duration deadtime : {200ms, 1000ms, 1500ms, 5000ms}) {
    ClusterConf conf = three_nodes(deadtime);
    conf.guardian = {"/dev/watchdog", 5s};
    const auto timing = timing_of(conf, true);
    ASSERT_TRUE(timing.has_value());
    EXPECT_GE(timing->lease, 4 * conf.keepalive) << to_text(deadtime);
  }
}

TEST(Timing, a_lease_that_breaks_the_inequality_is_refused) {
  ClusterConf conf = three_nodes(1s);
  conf.lease = 990ms;
  conf.takeover_delay = 0ms;
  const auto timing = timing_of(conf, true);
  ASSERT_FALSE(timing.has_value());
  EXPECT_TRUE(has_facts(timing.error().what, {"lease 990ms", "guard 20ms"}));
}

TEST(Timing, mode_none_has_no_takeover_delay) {
  ClusterConf conf = three_nodes(50ms);
  conf.nodes.pop_back();
  conf.mode = QuorumMode::none;
  const auto timing = timing_of(conf, false);
  ASSERT_TRUE(timing.has_value());
  EXPECT_EQ(timing->takeover_delay, 0ms);
  EXPECT_GT(timing->lease, 0ms);
}

TEST(Guarantee, every_mode_says_what_it_promises) {
  ClusterConf conf = three_nodes(1s);
  EXPECT_EQ(mode_of(conf), "majority");
  EXPECT_NE(guarantee_of(conf).find("lease"), std::string::npos);
  conf.nodes[2].witness = true;
  EXPECT_EQ(mode_of(conf), "witness");
  conf.nodes.pop_back();
  conf.mode = QuorumMode::ping;
  EXPECT_NE(guarantee_of(conf).find("ping target"), std::string::npos);
  conf.mode = QuorumMode::none;
  EXPECT_NE(guarantee_of(conf).find("both become active"), std::string::npos);
}

}  // namespace
}  // namespace systole::config
