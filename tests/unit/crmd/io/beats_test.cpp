// SPDX-License-Identifier: GPL-2.0-or-later
// Tests the heartbeats that are repeated while the core is late: when they are sent, what they promise, and when they
// end.
#include "crmd/io/beats.hpp"

#include <gtest/gtest.h>

namespace systole::io {
namespace {

constexpr NodeId peer{2};

struct BeatsTest : testing::Test {
  /// The default times: the core is late after 300 ms (1.5 keepalives), a peer is lost after 1 s, and heartbeats end
  /// 500 ms after the core's last sign of life.
  Beats beats{BeatTimes{}};
  Time now = Time{} + 100s;
  std::uint64_t core_seq = 0;

  wire::Packet said(std::uint64_t session = 7, std::uint64_t to_session = 8) {
    wire::Packet packet;
    packet.from = NodeId{1};
    packet.session = session;
    packet.to_session = to_session;
    packet.seq = ++core_seq;
    if (to_session != 0) packet.echo = (now - 10ms).time_since_epoch(), packet.echo_age = 4ms;
    return packet;
  }
  wire::Packet core_says(wire::Packet packet, Time good_until = never) {
    beats.fed(now);
    beats.stamp(now, peer, packet, good_until);
    return packet;
  }
  void peer_says(Duration sent, std::uint64_t session = 8, std::uint64_t to_session = 7) {
    wire::Packet packet;
    packet.from = peer;
    packet.session = session;
    packet.to_session = to_session;
    packet.sent = sent;
    beats.heard(now, packet);
  }
  std::size_t due() { return beats.overdue(now).size(); }
};

TEST_F(BeatsTest, copies_for_other_links_share_sequence_number_and_time) {
  wire::Packet first = said(), copy = first;
  first = core_says(first);
  now += 3ms;
  copy = core_says(copy);
  EXPECT_EQ(first, copy);
  EXPECT_EQ(first.sent, (now - 3ms).time_since_epoch());
  EXPECT_GT(core_says(said()).seq, first.seq);
}

TEST_F(BeatsTest, echoes_the_newest_packet_with_its_age) {
  core_says(said());
  now += 100ms;
  const Duration newest = now.time_since_epoch() - 1ms;
  peer_says(newest);
  wire::Packet late = said();  // without the newest packet, which the core has not seen yet
  now += 30ms;
  late.echo = newest - 50ms;
  const wire::Packet packet = core_says(late);
  EXPECT_EQ(packet.echo, newest);
  EXPECT_EQ(packet.echo_age, 30ms);
}

TEST_F(BeatsTest, sends_the_heartbeat_when_the_core_is_late) {
  core_says(said());
  EXPECT_EQ(beats.next_deadline(now), now + 300ms);
  now += 299ms;
  EXPECT_EQ(due(), 0u);
  now += 1ms;
  const auto out = beats.overdue(now);
  ASSERT_EQ(out.size(), 1u);
  EXPECT_EQ(out[0].first, peer);
  EXPECT_EQ(out[0].second.session, 7u);
  EXPECT_EQ(out[0].second.sent, now.time_since_epoch());
  EXPECT_EQ(due(), 0u) << "once";
}

TEST_F(BeatsTest, a_repeated_packet_omits_ballot_fragments_and_urgency) {
  wire::Packet packet = said();
  packet.ballot.emplace();
  packet.fragments.push_back({1, true, "x"});
  packet.urgent = true;
  packet.grants = true;
  core_says(packet);
  now += 300ms;
  const auto out = beats.overdue(now);
  ASSERT_EQ(out.size(), 1u);
  EXPECT_FALSE(out[0].second.ballot);
  EXPECT_TRUE(out[0].second.fragments.empty());
  EXPECT_FALSE(out[0].second.urgent);
  EXPECT_TRUE(out[0].second.grants);
}

TEST_F(BeatsTest, a_hung_core_falls_silent) {
  core_says(said());
  std::size_t beaten = 0;
  for (int i = 0; i < 100; ++i, now += 20ms) beaten += due();
  EXPECT_EQ(beaten, 1u) << "at 300 ms, not at 500 ms and later";
  EXPECT_EQ(beats.next_deadline(now), never);
  beats.fed(now);
  peer_says(now.time_since_epoch());
  EXPECT_EQ(due(), 0u) << "the peer has given this node up meanwhile";
}

TEST_F(BeatsTest, nothing_is_due_after_the_whole_machine_stalled) {
  core_says(said());
  now += 600ms;  // nothing ran on this machine, not even the pulse
  EXPECT_EQ(due(), 0u);
  EXPECT_EQ(beats.next_deadline(now), never);
  core_says(said(), now + 200ms);
  now += 310ms;
  EXPECT_EQ(due(), 0u);
  EXPECT_EQ(beats.next_deadline(now), never) << "it must no longer lead";
}

TEST_F(BeatsTest, repeats_a_busy_leaders_heartbeat_only_while_it_may_lead) {
  core_says(said(), now + 310ms);
  now += 310ms;
  EXPECT_EQ(due(), 0u);
  core_says(said(), now + 310ms);
  now += 300ms;
  EXPECT_EQ(due(), 1u);
}

TEST_F(BeatsTest, hellos_and_abandoned_sessions_are_not_repeated) {
  core_says(said(7, 0));
  now += 300ms;
  EXPECT_EQ(due(), 0u);
  core_says(said(7, 8));
  core_says(said(9, 0));
  now += 300ms;
  EXPECT_EQ(due(), 0u);
}

TEST_F(BeatsTest, packets_of_another_session_and_older_ones_are_not_echoed) {
  const Duration first = core_says(said()).echo;
  now += 20ms;
  peer_says(now.time_since_epoch(), 99, 7);
  peer_says(now.time_since_epoch(), 8, 99);
  peer_says(first - 1ms);
  wire::Packet packet = said();
  packet.echo = first;
  EXPECT_EQ(core_says(packet).echo, first);
}

TEST_F(BeatsTest, a_peer_that_returns_after_being_lost_gets_no_echo) {
  core_says(said());
  now += 1s;  // lost_after
  beats.fed(now);
  peer_says(now.time_since_epoch());
  EXPECT_EQ(due(), 0u);
  EXPECT_EQ(beats.next_deadline(now), never);
}

struct PatientBeats : BeatsTest {
  PatientBeats() {
    BeatTimes times;
    times.may_defer = true;
    beats = Beats{times};
    core_says(said());
  }
  wire::Packet heartbeat() {
    wire::Packet packet;
    packet.from = peer;
    packet.session = 8;
    packet.to_session = 7;
    packet.seq = ++seq;
    now += 200ms;
    packet.sent = now.time_since_epoch();
    return packet;
  }
  bool news(const wire::Packet& packet) {
    beats.fed(now);
    beats.heard(now, packet);
    return beats.is_news(now, packet);
  }
  std::uint64_t seq = 0;
};

TEST_F(PatientBeats, a_heartbeat_that_says_nothing_new_is_not_news) {
  EXPECT_TRUE(news(heartbeat())) << "the first one of its session";
  EXPECT_FALSE(news(heartbeat()));
  EXPECT_FALSE(news(heartbeat()));
}

TEST_F(PatientBeats, any_change_except_numbers_and_times_is_news) {
  news(heartbeat());
  wire::Packet packet = heartbeat();
  packet.term.number = 5;
  EXPECT_TRUE(news(packet));
  packet.seq = ++seq, packet.role = wire::Role::leader;
  EXPECT_TRUE(news(packet));
  packet.seq = ++seq, packet.grants = true;
  EXPECT_TRUE(news(packet));
  packet.seq = ++seq, packet.ack.all = 3;
  EXPECT_TRUE(news(packet));
  packet.seq = ++seq;
  EXPECT_FALSE(news(packet));
  for (int n = 0; n < 2; ++n) {
    packet.urgent = true;
    EXPECT_TRUE(news(packet)) << "each time";
    packet.urgent = false;
    packet.ballot = wire::Ballot{};
    EXPECT_TRUE(news(packet)) << "each time";
    packet.ballot.reset();
    packet.fragments = {wire::Fragment{}};
    EXPECT_TRUE(news(packet)) << "each time";
    packet.fragments.clear();
  }
}

TEST_F(PatientBeats, a_leaders_heartbeat_is_news_but_its_copy_is_not) {
  wire::Packet packet = heartbeat();
  packet.role = wire::Role::leader;
  EXPECT_TRUE(news(packet)) << "the first one of its session";
  packet = heartbeat();
  packet.role = wire::Role::leader;
  EXPECT_TRUE(news(packet));
  EXPECT_FALSE(news(packet));
}

TEST_F(PatientBeats, the_answer_to_an_urgent_packet_is_news) {
  news(heartbeat());
  EXPECT_FALSE(news(heartbeat()));
  wire::Packet question = said();
  question.urgent = true;
  core_says(question);
  EXPECT_TRUE(news(heartbeat()));
  EXPECT_FALSE(news(heartbeat()));
}

TEST_F(PatientBeats, other_sessions_and_packets_after_long_silence_are_news) {
  news(heartbeat());
  wire::Packet hello = heartbeat();
  hello.to_session = 0;
  EXPECT_TRUE(news(hello));
  EXPECT_TRUE(news(hello));
  EXPECT_FALSE(news(heartbeat()));
  now += 1s;
  EXPECT_TRUE(news(heartbeat()));
}

TEST_F(PatientBeats, every_packet_is_news_to_a_late_core) {
  EXPECT_TRUE(news(heartbeat()));
  const wire::Packet first = heartbeat(), second = heartbeat();
  beats.fed(now - 299ms);
  EXPECT_FALSE(beats.is_news(now, first));
  beats.fed(now - 300ms);
  EXPECT_TRUE(beats.is_news(now, second));
}

TEST_F(BeatsTest, without_timeout_everything_is_news) {
  core_says(said());
  wire::Packet packet;
  packet.from = peer;
  packet.session = 8;
  packet.to_session = 7;
  EXPECT_TRUE(beats.is_news(now, packet));
  EXPECT_TRUE(beats.is_news(now, packet));
}

}  // namespace
}  // namespace systole::io
