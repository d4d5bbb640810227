// SPDX-License-Identifier: GPL-2.0-or-later
// How often a replica is copied automatically, and which replaced databases are kept.
#include "agents/mysql/policy/copy_limits.hpp"

#include <gtest/gtest.h>

namespace systole::mysql {
namespace {

TEST(CopyLimits, pauses_double_up_to_an_hour) {
  CopyFacts facts;
  std::vector<std::int64_t> pauses;
  for (int copy = 0; copy < 11; ++copy) {
    const std::int64_t begin_s = facts.now_s;
    while (!why_copy_waits(facts).empty()) facts.now_s += 60;
    pauses.push_back((facts.now_s - begin_s) / 60);
    facts.series = after_copy(facts.series, facts.now_s, 1);
  }
  EXPECT_EQ(pauses, (std::vector<std::int64_t>{0, 0, 0, 1, 2, 4, 8, 16, 32, 60, 60}));
  EXPECT_EQ(after_copy(facts.series, facts.now_s + 86400, 1).count, 1U);
  facts.asked = true;
  EXPECT_EQ(why_copy_waits(facts), "");
}

TEST(CopyLimits, only_a_copy_of_the_present_primary_is_disposable) {
  const CopyFacts again{.series = {.count = 1, .epoch = 7}, .epoch = 7, .set_aside = 3};
  EXPECT_TRUE(is_disposable(again));
  EXPECT_EQ(why_copy_waits(again), "");
  EXPECT_NE(why_copy_waits({.series = again.series, .epoch = 7, .set_aside = 4}), "");
  const CopyFacts after_failover{.series = again.series, .epoch = 8, .set_aside = 3};
  EXPECT_FALSE(is_disposable(after_failover));
  EXPECT_NE(why_copy_waits(after_failover), "");
  EXPECT_FALSE(is_disposable({.series = again.series, .epoch = 7, .set_aside = 0}));
  EXPECT_FALSE(is_disposable({.series = again.series, .epoch = 7, .set_aside = 1, .asked = true}));
  EXPECT_FALSE(is_disposable({.series = again.series, .now_s = 86400, .epoch = 7, .set_aside = 1})) << "another cause";
  EXPECT_FALSE(is_disposable({.set_aside = 1})) << "without a record";
}

}  // namespace
}  // namespace systole::mysql
