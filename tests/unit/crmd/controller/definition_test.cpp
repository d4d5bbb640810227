// SPDX-License-Identifier: GPL-2.0-or-later
// Tests what complete cores do when an active resource is changed in the configuration or deleted from it. Like
// ocf:pacemaker:Stateful, the agents keep their state where a parameter says, so that with another value they find
// nothing running.
#include <gtest/gtest.h>

#include "tests/unit/crmd/controller/cores.hpp"

namespace systole::controller {
namespace {

enum State { off, on, promoted };

class Definitions : public testing::Test {
 protected:
  Definitions() {
    cluster.configuration.cluster_properties.push_back({"options", {}, {}, {{"stonith-enabled", "false"}}});
    cluster.agent = [this](std::uint32_t node, const executor::RunAgent& run) { return act(node, run); };
    cluster.run(5s);
  }

  executor::Outcome act(std::uint32_t node, const executor::RunAgent& run) {
    if (run.type == "missing") return {5, cib::OpStatus::not_installed, "no such agent", {}};
    const auto where = run.environment.find("OCF_RESKEY_state");
    const std::string path = where == run.environment.end() ? "default" : where->second;
    State& state = states[{node, run.type + " " + path}];
    if (fails.contains(run.action)) return {1, cib::OpStatus::done, "it fails", {}};
    int rc = 0;
    if (run.action == "start") state = std::max(state, on);
    if (run.action == "stop") state = off;
    if (run.action == "promote") state = promoted;
    if (run.action == "demote") state == off ? static_cast<void>(rc = 7) : static_cast<void>(state = on);
    if (run.action == "monitor") rc = state == off ? 7 : state == promoted ? 8 : 0;
    if (run.action == "start" && run.type == "Stateful") score(node);
    return {rc, cib::OpStatus::done, {}, {}};
  }
  void score(std::uint32_t node) {
    wire::ipc::SetAttribute set;
    set.name = "master-db";
    set.value = std::to_string(10 + node);
    scores.emplace_back(node, set);
  }

  static cib::Primitive primitive(const std::string& state, const std::string& type = "Stateful") {
    cib::Primitive db;
    db.id = ResourceId{"db"};
    db.standard = "ocf";
    db.provider = "test";
    db.type = type;
    db.instance.push_back({"db-params", {}, {}, {{"state", state}}});
    return db;
  }
  static cib::Clone promotable(const std::string& state) {
    cib::Clone clone;
    clone.id = ResourceId{"db-clone"};
    clone.meta.push_back({"db-meta", {}, {}, {{"promotable", "true"}}});
    clone.child = primitive(state);
    return clone;
  }
  void configure(std::vector<cib::Resource> resources) {
    cluster.configuration.resources = std::move(resources);
    cluster.change(cluster.leader(), ++client, "x");
    settle();
  }
  void settle() {
    for (int i = 0; i < 100; ++i) {
      cluster.run(50ms);
      for (const auto& [node, set] : std::exchange(scores, {})) cluster.step(node, ClientRequest{0, set, "root"});
    }
  }
  wire::ipc::Reply cleanup(const std::string& resource) {
    cluster.step(cluster.leader(), ClientRequest{++client, wire::ipc::Cleanup{resource, ""}, "root"});
    settle();
    return cluster.replies[client];
  }
  /// Counts the agents' states that are at least this one. of: the end of the state's path.
  std::ptrdiff_t count(State state, const std::string& of = "") const {
    return std::ranges::count_if(
        states, [&](const auto& each) { return each.second >= state && each.first.second.ends_with(of); });
  }
  std::size_t transitions() const {
    std::size_t found = 0;
    for (const auto& [node, reported] : cluster.reported)
      for (std::size_t at = reported.find("transition "); at != std::string::npos;
           at = reported.find("transition ", at + 1))
        ++found;
    return found;
  }

  Cores cluster{2, membership::Mode::none};
  std::map<std::pair<std::uint32_t, std::string>, State> states;
  std::set<std::string> fails;  // operations that fail
  std::vector<std::pair<std::uint32_t, wire::ipc::SetAttribute>> scores;
  std::uint64_t client = 100;
};

TEST_F(Definitions, a_deleted_promotable_resource_is_stopped_everywhere) {
  configure({promotable("/old")});
  ASSERT_EQ(count(promoted), 1);
  ASSERT_EQ(count(on), 2);
  configure({});
  EXPECT_EQ(count(on), 0);
  for (const auto& [name, node] : cluster.core(cluster.leader()).status().nodes)
    EXPECT_TRUE(node.history.empty()) << "it leaves nothing behind on " << name.value;
}

TEST_F(Definitions, a_deleted_resource_that_cannot_be_demoted_is_stopped) {
  configure({promotable("/old")});
  fails = {"demote"};
  configure({});
  EXPECT_EQ(count(on), 0);
}

TEST_F(Definitions, an_instance_that_could_not_be_stopped_counts_as_promoted) {
  configure({promotable("/old")});
  fails = {"demote", "stop"};
  configure({promotable("/new")});
  EXPECT_EQ(count(promoted), 1);
  fails.clear();
  cleanup("db");
  EXPECT_EQ(count(promoted, "/new"), 1);
  EXPECT_EQ(count(on), 2);
}

/// The newest entry of its history is the demotion, whose parameters Pacemaker does not compare.
TEST_F(Definitions, a_demoted_instance_is_restarted_with_a_changed_parameter) {
  configure({promotable("/old")});
  cib::Clone clone = promotable("/new");
  clone.meta.back().pairs["target-role"] = "Unpromoted";
  configure({clone});
  EXPECT_EQ(count(on, "/new"), 2);
  EXPECT_EQ(count(on, "/old"), 0);
}

TEST_F(Definitions, a_deleted_resource_whose_stop_failed_can_be_cleaned_up) {
  configure({primitive("/old")});
  fails = {"stop"};
  configure({});
  ASSERT_EQ(count(on), 1);
  EXPECT_EQ(cleanup("db").exit_code, 0);
  EXPECT_EQ(count(on), 1) << "its stop still fails";
  EXPECT_FALSE(cluster.core(cluster.leader()).status().nodes.empty());
  fails.clear();
  EXPECT_EQ(cleanup("").exit_code, 0);
  EXPECT_EQ(count(on), 0);
  EXPECT_NE(cleanup("db").exit_code, 0) << "nothing is left of it";
}

TEST_F(Definitions, another_agent_takes_the_place_of_the_one_that_runs) {
  configure({primitive("/x")});
  ASSERT_EQ(count(on, "Stateful /x"), 1);
  configure({primitive("/x", "Dummy")});
  EXPECT_EQ(count(on, "Dummy /x"), 1);
  EXPECT_EQ(count(on, "Stateful /x"), 0);
}

TEST_F(Definitions, a_corrected_type_is_started_without_a_cleanup) {
  configure({primitive("/x", "missing")});
  ASSERT_EQ(count(on), 0);
  const std::size_t before = transitions();
  configure({primitive("/x")});
  EXPECT_EQ(count(on), 1);
  EXPECT_LT(transitions() - before, 5U);
}

/// Its earlier failures belong to the deleted resource.
TEST_F(Definitions, a_recreated_resource_starts_without_failures) {
  fails = {"start"};
  configure({primitive("/x")});
  ASSERT_EQ(count(on), 0);
  configure({});
  fails.clear();
  configure({primitive("/x")});
  EXPECT_EQ(count(on), 1);
}

TEST_F(Definitions, an_unmanaged_resource_is_monitored_as_it_runs) {
  cib::Primitive db = primitive("/old");
  db.operations.push_back({"mon", "monitor", 1s, {}, {}, {}});
  configure({db});
  db.instance.back().pairs["state"] = "/new";
  db.meta.push_back({"db-meta", {}, {}, {{"is-managed", "false"}}});
  const std::size_t before = transitions();
  configure({db});
  EXPECT_EQ(count(on, "/old"), 1);
  EXPECT_LT(transitions() - before, 5U) << "the cluster is at rest";
  db.meta.clear();
  configure({db});
  EXPECT_EQ(count(on, "/new"), 1);
  EXPECT_EQ(count(on, "/old"), 0);
}

/// These parameters count in the digest of the start, so the leader must send them.
TEST_F(Definitions, parameters_of_the_start_alone_restart_nothing) {
  cib::Primitive db = primitive("/x");
  db.operations.push_back({"start", "start", {}, {}, {}, {{"start-params", {}, {}, {{"patience", "9"}}}}});
  const std::size_t before = transitions();
  configure({db});
  EXPECT_EQ(count(on, "/x"), 1);
  EXPECT_LT(transitions() - before, 5U);
}

}  // namespace
}  // namespace systole::controller
