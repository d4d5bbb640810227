// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/protocol/high_water.hpp"

#include <gtest/gtest.h>

#include "agents/mysql/policy/overview.hpp"

namespace systole::mysql {
namespace {

class HighWater : public testing::Test {
 protected:
  /// Takes a sample each second, and returns the last mark.
  std::string sample(const std::string& node, int seconds = 3) {
    for (; seconds > 0; --seconds) mark_ = maker_.step(now_ += 1s, seen_, record_, node).value_or(mark_);
    return mark_;
  }
  bool is_below(const std::string& node, const char* position, const Record& record) const {
    return is_below_mark(mark_, record, node, parse_history(position).value());
  }

  Record record_ = parse_record("e=3 q=1 p=n1 s=n2 i=a j=b").value();
  ServerView seen_{.answers = true, .writable = true, .logged = parse_history("0-7-10").value()};
  MarkMaker maker_;
  std::string mark_;
  Time now_{};
};

TEST_F(HighWater, a_primarys_mark_ends_with_its_role_or_history) {
  sample("n1");
  EXPECT_TRUE(is_below("n1", "0-7-9", record_));
  EXPECT_TRUE(is_below("n1", "0-7-9", with_in_sync(record_, "")));
  EXPECT_FALSE(is_below("n1", "0-7-10", record_));
  EXPECT_FALSE(is_below("n1", "0-7-9", with_rewind(record_)));
  EXPECT_TRUE(is_below("n1", "0-7-9", after_promotion_of("n1", record_, "a")));
  const Record replaced = after_promotion_of("n2", record_, "b");
  EXPECT_FALSE(is_below("n1", "0-7-9", replaced));
  EXPECT_FALSE(is_below("n1", "0-7-9", after_promotion_of("n1", replaced, "a")));
}

TEST_F(HighWater, a_replicas_mark_has_only_what_it_applied_in_sync) {
  seen_.writable = false;
  seen_.replicated = parse_gtids("0-7-9").value();
  seen_.received = parse_history("0-7-50").value();
  sample("n2");
  EXPECT_TRUE(is_below("n2", "0-7-8", record_));
  EXPECT_FALSE(is_below("n2", "0-7-9", record_));
  EXPECT_FALSE(is_below("n2", "0-7-8", with_in_sync(with_in_sync(record_, ""), "n2", "b")));
  const Record resumed = after_promotion_of("n1", record_, "a");
  EXPECT_TRUE(is_below("n2", "0-7-8", resumed));
  EXPECT_TRUE(is_below("n2", "0-7-8", after_promotion_of("n1", resumed, "a")));
  EXPECT_FALSE(is_below("n2", "0-7-9", resumed));
  EXPECT_FALSE(is_below("n2", "0-7-8", with_in_sync(with_in_sync(resumed, ""), "n2", "b")));
}

TEST_F(HighWater, no_position_reaches_a_garbled_mark) {
  const std::string valid = sample("n1");
  for (const std::string& each : {valid + "?", valid.substr(0, 9), valid.substr(1)}) {
    mark_ = each;
    EXPECT_TRUE(is_below("n1", "0-7-99", record_)) << each;
    EXPECT_TRUE(is_below("n2", "0-7-99", record_)) << each;
    EXPECT_FALSE(is_below("n2", "0-7-99", with_in_sync(record_, ""))) << each;
  }
  for (const char* const each : {"", "e=1 i=a r=0 at ", "e=1 i=a r=0 at"}) EXPECT_FALSE(is_garbled(each)) << each;
}

TEST_F(HighWater, a_commit_that_waits_for_the_disk_is_not_marked) {
  seen_.longest_statement = 1h;
  EXPECT_EQ(sample("n1", 10), "");
  seen_.logged = parse_history("0-7-11").value();
  EXPECT_TRUE(sample("n1", 10).ends_with(" 0-7-10"));
  seen_.longest_statement = 0s;
  EXPECT_TRUE(sample("n1", 1).ends_with(" 0-7-11"));
}

TEST_F(HighWater, a_position_from_before_a_rewind_is_not_marked) {
  EXPECT_EQ(sample("n1", 2), "");
  seen_.logged = parse_history("0-7-1").value();
  EXPECT_EQ(sample("n1", 1), "");
  EXPECT_TRUE(sample("n1").ends_with(" 0-7-1"));
}

TEST_F(HighWater, force_is_the_way_out_if_both_were_restored) {
  const Report running{.kind = Report::Kind::replica, .epoch = 3, .sequence = 1};
  Overview view{.resource = "db",
                .self = "n1",
                .record = record_,
                .shared = record_,
                .own = record_,
                .reports = {{"n1", running}, {"n2", running}}};
  view.reports["n1"].is_below_mark = true;
  EXPECT_FALSE(meaning_of_force(view)) << "n2 takes over";
  view.reports["n2"].is_below_mark = true;
  EXPECT_NE(meaning_of_force(view).value().find("snapshot"), std::string::npos);
  EXPECT_TRUE(obstacle_by_mark(facts_of(view))->advice.starts_with("put the newer data back"));
}

}  // namespace
}  // namespace systole::mysql
