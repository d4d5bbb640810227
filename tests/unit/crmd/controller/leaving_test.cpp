// SPDX-License-Identifier: GPL-2.0-or-later
// Tests how nodes shut down: alone, together, and as the leader.
#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include "tests/unit/crmd/controller/cores.hpp"

namespace systole::controller {
namespace {

/// This happens when a whole site is shut down: the leader dies or leaves, and the others are told to leave at some
/// time between its last heartbeat and the next leader's first decision. Each of them must end soon.
TEST(Core, shutdown_finishes_soon_even_if_the_leader_dies_or_leaves) {
  for (const bool dies : {true, false})
    for (const std::set<std::uint32_t>& witnesses : {std::set<std::uint32_t>{}, {1}, {3}, {1, 2}, {2, 3}})
      for (Duration between{}; between < 1200ms; between += 50ms) {
        Cores cluster(3, membership::Mode::majority, witnesses);
        cluster.agent = Cores::nothing_runs;
        cluster.run(4s);
        const std::uint32_t first = cluster.leader();
        ASSERT_NE(first, 0U);
        dies ? cluster.kill(first) : cluster.step(first, Shutdown{});
        cluster.run(between);
        for (std::uint32_t id = 1; id <= 3; ++id)
          if (id != first) cluster.step(id, Shutdown{});
        cluster.run(3s);
        EXPECT_EQ(cluster.ended.size(), dies ? 2U : 3U)
            << "node " << first << (dies ? " dies" : " leaves") << ", the others are told " << to_text(between)
            << " later; witnesses: " << fmt::format("{}", fmt::join(witnesses, " "));
      }
}

TEST(Core, a_leader_that_shuts_down_leaves_a_successor_behind) {
  for (const membership::Mode mode : {membership::Mode::none, membership::Mode::majority}) {
    Cores cluster(mode == membership::Mode::none ? 2 : 3, mode);
    cluster.agent = Cores::nothing_runs;
    cluster.run(10s);
    const std::uint32_t first = cluster.leader();
    ASSERT_NE(first, 0U);
    cluster.step(first, Shutdown{});
    for (int i = 0; i < 300 && !cluster.ended.contains(first); ++i) cluster.run(10ms);
    ASSERT_TRUE(cluster.ended.contains(first));
    const auto leads = [&](std::uint32_t id) { return id != first && cluster.core(id).membership().leads(); };
    EXPECT_TRUE(leads(1) || leads(2) || (mode == membership::Mode::majority && leads(3)));
  }
}

/// A cluster moves to another cluster manager without an interruption. A node that left early could lose its resources
/// to one that stays; a node that was the last one to stay would stop them when it loses its lease.
TEST(Core, nodes_that_shut_down_together_leave_their_resources_running) {
  for (const std::set<std::uint32_t>& witnesses : {std::set<std::uint32_t>{}, {1}, {3}}) {
    Cores cluster(3, membership::Mode::majority, witnesses);
    std::set<std::uint32_t> nodes{1, 2, 3};
    for (const std::uint32_t witness : witnesses) nodes.erase(witness);
    for (const std::uint32_t id : nodes) {
      cib::Primitive one;
      one.id = ResourceId{fmt::format("on-n{}", id)};
      cluster.configuration.resources.emplace_back(one);
    }
    cluster.configuration.cluster_properties.push_back(
        {"options", {}, {}, {{"maintenance-mode", "true"}, {"shutdown-keeps-resources", "true"}}});
    std::set<std::string> operations;
    cluster.agent = [&](std::uint32_t node, const executor::RunAgent& run) -> executor::Outcome {
      operations.insert(run.action);
      return {.rc = run.resource == fmt::format("on-n{}", node) ? 0 : 7, .exit_reason = {}};
    };
    cluster.run(4s);
    for (const std::uint32_t id : nodes) {
      EXPECT_TRUE(cluster.ended.empty());
      EXPECT_EQ(cluster.guarded[id], 1U) << "n" << id;
      cluster.step(id, Shutdown{});
      if (id != *nodes.rbegin()) cluster.run(30s);
    }
    cluster.run(3s);
    EXPECT_EQ(cluster.ended.size(), nodes.size());
    for (const std::uint32_t id : nodes) EXPECT_EQ(cluster.guarded[id], 0U) << "n" << id;
    EXPECT_EQ(operations, std::set<std::string>{"monitor"});
  }
}

TEST(Core, a_witness_can_shut_down_while_it_joins) {
  Cores cluster(3, membership::Mode::majority, {3});
  cluster.run(3s);  // the first election needs the witness
  cluster.kill(3);
  cluster.run(20s);
  cluster.start(3);
  cluster.step(3, Shutdown{});
  cluster.run(5s);
  EXPECT_TRUE(cluster.ended.contains(3));
}

TEST(Core, shutdown_waits_for_the_probe_of_an_inherited_resource) {
  Cores cluster(3);
  cluster.run(3s);
  const std::uint32_t node = cluster.leader() % 3 + 1;
  cluster.step(node, Inherited{{{ResourceId{"deleted"}, {}, {"ocf:test:plain", {}}}}, cluster.now + 300ms});
  cluster.step(node, Shutdown{});
  cluster.run(1s);
  ASSERT_TRUE(cluster.core(node).executor().checks());
  cluster.agent = [](std::uint32_t, const executor::RunAgent& run) {
    ADD_FAILURE() << run.action << " of a resource that does not run";
    return executor::Outcome{};
  };
  constexpr std::uint64_t first_call = 1;
  cluster.step(node, AgentDone{first_call, {.rc = 7, .exit_reason = {}}});
  cluster.run(3s);
  EXPECT_TRUE(cluster.ended.contains(node));
}

}  // namespace
}  // namespace systole::controller
