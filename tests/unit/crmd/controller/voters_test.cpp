// SPDX-License-Identifier: GPL-2.0-or-later
// Tests whose vote counts: voters that have lost their files, and a witness whose term cannot be true.
#include <gtest/gtest.h>

#include "tests/golden/facts.hpp"
#include "tests/unit/crmd/controller/cores.hpp"

namespace systole::controller {
namespace {

using membership::Mode;

/// The third voter is a witness or not, and loses its vote, its document or both.
struct LostFiles : testing::TestWithParam<std::tuple<bool, int>> {
  /// Node 2 misses a change, and is off.
  void SetUp() override {
    cores.run(5s);
    cores.kill(2);
    cores.run(5s);
    cores.change(1, 1, "[acknowledged]");
    cores.run(1s);
    ASSERT_EQ(cores.replies.at(1).exit_code, 0);
  }
  void lose(std::uint32_t id) {
    const int files = std::get<1>(GetParam());
    cores.lose_files(id, (files & 1) != 0, (files & 2) != 0);
    cores.start(id);
  }
  void expect_the_change() {
    cores.run(15s);
    for (const std::uint32_t id : {1, 2, 3}) EXPECT_TRUE(cores.stored(id).document.starts_with("[acknowledged]")) << id;
    EXPECT_NE(cores.leader(), 0U);
  }

  Cores cores{3, Mode::majority, std::get<0>(GetParam()) ? std::set<std::uint32_t>{3} : std::set<std::uint32_t>{}};
};
INSTANTIATE_TEST_SUITE_P(Voters, LostFiles, testing::Combine(testing::Bool(), testing::Values(1, 2, 3)));

TEST_P(LostFiles, make_the_election_wait_for_the_absent_node) {
  cores.kill(1);
  lose(3);
  cores.start(2);
  cores.run(30s);
  cores.start(3);  // a restart changes nothing
  cores.run(30s);
  EXPECT_EQ(cores.leader(), 0U);
  for (const std::uint32_t id : {2, 3})
    EXPECT_TRUE(tests::each_has_facts(cores.seen_by(id).problems, {{"waits for n1", "n3", "--accept-loss"}})) << id;
  cores.start(1);
  expect_the_change();
}

TEST_P(LostFiles, are_replaced_from_the_only_voter_with_the_change) {
  lose(1);
  cores.start(2);
  expect_the_change();
}

TEST_P(LostFiles, are_forgiven_once_a_leader_has_sent_the_document) {
  cores.start(2);
  cores.run(5s);
  lose(3);
  cores.run(5s);
  cores.kill(1);
  cores.run(5s);
  EXPECT_NE(cores.leader(), 0U);
  EXPECT_NE(cores.leader(), 1U);
}

TEST(Voters, two_new_disks_found_no_second_cluster) {
  Cores cores(3);
  cores.run(5s);
  cores.kill(1);
  for (const std::uint32_t id : {2, 3}) cores.lose_files(id), cores.start(id);
  cores.run(60s);
  EXPECT_EQ(cores.leader(), 0U);
}

TEST(Voters, one_of_two_with_a_new_disk_never_leads_alone) {
  for (const auto& [mode, fences] :
       {std::pair(Mode::none, false), {Mode::none, true}, {Mode::ping, false}, {Mode::majority, false}}) {
    Cores cores(2, mode, {}, false, fences);
    cores.run(5s);
    cores.change(1, 1, "[acknowledged]");
    cores.run(1s);
    cores.kill(1);
    cores.lose_files(2);
    cores.start(2);
    for (int i = 0; i < 300; ++i) cores.run(100ms), cores.step(2, membership::PingAnswered{cores.now, false});
    cores.step(2, ClientRequest{2, wire::ipc::ConfirmLost{"n1"}, "root"});
    cores.run(5s);
    EXPECT_NE(cores.replies.at(2).exit_code, 0);
    EXPECT_EQ(cores.leader(), 0U);
    cores.start(1);
    cores.run(5s);
    EXPECT_EQ(cores.stored(2).document, "[acknowledged]");
  }
}

TEST(Voters, a_witness_with_a_huge_term_is_ignored_and_named) {
  Cores cores(3, Mode::majority, {3});
  cores.run(5s);
  const Term before = cores.core(1).membership().term();
  cores.set_stored_term(3, 1ULL << 62);
  cores.start(3);
  cores.run(30s);
  EXPECT_EQ(cores.core(1).membership().term(), before);
  EXPECT_TRUE(tests::has_facts(cores.seen_by(1).problems.back(), {"witness n3", "term"}));
}

TEST(Voters, a_witness_that_stays_ahead_causes_few_elections) {
  Cores cores(3, Mode::majority, {3});
  cores.run(5s);
  std::set<std::uint64_t> terms;
  for (int i = 0; i < 100; ++i) {
    terms.insert(cores.core(1).membership().term().number);
    cores.set_stored_term(3, *terms.rbegin() + 1);
    cores.start(3);
    cores.run(3s);
  }
  EXPECT_GT(terms.size(), 1U) << "an honest witness must get back";
  EXPECT_LT(terms.size(), 12U);
}

TEST(Core, shows_a_witnesss_hanging_disk_within_eight_seconds) {
  Cores cluster(3, membership::Mode::majority, {3});
  cluster.run(10s);
  ASSERT_TRUE(cluster.seen_by(1, 3).stores);
  cluster.hold_disk(3);
  cluster.run(8100ms);
  for (const std::uint32_t node : {1U, 2U}) EXPECT_FALSE(cluster.seen_by(node, 3).stores);
}

TEST(Core, a_node_that_cannot_store_its_vote_says_so) {
  Cores cluster(3, membership::Mode::majority, {3});
  cluster.run(10s);
  const std::uint32_t leader = cluster.leader(), other = 3 - leader;
  cluster.loses_votes = {3};
  cluster.kill(leader);
  cluster.run(15s);
  EXPECT_FALSE(cluster.seen_by(3, 3).stores);
  EXPECT_TRUE(cluster.seen_by(other, other).stores);
  cluster.loses_votes = {};
  cluster.run(15s);
  EXPECT_TRUE(cluster.seen_by(3, 3).stores);
}

}  // namespace
}  // namespace systole::controller
