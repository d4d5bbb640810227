// SPDX-License-Identifier: GPL-2.0-or-later
// Tests when resources that the guardian cannot end are taken over, in a cluster of two nodes and a witness.
#include "cib/model/lasting.hpp"

#include "common/base/text.hpp"
#include "tests/golden/facts.hpp"
#include "tests/unit/crmd/controller/cores.hpp"

namespace systole::controller {
namespace {

cib::Primitive of_agent(const char* id, const char* type, cib::Pairs meta = {}) {
  return {ResourceId{id}, "ocf", "heartbeat", type, {{"", {}, {}, std::move(meta)}}, {}, {}};
}

struct LastingTest : testing::Test {
  using Calls = std::vector<std::string>;

  LastingTest() { cores.use_lease(900ms); }

  /// The resources then run on `home`.
  void begin(std::vector<cib::Resource> resources, std::uint32_t home = 1) {
    cores.configuration.cluster_properties = {{"options", {}, {}, {{"stonith-enabled", "false"}}}};
    cores.configuration.nodes.pop_back();
    cores.configuration.resources = std::move(resources);
    for (const cib::Resource& resource : cores.configuration.resources)
      cores.configuration.locations.push_back(
          {"home", cib::id_of(resource), NodeName{fmt::format("n{}", home)}, Score{100}, {}, "", ""});
    cores.agent = [this](std::uint32_t node, const executor::RunAgent& run) {
      int& state = states.try_emplace({node, run.resource}, 7).first->second;
      if (run.action == "monitor") return executor::Outcome{state, {}, "", {}};
      calls.push_back(fmt::format("{} {} n{}", run.action, run.resource, node));
      if (run.action == failing) return executor::Outcome{1, {}, "busy", {}};
      state = run.action == "stop" ? 7 : run.action == "promote" ? 8 : 0;
      return executor::Outcome{};
    };
    cores.run(10s);
    calls.clear();
  }
  void begin_with_group(std::uint32_t home = 1) {
    begin({cib::Group{ResourceId{"www"}, {}, {}, {of_agent("fs", "Filesystem"), of_agent("site", "apache")}}}, home);
    ASSERT_EQ((states[{home, "site"}]), 0);
  }
  void confirm(std::uint32_t asked, const std::string& lost) {
    cores.step(asked, ClientRequest{1, wire::ipc::ConfirmLost{lost}, "root"});
    cores.run(3s);
    EXPECT_EQ(cores.replies.at(1).exit_code, 0) << cores.replies.at(1).text;
  }
  void reconfigure(std::uint32_t node, std::vector<cib::Resource> resources) {
    cores.configuration.resources = std::move(resources);
    cores.change(node, 2, "x");
    cores.run(3s);
  }
  bool says_all_are_stopped(std::uint32_t node) {
    return cores.reported[node].find("all resources on") != std::string::npos;
  }

  Cores cores{3, membership::Mode::majority, {3}};
  std::map<std::pair<std::uint32_t, std::string>, int> states;  // what a monitor returns
  Calls calls;
  std::string failing;  // an action
};

/// In one of the two cases, the leader is lost.
struct LastingOnEither : LastingTest, testing::WithParamInterface<std::uint32_t> {
  const std::uint32_t owner = GetParam(), other = 3 - owner;
};
INSTANTIATE_TEST_SUITE_P(Lasting, LastingOnEither, testing::Values(1U, 2U));

TEST_P(LastingOnEither, waits_until_an_administrator_confirms) {
  begin_with_group(owner);
  cores.kill(owner);
  cores.run(60s);
  cores.start(other);  // it forgets where the resources were
  cores.run(60s);
  EXPECT_EQ(calls, Calls{});
  EXPECT_TRUE(tests::each_has_facts(cores.seen_by(other).problems, {{"fs", fmt::format("confirm-lost n{}", owner)}}));
  confirm(other, fmt::format("n{}", owner));
  EXPECT_EQ(calls, (Calls{fmt::format("start fs n{}", other), fmt::format("start site n{}", other)}));
}

TEST_P(LastingOnEither, ignores_the_loss_of_an_idle_node) {
  begin_with_group(owner);
  cores.kill(other);
  cores.run(10s);
  cores.configuration.locations.clear();
  for (const char* const role : {"Stopped", "Started"})
    reconfigure(owner, {of_agent("fs", "Filesystem", {{"target-role", role}}), of_agent("new", "Route")});
  EXPECT_EQ((states[{owner, "fs"}] + states[{owner, "new"}]), 0) << join(calls, ", ");
  EXPECT_TRUE(has(calls, fmt::format("start fs n{}", owner)));
  EXPECT_EQ(cores.seen_by(owner).problems, Calls{});
}

TEST_P(LastingOnEither, moves_when_its_node_shuts_down) {
  begin_with_group(owner);
  cores.step(owner, Shutdown{});
  cores.run(20s);
  EXPECT_EQ((states[{other, "site"}]), 0);
}

TEST_P(LastingOnEither, waits_for_a_start_whose_result_is_lost) {
  begin({of_agent("fs", "Filesystem", {{"target-role", "Stopped"}})}, owner);
  cores.agent = [this, agent = cores.agent](std::uint32_t node, const executor::RunAgent& run) {
    if (run.action == "start") cores.cut_off = {owner};
    return agent(node, run);
  };
  reconfigure(other, {of_agent("fs", "Filesystem")});
  cores.run(30s);
  EXPECT_EQ(calls, Calls{fmt::format("start fs n{}", owner)});
}

TEST_F(LastingTest, is_stopped_by_its_agent_after_a_teardown) {
  begin_with_group();
  cores.cut_off = {1};
  cores.run(2s);
  cores.step(1, Dropped{});
  cores.run(10s);
  EXPECT_EQ(calls, (Calls{"stop site n1", "stop fs n1"}));
  EXPECT_TRUE(says_all_are_stopped(1));
  cores.cut_off.clear();
  cores.run(10s);
  EXPECT_TRUE(has(calls, "start fs n1") || has(calls, "start fs n2"));
}

TEST_F(LastingTest, is_not_called_stopped_without_its_agents_word) {
  begin_with_group();
  failing = "stop";
  cores.cut_off = {1};
  cores.run(2s);
  cores.step(1, Dropped{});
  cores.run(10s);
  cores.start(1);
  cores.step(1, Dropped{});
  cores.run(10s);
  EXPECT_FALSE(says_all_are_stopped(1)) << cores.reported[1];
}

TEST_F(LastingTest, is_taken_over_when_an_expelled_node_reports_its_stop) {
  const std::uint32_t leads = (cores.run(3s), cores.leader()), owner = 3 - leads;
  cores.configuration.locations.push_back(
      {"l", ResourceId{"fs"}, NodeName{fmt::format("n{}", owner)}, Score{500}, {}, "", ""});
  begin({});
  reconfigure(leads, {of_agent("fs", "Filesystem")});
  calls.clear();
  cores.hold_disk(owner);
  cores.change(leads, 1, "a change that the owner cannot store");
  cores.run(20s);
  EXPECT_EQ(calls, Calls{});
  cores.step(owner, Dropped{});
  cores.run(3s);
  EXPECT_EQ(calls, (Calls{fmt::format("stop fs n{}", owner), fmt::format("start fs n{}", leads)}));
}

TEST_F(LastingTest, is_not_taken_over_under_another_name) {
  begin_with_group();
  cores.kill(1);
  cores.run(10s);
  reconfigure(2, {});
  reconfigure(2, {of_agent("data", "Filesystem")});
  EXPECT_EQ(calls, Calls{});
}

TEST_F(LastingTest, is_not_promoted_beside_an_absent_primary) {
  begin({cib::Clone{ResourceId{"disks"}, {{"", {}, {}, {{"promotable", "true"}}}}, {}, of_agent("drbd", "drbd")}});
  for (const std::uint32_t node : {1U, 2U}) {
    wire::ipc::SetAttribute score;
    score.name = "master-drbd";
    score.value = node == 1 ? "100" : "10";
    cores.step(node, ClientRequest{3, score, "root"});
    cores.run(3s);
  }
  ASSERT_EQ(std::exchange(calls, {}), Calls{"promote drbd n1"});
  cores.kill(1);
  cores.run(30s);
  EXPECT_EQ(calls, Calls{});
  confirm(2, "n1");
  EXPECT_EQ(calls, Calls{"promote drbd n2"});
}

/// The guardian can stop the database, and the node that does not lead is its primary.
struct PrimaryBesideLeader : LastingTest {
  static cib::Clone pair(const char* can_be_stopped = "true", const char* is_managed = "true") {
    return {ResourceId{"pair"},
            {{"", {}, {}, {{"promotable", "true"}, {"is-managed", is_managed}}}},
            {},
            of_agent("db", "db", {{cib::guardian_can_stop, can_be_stopped}})};
  }
  void set_score(std::uint32_t node, const std::string& value) {
    wire::ipc::SetAttribute score;
    score.name = "master-db";
    score.value = value;
    cores.step(node, ClientRequest{3, score, "root"});
    cores.run(3s);
  }
  void begin_with_scores(const std::string& of_leader) {
    begin({pair()});
    leader = cores.leader(), primary = 3 - leader;
    set_score(primary, "100");
    set_score(leader, of_leader);
    ASSERT_EQ(std::exchange(calls, {}), Calls{fmt::format("promote db n{}", primary)});
    term = cores.core(3).membership().term().number;
  }
  std::uint64_t elections() const { return cores.core(3).membership().term().number - term; }

  std::uint32_t leader = 0, primary = 0;
  std::uint64_t term = 0;
};

TEST_F(PrimaryBesideLeader, gets_the_lead_if_no_other_can_be_promoted) {
  ASSERT_NO_FATAL_FAILURE(begin_with_scores("-INFINITY"));
  cores.blocked = {{1, 2}, {2, 1}};
  cores.run(5s);
  EXPECT_EQ(cores.core(3).membership().leader().value, primary);
  cores.run(60s);
  EXPECT_EQ(elections(), 1U);
}

TEST_F(PrimaryBesideLeader, gets_the_lead_when_it_returns_without_the_link) {
  ASSERT_NO_FATAL_FAILURE(begin_with_scores("-INFINITY"));
  cores.kill(primary);
  cores.run(20s);
  cores.cut_off = {3};  // ends the term
  cores.run(10s);
  cores.cut_off.clear();
  cores.run(20s);
  cores.blocked = {{1, 2}, {2, 1}};
  cores.start(primary);
  cores.run(20s);
  EXPECT_EQ(cores.core(3).membership().leader().value, primary);
  const std::uint64_t so_far = elections();
  cores.run(60s);
  EXPECT_EQ(elections(), so_far) << "the lead goes back and forth";
}

TEST_F(PrimaryBesideLeader, gets_the_lead_if_it_is_not_heard) {
  ASSERT_NO_FATAL_FAILURE(begin_with_scores("-INFINITY"));
  cores.blocked = {{primary, leader}};
  cores.run(15s);
  EXPECT_EQ(cores.core(3).membership().leader().value, primary) << cores.reported[leader];
  EXPECT_LE(elections(), 2U) << "the witness has handed the lead back";
}

TEST_F(PrimaryBesideLeader, gets_the_lead_if_it_does_not_hear) {
  ASSERT_NO_FATAL_FAILURE(begin_with_scores("-INFINITY"));
  cores.blocked = {{leader, primary}};
  cores.run(15s);
  EXPECT_EQ(cores.core(3).membership().leader().value, primary) << cores.reported[leader];
  EXPECT_LE(elections(), 2U) << "the witness has handed the lead back";
}

TEST_F(PrimaryBesideLeader, stays_out_if_another_one_is_promoted) {
  ASSERT_NO_FATAL_FAILURE(begin_with_scores("10"));
  cores.blocked = {{1, 2}, {2, 1}};
  cores.run(60s);
  EXPECT_EQ((states[{leader, "db"}]), 8);
  EXPECT_EQ(elections(), 0U);
}

TEST_F(PrimaryBesideLeader, stays_out_if_the_leader_postpones_its_own_promotion) {
  ASSERT_NO_FATAL_FAILURE(begin_with_scores("10"));
  failing = "promote";
  cores.blocked = {{1, 2}, {2, 1}};
  for (int i = 0; i < 1000 && !has(calls, fmt::format("promote db n{}", leader)); ++i) cores.run(10ms);
  ASSERT_TRUE(has(calls, fmt::format("promote db n{}", leader)));
  set_score(leader, "-INFINITY");
  cores.run(60s);
  EXPECT_EQ(elections(), 0U);
}

TEST_F(PrimaryBesideLeader, stays_out_if_the_leader_would_lose_something) {
  ASSERT_NO_FATAL_FAILURE(begin_with_scores("-INFINITY"));
  const std::vector<std::vector<cib::Resource>> cases{
      {pair(), of_agent("site", "apache")}, {pair("false")}, {pair("true", "false")}};
  for (const auto& resources : cases) {
    reconfigure(leader, resources);
    ASSERT_EQ((states[{primary, "db"}]), 8);
    cores.blocked = {{1, 2}, {2, 1}};
    cores.run(60s);
    ASSERT_EQ(elections(), 0U) << "case " << &resources - cases.data();
    cores.blocked.clear();
    cores.run(10s);
    set_score(primary, "100");
  }
}

TEST_F(PrimaryBesideLeader, is_offered_the_lead_ever_more_rarely_in_vain) {
  ASSERT_NO_FATAL_FAILURE(begin_with_scores("-INFINITY"));
  cores.kill(primary);
  cores.run(10s);
  reconfigure(leader, {pair()});
  cores.hold_disk(primary);
  cores.blocked = {{1, 2}, {2, 1}};
  cores.start(primary);
  cores.run(600s);
  const std::uint64_t so_far = elections();
  cores.run(300s);
  EXPECT_LE(elections() - so_far, 12U);
  cores.release_disk(primary);
  cores.run(600s);
  EXPECT_EQ(cores.core(3).membership().leader().value, primary);
}

TEST_F(PrimaryBesideLeader, causes_no_election_by_its_death) {
  ASSERT_NO_FATAL_FAILURE(begin_with_scores("-INFINITY"));
  cores.kill(primary);
  cores.run(60s);
  EXPECT_EQ(elections(), 0U);
}

TEST_F(LastingTest, counts_towards_the_instances_of_its_clone) {
  begin({cib::Clone{ResourceId{"one"}, {{"", {}, {}, {{"clone-max", "1"}}}}, {}, of_agent("fs", "Filesystem")}});
  cores.kill(1);
  cores.run(30s);
  EXPECT_EQ(calls, Calls{});
  confirm(2, "n1");
  EXPECT_EQ(calls, Calls{"start fs n2"});
}

TEST_F(LastingTest, an_address_hidden_from_the_guardian_is_not_taken_over) {
  const auto address = [](const char* id, cib::Pairs parameters) {
    cib::Primitive made = of_agent(id, "IPaddr2");
    made.instance = {{"", {}, {}, std::move(parameters)}};
    return made;
  };
  begin({address("plain", {{"unique_clone_address", "false"}}), address("shifted", {{"unique_clone_address", "true"}}),
         address("apart", {{"network_namespace", "blue"}})});
  cores.kill(1);
  cores.run(30s);
  EXPECT_EQ(calls, Calls{"start plain n2"});
}

TEST_F(LastingTest, known_and_declared_resources_are_taken_over) {
  begin({of_agent("site", "apache"), of_agent("own", "daemon", {{cib::guardian_can_stop, "true"}}),
         of_agent("odd", "nginx", {{cib::guardian_can_stop, "false"}}),
         cib::Primitive{ResourceId{"unit"}, "systemd", "", "nginx.mount", {}, {}, {}}});
  cores.kill(1);
  cores.run(30s);
  std::ranges::sort(calls);
  EXPECT_EQ(calls, (Calls{"start own n2", "start site n2"}));
}

}  // namespace
}  // namespace systole::controller
