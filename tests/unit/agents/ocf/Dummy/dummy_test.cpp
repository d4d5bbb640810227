// SPDX-License-Identifier: GPL-2.0-or-later
// Tests the actions of the agent Dummy.
#include "agents/ocf/Dummy/dummy.hpp"

#include "common/os/clock.hpp"
#include "tests/golden/facts.hpp"
#include "tests/golden/golden.hpp"
#include "tests/unit/agents/ocf/Dummy/stage.hpp"

namespace systole::agents::dummy {
namespace {

struct DummyAgent : Stage {
  Dummy agent;
  OcfCode run(std::string action, const Environment& more = {}) { return call(agent, std::move(action), more); }
};

const Environment recurring{{"OCF_RESKEY_CRM_meta_interval", "10000"}};

TEST_F(DummyAgent, runs_while_its_state_file_is_there) {
  EXPECT_EQ(run("monitor"), OcfCode::not_running);
  for (int i = 0; i < 2; ++i) EXPECT_EQ(run("start"), OcfCode::ok);
  EXPECT_TRUE(std::filesystem::exists(folder_ + "/state/Dummy-r.state"));
  EXPECT_EQ(run("monitor", recurring), OcfCode::ok);
  for (int i = 0; i < 2; ++i) EXPECT_EQ(run("stop"), OcfCode::ok);
  EXPECT_EQ(run("monitor", recurring), OcfCode::not_running);
}

TEST_F(DummyAgent, has_separate_state_per_globally_unique_instance) {
  EXPECT_EQ(run("start", {{"OCF_RESKEY_CRM_meta_globally_unique", "true"}}), OcfCode::ok);
  EXPECT_TRUE(std::filesystem::exists(folder_ + "/state/Dummy-r:0.state"));
  EXPECT_EQ(run("monitor"), OcfCode::not_running);
}

TEST_F(DummyAgent, fails_at_the_check_levels_that_order_it) {
  EXPECT_EQ(run("monitor", {{"OCF_CHECK_LEVEL", "30"}}), OcfCode::not_running);
  EXPECT_EQ(run("start"), OcfCode::ok);
  EXPECT_EQ(run("monitor", {{"OCF_CHECK_LEVEL", "0"}}), OcfCode::ok);
  EXPECT_EQ(run("monitor", {{"OCF_CHECK_LEVEL", "30"}}), OcfCode::error);
  EXPECT_EQ(run("monitor", {{"OCF_CHECK_LEVEL", "40"}}), OcfCode::ok);
  put("state/Dummy-r.state", "5\n");
  EXPECT_EQ(run("monitor", {{"OCF_CHECK_LEVEL", "40"}}), OcfCode::not_installed);
  EXPECT_NE(reason_.find("5"), std::string::npos) << reason_;
  int failed = 0;
  for (int i = 0; i < 200; ++i) failed += run("monitor", {{"OCF_CHECK_LEVEL", "20"}}) == OcfCode::error ? 1 : 0;
  EXPECT_GT(failed, 5);
  EXPECT_LT(failed, 120);
}

TEST_F(DummyAgent, fails_to_start_on_the_named_node_but_runs_anyway) {
  std::array<char, 256> host{};
  ::gethostname(host.data(), host.size() - 1);
  EXPECT_EQ(run("start", {{"OCF_RESKEY_fail_start_on", host.data()}}), OcfCode::error);
  EXPECT_EQ(run("monitor"), OcfCode::ok);
  EXPECT_EQ(run("reload-agent", {{"OCF_RESKEY_fail_start_on", host.data()}}), OcfCode::error);
  EXPECT_EQ(run("start", {{"OCF_RESKEY_fail_start_on", "elsewhere"}}), OcfCode::ok);
}

TEST_F(DummyAgent, notices_two_actions_at_the_same_time) {
  EXPECT_EQ(run("start"), OcfCode::ok);
  put("state/Dummy-r.state.serialized", "");
  EXPECT_EQ(run("monitor", {{"OCF_RESKEY_op_sleep", "1"}}), OcfCode::error);
  EXPECT_EQ(run("stop"), OcfCode::ok);
  EXPECT_FALSE(std::filesystem::exists(folder_ + "/state/Dummy-r.state.serialized"));
}

TEST_F(DummyAgent, sleeps_past_its_deadline) {
  EXPECT_EQ(run("start"), OcfCode::ok);
  const Time begin = boot_time();
  EXPECT_EQ(run("monitor", {{"OCF_RESKEY_op_sleep", "1"}, {"OCF_RESKEY_CRM_meta_timeout", "500"}}), OcfCode::ok);
  EXPECT_GE(boot_time() - begin, 1s);
}

TEST_F(DummyAgent, moves_by_migration) {
  EXPECT_EQ(run("migrate_from", {{"OCF_RESKEY_CRM_meta_migrate_source", "n1"}}), OcfCode::ok);
  EXPECT_EQ(run("monitor"), OcfCode::ok);
  EXPECT_EQ(run("migrate_to", {{"OCF_RESKEY_CRM_meta_migrate_target", "n2"}}), OcfCode::ok);
  EXPECT_EQ(run("monitor"), OcfCode::not_running);
  EXPECT_TRUE(tests::each_has_facts(log_, {{"from n1"}, {"to n2"}}));
}

TEST_F(DummyAgent, writes_down_how_it_was_called) {
  env_["OCF_RESKEY_envfile"] = folder_ + "/env";
  env_["OCF_RESKEY_trace_file"] = folder_ + "/trace";
  EXPECT_EQ(run("monitor"), OcfCode::not_running);
  EXPECT_EQ(run("start"), OcfCode::ok);
  const std::string trace = file("trace");
  EXPECT_NE(trace.find(" r:0 monitor 7\n"), std::string::npos) << trace;
  EXPECT_NE(trace.find(" r:0 start 0\n"), std::string::npos) << trace;
  EXPECT_NE(file("env").find("### start @ "), std::string::npos);
  EXPECT_NE(file("env").find("\nOCF_RESOURCE_INSTANCE=r:0\n"), std::string::npos);
}

TEST_F(DummyAgent, may_be_degraded) {
  const Environment degraded{{"OCF_RESKEY_degraded", "true"}};
  EXPECT_EQ(run("monitor", degraded), OcfCode::not_running);
  EXPECT_EQ(run("start", degraded), OcfCode::ok);
  EXPECT_EQ(run("start", degraded), OcfCode::ok);
  EXPECT_EQ(run("monitor", degraded), OcfCode::degraded);
  EXPECT_EQ(run("stop", degraded), OcfCode::ok);
}

TEST_F(DummyAgent, checks_folders_in_a_thorough_validation_only) {
  const Environment nowhere{{"OCF_RESKEY_state", "/nowhere/x"}};
  EXPECT_EQ(run("validate-all", nowhere), OcfCode::ok);
  Environment thorough = nowhere;
  thorough["OCF_CHECK_LEVEL"] = "10";
  EXPECT_EQ(run("validate-all", thorough), OcfCode::bad_arguments);
  EXPECT_NE(reason_.find("'/nowhere'"), std::string::npos) << reason_;
  EXPECT_EQ(run("validate-all", {{"OCF_CHECK_LEVEL", "10"}}), OcfCode::ok);
  EXPECT_EQ(run("validate-all", {{"OCF_RESKEY_op_sleep", "soon"}}), OcfCode::not_configured);
}

TEST(DummyMetaData, is_what_the_golden_file_says) {
  systole::tests::expect_golden("tests/golden/meta-data/Dummy.xml", meta_data(Dummy().about()));
}

}  // namespace
}  // namespace systole::agents::dummy
