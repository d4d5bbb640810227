// SPDX-License-Identifier: GPL-2.0-or-later
// Tests nodes whose disk was replaced. Such a node keeps its name, but not its data, so what the record says about the
// old database does not apply to the new one.
#include <gtest/gtest.h>

#include "agents/mysql/protocol/sync_coordinator.hpp"

namespace systole::mysql {
namespace {

constexpr const char* both = "e=3 q=1 p=n2 s=n1 i=aa j=bb";

/// Returns the situation of n1 in a cluster in which all evidence is available.
PromotionFacts promotion_facts(const char* record, const char* identity) {
  return {.self = "n1",
          .identity = identity,
          .shared = parse_record(record),
          .own = parse_record(record).value_or(Record{}),
          .majority = true,
          .other = {.member = true, .agrees = true, .seen = true},
          .wanted = 2};
}

TEST(Identity, a_record_with_identities_is_read_and_written) {
  const auto record = parse_record(both);
  ASSERT_TRUE(record);
  EXPECT_EQ(record->primary_id, "aa");
  EXPECT_EQ(record->in_sync_id, "bb");
  EXPECT_EQ(to_string(*record), both);
  EXPECT_FALSE(parse_record("e=3 q=1 p=n2 i=aa j=bb"));
  EXPECT_FALSE(parse_record("e=3 q=1 p=n2 s=n1 k=cc"));
}

TEST(Identity, a_replaced_database_is_never_promoted) {
  for (const char* const record : {both, "e=3 q=1 p=n1 s=n2 i=bb j=aa", "e=3 q=1 p=n1 s=- i=bb"}) {
    EXPECT_TRUE(may_promote(promotion_facts(record, "bb")).granted()) << record;
    EXPECT_TRUE(is_eligible(promotion_facts(record, "bb"))) << record;
    const Permission refused = may_promote(promotion_facts(record, "cc"));
    EXPECT_FALSE(refused.granted()) << record;
    EXPECT_NE(refused.why.find("another database"), std::string::npos) << refused.why;
    EXPECT_FALSE(is_eligible(promotion_facts(record, "cc"))) << record;
    EXPECT_FALSE(may_promote(promotion_facts(record, "-")).granted()) << "it has no database";
  }
}

TEST(Identity, a_new_disk_does_not_found_the_cluster_again) {
  PromotionFacts facts = promotion_facts("e=3 q=1 p=n1 s=- i=bb", "cc");
  facts.own = {};
  facts.present = facts.wanted;
  EXPECT_FALSE(may_promote(facts).granted());
  facts.identity = "bb";
  EXPECT_EQ(may_promote(facts).by, Evidence::founding);
}

TEST(Identity, a_promotion_records_the_database_that_was_promoted) {
  EXPECT_EQ(to_string(may_promote(promotion_facts(both, "bb")).next), "e=4 q=0 p=n1 s=- i=bb");
  EXPECT_EQ(to_string(may_promote(promotion_facts("e=3 q=1 p=n1 s=n2 i=bb j=aa", "bb")).next),
            "e=4 q=0 p=n1 s=n2 i=bb j=aa");
}

/// A helper, its server, and a cluster that answers at once.
class Helper : public ::testing::Test {
 protected:
  Helper() { cluster_.members = cluster_.seen = {"n1", "n2"}; }
  void begin(const char* record, const char* identity) {
    cluster_.own = parse_record(record).value();
    cluster_.shared = cluster_.own;
    coordinator_.emplace(SyncRules{.self = "n1", .identity = identity, .instances = 2}, cluster_.own, now_);
  }
  /// Returns the first record that the helper writes; nullopt: it writes none.
  std::optional<Record> written() {
    for (int i = 0; i < 50; ++i, now_ += 100ms) {
      std::vector<SyncEffect> effects = coordinator_->step(now_, server_);
      for (std::size_t at = 0; at < effects.size(); ++at) {
        if (const auto* const write = std::get_if<WriteRecord>(&effects[at])) return write->wanted;
        if (!std::holds_alternative<ReadCluster>(effects[at])) continue;
        for (SyncEffect& more : coordinator_->step(now_, cluster_)) effects.push_back(std::move(more));
      }
    }
    return std::nullopt;
  }

  Time now_{1h};
  ServerView server_{.alive = true, .answers = true, .streams = true};
  ClusterView cluster_;
  std::optional<SyncCoordinator> coordinator_;
};

TEST_F(Helper, a_replaced_replica_leaves_sync_while_its_primary_runs) {
  begin(both, "cc");
  EXPECT_EQ(written(), std::nullopt) << "no primary waits for it";
  cluster_.reports["n2"] = {.kind = Report::Kind::primary, .epoch = 3, .sequence = 1, .identity = "aa"};
  EXPECT_EQ(to_string(written().value_or(Record{})), "e=3 q=2 p=n2 s=- i=aa");
}

}  // namespace
}  // namespace systole::mysql
