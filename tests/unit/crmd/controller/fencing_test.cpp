// SPDX-License-Identifier: GPL-2.0-or-later
// Tests when two nodes in mode fencing fence each other, and when they must not.
#include "common/base/names.hpp"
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
  while (cores.reported[1].find("expelled by") == std::string::npos && cores.now < Time{} + 60s) cores.run(1ms);
  ASSERT_EQ(calls, Calls{});
  cores.step(1, Dropped{"nothing is left"});
  cores.run(3s);
  EXPECT_EQ(calls, Calls{"reboot by n2"});
}

TEST_F(ModeFencing, fences_a_node_with_a_full_disk_only_once) {
  begin();
  cores.hold_disk(1);
  cores.change(2, 1, "a change that n1 cannot store");
  while (!has(calls, "reboot by n2") && cores.now < Time{} + 60s) {
    cores.run(10ms);
    if (cores.reported[1].contains("expelled by")) cores.step(1, Dropped{"nothing is left"});
  }
  cores.kill(1);
  cores.run(10s);
  calls.clear();
  cores.start(1);
  for (int i = 0; i < 300; ++i) {
    cores.run(100ms);
    ASSERT_FALSE(cores.seen_by(2, 1).joined);
  }
  EXPECT_EQ(calls, Calls{});
  cores.release_disk(1);
  cores.run(5s);
  EXPECT_TRUE(cores.seen_by(2, 1).joined);
}

TEST_F(ModeFencing, takes_nothing_over_from_a_daemon_that_never_probed) {
  begin();
  failing = {"reboot", "off"};
  cores.hold_disk(1);
  cores.change(2, 1, "a change that n1 cannot store");
  cores.run(30s);
  cores.start(1);
  while (cores.now < Time{} + 100s) {
    cores.reported[1].clear();
    cores.run(100ms);
    if (cores.reported[1].contains("expelled by")) cores.step(1, Dropped{"nothing is left"});
  }
  EXPECT_FALSE(has(calls, "start by n2"));
}

TEST_F(ModeFencing, probes_what_was_stopped_after_maintenance_or_a_cleanup) {
  begin({{"maintenance-mode", "false"}});
  std::vector<std::uint32_t> probed;
  cores.agent = [&, usual = cores.agent](std::uint32_t node, const executor::RunAgent& run) {
    if (run.resource == "vip" && run.action == "monitor") probed.push_back(node);
    return usual(node, run);
  };
  for (const char* const value : {"true", "false"}) {
    cores.configuration.cluster_properties[0].pairs["maintenance-mode"] = value;
    cores.change(1, 1, value);
    cores.run(3s);
  }
  EXPECT_EQ(std::exchange(probed, {}), std::vector<std::uint32_t>{2});
  cores.step(1, ClientRequest{2, wire::ipc::Cleanup{"vip", ""}, "root"});
  cores.run(3s);
  EXPECT_EQ(probed, std::vector<std::uint32_t>{2});
  EXPECT_EQ(calls, Calls{});
}

TEST(Fencing, ends_when_the_lost_node_is_removed) {
  Cores cores(3);
  cores.configuration.resources = {
      cib::Primitive{ResourceId{"vip"}, "ocf", "test", "plain", {}, {}, {}},
      cib::Primitive{
          ResourceId{"power"}, "stonith", "", "fence_test", {}, {{"", {}, {}, {{"pcmk_host_list", "n1 n2 n3"}}}}, {}}};
  cores.agent = [](std::uint32_t, const executor::RunAgent& run) {
    return executor::Outcome{run.action == "monitor" ? 7 : run.resource.empty() ? 1 : 0, {}, "no route", {}};
  };
  cores.run(10s);
  const std::uint32_t leader = cores.leader(), lost = leader % 3 + 1, other = lost % 3 + 1;
  cores.kill(lost);
  cores.run(30s);
  ASSERT_FALSE(cores.seen_by(leader).problems.empty());
  const auto member = [](std::uint32_t id) { return membership::Member{NodeId{id}, fmt::format("n{}", id), 1}; };
  for (const std::uint32_t id : {leader, other}) {
    cores.step(id, Reconfigure{{member(std::min(leader, other)), member(std::max(leader, other))}});
    ASSERT_EQ(cores.refused[id], std::nullopt);
  }
  cores.run(90s);
  for (const std::string& problem : cores.seen_by(leader).problems)
    EXPECT_FALSE(problem.contains("cannot be fenced")) << problem;
}

TEST(Leaving, an_expelled_node_does_not_wait_for_the_leader) {
  Cores cores(3);
  cores.run(10s);
  const std::uint32_t full = cores.leader() % 3 + 1;
  cores.hold_disk(full);
  cores.change(cores.leader(), 1, "a change that it cannot store");
  cores.run(10s);
  cores.step(full, Dropped{"nothing is left"});
  cores.step(full, Shutdown{});
  cores.run(5s);
  EXPECT_TRUE(cores.ended.contains(full));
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

TEST_F(ModeFencing, a_locked_resource_waits_for_its_node_through_a_shutdown) {
  begin({{"shutdown-lock", "true"}});
  for (int times = 0; times < 2; ++times) {  // the first shutdown changes the leader
    cores.step(1, Shutdown{});
    cores.run(60s);
    ASSERT_EQ(cores.ended.erase(1), 1U);
    EXPECT_EQ(calls, Calls{});
    cores.start(1);
    cores.run(20s);
    EXPECT_EQ(std::exchange(calls, {}), Calls{"start by n1"});
  }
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

/// Either node may lead when the network fails, and n1 wins the race.
struct Survivor : ModeFencing, testing::WithParamInterface<std::uint32_t> {
  void fence_n2_and_change() {
    begin();
    if (cores.leader() != GetParam()) cores.step(cores.leader(), ClientRequest{9, wire::ipc::Reexec{}, "root"});
    cores.run(5s);
    ASSERT_EQ(cores.leader(), GetParam());
    cores.is_split = true;
    cores.run(2s);
    const Stamp before = cores.stored(2).stamp;
    cores.change(2, 2, "[doomed]");
    cores.change(1, 3, "[kept]");
    cores.run(1s);
    EXPECT_NE(cores.replies.at(2).exit_code, 0);
    EXPECT_EQ(cores.replies.at(3).exit_code, 0);
    EXPECT_EQ(cores.stored(2).stamp, before);
    EXPECT_EQ(std::exchange(calls, {}), Calls{"reboot by n1"});
    cores.kill(2);
    cores.is_split = false;
  }
  void expect_the_change() {
    cores.run(10s);
    for (const std::uint32_t id : {1, 2}) EXPECT_EQ(cores.stored(id).document, "[kept]") << id;
  }
};
INSTANTIATE_TEST_SUITE_P(ModeFencing, Survivor, testing::Values(1, 2));

TEST_P(Survivor, keeps_its_changes_when_the_fenced_node_returns) {
  fence_n2_and_change();
  cores.start(2);
  expect_the_change();
}

TEST_P(Survivor, keeps_its_changes_if_it_dies_while_the_other_joins) {
  fence_n2_and_change();
  cores.start(2);
  while (cores.core(2).membership().up().size() == 1) cores.run(1ms);
  cores.kill(1);
  cores.run(60s);
  EXPECT_EQ(cores.leader(), 0U);
  EXPECT_EQ(calls, Calls{});
  cores.start(1);
  expect_the_change();
}

TEST_P(Survivor, keeps_its_changes_if_the_other_was_started_alone) {
  fence_n2_and_change();
  cores.kill(1);
  cores.start(2);
  confirm_n1();
  EXPECT_EQ(calls, Calls{"start by n2"});
  cores.start(1);
  expect_the_change();
}

TEST_P(Survivor, keeps_its_changes_if_the_other_lacks_node_entries) {
  fence_n2_and_change();
  cores.kill(1);
  const auto entries = std::exchange(cores.configuration.nodes, {});
  cores.start(2);
  confirm_n1();
  EXPECT_EQ(calls, Calls{"start by n2"});
  cores.configuration.nodes = entries;
  cores.start(1);
  expect_the_change();
}

/// The link returns while n1 waits for the device, which needs 15 s. Either node may have led before the cut.
struct LateFencing : ModeFencing, testing::WithParamInterface<std::uint32_t> {
  void cut_until_the_call() {
    begin();
    if (cores.leader() != GetParam()) cores.step(cores.leader(), ClientRequest{9, wire::ipc::Reexec{}, "root"});
    cores.run(5s);
    ASSERT_EQ(cores.leader(), GetParam());
    cores.agent_time = [](const executor::RunAgent& run) { return run.action == "reboot" ? 15'000ms : 1ms; };
    cores.is_split = true;
    for (int i = 0; calls.empty() && i < 200; ++i) cores.run(10ms);
    cores.is_split = false;
    cores.run(14s);
    EXPECT_FALSE(has_joined());
  }
  bool has_joined() const { return cores.core(1).status().nodes.at(NodeName{"n2"}).online; }
  void expect_one_call(bool is_down) {
    cores.run(is_down ? 2s : 30s);
    EXPECT_EQ(calls, Calls{"reboot by n1"});
    EXPECT_EQ(cores.core(1).has_private(fenced_attribute), is_down);
    EXPECT_EQ(has_joined(), !is_down);
  }
};
INSTANTIATE_TEST_SUITE_P(ModeFencing, LateFencing, testing::Values(1, 2));

TEST_P(LateFencing, fences_once_and_informs_the_agents) {
  cut_until_the_call();
  cores.run(900ms);
  cores.kill(2);
  expect_one_call(true);
}

TEST_P(LateFencing, keeps_a_restarted_daemon_out_too) {
  cut_until_the_call();
  cores.start(2);
  cores.run(900ms);
  EXPECT_FALSE(has_joined());
  cores.kill(2);
  expect_one_call(true);
}

TEST_P(LateFencing, lets_the_node_join_if_the_device_fails) {
  failing = {"reboot"};
  cut_until_the_call();
  expect_one_call(false);
}

TEST_P(LateFencing, believes_no_success_while_the_node_is_heard) {
  cut_until_the_call();
  expect_one_call(false);
}

TEST_F(ModeFencing, adds_node_entries_when_the_other_joins) {
  begin();
  cores.configuration.nodes.clear();
  cores.kill(cores.leader());
  cores.run(20s);
  const std::uint32_t survivor = cores.leader();
  EXPECT_EQ(cores.stored(survivor).document, "");
  cores.start(3 - survivor);
  cores.run(10s);
  EXPECT_EQ(cores.stored(survivor).document, R"(<node id="1" uname="n1"/><node id="2" uname="n2"/>)");
}

TEST_F(ModeFencing, acknowledges_no_change_that_the_unfenced_node_lacks) {
  begin();
  failing = {"reboot", "off"};
  const std::uint32_t leader = cores.leader();
  cores.is_split = true;
  cores.change(leader, 2, "[pending]");
  cores.run(30s);
  EXPECT_FALSE(cores.replies.contains(2));
  failing = {};
  cores.run(25s);
  EXPECT_EQ(cores.replies.at(2).exit_code, 0);
}

TEST_F(ModeFencing, a_node_that_missed_changes_never_continues_alone) {
  begin();
  if (cores.leader() == 2) cores.step(2, ClientRequest{9, wire::ipc::Reexec{}, "root"});
  cores.run(5s);
  cores.step(2, ClientRequest{1, wire::ipc::SetAttribute{"standby", "n2", "on", {}}, "root"});  // it needs no fencing
  cores.run(5s);
  ASSERT_EQ(cores.leader(), 1U);
  cores.hold_disk(2);
  cores.change(1, 2, "[first]");
  cores.run(10s);
  ASSERT_EQ(cores.replies.at(2).exit_code, 0);
  cores.is_split = true;
  cores.change(1, 3, "[second]");
  cores.release_disks();
  cores.run(10s);
  EXPECT_EQ(cores.replies.at(3).exit_code, 0);
  EXPECT_FALSE(cores.core(2).membership().leads());
}

TEST_F(ModeFencing, a_leaving_follower_never_continues_alone) {
  begin();
  const std::uint32_t follower = 3 - cores.leader();
  cores.step(follower, ClientRequest{1, wire::ipc::SetAttribute{"standby", "", "on", {}}, "root"});
  cores.run(5s);
  cores.is_split = true;
  cores.run(500ms);
  cores.step(follower, Shutdown{});
  cores.run(15s);
  EXPECT_TRUE(cores.ended.contains(follower));
  EXPECT_EQ(cores.reported[follower].find("leads alone"), std::string::npos);
}

struct WithoutNetwork : ModeFencing, testing::WithParamInterface<std::pair<cib::Pairs, cib::Pairs>> {
  /// Returns the first call, which must have a head start of four seconds.
  std::string race(std::uint32_t reaches_target = 0) {
    cores.is_split = true;
    const auto run = [&] {
      cores.run(100ms);
      if (reaches_target != 0) cores.step(reaches_target, membership::PingAnswered{cores.now, false});
    };
    for (int i = 0; calls.empty() && i < 2000; ++i) run();
    for (int i = 0; i < 40; ++i) run();
    return std::ranges::count_if(calls, [](const std::string& call) { return call.starts_with("reboot"); }) == 1
               ? calls.front()
               : "";
  }
};
/// Each of these gives n1 the head start.
INSTANTIATE_TEST_SUITE_P(ModeFencing, WithoutNetwork,
                         testing::Values(std::pair(cib::Pairs{}, cib::Pairs{}),
                                         std::pair(cib::Pairs{}, cib::Pairs{{"pcmk_delay_base", "n1:30s"}}),
                                         std::pair(cib::Pairs{{"priority-fencing-delay", "20s"}},
                                                   cib::Pairs{{"pcmk_delay_base", "n1:15s"}})));

TEST_P(WithoutNetwork, the_node_without_a_carrier_loses) {
  begin(GetParam().first, GetParam().second);
  cores.step(1, CarrierChecked{false});
  EXPECT_EQ(race(), "reboot by n2");
}

TEST_P(WithoutNetwork, the_usual_order_applies_if_both_lack_a_carrier) {
  begin(GetParam().first, GetParam().second);
  for (const std::uint32_t id : {1, 2}) cores.step(id, CarrierChecked{false});
  EXPECT_EQ(race(), "reboot by n1");
}

TEST_P(WithoutNetwork, the_node_that_misses_its_ping_target_loses) {
  cores.pings = true;
  for (const std::uint32_t id : {1, 2}) cores.start(id);
  begin(GetParam().first, GetParam().second);
  EXPECT_EQ(race(2), "reboot by n2");
}

TEST_F(ModeFencing, unfences_each_node_before_anything_starts) {
  begin({}, {{"provides", "unfencing"}});
  EXPECT_EQ(at_start, (Calls{"on by n1", "on by n2", "start by n1"}));
}

}  // namespace
}  // namespace systole::controller
