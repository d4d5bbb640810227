// SPDX-License-Identifier: GPL-2.0-or-later
// Tests clusters of complete cores in special situations: restarts, failed disks, expired leases, witnesses.
#include <gtest/gtest.h>

#include "crmd/controller/cluster_info.hpp"
#include "crmd/controller/messages.hpp"
#include "tests/unit/crmd/controller/cores.hpp"

namespace systole::controller {
namespace {

/// The leader's answer to a request of the killed daemon must not be taken for the answer to a request of the restarted
/// one.
TEST(Core, ignores_an_answer_to_a_request_from_before_its_restart) {
  Cores cluster(3);
  cluster.run(3s);
  ASSERT_NE(cluster.leader(), 0U);
  const std::uint32_t other = cluster.leader() % 3 + 1;
  cluster.hold_disks();
  cluster.change(other, 1, "first");
  cluster.run(50ms);
  cluster.kill(other);
  cluster.start(other);
  cluster.run(500ms);
  cluster.change(other, 2, "second");
  cluster.run(50ms);
  ASSERT_FALSE(cluster.replies.contains(2));
  cluster.store_oldest();
  cluster.run(50ms);
  EXPECT_FALSE(cluster.replies.contains(2)) << "only the first change is stored";
  cluster.release_disks();
  cluster.run(50ms);
  EXPECT_EQ(cluster.replies[2].exit_code, 0);
}

TEST(Core, names_a_node_with_another_quorum_mode) {
  Cores cluster(3);
  for (const std::uint32_t id : {1, 2, 3}) {
    cluster.kill(id);
    cluster.start(id, {{mode_attribute, {id == 2 ? "none" : "majority", true}}});
  }
  cluster.run(5s);
  cluster.step(1, ClientRequest{1, wire::ipc::QueryCluster{}, "root"});
  const auto& problems = cluster.replies.at(1).cluster->problems;
  const auto names = [&](const char* node) {
    return std::ranges::any_of(problems, [&](const std::string& problem) {
      return problem.starts_with(node) && problem.find("mode none") != std::string::npos;
    });
  };
  EXPECT_TRUE(names("n2 "));
  EXPECT_FALSE(names("n3 "));
}

TEST(Core, changes_by_root_overtake_those_of_other_users) {
  Cores cluster(1, membership::Mode::majority, {}, true);
  cluster.run(5s);
  ASSERT_EQ(cluster.leader(), 1U);
  cluster.change(1, 1, "[ann's]", "ann");
  cluster.change(1, 2, "[ben's]", "ben");
  cluster.change(1, 3, "[root's]");
  cluster.change(1, 4, "[hacluster's]", "hacluster");
  cluster.run(1s);
  for (const std::uint64_t client : {1, 2, 3, 4}) EXPECT_EQ(cluster.replies.at(client).exit_code, 0) << client;
  EXPECT_EQ(cluster.core(1).sync().head().document, "[root's][hacluster's][ann's][ben's]");
}

/// The leader was stopped for longer than deadtime. The first event after that may be old, or have nothing to do with
/// its peers.
TEST(Core, steps_down_on_the_first_event_after_a_long_pause) {
  Cores cluster(3);
  cluster.run(3s);
  const std::uint32_t leader = cluster.leader();
  ASSERT_TRUE(cluster.core(leader).membership().leads());
  cluster.now += 1500ms;
  cluster.step(leader, ClientRequest{1, wire::ipc::QueryAttribute{}, "root"});
  EXPECT_FALSE(cluster.core(leader).membership().leads());
}

/// In mode none, no other node has to confirm the leader. Waiting for the next heartbeat would only delay each
/// failover.
TEST(Core, in_mode_none_the_survivor_takes_over_immediately) {
  Cores cluster(2, membership::Mode::none);
  cib::Primitive vip;
  vip.id = ResourceId{"vip"};
  cluster.configuration.resources.emplace_back(vip);
  cluster.configuration.cluster_properties.push_back({"options", {}, {}, {{"stonith-enabled", "false"}}});
  cluster.agent = Cores::nothing_runs;
  cluster.run(5s);
  const std::uint32_t leader = cluster.leader(), other = 3 - leader;
  ASSERT_NE(leader, 0U);
  cluster.change(leader, 1, "a");
  cluster.run(1s);
  cluster.kill(leader);
  const auto reported = [&](const char* what) { return cluster.reported[other].find(what) != std::string::npos; };
  for (int ms = 0; ms < 3000 && !cluster.core(other).membership().leads(); ++ms) cluster.run(1ms);
  ASSERT_TRUE(cluster.core(other).membership().leads());
  ASSERT_FALSE(reported("start vip"));
  cluster.run(10ms);  // much less than a keepalive of 200 ms
  EXPECT_TRUE(reported("start vip")) << cluster.reported[other];
}

/// Otherwise, a disk that hangs on one of two nodes would block all changes forever.
TEST(Core, expels_a_member_with_a_hung_disk_until_it_recovers) {
  Cores cluster(2, membership::Mode::none);
  cluster.run(5s);
  const std::uint32_t leader = cluster.leader(), other = 3 - leader;
  ASSERT_NE(leader, 0U);
  const auto joined = [&](std::uint32_t id) {
    return cluster.core(leader).status().nodes.at(NodeName{fmt::format("n{}", id)}).online;
  };
  ASSERT_TRUE(joined(other));
  cluster.hold_disk(other);
  cluster.change(leader, 1, "a");
  cluster.run(4900ms);
  EXPECT_FALSE(cluster.replies.contains(1));
  EXPECT_TRUE(joined(other));
  cluster.run(400ms);
  EXPECT_EQ(cluster.replies[1].exit_code, 0);
  EXPECT_FALSE(joined(other));
  EXPECT_NE(cluster.reported[leader].find("has not stored the configuration for 5"), std::string::npos);
  EXPECT_NE(cluster.reported[other].find("expelled"), std::string::npos);
  EXPECT_FALSE(cluster.seen_by(leader, other).stores);
  cluster.run(10s);
  EXPECT_FALSE(joined(other)) << "its disk still hangs";
  cluster.release_disks();
  cluster.run(2s);
  EXPECT_TRUE(joined(other));
  EXPECT_TRUE(cluster.seen_by(leader, other).stores);
}

/// A failed disk would otherwise be noticed only when its node's vote is needed, after the loss of another node.
TEST(Core, notices_a_hung_disk_without_a_configuration_change) {
  constexpr std::uint32_t witness = 3;
  Cores cluster(3, membership::Mode::majority, {witness});
  cluster.run(5s);
  const std::uint32_t leader = cluster.leader(), other = 3 - leader;
  ASSERT_NE(leader, 0U);
  for (const std::uint32_t id : {witness, other, leader}) {
    cluster.hold_disk(id);
    cluster.run(70s);
    EXPECT_EQ(cluster.leader(), leader) << "the leader must not step down while no change is pending";
    EXPECT_TRUE(cluster.core(leader).status().nodes.at(NodeName{fmt::format("n{}", other)}).online);
    for (const std::uint32_t asked : {leader, other}) {
      EXPECT_FALSE(cluster.seen_by(asked, id).stores) << "node " << id << " by node " << asked;
      EXPECT_TRUE(cluster.seen_by(asked, id % 3 + 1).stores) << "node " << id % 3 + 1 << " by node " << asked;
    }
    cluster.release_disk(id);
    cluster.run(1s);
    EXPECT_TRUE(cluster.seen_by(other, id).stores);
  }
}

TEST(Core, an_idle_leader_with_a_full_disk_keeps_leading) {
  Cores cluster(3);
  cluster.run(5s);
  const std::uint32_t leader = cluster.leader();
  ASSERT_NE(leader, 0U);
  cluster.hold_disk(leader);
  cluster.run(61s);
  cluster.step(leader, DocumentStoreFailed{cluster.core(leader).sync().head().stamp, "the disk is full"});
  cluster.run(10s);
  EXPECT_EQ(cluster.leader(), leader);
  EXPECT_FALSE(cluster.seen_by(leader, leader).stores);
}

/// A client that repeats a write, because it got no answer, must not be told that the value is stored before it is.
TEST(Core, a_no_op_change_waits_until_earlier_changes_are_stored) {
  Cores cluster(3);
  cluster.run(5s);
  const std::uint32_t leader = cluster.leader();
  ASSERT_NE(leader, 0U);
  cluster.hold_disks();
  cluster.change(leader, 1, "a");
  cluster.change(leader, 2, "");
  cluster.run(1s);
  EXPECT_FALSE(cluster.replies.contains(1));
  EXPECT_FALSE(cluster.replies.contains(2));
  cluster.release_disks();
  cluster.run(1s);
  EXPECT_EQ(cluster.replies.at(1).exit_code, 0);
  EXPECT_EQ(cluster.replies.at(2).exit_code, 0);
}

/// A new leader may need the very witness about which it has already complained.
TEST(Core, a_witness_that_stores_late_still_receives_the_status) {
  constexpr std::uint32_t witness = 3;
  Cores cluster(3, membership::Mode::majority, {witness});
  cluster.hold_disks();
  cluster.run(3s);
  const std::uint32_t leader = cluster.leader();
  ASSERT_NE(leader, 0U);
  cluster.release_disk(leader);
  cluster.run(6s);
  ASSERT_EQ(cluster.leader(), leader);
  ASSERT_NE(cluster.reported[leader].find("witness n3 has not stored the configuration for 5"), std::string::npos);
  cluster.release_disk(witness);
  cluster.run(1s);
  EXPECT_TRUE(cluster.core(leader).sync().ready());
  EXPECT_NE(cluster.reported[leader].find("witness n3 joined"), std::string::npos);
  EXPECT_EQ(cluster.core(witness).status(), cluster.core(leader).status());
}

/// Its return does not cause a decision, after which all nodes would learn that there is nothing to do.
TEST(Core, a_returning_witness_learns_that_the_cluster_is_settled) {
  constexpr std::uint32_t witness = 3;
  Cores cluster(3, membership::Mode::majority, {witness});
  cluster.run(5s);
  ASSERT_TRUE(cluster.seen_by(witness).settled);
  cluster.kill(witness);
  cluster.run(5s);
  cluster.start(witness);
  cluster.run(5s);
  EXPECT_TRUE(cluster.seen_by(witness).settled);
}

TEST(Core, a_witness_refuses_changes_and_names_the_other_nodes) {
  Cores cluster(3, membership::Mode::majority, {3});
  cluster.run(5s);
  cluster.change(3, 1, "evil");
  cluster.step(3, ClientRequest{2, wire::ipc::SetAttribute{"a", "n1", "1", {}}, "root"});
  cluster.step(3, ClientRequest{3, wire::ipc::Cleanup{}, "root"});
  for (const std::uint64_t client : {1, 2, 3}) {
    EXPECT_EQ(cluster.replies.at(client).exit_code, 77);
    EXPECT_NE(cluster.replies.at(client).text.find("n1, n2"), std::string::npos);
  }
}

/// An attacker who controls a witness can make its daemon do anything, but must not gain control of the nodes.
TEST(Core, does_not_obey_a_compromised_witness) {
  Cores cluster(3, membership::Mode::majority, {3});
  cluster.configuration.resources.emplace_back(
      cib::Primitive{ResourceId{"vip"}, "ocf", "systole", "IPaddr", {}, {}, {}});
  cluster.configuration.cluster_properties.push_back({"b", {}, {}, {{"stonith-enabled", "false"}}});
  std::set<std::uint32_t> ran;
  cluster.agent = [&](std::uint32_t node, const executor::RunAgent& run) {
    ran.insert(node);
    return Cores::nothing_runs(node, run);
  };
  cluster.run(5s);
  cluster.kill(3);
  cluster.stolen = {3};
  cluster.start(3);
  cluster.run(3s);
  ASSERT_NE(cluster.leader(), 3U);
  cluster.change(3, 1, "evil");
  cluster.step(3, ClientRequest{2, wire::ipc::SetAttribute{"evil", "n1", "1", {}}, "root"});
  cluster.run(1s);
  EXPECT_EQ(cluster.replies.at(1).exit_code, 77);
  // The witness leads because the disk of the only other node hangs.
  cluster.kill(1);
  cluster.hold_disk(2);
  ran.clear();
  for (int second = 0; second < 60 && cluster.leader() != 3; ++second) cluster.run(1s);
  ASSERT_EQ(cluster.leader(), 3U);
  cluster.release_disk(2);
  cluster.change(3, 3, "evil");
  cluster.run(5s);
  EXPECT_NE(cluster.reported[2].find("ignoring the configuration that witness node"), std::string::npos)
      << cluster.reported[2];
  EXPECT_EQ(cluster.core(2).sync().head().document.find("evil"), std::string::npos);
  EXPECT_FALSE(cluster.core(2).status().nodes.at(NodeName{"n1"}).transient.contains("evil"));
  EXPECT_FALSE(ran.contains(2)) << "it ordered something";
}

TEST(Core, a_witness_keeps_marks_but_cannot_make_them) {
  Cores cluster(3, membership::Mode::majority, {3});
  cluster.agent = Cores::nothing_runs;
  cluster.run(5s);
  const auto set = [&](std::uint32_t node, const std::string& text) {
    cluster.step(node, ClientRequest{1, wire::ipc::SetAttribute{"systole-mark-db", "", text, {}, true}, "root"});
    cluster.run(100ms);
  };
  const auto traces = [&] { return std::pair(cluster.stored(1).stamp, cluster.core(1).chronicle().version()); };
  const auto before = traces();
  for (const char* const text : {"9", "10", "10"}) set(1, text);
  set(1, std::string(1 << 20, 'x'));
  EXPECT_NE(cluster.replies.at(1).exit_code, 0);
  EXPECT_TRUE(traces() == before);
  cluster.stolen = {3};
  cluster.start(3);
  cluster.run(3s);
  set(3, "evil");
  ASSERT_EQ(cluster.core(3).marks().size(), 2U);
  cluster.kill(2);
  cluster.start(1);
  cluster.run(3s);
  ASSERT_EQ(cluster.core(1).marks().size(), 1U);
  EXPECT_EQ(cluster.core(1).marks().begin()->second.number, 2U);
  cluster.step(1, ClientRequest{2, wire::ipc::QueryAttribute{"systole-mark-db", "", false}, "root"});
  EXPECT_EQ(cluster.replies.at(2).attributes.at(0).value, "10");
}

TEST(Core, a_witness_hands_over_a_configuration_that_only_it_has) {
  Cores cluster(3, membership::Mode::majority, {3});
  cluster.agent = Cores::nothing_runs;
  cluster.run(5s);
  const std::uint32_t writer = cluster.leader(), absent = 3 - writer;
  ASSERT_LT(writer, 3U);
  cluster.kill(absent);
  cluster.run(2s);
  cluster.change(writer, 1, "newest");
  cluster.run(1s);
  ASSERT_EQ(cluster.replies.at(1).exit_code, 0);
  cluster.kill(writer);
  cluster.start(absent);
  cluster.run(10s);
  EXPECT_EQ(cluster.leader(), absent);
  EXPECT_TRUE(cluster.core(absent).sync().head().document.ends_with("newest"));
}

TEST(Core, omits_witnesses_when_explaining_a_resource) {
  Cores cluster(3, membership::Mode::majority, {3});
  cluster.configuration.nodes.pop_back();
  cluster.configuration.cluster_properties.push_back({"b", {}, {}, {{"stonith-enabled", "false"}}});
  cluster.run(5s);
  const std::uint32_t leader = cluster.leader();
  ASSERT_NE(leader, 0U);
  cluster.step(leader, ClientRequest{1, wire::ipc::SetAttribute{"a", "n3", "1", {}}, "root"});  // makes n3 known
  cluster.run(1s);
  cluster.configuration.resources.emplace_back(
      cib::Primitive{ResourceId{"vip"}, "ocf", "systole", "IPaddr", {}, {}, {}});
  cluster.change(leader, 2, "with a resource");
  cluster.run(1s);
  cluster.step(leader, ClientRequest{3, wire::ipc::Why{"vip"}, "root"});
  EXPECT_TRUE(cluster.replies[3].text.starts_with("vip: ")) << cluster.replies[3].text;
  EXPECT_EQ(cluster.replies[3].text.find("n3"), std::string::npos) << cluster.replies[3].text;
}

/// A renewal of the lease may reach the guardian too late, when the guardian has already stopped everything.
TEST(Core, rejoins_without_active_resources_after_the_guardians_teardown) {
  Cores cluster(3);
  cluster.run(3s);
  const std::uint32_t leader = cluster.leader(), other = leader % 3 + 1;
  cluster.step(other, Inherited{{{ResourceId{"vip"}, {"192.0.2.9"}}}, cluster.now + 300ms});
  ASSERT_FALSE(cluster.core(other).executor().active().empty());
  cluster.step(other, Dropped{"dropped 192.0.2.9"});
  EXPECT_TRUE(cluster.core(other).executor().active().empty());
  EXPECT_NE(cluster.reported[other].find("this node's lease has expired (reported by the guardian)"),
            std::string::npos);
  EXPECT_NE(cluster.reported[other].find("rejoining"), std::string::npos);
}

/// After kill -9, crmd must keep its resources if it restarts in time, because the lease of its previous process is
/// still valid.
TEST(Core, keeps_inherited_resources_after_a_restart_within_the_lease) {
  Cores cluster(3);
  cluster.run(3s);
  const std::uint32_t other = cluster.leader() % 3 + 1;
  cluster.kill(other);
  cluster.start(other);
  cluster.step(other, Inherited{{{ResourceId{"vip"}, {"192.0.2.9"}}}, cluster.now + 300ms});
  cluster.run(2s);
  EXPECT_FALSE(cluster.core(other).executor().active().empty());
  EXPECT_EQ(cluster.reported[other].find("lease has expired"), std::string::npos) << cluster.reported[other];
}

/// Without its promotion score, the primary would be demoted although nothing is wrong with it.
TEST(Core, keeps_its_attributes_after_a_restart_within_the_lease) {
  Cores cluster(3);
  cluster.run(3s);
  const std::uint32_t other = cluster.leader() % 3 + 1;
  wire::ipc::SetAttribute score;
  score.name = "master-db";
  score.value = "1000";
  cluster.step(other, ClientRequest{7, score, "root"});
  cluster.run(1s);
  const attributes::OfNode kept = cluster.kept_attributes[other];
  ASSERT_TRUE(kept.contains("master-db"));
  cluster.kill(other);
  cluster.start(other, kept);
  cluster.run(2s);
  const auto& nodes = cluster.core(cluster.leader()).status().nodes;
  const auto node = nodes.find(NodeName{"n" + std::to_string(other)});
  ASSERT_NE(node, nodes.end());
  EXPECT_TRUE(node->second.online);
  const cib::Pairs expected{{"master-db", "1000"}};
  EXPECT_EQ(node->second.transient, expected);
}

TEST(Core, that_is_to_reexec_hands_its_leadership_over_first) {
  Cores cluster(3);
  cluster.run(3s);
  const std::uint32_t leader = cluster.leader();
  cluster.step(leader, ClientRequest{1, wire::ipc::Reexec{}, "root"});
  EXPECT_FALSE(cluster.reexecuted.contains(leader));
  cluster.run(2900ms);
  EXPECT_NE(cluster.leader(), leader);
  EXPECT_TRUE(cluster.reexecuted.contains(leader));
  EXPECT_EQ(cluster.reexecuted.size(), 1U);
}

TEST(Core, that_is_to_reexec_leads_until_the_others_can_vote) {
  Cores cluster(3, membership::Mode::majority, {3});
  cluster.run(3s);
  const std::uint32_t leader = cluster.leader();
  cluster.start(3 - leader);
  cluster.start(3);
  cluster.run(100ms);
  cluster.step(leader, ClientRequest{1, wire::ipc::Reexec{}, "root"});
  cluster.run(700ms);
  EXPECT_EQ(cluster.leader(), leader);
  cluster.run(2s);
  EXPECT_TRUE(cluster.reexecuted.contains(leader));
}

TEST(Core, takes_edits_of_its_settings_only_from_a_nodes_root) {
  Cores cluster(3, membership::Mode::majority, {3});
  cluster.run(3s);
  const wire::ipc::EditSettings edit{.member = "n2", .words = {{"deadtime", "2000"}}};
  cluster.step(3, ClientRequest{1, edit, "root"});
  cluster.step(1, ClientRequest{2, edit, "hacluster"});
  cluster.run(1s);
  EXPECT_TRUE(cluster.edited.empty());
  EXPECT_EQ(cluster.replies.at(2).exit_code, exit_code::permission);
  cluster.step(1, ClientRequest{3, edit, "root"});
  cluster.run(1s);
  EXPECT_EQ(cluster.edited, std::set{2U});
  cluster.kill(2);
  cluster.run(2s);
  EXPECT_EQ(cluster.replies.at(3).exit_code, exit_code::not_connected);
}

TEST(Core, reboots_only_on_a_nodes_current_order) {
  Cores cluster(3, membership::Mode::majority, {3});
  cluster.run(3s);
  cluster.step(2, ClientRequest{1, wire::ipc::QueryCluster{}, "root"});
  const wire::ipc::AskMachine order{"n2", "boot", cluster.replies.at(1).cluster->configuration};
  wire::ipc::AskMachine outdated = order;
  outdated.configuration.index -= 1;
  cluster.step(3, ClientRequest{2, order, "root"});
  cluster.step(1, ClientRequest{3, order, "alice"});
  cluster.step(1, ClientRequest{4, outdated, "root"});
  cluster.run(1s);
  EXPECT_TRUE(cluster.edited.empty());
  cluster.step(1, ClientRequest{5, order, "hacluster"});
  cluster.run(1s);
  EXPECT_EQ(std::exchange(cluster.edited, {}), std::set{2U});
  cluster.kill(3);
  cluster.run(3s);
  cluster.step(1, ClientRequest{6, order, "root"});
  cluster.run(1s);
  EXPECT_TRUE(cluster.edited.empty());
}

TEST(Core, a_request_to_change_the_settings_stays_on_its_node) {
  Cores cluster(3, membership::Mode::majority, {3});
  cluster.run(3s);
  cluster.step(1, ClientRequest{1, wire::ipc::EditSettings{.member = "n3", .request = "keys"}, "root"});
  cluster.run(1s);
  EXPECT_EQ(cluster.edited, std::set{1U});
}

TEST(Core, is_ready_only_if_it_votes_and_hears_all_members) {
  Cores cluster(3, membership::Mode::majority, {3});
  std::uint64_t client = 0;
  const auto ask = [&](const char* member) {
    cluster.step(1, ClientRequest{++client, wire::ipc::EditSettings{.member = member, .asks_if_ready = true}, "root"});
    cluster.run(50ms);
    return cluster.replies.at(client).exit_code;
  };
  cluster.run(3s);
  EXPECT_EQ(ask("n3"), exit_code::ok);
  cluster.kill(3);
  cluster.run(2s);
  EXPECT_EQ(ask("n2"), exit_code::needs_force);
  cluster.start(3);
  for (int i = 0; i < 100 && ask("n2") != exit_code::ok; ++i) {
  }
  cluster.run(100ms);
  EXPECT_EQ(ask("n3"), exit_code::needs_force) << "a new daemon does not vote yet";
  cluster.run(2s);
  EXPECT_EQ(ask("n3"), exit_code::ok);
}

TEST(Core, reexec_with_active_resources_waits_for_all_members_to_agree) {
  Cores cluster(3);
  cluster.run(3s);
  const std::uint32_t leader = cluster.leader(), other = leader % 3 + 1, third = 6 - leader - other;
  cluster.step(other, Inherited{{{ResourceId{"vip"}, {"192.0.2.9"}}}, cluster.now + 300ms});
  cluster.run(100ms);
  cluster.kill(third);
  cluster.step(other, ClientRequest{1, wire::ipc::Reexec{}, "root"});
  cluster.run(400ms);
  EXPECT_FALSE(cluster.reexecuted.contains(other)) << "one member has not answered";
  for (int i = 0; i < 150 && !cluster.reexecuted.contains(other); ++i) cluster.run(10ms);
  ASSERT_TRUE(cluster.reexecuted.contains(other)) << "that one is no longer a member";
  EXPECT_GT(cluster.core(other).membership().lease_until(), cluster.now + 500ms);
}

TEST(Core, a_leader_whose_own_disk_hangs_no_longer_leads) {
  Cores cluster(3);
  cluster.run(3s);
  const std::uint32_t leader = cluster.leader();
  cluster.hold_disk(leader);
  cluster.change(leader, 1, "a");
  cluster.run(8s);
  EXPECT_NE(cluster.leader(), 0U);
  EXPECT_NE(cluster.leader(), leader);
  EXPECT_EQ(cluster.replies[1].exit_code, 0) << "the other two had it on disk";
}

/// A leader that expelled a member may lead again while its session with that member still exists.
TEST(Core, an_expelled_member_gets_a_lease_from_the_reelected_leader) {
  Cores cluster(3);
  cluster.run(3s);
  const std::uint32_t leader = cluster.leader(), other = leader % 3 + 1;
  cluster.hold_disk(other);
  cluster.change(leader, 1, "a");
  cluster.run(5500ms);
  ASSERT_NE(cluster.reported[other].find("expelled"), std::string::npos);
  const auto resigns = [&] {
    const std::uint32_t now = cluster.leader();
    cluster.hold_disk(now);
    cluster.change(now, 2, "b");
    cluster.step(now, DocumentStoreFailed{cluster.core(now).sync().head().stamp, "the disk is full"});
    cluster.release_disk(now);
    cluster.run(3s);
  };
  resigns();
  for (int tries = 0; tries < 10 && cluster.leader() != leader; ++tries) resigns();
  ASSERT_EQ(cluster.leader(), leader);
  cluster.release_disks();
  cluster.run(2s);
  EXPECT_GT(cluster.core(other).membership().lease_until(), cluster.now);
}

/// Two of the nodes 1 to 3 have stored a change. If node 4 is added and one of these two is removed, two of the
/// remaining three nodes are a majority, and neither of them may have the change.
TEST(Core, refuses_a_new_node_list_until_its_configuration_is_current) {
  Cores cluster(3);
  cluster.run(3s);
  const std::uint32_t leader = cluster.leader(), slow = leader % 3 + 1;
  std::vector<membership::Member> more;
  for (std::uint32_t id = 1; id <= 4; ++id) more.push_back({NodeId{id}, fmt::format("n{}", id), 1});
  cluster.hold_disk(slow);
  cluster.change(leader, 1, "a");
  cluster.run(1s);
  ASSERT_EQ(cluster.replies[1].exit_code, 0);
  cluster.step(slow, Reconfigure{more});
  ASSERT_TRUE(cluster.refused[slow]);
  EXPECT_NE(cluster.refused[slow]->find("stored"), std::string::npos);
  cluster.release_disks();
  cluster.run(100ms);
  cluster.step(slow, Reconfigure{more});
  EXPECT_FALSE(cluster.refused[slow]) << *cluster.refused[slow];
}

TEST(Core, refuses_a_new_node_list_without_a_leader) {
  Cores cluster(3);
  cluster.run(3s);
  const std::uint32_t leader = cluster.leader(), gone = leader % 3 + 1, rest = gone % 3 + 1;
  cluster.kill(leader);
  cluster.kill(gone);
  cluster.run(5s);
  cluster.step(rest, Reconfigure{{{NodeId{rest}, fmt::format("n{}", rest), 1},
                                  {NodeId{leader}, fmt::format("n{}", leader), 1}}});
  ASSERT_TRUE(cluster.refused[rest]);
  EXPECT_NE(cluster.refused[rest]->find("'systole status'"), std::string::npos) << *cluster.refused[rest];
}

/// In mode ping, a node continues alone only if a ping_target answers it. Without this report, a silent target
/// would go unnoticed until it is needed.
TEST(Core, a_silent_ping_target_is_reported_by_all_nodes) {
  Cores cluster(2, membership::Mode::ping);
  const auto silent_for_n2 = [&](std::uint32_t asked) {
    const auto problems = cluster.seen_by(asked).problems;
    return std::ranges::any_of(problems, [](const std::string& each) { return each.starts_with("n2 cannot reach"); });
  };
  const auto run = [&](const std::set<std::uint32_t>& answered) {
    for (int i = 0; i < 100; ++i) {
      for (const std::uint32_t id : answered) cluster.step(id, membership::PingAnswered{cluster.now, false});
      cluster.run(100ms);
    }
  };
  for (const auto& [answered, silent] :
       std::vector<std::pair<std::set<std::uint32_t>, bool>>{{{1, 2}, false}, {{1}, true}, {{1, 2}, false}}) {
    run(answered);
    EXPECT_EQ(silent_for_n2(1), silent);
    EXPECT_EQ(silent_for_n2(2), silent);
  }
}

TEST(Core, heartbeats_alone_end_the_lease_of_an_expelled_node) {
  for (const auto mode : {membership::Mode::ping, membership::Mode::none}) {
    Cores cluster(2, mode);
    const auto run = [&] {
      for (const std::uint32_t id : {1, 2}) cluster.step(id, membership::PingAnswered{cluster.now, false});
      cluster.run(100ms);
    };
    while (cluster.now < Time{} + 20s) run();
    const std::uint32_t leader = cluster.leader(), follower = 3 - leader;
    ASSERT_GT(cluster.core(follower).membership().lease_until(), cluster.now);
    cluster.lose_messages = {leader};
    cluster.change(leader, 1, "a document that does not arrive");
    while (!cluster.reported[leader].contains("no longer renewed") && cluster.now < Time{} + 60s) run();
    for (int i = 0; i < 11; ++i) run();  // the leader waits for longer
    EXPECT_LT(cluster.core(follower).membership().lease_until(), cluster.now);
    cluster.lose_messages = {};
    for (int i = 0; i < 50; ++i) run();
    EXPECT_GT(cluster.core(follower).membership().lease_until(), cluster.now);
    EXPECT_TRUE(cluster.seen_by(leader, follower).joined);
  }
}

TEST(Core, a_confirmed_loss_replaces_the_ping_target) {
  Cores cluster(2, membership::Mode::ping);
  cluster.run(10s);
  cluster.kill(2);
  cluster.run(10s);
  ASSERT_LT(cluster.core(1).membership().lease_until(), cluster.now);
  cluster.step(1, ClientRequest{1, wire::ipc::ConfirmLost{"n2"}, "root"});
  cluster.run(10s);
  EXPECT_GT(cluster.core(1).membership().lease_until(), cluster.now);
  cluster.step(1, membership::PingAnswered{cluster.now, false});
  cluster.run(10s);
  EXPECT_LT(cluster.core(1).membership().lease_until(), cluster.now) << "the target has answered, and is silent again";
}

TEST(Core, a_silent_ping_target_is_forgotten_with_its_setting) {
  Cores cluster(2);
  cluster.start(2, {{ping_attribute, {"silent", true}}});
  cluster.run(10s);
  for (const std::uint32_t asked : {1, 2})
    for (const std::string& problem : cluster.seen_by(asked).problems)
      EXPECT_FALSE(problem.starts_with("n2 cannot reach")) << problem;
}

TEST(Core, a_reported_failure_is_recovered_like_that_of_a_monitor) {
  Cores cluster(1);
  cib::Primitive vip;
  vip.id = ResourceId{"vip"};
  cluster.configuration.resources.emplace_back(vip);
  cluster.configuration.cluster_properties.push_back({"options", {}, {}, {{"stonith-enabled", "false"}}});
  std::string operations;
  cluster.agent = [&](std::uint32_t, const executor::RunAgent& run) -> executor::Outcome {
    operations += run.action + " ";
    return {.rc = run.action == "monitor" ? 7 : 0, .exit_reason = {}};
  };
  cluster.run(10s);
  EXPECT_EQ(operations, "monitor start ");
  cluster.step(1, ClientRequest{1, wire::ipc::ReportFailure{"vip", "n1"}, "root"});
  cluster.run(10s);
  EXPECT_EQ(cluster.replies[1].exit_code, 0) << cluster.replies[1].text;
  EXPECT_EQ(operations, "monitor start stop start ");
  for (const auto& [resource, node] : {std::pair{"vip", "n2"}, {"other", "n1"}}) {
    cluster.step(1, ClientRequest{2, wire::ipc::ReportFailure{resource, node}, "root"});
    EXPECT_EQ(cluster.replies[2].exit_code, 105) << cluster.replies[2].text;
  }
}

/// A ban with a lifetime must end on time even if nothing else happens in the cluster.
TEST(Core, the_leader_wakes_when_a_rules_date_has_passed) {
  Cores cluster(1);
  cib::Primitive vip;
  vip.id = ResourceId{"vip"};
  cluster.configuration.resources.emplace_back(vip);
  cluster.configuration.cluster_properties.push_back({"options", {}, {}, {{"stonith-enabled", "false"}}});
  cib::Rule until;
  until.score = Score::minus_infinity();
  until.dates = {{"date", cib::DateTest::before, {}, cib::Moment{3600, false}, {}}};
  cluster.configuration.locations = {{"ban", vip.id, {}, {}, {until}, "", ""}};
  cluster.agent = Cores::nothing_runs;
  cluster.run(3599s);
  ASSERT_NE(cluster.leader(), 0U);
  EXPECT_EQ(cluster.reported[1].find("start vip"), std::string::npos) << cluster.reported[1];
  cluster.run(2s);
  EXPECT_NE(cluster.reported[1].find("start vip"), std::string::npos) << cluster.reported[1];
}

/// The demotion after a crash reports that nothing is running. This is the crash that the monitor has already reported.
TEST(Core, counts_one_crash_of_a_promoted_instance_once) {
  Cores cluster(1);
  cib::Primitive db;
  db.id = ResourceId{"db"};
  db.operations.push_back({.id = "m",
                           .name = "monitor",
                           .interval = 10s,
                           .attributes = {{"role", "Promoted"}},
                           .meta = {},
                           .instance = {}});
  cib::Clone clone{ResourceId{"c"}, {{"meta", {}, {}, {{"promotable", "true"}}}}, {}, db};
  cluster.configuration.resources.emplace_back(clone);
  cluster.configuration.cluster_properties.push_back({"options", {}, {}, {{"stonith-enabled", "false"}}});
  std::string role = "stopped";
  cluster.agent = [&](std::uint32_t, const executor::RunAgent& run) -> executor::Outcome {
    const int now = role == "stopped" ? 7 : role == "promoted" ? 8 : 0;
    if (run.action == "monitor" || (run.action == "demote" && role == "stopped")) return {.rc = now, .exit_reason = {}};
    role = run.action == "promote" ? "promoted" : run.action == "stop" ? "stopped" : "started";
    return {.rc = 0, .exit_reason = {}};
  };
  cluster.run(5s);
  cluster.step(1, ClientRequest{1, wire::ipc::SetAttribute{"master-db", "n1", "10", {}}, "root"});
  cluster.run(15s);
  ASSERT_EQ(role, "promoted") << cluster.reported[1];
  for (int crash = 1; crash <= 2; ++crash) {
    role = "stopped";
    cluster.run(15s);
    ASSERT_EQ(role, "promoted") << cluster.reported[1];
    const cib::Status& status = cluster.core(1).status();
    EXPECT_EQ(cib::fail_count(status.nodes.at(NodeName{"n1"}), db.id), Score{crash}) << cluster.reported[1];
  }
}

}  // namespace
}  // namespace systole::controller
