// SPDX-License-Identifier: GPL-2.0-or-later
// Tests that replayed packets never reach the core, and that genuine ones always do.
#include "crmd/io/seal.hpp"

#include <gtest/gtest.h>

namespace systole::io {
namespace {

struct ReplaysTest : testing::Test {
  Replays replays;
  Time now = Time{} + 100s;

  bool admits(std::uint64_t boot, std::uint64_t seq, bool of_session = true, std::size_t link = 0,
              NodeId from = NodeId{2}) {
    wire::Packet packet;
    packet.from = from;
    packet.boot = boot;
    packet.seq = seq;
    return replays.admits(now, link, packet, of_session);
  }
  /// Sends packets of unknown daemons without a session, and returns how many of them are let through.
  int strays(int count) {
    int through = 0;
    for (int i = 0; i < count; ++i) through += admits(++boot_of_stray, 1, false) ? 1 : 0;
    return through;
  }
  std::uint64_t boot_of_stray = 1'000;
};

TEST_F(ReplaysTest, a_packet_is_let_through_once) {
  EXPECT_TRUE(admits(7, 10));
  EXPECT_FALSE(admits(7, 10));
  EXPECT_TRUE(admits(7, 11));
  EXPECT_FALSE(admits(7, 10));
}

TEST_F(ReplaysTest, a_reordered_packet_passes_unless_it_is_too_old) {
  EXPECT_TRUE(admits(7, 2'000));
  EXPECT_TRUE(admits(7, 1'998));
  EXPECT_FALSE(admits(7, 1'998));
  EXPECT_FALSE(admits(7, 5));
}

TEST_F(ReplaysTest, links_and_nodes_are_tracked_separately) {
  EXPECT_TRUE(admits(7, 10, true, 0));
  EXPECT_TRUE(admits(7, 10, true, 3));
  EXPECT_TRUE(admits(7, 10, true, 1));
  EXPECT_TRUE(admits(7, 10, true, 0, NodeId{3}));
  EXPECT_FALSE(admits(7, 10, true, 3));
}

TEST_F(ReplaysTest, a_restart_is_accepted_and_old_packets_stay_refused) {
  EXPECT_TRUE(admits(7, 5'000));
  EXPECT_TRUE(admits(8, 1, false));
  EXPECT_TRUE(admits(8, 2));
  EXPECT_FALSE(admits(7, 5'000));
  EXPECT_FALSE(admits(7, 4));
}

TEST_F(ReplaysTest, packets_outside_a_session_are_rate_limited) {
  EXPECT_EQ(strays(100'000), 512);
  now += 100ms;
  EXPECT_EQ(strays(100'000), 100);
  now += 1h;
  EXPECT_EQ(strays(100'000), 512);
}

TEST_F(ReplaysTest, a_flood_of_stray_packets_does_not_block_the_session) {
  EXPECT_TRUE(admits(7, 1));
  for (std::uint64_t seq = 2; seq < 50; ++seq) {
    strays(1'000);
    EXPECT_TRUE(admits(7, seq)) << seq;
  }
}

TEST_F(ReplaysTest, the_number_of_tracked_nodes_is_bounded) {
  int through = 0;
  for (std::uint32_t node = 1; node < 10'000; ++node) through += admits(7, 1, true, 0, NodeId{node}) ? 1 : 0;
  EXPECT_LT(through, 1'000);
}

}  // namespace
}  // namespace systole::io
