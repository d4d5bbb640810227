// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/policy/apply_estimate.hpp"

#include <gtest/gtest.h>

namespace systole::mysql {
namespace {

/// An applier that is sampled ten times a second.
class Applier : public testing::Test {
 protected:
  /// Returns the estimate in seconds.
  double sample(std::uint64_t transaction_bytes) {
    now += 100ms;
    const Backlog backlog{{"log.1", applied}, received - applied, (received - applied) / transaction_bytes};
    return std::chrono::duration<double>(estimate.step(now, backlog)).count();
  }

  ApplyEstimate estimate;
  Time now{1h};
  std::uint64_t received = 0, applied = 0;
};

TEST_F(Applier, learns_its_speed_while_it_falls_behind) {
  double seconds = 0;
  for (int i = 0; i < 100; ++i) {
    received += 40'000;
    applied += 10'000;
    seconds = sample(1000);
  }
  EXPECT_NEAR(seconds, 30, 15);
}

TEST_F(Applier, does_not_take_idleness_for_slowness) {
  for (int i = 0; i < 1000; ++i) {
    applied = received;
    received += 1000;
    EXPECT_LT(sample(1000), 0.1);
  }
  received += 2'000'000;
  EXPECT_LT(sample(1000), 2);
}

TEST_F(Applier, predicts_a_large_transaction_from_the_last_one) {
  constexpr std::uint64_t size = 400'000'000;
  received += size;
  for (int i = 0; i < 100; ++i) sample(size);
  applied = received;
  EXPECT_EQ(sample(size), 0);
  received += 2 * size;
  EXPECT_NEAR(sample(size), 20, 2);
}

TEST_F(Applier, an_overdue_transaction_raises_the_estimate_and_teaches_nothing) {
  received += 1000;
  for (int i = 0; i < 1000; ++i) sample(1000);
  EXPECT_NEAR(sample(1000), 50, 1);
  applied = received;
  received += 2'000'000;
  EXPECT_LT(sample(1000), 2);
}

TEST_F(Applier, slowed_writers_keep_a_weak_replica_within_the_limit) {
  constexpr double writers = 16, commit_s = 0.005;  // 3,200 transactions a second; the replica applies 200
  double delay_s = 0;
  for (int i = 0; i < 3000; ++i) {
    received += static_cast<std::uint64_t>(writers / (commit_s + delay_s) / 10) * 1000;
    applied = std::min(received, applied + 20'000);
    const auto time = std::chrono::duration_cast<Duration>(std::chrono::duration<double>(sample(1000)));
    delay_s = std::chrono::duration<double>(acknowledgement_delay(time, 30s, 250ms)).count();
  }
  EXPECT_LT(static_cast<double>(received - applied) / 200'000, 30);
  EXPECT_NEAR(writers / (commit_s + delay_s), 200, 40);
  EXPECT_EQ(acknowledgement_delay(1h, 0s, 250ms), 0s);
}

}  // namespace
}  // namespace systole::mysql
