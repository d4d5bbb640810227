// SPDX-License-Identifier: GPL-2.0-or-later
// Tests the replicated document: when a write is safe, which nodes may confirm it, and what happens to overruled
// documents.
#include "crmd/cib_sync/cib_sync.hpp"

#include <gtest/gtest.h>

namespace systole::cib_sync {
namespace {

using membership::Mode;

constexpr NodeId a{1}, b{2}, c{3};

template <class T>
const T* first(const std::vector<Effect>& effects) {
  for (const Effect& effect : effects)
    if (const auto* found = std::get_if<T>(&effect)) return found;
  return nullptr;
}

template <class T>
std::size_t count(const std::vector<Effect>& effects) {
  std::size_t found = 0;
  for (const Effect& effect : effects) found += std::holds_alternative<T>(effect) ? 1 : 0;
  return found;
}

Stamped document(Term term, std::uint64_t index, std::string text, std::vector<Stamp> history = {}) {
  return {{term, index}, std::move(text), std::move(history)};
}

/// Returns node a as the leader of three nodes in term 3, ready for changes.
CibSync ready_leader() {
  CibSync replica(a, 3, Mode::majority, document({2, b}, 7, "old"));
  replica.lead({3, a}, {a, b, c});
  replica.stored(replica.head().stamp);
  replica.message(b, Replicated{{3, a}, replica.head().stamp});
  return replica;
}

TEST(CibSync, a_new_leader_serves_once_a_majority_stores_its_stamp) {
  CibSync replica(a, 3, Mode::majority, document({2, b}, 7, "old"));
  const auto effects = replica.lead({3, a}, {a, b, c});
  ASSERT_NE(first<Store>(effects), nullptr);
  EXPECT_EQ(first<Store>(effects)->document.stamp, (Stamp{{3, a}, 8}));
  EXPECT_EQ(count<Send>(effects), 2U);
  EXPECT_FALSE(replica.ready());
  EXPECT_EQ(first<Ready>(replica.stored({{3, a}, 8})), nullptr);  // one disk of three
  const auto safe = replica.message(c, Replicated{{3, a}, {{3, a}, 8}});
  EXPECT_NE(first<Ready>(safe), nullptr);
  EXPECT_TRUE(replica.ready());
}

TEST(CibSync, a_majority_commits_a_write_even_without_the_leaders_disk) {
  CibSync replica = ready_leader();
  const auto proposed = replica.propose("new");
  EXPECT_EQ(count<Committed>(replica.message(b, Replicated{{3, a}, {{3, a}, proposed.index}})), 0U);
  const auto safe = replica.message(c, Replicated{{3, a}, {{3, a}, proposed.index}});
  ASSERT_NE(first<Committed>(safe), nullptr);
  EXPECT_EQ(first<Committed>(safe)->index, proposed.index);
}

TEST(CibSync, an_acknowledgement_of_another_term_counts_for_nothing) {
  CibSync replica = ready_leader();
  const auto proposed = replica.propose("new");
  replica.stored({{3, a}, proposed.index});
  EXPECT_EQ(count<Committed>(replica.message(b, Replicated{{2, b}, {{2, b}, proposed.index}})), 0U);
  EXPECT_EQ(count<Committed>(replica.message(b, Replicated{{3, a}, {{2, b}, proposed.index}})), 0U);
  EXPECT_EQ(count<Committed>(replica.message(b, Replicated{{3, a}, {{3, a}, proposed.index + 5}})), 0U);  // never sent
}

TEST(CibSync, a_follower_acknowledges_after_storing_and_only_within_the_term) {
  CibSync replica(b, 3, Mode::majority, {});
  replica.follow({3, a}, a);
  const auto taken = replica.message(a, Replicate{{3, a}, document({3, a}, 4, "x")});
  EXPECT_NE(first<Store>(taken), nullptr);
  EXPECT_EQ(count<Send>(taken), 0U);
  ASSERT_NE(first<Send>(replica.stored({{3, a}, 4})), nullptr);
  replica.message(a, Replicate{{3, a}, document({3, a}, 5, "y")});
  replica.follow({4, {}}, {});  // it voted in term 4 before the document was on its disk
  EXPECT_EQ(count<Send>(replica.stored({{3, a}, 5})), 0U);
}

TEST(CibSync, a_follower_refuses_what_is_not_of_its_leaders_term) {
  CibSync replica(b, 3, Mode::majority, {});
  replica.follow({3, a}, a);
  EXPECT_TRUE(replica.message(c, Replicate{{3, a}, document({3, a}, 4, "x")}).empty());  // not the leader
  EXPECT_TRUE(replica.message(a, Replicate{{2, a}, document({2, a}, 4, "x")}).empty());  // an older term
  EXPECT_TRUE(replica.message(a, Replicate{{3, a}, document({2, a}, 4, "x")}).empty());  // an older stamp
  EXPECT_TRUE(replica.head().document.empty());
}

TEST(CibSync, a_returning_member_acknowledges_a_known_document_without_storing_it) {
  CibSync leader = ready_leader();
  leader.members({a, b});
  const auto effects = leader.members({a, b, c});
  ASSERT_EQ(count<Send>(effects), 1U);
  EXPECT_EQ(first<Send>(effects)->to, c);
  CibSync follower(c, 3, Mode::majority, leader.head());
  follower.follow({3, a}, a);
  const auto answer = follower.message(a, first<Send>(effects)->message);
  EXPECT_EQ(count<Store>(answer), 0U);
  EXPECT_EQ(count<Send>(answer), 1U);
}

/// A disk may fill up long after the newest document was stored.
TEST(CibSync, a_rechecked_member_is_in_doubt_until_it_stores_again) {
  CibSync leader = ready_leader();
  const auto asked = leader.ask_again(b);
  ASSERT_EQ(count<Send>(asked), 1U);
  EXPECT_TRUE(leader.in_doubt(b));
  EXPECT_TRUE(leader.holds_head(b));
  EXPECT_TRUE(leader.ask_again(b).empty()) << "once is enough";

  CibSync follower(b, 3, Mode::majority, {});
  follower.follow({3, a}, a);
  follower.message(a, first<Send>(asked)->message);
  follower.stored(leader.head().stamp);
  const auto again = follower.message(a, first<Send>(asked)->message);
  EXPECT_EQ(count<Store>(again), 1U);
  EXPECT_EQ(count<Send>(again), 0U);
  EXPECT_TRUE(follower.message(a, first<Send>(asked)->message).empty()) << "it is being written";
  follower.store_failed(leader.head().stamp);
  EXPECT_EQ(count<Store>(follower.retry()), 1U);
  const auto answer = follower.stored(leader.head().stamp);
  ASSERT_EQ(count<Send>(answer), 1U);
  leader.message(b, first<Send>(answer)->message);
  EXPECT_FALSE(leader.in_doubt(b));
}

TEST(CibSync, in_mode_none_writes_wait_only_for_present_members) {
  CibSync replica(a, 2, Mode::none, {});
  replica.lead({1, a}, {a, b});
  replica.stored({{1, a}, 1});
  EXPECT_FALSE(replica.ready());
  const auto effects = replica.members({a});  // b is gone
  EXPECT_NE(first<Ready>(effects), nullptr);
  const auto proposed = replica.propose("alone");
  EXPECT_NE(first<Committed>(replica.stored({{1, a}, proposed.index})), nullptr);
}

TEST(CibSync, a_forsaken_member_is_awaited_again_after_catching_up) {
  CibSync replica(a, 2, Mode::none, document({2, b}, 7, "old"));
  replica.lead({3, a}, {a, b});
  EXPECT_FALSE(replica.ready()) << "b has not stored it";
  EXPECT_EQ(count<Ready>(replica.stored(replica.head().stamp)), 0U);
  EXPECT_EQ(count<Ready>(replica.forsake(b)), 1U);
  replica.message(b, Replicated{{3, a}, replica.head().stamp});
  const auto next = replica.propose("new");
  EXPECT_EQ(count<Committed>(replica.stored({{3, a}, next.index})), 0U);
  EXPECT_EQ(count<Committed>(replica.message(b, Replicated{{3, a}, {{3, a}, next.index}})), 1U);
}

TEST(CibSync, proposals_that_are_not_committed_are_dropped_with_the_leadership) {
  CibSync replica = ready_leader();
  const std::uint64_t safe = replica.committed();
  replica.propose("one");
  const auto effects = replica.follow({4, b}, b);
  ASSERT_NE(first<Dropped>(effects), nullptr);
  EXPECT_EQ(first<Dropped>(effects)->after_index, safe);
  EXPECT_FALSE(replica.ready());
}

TEST(CibSync, a_leader_whose_disk_fails_no_longer_serves) {
  CibSync replica = ready_leader();
  const auto proposed = replica.propose("one");
  EXPECT_NE(first<Dropped>(replica.store_failed({{3, a}, proposed.index})), nullptr);
  EXPECT_FALSE(replica.ready());
}

TEST(CibSync, a_follower_retries_a_failed_store_and_then_acknowledges) {
  CibSync replica(b, 3, Mode::majority, {});
  replica.follow({3, a}, a);
  replica.message(a, Replicate{{3, a}, document({3, a}, 4, "x")});
  EXPECT_TRUE(replica.store_failed({{3, a}, 4}).empty());
  const auto again = replica.retry();
  ASSERT_NE(first<Store>(again), nullptr);
  EXPECT_TRUE(replica.retry().empty());
  EXPECT_EQ(count<Send>(replica.stored({{3, a}, 4})), 1U);
}

TEST(CibSync, in_mode_none_the_older_diverged_document_is_set_aside) {
  // Both nodes had the document (1, a, 5). Then each of them led alone.
  CibSync loser(a, 2, Mode::none, document({2, a}, 9, "mine", {{{1, a}, 5}}));
  loser.follow({3, b}, b);
  const auto effects = loser.message(b, Replicate{{3, b}, document({3, b}, 8, "theirs", {{{1, a}, 5}, {{2, b}, 7}})});
  ASSERT_NE(first<Aside>(effects), nullptr);
  EXPECT_EQ(first<Aside>(effects)->document.document, "mine");
  EXPECT_EQ(loser.head().document, "theirs");
}

TEST(CibSync, an_ancestor_of_the_leaders_document_is_simply_replaced) {
  CibSync follower(a, 2, Mode::none, document({2, a}, 9, "older", {{{1, a}, 5}}));
  follower.follow({4, b}, b);
  const auto effects =
      follower.message(b, Replicate{{4, b}, document({4, b}, 12, "newer", {{{1, a}, 5}, {{2, a}, 9}, {{3, b}, 10}})});
  EXPECT_EQ(first<Aside>(effects), nullptr);
  EXPECT_NE(first<Adopted>(effects), nullptr);
}

TEST(CibSync, a_manually_installed_document_is_set_aside_for_the_leaders) {
  CibSync follower(c, 3, Mode::majority, document({}, 0, "by hand"));
  follower.follow({3, a}, a);
  EXPECT_NE(first<Aside>(follower.message(a, Replicate{{3, a}, document({3, a}, 1, "the cluster's")})), nullptr);
}

TEST(CibSync, history_stays_bounded_and_still_identifies_ancestors) {
  CibSync replica(a, 1, Mode::majority, {});
  for (std::uint64_t term = 1; term <= 100; ++term) {
    replica.lead({term, a}, {a});
    replica.stored(replica.head().stamp);
  }
  EXPECT_EQ(replica.head().history.size(), history_terms_max);
  EXPECT_TRUE(descends(replica.head(), {{90, a}, 90}));
  EXPECT_FALSE(descends(replica.head(), {{90, a}, 91}));
  EXPECT_FALSE(descends(replica.head(), {{90, b}, 90}));
  EXPECT_TRUE(descends(replica.head(), {{3, a}, 3}));  // older than the whole history
}

}  // namespace
}  // namespace systole::cib_sync
