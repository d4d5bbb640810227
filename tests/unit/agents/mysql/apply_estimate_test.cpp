// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/failover/apply_estimate.hpp"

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

}  // namespace
}  // namespace systole::mysql
