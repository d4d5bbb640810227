// SPDX-License-Identifier: GPL-2.0-or-later
// Tests changes of the node list in a running cluster: which ones are refused, and that the other nodes are not
// affected.
#include "crmd/membership/node_list.hpp"

#include <gtest/gtest.h>

#include "tests/golden/facts.hpp"
#include "tests/unit/crmd/membership/cluster.hpp"

namespace systole::membership {
namespace {

using tests::has_facts;

std::vector<Member> list(std::size_t nodes) {
  std::vector<Member> members;
  for (std::uint32_t id = 1; id <= nodes; ++id) members.push_back({NodeId{id}, fmt::format("n{}", id)});
  return members;
}

struct NodeListTest : testing::Test {
  NodeListTest() { all_up(3); }
  void all_up(std::uint32_t nodes) {
    present.self = NodeId{1};
    present.nodes = list(nodes);
    presence.up.clear();
    for (std::uint32_t id = 1; id <= nodes; ++id) presence.up.insert(NodeId{id});
    presence.quorate = true;
  }
  std::string hindrance(const std::vector<Member>& wanted) const {
    return why_not_changeable(present, wanted, presence).value_or("");
  }
  Config present;
  Presence presence;
};

TEST_F(NodeListTest, allows_adding_one_node_or_removing_an_offline_one) {
  EXPECT_EQ(hindrance(list(3)), "");
  EXPECT_EQ(hindrance(list(4)), "");
  presence.up.erase(NodeId{3});
  EXPECT_EQ(hindrance(list(2)), "");
}

TEST_F(NodeListTest, refuses_to_remove_a_member_or_an_unreleased_node) {
  EXPECT_TRUE(has_facts(hindrance(list(2)), {"n3", "stop crmd"}));
  presence.up.erase(NodeId{3});
  presence.unreleased.insert(NodeId{3});
  EXPECT_TRUE(has_facts(hindrance(list(2)), {"n3", "resources"}));
}

TEST_F(NodeListTest, refuses_a_change_that_allows_two_disjoint_majorities) {
  EXPECT_NE(hindrance(list(5)).find("one node at a time"), std::string::npos);
  for (std::uint32_t before = 1; before <= 8; ++before)
    for (std::uint32_t after = before; after <= 8; ++after) {
      all_up(before);
      presence.quorate = false;
      if (hindrance(list(after)).empty()) {
        EXPECT_GT(before / 2 + 1 + after / 2 + 1, after) << before << " then " << after;
      }
    }
  presence.up = {NodeId{1}};
  std::vector<Member> others = list(3);
  others[1].id = NodeId{8};
  others[2].id = NodeId{9};
  present.nodes = list(3);
  EXPECT_NE(hindrance(others).find("one node at a time"), std::string::npos);
}

TEST_F(NodeListTest, a_list_that_would_end_the_quorum_is_refused) {
  all_up(1);
  EXPECT_NE(hindrance(list(2)).find("only 1"), std::string::npos);
  all_up(3);
  presence.up.erase(NodeId{3});
  EXPECT_NE(hindrance(list(4)).find("only 2"), std::string::npos);
}

TEST_F(NodeListTest, refuses_growth_in_mode_none_and_changes_of_witness_role) {
  all_up(2);
  present.mode = Mode::none;
  EXPECT_NE(hindrance(list(3)), "");
  EXPECT_EQ(hindrance(list(2)), "");
  present.mode = Mode::majority;
  std::vector<Member> other = list(2);
  other[1].witness = true;
  EXPECT_NE(hindrance(other), "");
}

// ---- in a cluster

TEST(Reconfigure, a_third_node_joins_a_running_pair_and_votes) {
  Cluster cluster(2);
  cluster.start_all();
  cluster.run(4s);
  const std::uint32_t leader = cluster.leader();
  ASSERT_NE(leader, 0U);
  cluster.reported.clear();
  cluster.config().nodes = list(3);
  cluster.votes.resize(4);
  cluster.documents.resize(4, cluster.documents[1]);
  for (std::uint32_t id = 1; id <= 2; ++id) {
    EXPECT_EQ(cluster.node(id).why_not_usable({cluster.now, 0}, list(3)), std::nullopt);
    cluster.step(id, Reconfigure{list(3)});
    cluster.run(500ms);
  }
  cluster.start(3);
  cluster.run(3s);
  EXPECT_EQ(cluster.leader(), leader) << "adding a node must not change the leader";
  EXPECT_FALSE(cluster.when<PeerLost>(1) || cluster.when<PeerLost>(2));
  for (std::uint32_t id = 1; id <= 3; ++id) EXPECT_EQ(cluster.node(id).up().size(), 3U) << id;
  cluster.power_off(leader);
  cluster.run(10s);
  EXPECT_NE(cluster.leader(), 0U) << "two of three are a majority";
  EXPECT_NE(cluster.leader(), leader);
}

TEST(Reconfigure, removing_an_offline_node_lowers_the_majority) {
  Cluster cluster(4);
  cluster.start_all();
  cluster.run(4s);
  cluster.power_off(4);
  cluster.run(4s);
  for (std::uint32_t id = 1; id <= 3; ++id) {
    ASSERT_EQ(cluster.node(id).why_not_usable({cluster.now, 0}, list(3)), std::nullopt);
    cluster.step(id, Reconfigure{list(3)});
  }
  cluster.run(1s);
  const std::uint32_t leader = cluster.leader();
  ASSERT_NE(leader, 0U);
  cluster.power_off(leader);
  cluster.run(10s);
  EXPECT_NE(cluster.leader(), 0U) << "two of three lead; of four they would not";
}

TEST(Reconfigure, a_new_node_may_have_active_resources_for_one_deadtime) {
  Cluster cluster(3);
  cluster.start_all();
  cluster.run(4s);
  cluster.step(1, Reconfigure{list(4)});
  EXPECT_EQ(cluster.node(1).released_at(NodeId{4}), cluster.now + 1s);
}

}  // namespace
}  // namespace systole::membership
