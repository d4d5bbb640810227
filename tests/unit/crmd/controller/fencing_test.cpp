// SPDX-License-Identifier: GPL-2.0-or-later
// Tests when two nodes in mode fencing fence each other, and when they must not.
#include "common/base/fencing.hpp"
#include "common/base/text.hpp"
#include "tests/golden/facts.hpp"
#include "tests/unit/crmd/controller/cores.hpp"

namespace systole::controller {
namespace {

struct ModeFencing : testing::Test {
  using Calls = std::vector<std::string>;

  /// The address then runs on n1.
  void begin(cib::Pairs properties = {}, cib::Pairs device = {}) {
    device["pcmk_host_list"] = "n1 n2";
    cores.configuration.cluster_properties = {{"options", {}, {}, std::move(properties)}};
    cores.configuration.resources = {
        cib::Primitive{ResourceId{"vip"}, "ocf", "test", "plain", {{"", {}, {}, {{"priority", "1"}}}}, {}, {}},
        cib::Primitive{ResourceId{"power"}, "stonith", "", "fence_test", {}, {{"", {}, {}, std::move(device)}}, {}}};
    cores.agent = [this](std::uint32_t node, const executor::RunAgent& run) {
      if (run.resource == "vip" && run.action == "stop") on_stop_of_address();
      const bool switches = run.resource.empty() && run.action != "status";
      if (switches || (run.resource == "vip" && run.action == "start"))
        calls.push_back(fmt::format("{} by n{}", run.action, node));
      return executor::Outcome{run.action == "monitor" ? 7 : failing.contains(run.action) ? 1 : 0, {}, "no route", {}};
    };
    cores.run(10s);
    at_start = std::exchange(calls, {});
    ASSERT_EQ(at_start.back(), "start by n1");
  }
  void shut_down_with_unmanaged_address() {
    begin();
    std::get<cib::Primitive>(cores.configuration.resources[0]).meta[0].pairs["is-managed"] = "false";
    cores.change(1, 1, "unmanaged");
    cores.run(3s);
    cores.step(1, Shutdown{});
    cores.run(30s);
  }
  void confirm_n1() {
    cores.step(2, ClientRequest{1, wire::ipc::ConfirmLost{"n1"}, "root"});
    cores.run(3s);
    EXPECT_EQ(cores.replies.at(1).exit_code, 0);
  }

  Cores cores{2, membership::Mode::none, {}, true, true};
  Calls calls, at_start;
  std::function<void()> on_stop_of_address = [] {};
  std::set<std::string> failing;  // actions
};

TEST_F(ModeFencing, takes_over_as_soon_as_the_device_has_answered) {
  begin({}, {{"pcmk_delay_base", "n2:5s"}});
  cores.kill(1);
  cores.run(1s + 100ms);
  EXPECT_EQ(calls, (Calls{"reboot by n2", "start by n2"}));
  EXPECT_TRUE(cores.core(2).has_private(fenced_attribute));
  cores.start(1);
  cores.run(500ms);
  EXPECT_FALSE(cores.core(2).has_private(fenced_attribute));
}

TEST_F(ModeFencing, gives_the_node_with_priority_a_head_start) {
  begin({{"priority-fencing-delay", "20s"}});
  cores.kill(1);
  cores.run(20s);
  EXPECT_EQ(calls, Calls{});
  cores.run(2s);
  EXPECT_EQ(calls, (Calls{"reboot by n2", "start by n2"}));
}

struct Race : ModeFencing, testing::WithParamInterface<int> {};

/// The network fails at different moments between two heartbeats.
TEST_P(Race, leaves_the_first_node_four_seconds_to_cut_the_power) {
  begin();
  cores.run(GetParam() * 1ms);
  cores.is_split = true;
  for (int waited = 0; calls.empty() && waited < 200; ++waited) cores.run(10ms);
  cores.run(4s);
  EXPECT_EQ(calls, Calls{"reboot by n1"});
  cores.run(2s);
  EXPECT_TRUE(has(calls, "reboot by n2")) << "nothing has switched n2 off in this test";
}
INSTANTIATE_TEST_SUITE_P(ModeFencing, Race, testing::Range(0, 400, 20));

TEST_F(ModeFencing, spares_a_leaving_node_that_stops_its_unmanaged_resource) {
  // The leader does not get to decide again before the node is gone.
  on_stop_of_address = [this] { cores.decision_time = 5s; };
  shut_down_with_unmanaged_address();
  EXPECT_TRUE(cores.ended.contains(1));
  EXPECT_EQ(calls, Calls{});
}

TEST_F(ModeFencing, fences_a_leaving_node_whose_unmanaged_resource_does_not_stop) {
  failing = {"stop"};
  shut_down_with_unmanaged_address();
  EXPECT_TRUE(has(calls, "reboot by n2"));
}

TEST_F(ModeFencing, keeps_the_head_start_if_the_delays_are_equal) {
  begin({}, {{"pcmk_delay_base", "1s"}});
  cores.kill(1);
  cores.run(6s);
  EXPECT_EQ(calls, Calls{});
  cores.run(2s);
  EXPECT_EQ(calls, (Calls{"reboot by n2", "start by n2"}));
}

TEST_F(ModeFencing, reboots_if_the_action_is_unknown) {
  begin({{"stonith-action", "off\npassword_script=/tmp/x"}});
  cores.kill(1);
  cores.run(10s);
  EXPECT_EQ(calls, (Calls{"reboot by n2", "start by n2"}));
}

TEST_F(ModeFencing, refuses_a_reexec_of_the_only_node) {
  begin();
  cores.kill(2);
  cores.run(10s);
  cores.step(1, ClientRequest{1, wire::ipc::Reexec{}, "root"});
  cores.run(120s);
  EXPECT_NE(cores.replies.at(1).exit_code, 0);
}

TEST_F(ModeFencing, lets_the_only_node_shut_down_at_once) {
  begin();
  cores.kill(2);
  cores.run(10s);
  cores.step(1, Shutdown{});
  cores.run(1s);
  EXPECT_TRUE(cores.ended.contains(1));
}

/// The guardian kills processes and drops addresses, but a file system would still be mounted.
TEST_F(ModeFencing, fences_an_expelled_node_although_its_guardian_has_dropped_all) {
  begin();
  cores.hold_disk(1);
  cores.change(2, 1, "a change that n1 cannot store");
  while (cores.told[1].find("expelled by") == std::string::npos && cores.now < Time{} + 60s) cores.run(1ms);
  ASSERT_EQ(calls, Calls{});
  cores.step(1, Dropped{"nothing is left"});
  cores.run(3s);
  EXPECT_EQ(calls, Calls{"reboot by n2"});
}

TEST_F(ModeFencing, blocks_until_an_administrator_confirms) {
  begin();
  failing = {"reboot", "off"};
  cores.kill(1);
  cores.run(60s);
  EXPECT_FALSE(has(calls, "start by n2"));
  EXPECT_TRUE(tests::each_has_facts(cores.seen_by(2).problems, {{"no route", "systole confirm-lost n1"}}));
  confirm_n1();
  EXPECT_EQ(calls.back(), "start by n2");
}

TEST_F(ModeFencing, takes_nothing_over_while_fencing_is_disabled) {
  begin({{"stonith-enabled", "false"}});
  cores.kill(1);
  cores.run(30s);
  EXPECT_EQ(calls, Calls{});
  confirm_n1();
  EXPECT_EQ(calls, Calls{"start by n2"});
}

TEST_F(ModeFencing, does_not_fence_a_node_that_shuts_down) {
  begin();
  cores.decision_time = 500ms;  // a leader that leaves is gone before its successor has decided anything
  for (const bool leads : {true, false}) {
    const std::uint32_t node = leads ? cores.leader() : 3 - cores.leader();
    cores.step(node, Shutdown{});
    cores.run(20s);
    ASSERT_EQ(cores.ended.erase(node), 1U);
    cores.start(node);
    cores.run(10s);
  }
  for (const std::string& call : calls) EXPECT_TRUE(call.starts_with("start")) << call;
}

TEST_F(ModeFencing, fences_a_node_whose_resource_does_not_stop) {
  begin();
  failing = {"stop"};
  cores.step(1, Shutdown{});
  cores.run(3s);
  EXPECT_EQ(calls, Calls{"reboot by n2"});
  cores.kill(1);
  cores.run(3s);
  EXPECT_EQ(calls, (Calls{"reboot by n2", "start by n2"}));
}

TEST_F(ModeFencing, gives_databases_no_evidence_after_a_cold_start) {
  begin();
  cores.kill(1);
  cores.start(2);
  cores.run(60s);
  EXPECT_EQ(calls, Calls{});
  confirm_n1();
  EXPECT_EQ(calls.back(), "start by n2");
  EXPECT_FALSE(cores.core(2).has_private(fenced_attribute));
}

TEST_F(ModeFencing, unfences_each_node_before_anything_starts) {
  begin({}, {{"provides", "unfencing"}});
  EXPECT_EQ(at_start, (Calls{"on by n1", "on by n2", "start by n1"}));
}

}  // namespace
}  // namespace systole::controller
