// SPDX-License-Identifier: GPL-2.0-or-later
// Tests which databases may be promoted, and when a primary may continue without its replica.
#include "agents/mysql/protocol/promotion_rules.hpp"

#include <gtest/gtest.h>

#include "agents/mysql/policy/judge.hpp"
#include "tests/golden/facts.hpp"

namespace systole::mysql {
namespace {

using tests::has_facts;

/// Returns the situation of n1, where the cluster and this node have the same record.
PromotionFacts promotion_facts(const char* record) {
  PromotionFacts made{.self = "n1", .shared = parse_record(record), .own = parse_record(record).value_or(Record{})};
  made.wanted = 2;
  made.present = 1;
  return made;
}

constexpr OtherNode member{.member = true, .agrees = true, .seen = true}, silent{.seen = true}, never_seen{};

TEST(Promotion, a_primary_without_a_replica_resumes_by_itself) {
  const Permission permission = may_promote(promotion_facts("e=3 q=1 p=n1 s=-"));
  EXPECT_EQ(permission.by, Evidence::no_other_node);
  EXPECT_EQ(to_string(permission.next), "e=4 q=0 p=n1 s=-");
}

TEST(Promotion, a_primary_keeps_its_in_sync_replica_when_it_resumes) {
  PromotionFacts now = promotion_facts("e=3 q=1 p=n1 s=n2");
  now.other = member;
  const Permission permission = may_promote(now);
  EXPECT_EQ(permission.by, Evidence::member);
  EXPECT_EQ(to_string(permission.next), "e=4 q=0 p=n1 s=n2");
}

TEST(Promotion, a_primary_that_lost_its_record_drops_its_replica) {
  PromotionFacts now = promotion_facts("e=3 q=1 p=n1 s=n2");
  now.own = {};
  now.other = member;
  EXPECT_EQ(to_string(may_promote(now).next), "e=4 q=1 p=n1 s=-");
}

TEST(Promotion, a_resuming_primary_drops_its_absent_replica_from_the_record) {
  PromotionFacts now = promotion_facts("e=3 q=1 p=n1 s=n2");
  now.other = silent;
  now.majority = true;
  EXPECT_EQ(may_promote(now).by, Evidence::majority);
  EXPECT_EQ(to_string(may_promote(now).next), "e=4 q=1 p=n1 s=-") << "n2 may have begun with e=4 q=0, too";
}

TEST(Promotion, a_primary_returning_alone_waits_for_its_in_sync_replica) {
  PromotionFacts now = promotion_facts("e=3 q=1 p=n1 s=n2");
  now.other = never_seen;
  for (const Durability each : {Durability::lossless, Durability::crash_safe}) {
    now.durability = each;
    const Permission permission = may_promote(now);
    EXPECT_FALSE(permission.granted());
    EXPECT_TRUE(has_facts(permission.why, {"n2", "heard"}));
  }
}

TEST(Promotion, a_node_started_alone_has_no_score_without_evidence) {
  for (const char* const record : {"e=3 q=1 p=n1 s=n2", "e=3 q=1 p=n2 s=n1"}) {
    PromotionFacts now = promotion_facts(record);
    now.other = never_seen;
    EXPECT_EQ(promotion_score(now), std::nullopt) << record;
    now.majority = true;
    EXPECT_NE(promotion_score(now), std::nullopt) << record;
    now.majority = false;
    now.operator_confirmed = true;
    EXPECT_NE(promotion_score(now), std::nullopt) << record;
    now.operator_confirmed = false;
    now.other.member = true;  // it can still report what it knows
    EXPECT_NE(promotion_score(now), std::nullopt) << record;
    now.other = silent;  // a takeover must not wait for a score
    EXPECT_NE(promotion_score(now), std::nullopt) << record;
  }
}

TEST(Promotion, an_operators_override_drops_the_replica_from_the_record) {
  PromotionFacts now = promotion_facts("e=3 q=1 p=n1 s=n2");
  now.operator_confirmed = true;
  EXPECT_EQ(to_string(may_promote(now).next), "e=4 q=1 p=n1 s=-");
}

TEST(Promotion, of_a_third_node_marks_the_holders_writes_as_lost) {
  PromotionFacts now = promotion_facts("e=3 q=1 p=n2 s=n3");
  now.operator_confirmed = true;
  EXPECT_EQ(to_string(may_promote(now).next), "e=4 q=0 p=n1 s=- r=1 f=1");
}

TEST(Promotion, only_crash_safe_accepts_a_former_members_silence_as_evidence) {
  PromotionFacts now = promotion_facts("e=3 q=1 p=n2 s=n1");
  now.other = silent;
  EXPECT_FALSE(may_promote(now).granted());
  now.durability = Durability::crash_safe;
  EXPECT_EQ(may_promote(now).by, Evidence::silence);
  now.other = never_seen;
  EXPECT_FALSE(may_promote(now).granted());
}

TEST(Promotion, the_in_sync_replica_takes_over_on_any_evidence) {
  PromotionFacts now = promotion_facts("e=3 q=1 p=n2 s=n1");
  now.other = member;
  EXPECT_EQ(may_promote(now).by, Evidence::member);
  EXPECT_EQ(to_string(may_promote(now).next), "e=4 q=0 p=n1 s=-");
  now.other = silent;
  now.majority = true;
  EXPECT_EQ(may_promote(now).by, Evidence::majority);
  now.majority = false;
  now.other.fenced = true;
  EXPECT_EQ(may_promote(now).by, Evidence::fenced);
  now.other.fenced = false;
  now.operator_confirmed = true;
  EXPECT_EQ(may_promote(now).by, Evidence::operator_confirmed);
}

TEST(Promotion, a_member_counts_only_after_confirming_the_record) {
  PromotionFacts now = promotion_facts("e=3 q=1 p=n2 s=n1");
  now.durability = Durability::crash_safe;
  now.other = member;
  now.other.agrees = false;
  EXPECT_FALSE(may_promote(now).granted());
  EXPECT_TRUE(has_facts(may_promote(now).why, {"n2", "confirmed"}));
}

TEST(Promotion, never_beside_an_instance_that_is_still_promoted) {
  PromotionFacts now = promotion_facts("e=3 q=1 p=n2 s=n1");
  now.other = {.member = true, .promoted = true, .agrees = true, .fenced = false, .seen = true};
  now.majority = true;
  EXPECT_FALSE(may_promote(now).granted());
}

TEST(Promotion, an_out_of_sync_replica_needs_an_operators_override) {
  for (const char* const record : {"e=3 q=1 p=n2 s=-", "e=3 q=1 p=n2 s=n3"}) {
    PromotionFacts now = promotion_facts(record);
    now.majority = true;
    now.other = member;
    EXPECT_FALSE(may_promote(now).granted()) << record;
    EXPECT_EQ(promotion_score(now), std::nullopt) << record;
    now.operator_confirmed = true;
    EXPECT_EQ(may_promote(now).by, Evidence::operator_confirmed) << record;
  }
}

TEST(Promotion, an_operators_override_lasts_until_its_promotion_is_done) {
  for (const char* const record : {"e=3 q=1 p=n2 s=n1", "e=3 q=1 p=n1 s=n2"}) {
    PromotionFacts before = promotion_facts(record);
    before.other = never_seen;
    EXPECT_FALSE(may_promote(before).granted()) << record;
    before.operator_confirmed = true;
    const Permission permission = may_promote(before);
    ASSERT_EQ(permission.by, Evidence::operator_confirmed) << record;
    PromotionFacts now = before;
    now.shared = permission.next;  // the record is stored, and the operator's word was not for this one
    now.operator_confirmed = false;
    EXPECT_TRUE(may_go_on(before, now).granted()) << record;
    now.other.promoted = true;
    EXPECT_FALSE(may_go_on(before, now).granted()) << record;
  }
}

TEST(Promotion, the_newer_copy_of_the_record_decides) {
  PromotionFacts now = promotion_facts("e=3 q=1 p=n2 s=n1");
  now.majority = true;
  now.own = *parse_record("e=3 q=2 p=n2 s=-");  // this node gave up its place, which the cluster does not know yet
  EXPECT_FALSE(may_promote(now).granted());
  now.own = *parse_record("e=2 q=0 p=n1 s=n2");
  EXPECT_TRUE(may_promote(now).granted());
}

TEST(Promotion, is_refused_while_the_record_is_unreadable) {
  PromotionFacts now = promotion_facts("e=3 q=1 p=n1 s=-");
  now.shared.reset();
  EXPECT_FALSE(may_promote(now).granted());
  EXPECT_EQ(promotion_score(now), std::nullopt);
}

TEST(Promotion, a_server_that_must_follow_first_needs_force) {
  PromotionFacts now = promotion_facts("e=3 q=1 p=n1 s=-");
  now.must_follow = true;
  EXPECT_FALSE(may_promote(now).granted());
  EXPECT_EQ(promotion_score(now), std::nullopt);
  now.operator_confirmed = true;
  EXPECT_TRUE(may_promote(now).granted());
  EXPECT_TRUE(promotion_score(now));
}

TEST(Promotion, an_incomplete_copy_needs_an_operators_override) {
  PromotionFacts now = promotion_facts("e=3 q=1 p=n2 s=n1");
  now.majority = true;
  now.why_incomplete = "the replication filter replicate-do-db=demo leaves out writes of the primary";
  EXPECT_NE(may_promote(now).why.find("replicate-do-db=demo"), std::string::npos) << may_promote(now).why;
  EXPECT_EQ(promotion_score(now), std::nullopt);
  now.operator_confirmed = true;
  EXPECT_TRUE(may_promote(now).granted());
  EXPECT_NE(promotion_score(now), std::nullopt);
  EXPECT_TRUE(missed_rewind(now.own, may_promote(now).next, "n2")) << "the former primary has other data";
}

TEST(Promotion, the_first_record_needs_all_instances) {
  PromotionFacts now = promotion_facts("");
  EXPECT_FALSE(may_promote(now).granted());
  EXPECT_NE(may_promote(now).why.find("1 of 2"), std::string::npos) << may_promote(now).why;
  now.present = 2;
  EXPECT_EQ(may_promote(now).by, Evidence::founding);
  EXPECT_EQ(to_string(may_promote(now).next), "e=1 q=0 p=n1 s=-");
  EXPECT_EQ(promotion_score(now), score_unrelated);
}

TEST(Promotion, an_unsaved_first_promotion_needs_all_instances_again) {
  PromotionFacts now = promotion_facts("e=1 q=0 p=n1 s=-");
  now.own = {};
  EXPECT_FALSE(may_promote(now).granted()) << "n2 may have stored the same of itself, on its side of a cut";
  now.present = 2;
  const Permission permission = may_promote(now);
  EXPECT_EQ(permission.by, Evidence::founding);
  EXPECT_EQ(to_string(permission.next), "e=2 q=0 p=n1 s=-");
}

TEST(Promotion, only_nodes_in_the_record_get_a_score) {
  for (const auto& [record, score] : {std::pair{"e=3 q=1 p=n1 s=n2", std::optional(score_promoted)},
                                      std::pair{"e=3 q=1 p=n2 s=n1", std::optional(score_replica)},
                                      std::pair{"e=3 q=1 p=n2 s=n3", std::optional<int>()}}) {
    PromotionFacts now = promotion_facts(record);
    now.other = member;
    EXPECT_EQ(promotion_score(now), score) << record;
  }
}

TEST(Release, a_primary_gives_up_its_replica_by_evidence_only) {
  PromotionFacts now = promotion_facts("e=3 q=1 p=n1 s=n2");
  now.other = silent;
  EXPECT_EQ(may_release(now), Evidence::none);
  now.durability = Durability::crash_safe;
  EXPECT_EQ(may_release(now), Evidence::silence);
  now.other = never_seen;
  EXPECT_EQ(may_release(now), Evidence::none);
  now.durability = Durability::lossless;
  now.majority = true;
  EXPECT_EQ(may_release(now), Evidence::majority);
  now.majority = false;
  now.other.fenced = true;
  EXPECT_EQ(may_release(now), Evidence::fenced);
}

TEST(Release, the_replicas_membership_is_not_evidence) {
  PromotionFacts now = promotion_facts("e=3 q=1 p=n1 s=n2");
  now.durability = Durability::crash_safe;
  now.other = member;
  EXPECT_EQ(may_release(now), Evidence::none);
  now.majority = true;  // but then the replica cannot be promoted without the majority, which knows the record
  EXPECT_EQ(may_release(now), Evidence::majority);
}

TEST(Release, only_the_primary_may_release) {
  PromotionFacts now = promotion_facts("e=3 q=1 p=n2 s=n1");
  now.majority = true;
  EXPECT_EQ(may_release(now), Evidence::none);
}

TEST(Promotion, waits_only_for_what_can_come_by_itself) {
  PromotionFacts now = promotion_facts("e=3 q=1 p=n2 s=n1");
  now.other = {.member = true};
  EXPECT_TRUE(may_promote(now).passing);
  now.other.disagrees = true;
  EXPECT_FALSE(may_promote(now).passing);
  now.other = {.member = true, .promoted = true};
  EXPECT_FALSE(may_promote(now).passing);
  now.other = silent;
  EXPECT_FALSE(may_promote(now).passing);
  now.partial = true;
  EXPECT_TRUE(may_promote(now).passing);
  now.shared.reset();
  EXPECT_TRUE(may_promote(now).passing);
}

}  // namespace
}  // namespace systole::mysql
