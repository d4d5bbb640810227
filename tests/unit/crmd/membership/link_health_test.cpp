// SPDX-License-Identifier: GPL-2.0-or-later
// Tests what is reported about a link, and when it may carry messages again.
#include "crmd/membership/link_health.hpp"

#include <gtest/gtest.h>

#include "tests/golden/facts.hpp"
#include "tests/unit/crmd/membership/cluster.hpp"

namespace systole::membership {
namespace {

using tests::has_facts;

constexpr Duration keepalive = 200ms, deadtime = 1s;

struct OneLink : testing::Test {
  void hear_for(Duration how_long, Duration every = keepalive) {
    for (const Time end = now + how_long; now < end; now += every) link.heard(now);
  }
  LinkView view() const { return link.view(now, Time{}, {}); }

  Time now{1h};
  LinkHealth link{keepalive, deadtime};
};

TEST_F(OneLink, silence_makes_the_link_late_and_then_dead) {
  hear_for(2s);  // the last packet arrived one keepalive ago
  EXPECT_EQ(view().state, LinkState::up);
  EXPECT_EQ(view().lasts, 2s);
  now += 400ms;
  EXPECT_EQ(view().state, LinkState::late);
  EXPECT_EQ(view().lasts, 100ms);
  now += 500ms;
  EXPECT_EQ(view().state, LinkState::dead);
  EXPECT_EQ(view().lasts, 100ms);
  EXPECT_TRUE(has_facts(view().problem, {"1.1 s"}));
}

TEST_F(OneLink, the_first_packet_is_not_a_flap) {
  EXPECT_FALSE(view().ever_heard);
  link.heard(now);
  EXPECT_TRUE(link.carries(now));
  EXPECT_EQ(link.flaps(), 0U);
}

TEST_F(OneLink, probation_doubles_with_each_flap_up_to_a_limit) {
  hear_for(2s);
  Duration expected = 2 * keepalive;
  for (int flap = 0; flap < 9; ++flap) {
    now += 2s;
    link.heard(now);
    EXPECT_EQ(link.state(now), LinkState::up);
    EXPECT_EQ(link.probation(now), expected) << flap;
    EXPECT_FALSE(link.carries(now));
    hear_for(expected);
    EXPECT_TRUE(link.carries(now));
    expected = std::min<Duration>(2 * expected, 64 * keepalive);
  }
  EXPECT_EQ(link.flaps(), 9U);
}

TEST_F(OneLink, lateness_restarts_probation_only_during_probation) {
  hear_for(2s);
  now += 2s;
  hear_for(200ms);
  now += 500ms;
  link.heard(now);
  EXPECT_EQ(link.probation(now), 2 * keepalive);
  hear_for(600ms);
  EXPECT_TRUE(link.carries(now));
  now += 500ms;
  link.heard(now);
  EXPECT_TRUE(link.carries(now));
  EXPECT_EQ(link.flaps(), 1U);
}

TEST_F(OneLink, a_long_stable_period_resets_the_probation_time) {
  for (int flap = 0; flap < 4; ++flap) {
    hear_for(2s);
    now += 2s;
  }
  hear_for(5min);
  now += 2s;
  link.heard(now);
  EXPECT_EQ(link.probation(now), 2 * keepalive);
}

TEST_F(OneLink, a_peers_reboot_is_not_a_flap) {
  hear_for(2s);
  now += 30s;
  link.session_begins(now, false);
  link.heard(now);
  EXPECT_EQ(link.flaps(), 0U);
  EXPECT_TRUE(link.carries(now));
}

TEST_F(OneLink, keeps_recent_round_trips_and_reports_a_slow_link) {
  for (int i = 0; i < 100; ++i) link.round_trip(1s);
  hear_for(2s);
  EXPECT_TRUE(has_facts(view().problem, {"1000 ms", "200 ms"}));
  for (int i = 1; i <= 100; ++i) link.round_trip(i * 1ms);
  ASSERT_TRUE(view().round_trip);
  EXPECT_EQ(view().round_trip->least, 1ms);
  EXPECT_EQ(view().round_trip->most, 100ms);
  EXPECT_EQ(view().round_trip->average, 50500us);
  EXPECT_EQ(view().problem, "");
}

TEST_F(OneLink, packets_of_an_outage_do_not_count_as_lost_afterwards) {
  const auto problem = [&] { return link.view(now, Time{}, {.lost = 10, .expected = 100}).problem; };
  hear_for(2s);
  EXPECT_TRUE(has_facts(problem(), {"10 %"}));
  now += 2s;
  hear_for(90 * keepalive);
  EXPECT_EQ(problem(), "") << "the outage is among the last 100 packets";
  hear_for(20 * keepalive);
  EXPECT_TRUE(has_facts(problem(), {"10 %"}));
}

TEST(Arrivals, packets_seen_only_on_another_link_count_as_lost) {
  Arrivals arrivals;
  for (std::uint64_t seq = 1000; seq < 1200; ++seq) {
    arrivals.came(seq, 0, false);
    if (seq % 4 != 0) arrivals.came(seq, 1, false);
  }
  EXPECT_EQ(arrivals.loss(0).lost, 0U);
  EXPECT_EQ(arrivals.loss(0).expected, Arrivals::window);
  EXPECT_EQ(arrivals.loss(1).lost, 25U);
}

TEST(Arrivals, a_number_that_no_link_brought_is_lost_on_all) {
  Arrivals arrivals;
  for (std::uint64_t seq = 1; seq <= 200; seq += 2) arrivals.came(seq, 0, false);
  EXPECT_EQ(arrivals.loss(0).lost, 50U);
}

TEST(Arrivals, packets_with_fragments_do_not_count_as_lost) {
  Arrivals arrivals;
  for (std::uint64_t seq = 1; seq <= 300; ++seq) {
    arrivals.came(seq, 0, seq % 3 != 0);
    if (seq % 3 == 0) arrivals.came(seq, 1, false);
  }
  EXPECT_EQ(arrivals.loss(1).lost, 0U);
  EXPECT_GT(arrivals.loss(1).expected, 90U);
}

TEST(Arrivals, a_copy_still_in_flight_is_not_yet_lost) {
  Arrivals arrivals;
  for (std::uint64_t seq = 1; seq <= 50; ++seq) {
    arrivals.came(seq, 0, false);
    if (seq <= 47) arrivals.came(seq, 1, false);
  }
  EXPECT_EQ(arrivals.loss(1).lost, 0U);
}

TEST(Arrivals, before_the_first_number_nothing_was_expected) {
  Arrivals arrivals;
  EXPECT_EQ(arrivals.loss(0).expected, 0U);
  arrivals.came(5'000'000'000, 0, false);
  arrivals.came(5'000'000'010, 0, false);
  EXPECT_EQ(arrivals.loss(0).expected, 7U);
}

// ---- in a cluster

TEST(LinkHealth, a_cluster_measures_loss_and_round_trip_per_link) {
  Cluster cluster(2, Mode::majority, keepalive, deadtime, 2);
  cluster.start_all();
  cluster.lose = [](const Transmit& transmit) { return transmit.link == 1 && transmit.packet.seq % 5 == 0; };
  cluster.run(40s);
  const PeerView peer = cluster.node(1).peers(cluster.now).at(0);
  EXPECT_EQ(peer.links.at(0).lost, 0U);
  EXPECT_EQ(peer.links.at(1).expected, Arrivals::window);
  EXPECT_EQ(peer.links.at(1).lost, 20U);
  EXPECT_TRUE(has_facts(peer.links.at(1).problem, {"20 %"}));
  ASSERT_TRUE(peer.links.at(0).round_trip);
  EXPECT_EQ(peer.links.at(0).round_trip->average, 2 * Cluster::flight);
}

TEST(LinkHealth, a_link_on_probation_carries_heartbeats_but_no_messages) {
  Cluster cluster(2, Mode::majority, keepalive, deadtime, 2);
  cluster.start_all();
  cluster.run(3s);
  for (int flap = 0; flap < 3; ++flap) {
    cluster.cut_links = {1};
    cluster.run(2s);
    cluster.cut_links = {};
    cluster.run(500ms);
  }
  EXPECT_TRUE(has_facts(cluster.notes(1), {"link 1 to n2", "3 flaps"}));
  cluster.on_wire.clear();
  cluster.node(1).send(NodeId{2}, "a message");
  cluster.run(500ms);
  EXPECT_EQ(cluster.delivered(2), std::vector<std::string>{"a message"});
  bool heartbeat = false;
  for (const Transmit& transmit : cluster.on_wire)
    if (transmit.to == NodeId{2} && transmit.link == 1) {
      EXPECT_TRUE(transmit.packet.fragments.empty());
      heartbeat = true;
    }
  EXPECT_TRUE(heartbeat);
}

TEST(LinkHealth, the_last_link_carries_messages_even_on_probation) {
  Cluster cluster(2, Mode::majority, keepalive, deadtime, 2);
  cluster.start_all();
  cluster.run(3s);
  cluster.cut_links = {1};
  cluster.run(2s);
  cluster.cut_links = {0};
  cluster.run(900ms);
  cluster.node(1).send(NodeId{2}, "by the new cable");
  cluster.run(400ms);
  EXPECT_EQ(cluster.node(1).up().size(), 2U);
  EXPECT_EQ(cluster.delivered(2), std::vector<std::string>{"by the new cable"});
}

}  // namespace
}  // namespace systole::membership
