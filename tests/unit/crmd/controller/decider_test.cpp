// SPDX-License-Identifier: GPL-2.0-or-later
// Tests decisions that are made by a separate process, and what the cluster does when that process fails.
#include <gtest/gtest.h>

#include <algorithm>

#include "tests/golden/facts.hpp"
#include "tests/unit/crmd/controller/cores.hpp"

namespace systole::controller {
namespace {

using tests::has_facts;

struct Decisions : testing::Test {
  Cores cluster{3, membership::Mode::majority, {}, true};

  Decisions() {
    cluster.configuration.cluster_properties.push_back({"options", {}, {}, {{"stonith-enabled", "false"}}});
    cluster.configuration.last_change = "version 0.7 by admin";
    cluster.agent = Cores::nothing_runs;
    cluster.run(5s);
  }
  bool reported(const char* what) const {
    return cluster.reported.at(cluster.leader()).find(what) != std::string::npos;
  }
  std::vector<std::string> problems() {
    cluster.step(cluster.leader(), ClientRequest{99, wire::ipc::QueryCluster{}, "root"});
    return cluster.replies[99].cluster->problems;
  }
};

TEST_F(Decisions, that_fail_start_nothing_and_name_the_last_change) {
  cib::Primitive vip;
  vip.id = ResourceId{"vip"};
  cluster.configuration.resources.emplace_back(vip);
  cluster.no_decisions = true;
  cluster.change(cluster.leader(), 1, "a");
  cluster.run(1s);
  EXPECT_EQ(cluster.replies[1].exit_code, 0);
  EXPECT_FALSE(reported("start vip"));
  ASSERT_EQ(problems().size(), 1U);
  EXPECT_TRUE(has_facts(problems().front(), {"it crashed", "version 0.7", "admin"}));
  cluster.no_decisions = false;
  cluster.run(6s);
  EXPECT_TRUE(reported("start vip"));
  const std::vector<std::string> left = problems();  // problems of the agent may remain
  EXPECT_TRUE(std::ranges::none_of(left, [](const auto& one) { return one.find("it crashed") != std::string::npos; }));
}

TEST_F(Decisions, that_fail_stop_nothing_that_runs) {
  cib::Primitive vip;
  vip.id = ResourceId{"vip"};
  cluster.configuration.resources.emplace_back(vip);
  std::set<std::uint32_t> runs_on;
  cluster.agent = [&](std::uint32_t node, const executor::RunAgent& run) -> executor::Outcome {
    if (run.action == "start") runs_on.insert(node);
    if (run.action == "stop") runs_on.erase(node);
    return {.rc = run.action == "monitor" && !runs_on.contains(node) ? 7 : 0, .exit_reason = {}};
  };
  cluster.change(cluster.leader(), 1, "a");
  cluster.run(6s);
  ASSERT_EQ(runs_on.size(), 1U);
  cluster.no_decisions = true;
  cluster.configuration.resources.clear();
  cluster.change(cluster.leader(), 2, "b");
  cluster.run(30s);
  EXPECT_EQ(runs_on.size(), 1U);
  cluster.no_decisions = false;
  cluster.run(6s);
  EXPECT_TRUE(runs_on.empty()) << "no decision would have stopped it";
}

TEST_F(Decisions, that_fail_let_a_node_leave_on_which_nothing_runs) {
  const std::uint32_t other = cluster.leader() % 3 + 1;
  cluster.no_decisions = true;
  cluster.step(other, Shutdown{});
  cluster.run(10s);
  EXPECT_TRUE(cluster.ended.contains(other));
}

TEST_F(Decisions, that_fail_never_count_a_busy_node_as_down) {
  cib::Primitive vip;
  vip.id = ResourceId{"vip"};
  cluster.configuration.resources.emplace_back(vip);
  std::set<std::uint32_t> runs_on;
  cluster.agent = [&](std::uint32_t node, const executor::RunAgent& run) -> executor::Outcome {
    if (run.action == "start") runs_on.insert(node);
    if (run.action == "stop") runs_on.erase(node);
    EXPECT_LE(runs_on.size(), 1U);
    return {.rc = run.action == "monitor" && !runs_on.contains(node) ? 7 : 0, .exit_reason = {}};
  };
  cluster.change(cluster.leader(), 1, "a");
  cluster.run(6s);
  const std::uint32_t owner = *runs_on.begin();
  cluster.no_decisions = true;
  cluster.step(owner, ClientRequest{2, wire::ipc::ReportFailure{.resource = "vip", .node = "n" + std::to_string(owner)},
                                    "root"});
  cluster.run(100ms);
  ASSERT_EQ(cluster.replies[2].exit_code, 0) << cluster.replies[2].text;
  cluster.step(owner, ClientRequest{3, wire::ipc::Cleanup{}, "root"});
  cluster.run(100ms);
  cluster.step(owner, Shutdown{});
  cluster.run(6s);
  // With fencing, the scheduler would stop nothing on a node that is expected to be down.
  for (const auto& [name, node] : cluster.core(cluster.leader()).status().nodes) EXPECT_EQ(node.expected, "member");
  cluster.no_decisions = false;
  cluster.run(20s);
  EXPECT_TRUE(cluster.ended.contains(owner));
  EXPECT_EQ(runs_on.size(), 1U);
  EXPECT_FALSE(runs_on.contains(owner));
}

TEST_F(Decisions, that_cannot_be_made_on_a_change_refuse_it) {
  cluster.no_changes = true;
  cluster.change(cluster.leader(), 1, "bad");
  cluster.run(100ms);
  cluster.no_changes = false;
  cluster.change(cluster.leader(), 2, "good");
  cluster.change(cluster.leader(), 3, " and better");
  cluster.run(1s);
  EXPECT_EQ(cluster.replies[1].text, "it crashed");
  EXPECT_NE(cluster.replies[1].exit_code, 0);
  EXPECT_EQ(cluster.replies[3].exit_code, 0);
  EXPECT_TRUE(cluster.core(1).sync().head().document.ends_with("good and better"));
  EXPECT_EQ(cluster.core(1).sync().head().document.find("bad"), std::string::npos);
}

}  // namespace
}  // namespace systole::controller
