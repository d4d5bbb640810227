// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/policy/client_limit.hpp"

#include <gtest/gtest.h>

namespace systole::mysql {
namespace {

class Limit : public testing::Test {
 protected:
  /// As in the helper, the limit's own refusals show in the next sample.
  void run(Duration span, unsigned open, bool is_awaited = true) {
    for (const Time end = now_ + span; now_ < end; now_ += 1s)
      limit_.step(now_, {is_awaited, limit_.is_reached(), open, 100});
  }
  ClientLimit limit_;
  Time now_ = Time{} + 1h;
};

TEST_F(Limit, begins_only_when_a_full_server_is_awaited) {
  run(5s, 99);
  run(5s, 100, false);
  EXPECT_EQ(limit_.share(), std::nullopt);
  run(1s, 100);
  EXPECT_EQ(limit_.share(), 90U);
}

TEST_F(Limit, begins_if_clients_were_refused_between_two_samples) {
  limit_.step(now_, {.is_awaited = true, .has_refused = true, .open = 95, .connections_max = 100});
  EXPECT_EQ(limit_.share(), 90U);
}

TEST_F(Limit, lasts_until_the_replica_is_in_sync) {
  run(1s, 100);
  run(1h, 90);
  EXPECT_TRUE(limit_.is_reached());
  EXPECT_FALSE(limit_.needs_room());
  run(1s, 90, false);
  EXPECT_EQ(limit_.share(), std::nullopt);
  EXPECT_FALSE(limit_.is_reached());
}

TEST_F(Limit, ends_a_minute_after_the_pool_has_left) {
  run(5s, 100);
  run(1s, 5);
  EXPECT_FALSE(limit_.is_reached());
  run(55s, 5);
  EXPECT_EQ(limit_.share(), 90U);
  run(5s, 5);
  EXPECT_EQ(limit_.share(), std::nullopt);
}

TEST_F(Limit, spares_sessions_that_return_at_once) {
  for (int round = 0; round < 2; ++round) {
    run(1s, 100);
    EXPECT_TRUE(limit_.needs_room());
    limit_.note_ended(10);
  }
  run(50s, 100);
  EXPECT_FALSE(limit_.needs_room());
  run(10s, 100);
  EXPECT_TRUE(limit_.needs_room());
}

}  // namespace
}  // namespace systole::mysql
