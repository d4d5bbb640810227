// SPDX-License-Identifier: GPL-2.0-or-later
// Tests the executor: the order of agent calls, their environment and their results.
#include <gtest/gtest.h>

#include <functional>
#include "cib/model/digest.hpp"
#include "tests/unit/crmd/executor/effects.hpp"

namespace systole::executor {
namespace {

Request make(std::string operation, std::string resource = "db", Duration interval = {}) {
  Request request;
  static std::uint64_t next_id = 100;
  request.id = next_id++;
  request.resource = ResourceId{std::move(resource)};
  request.operation = std::move(operation);
  request.interval = interval;
  request.standard = "ocf";
  request.provider = "systole";
  request.type = "mysql";
  request.timeout = 20s;
  request.parameters = {{"datadir", "/srv/db"}};
  request.meta = {{"timeout", "20000"}};
  return request;
}

Outcome ok() {
  return {0, cib::OpStatus::done, {}, 10ms};
}
Outcome with_rc(int rc) {
  return {rc, cib::OpStatus::done, "because", 10ms};
}

TEST(Executor, runs_one_call_per_resource_at_a_time_in_order) {
  Executor executor(AgentEnvironment{});
  const auto first = only<RunAgent>(executor.request(at(0s), make("start")));
  ASSERT_EQ(first.size(), 1U);
  EXPECT_EQ(first[0].action, "start");
  EXPECT_TRUE(only<RunAgent>(executor.request(at(0s), make("promote"))).empty());
  EXPECT_TRUE(only<RunAgent>(executor.request(at(0s), make("notify"))).empty());
  const auto second = only<RunAgent>(executor.done(at(1s), first[0].call, ok()));
  ASSERT_EQ(second.size(), 1U);
  EXPECT_EQ(second[0].action, "promote");
}

TEST(Executor, a_monitor_forgotten_before_its_first_result_is_answered) {
  Executor executor(AgentEnvironment{});
  const Request monitor = make("monitor", "db", 10s);
  executor.request(at(0s), monitor);
  const auto reports = only<Report>(executor.forget(monitor.resource));
  ASSERT_EQ(reports.size(), 1U);
  EXPECT_EQ(reports[0].request, monitor.id);
  EXPECT_FALSE(reports[0].recorded || reports[0].result.failed());
}

TEST(Executor, different_resources_run_side_by_side) {
  Executor executor(AgentEnvironment{});
  EXPECT_EQ(only<RunAgent>(executor.request(at(0s), make("start", "a"))).size(), 1U);
  EXPECT_EQ(only<RunAgent>(executor.request(at(0s), make("start", "b"))).size(), 1U);
}

TEST(Executor, an_agent_gets_the_environment_of_the_ocf_interface) {
  Executor executor(AgentEnvironment{{"HA_LOGFACILITY", "daemon"}});
  Request request = make("monitor");
  request.parameters["OCF_CHECK_LEVEL"] = "10";
  const auto run = only<RunAgent>(executor.request(at(0s), request));
  ASSERT_EQ(run.size(), 1U);
  const cib::Pairs& env = run[0].environment;
  EXPECT_EQ(env.at("OCF_RESOURCE_INSTANCE"), "db");
  EXPECT_EQ(env.at("OCF_RESOURCE_TYPE"), "mysql");
  EXPECT_EQ(env.at("OCF_RESOURCE_PROVIDER"), "systole");
  EXPECT_EQ(env.at("OCF_RESKEY_datadir"), "/srv/db");
  EXPECT_EQ(env.at("OCF_RESKEY_CRM_meta_timeout"), "20000");
  EXPECT_EQ(env.at("OCF_RESKEY_crm_feature_set"), "3.16.1");
  EXPECT_EQ(env.at("OCF_EXIT_REASON_PREFIX"), "ocf-exit-reason:");
  EXPECT_EQ(env.at("OCF_OUTPUT_FORMAT"), "text");
  EXPECT_EQ(env.at("OCF_CHECK_LEVEL"), "10") << "exported without a prefix";
  EXPECT_EQ(env.at("HA_LOGFACILITY"), "daemon");
}

TEST(Executor, an_init_script_gets_no_parameters) {
  Executor executor(AgentEnvironment{});
  Request request = make("start");
  request.standard = "lsb";
  const auto run = only<RunAgent>(executor.request(at(0s), request));
  EXPECT_FALSE(run[0].environment.contains("OCF_RESKEY_datadir"));
}

TEST(Executor, a_recurring_monitor_repeats_after_its_interval_reporting_only_changes) {
  Executor executor(AgentEnvironment{});
  const auto first = only<RunAgent>(executor.request(at(0s), make("monitor", "db", 10s)));
  auto effects = executor.done(at(2s), first[0].call, ok());
  ASSERT_EQ(only<Report>(effects).size(), 1U) << "the first result is news";
  EXPECT_EQ(executor.next_deadline(), at(12s).at);
  EXPECT_TRUE(executor.tick(at(11s)).empty());
  auto again = only<RunAgent>(executor.tick(at(12s)));
  ASSERT_EQ(again.size(), 1U);
  EXPECT_TRUE(only<Report>(executor.done(at(13s), again[0].call, ok())).empty()) << "the same result is not news";
  again = only<RunAgent>(executor.tick(at(23s)));
  const auto reports = only<Report>(executor.done(at(24s), again[0].call, with_rc(7)));
  ASSERT_EQ(reports.size(), 1U);
  EXPECT_EQ(reports[0].request, 0U) << "no request waits for this result";
  EXPECT_TRUE(reports[0].result.failed());
  EXPECT_EQ(reports[0].result.exit_reason, "because");
}

TEST(Executor, a_degraded_resource_keeps_its_agents_reason) {
  Executor executor(AgentEnvironment{});
  const auto monitor = only<RunAgent>(executor.request(at(0s), make("monitor", "db", 10s)));
  const auto reports = only<Report>(executor.done(at(1s), monitor[0].call, with_rc(190)));
  ASSERT_EQ(reports.size(), 1U);
  EXPECT_FALSE(reports[0].result.failed());
  EXPECT_EQ(reports[0].result.exit_reason, "because");
}

TEST(Executor, a_change_of_state_ends_the_recurring_monitors_first) {
  Executor executor(AgentEnvironment{});
  const auto monitor = only<RunAgent>(executor.request(at(0s), make("monitor", "db", 10s)));
  const auto effects = executor.request(at(1s), make("stop"));
  ASSERT_EQ(only<KillAgent>(effects).size(), 1U);
  EXPECT_EQ(only<KillAgent>(effects)[0].call, monitor[0].call);
  const auto after = executor.done(at(1s), monitor[0].call, with_rc(1));
  EXPECT_TRUE(only<Report>(after).empty()) << "a cancelled call is not a failure";
  ASSERT_EQ(only<RunAgent>(after).size(), 1U);
  EXPECT_EQ(only<RunAgent>(after)[0].action, "stop");
  EXPECT_EQ(executor.next_deadline(), never);
}

TEST(Executor, a_stop_uses_the_parameters_of_the_start) {
  Executor executor(AgentEnvironment{});
  const auto start = only<RunAgent>(executor.request(at(0s), make("start")));
  static_cast<void>(executor.done(at(1s), start[0].call, ok()));
  Request stop = make("stop");
  stop.parameters["datadir"] = "/srv/other";
  const auto run = only<RunAgent>(executor.request(at(2s), stop));
  EXPECT_EQ(run[0].environment.at("OCF_RESKEY_datadir"), "/srv/db");
}

/// The daemon was restarted and a probe found the resource, which was then deleted from the configuration.
TEST(Executor, a_stop_uses_the_parameters_of_a_positive_probe) {
  Executor executor(AgentEnvironment{});
  const auto probe = only<RunAgent>(executor.request(at(0s), make("monitor")));
  static_cast<void>(executor.done(at(1s), probe[0].call, ok()));
  Request stop = make("stop");
  stop.parameters.clear();
  const auto run = only<RunAgent>(executor.request(at(2s), stop));
  ASSERT_TRUE(run[0].environment.contains("OCF_RESKEY_datadir"));
  EXPECT_EQ(run[0].environment.at("OCF_RESKEY_datadir"), "/srv/db");
}

TEST(Executor, a_stop_discards_the_parameters_of_the_start) {
  Executor executor(AgentEnvironment{});
  const auto start = only<RunAgent>(executor.request(at(0s), make("start")));
  static_cast<void>(executor.done(at(1s), start[0].call, ok()));
  const auto first = only<RunAgent>(executor.request(at(2s), make("stop")));
  static_cast<void>(executor.done(at(3s), first[0].call, ok()));
  Request stop = make("stop");
  stop.parameters["datadir"] = "/srv/other";
  const auto second = only<RunAgent>(executor.request(at(4s), stop));
  EXPECT_EQ(second[0].environment.at("OCF_RESKEY_datadir"), "/srv/other");
}

const std::vector<ActiveResource> left_by_an_earlier_life{
    {ResourceId{"db"}, {}, {"ocf:heartbeat:mysql", {"datadir=/old", "options=a=b"}}}};

Request probe() {
  Request request = make("monitor");
  request.probe = true;
  request.expected_rc = 7;
  return request;
}

TEST(Executor, a_probe_tries_the_inherited_definition_first) {
  Executor executor(AgentEnvironment{});
  executor.inherit(left_by_an_earlier_life);
  const Request request = probe();
  const auto first = only<RunAgent>(executor.request(at(0s), request));
  ASSERT_EQ(first.size(), 1U);
  EXPECT_EQ(first[0].provider, "heartbeat");
  EXPECT_EQ(first[0].environment.at("OCF_RESKEY_datadir"), "/old");
  EXPECT_EQ(first[0].environment.at("OCF_RESKEY_options"), "a=b");
  const auto reports = only<Report>(executor.done(at(2s), first[0].call, ok()));
  ASSERT_EQ(reports.size(), 1U);
  EXPECT_EQ(reports[0].request, request.id);
  EXPECT_EQ(reports[0].result.rc, 0);
  EXPECT_EQ(reports[0].result.digests.all, cib::digest_of({{"datadir", "/old"}, {"options", "a=b"}}));
  const auto stop = only<RunAgent>(executor.request(at(3s), make("stop")));
  EXPECT_EQ(stop.at(0).environment.at("OCF_RESKEY_datadir"), "/old");
}

TEST(Executor, a_probe_falls_back_to_the_configured_definition) {
  Executor executor(AgentEnvironment{});
  executor.inherit(left_by_an_earlier_life);
  const Request request = probe();
  const auto first = only<RunAgent>(executor.request(at(0s), request));
  const auto effects = executor.done(at(1s), first.at(0).call, with_rc(7));
  EXPECT_TRUE(only<Report>(effects).empty()) << "the whole answer is not known yet";
  const auto second = only<RunAgent>(effects);
  EXPECT_EQ(second.at(0).environment.at("OCF_RESKEY_datadir"), "/srv/db");
  const auto reports = only<Report>(executor.done(at(2s), second.at(0).call, with_rc(7)));
  EXPECT_EQ(reports.at(0).request, request.id);
  EXPECT_EQ(reports.at(0).result.rc, 7);
  EXPECT_EQ(reports.at(0).provider, "systole");
  EXPECT_TRUE(executor.active().empty());
  const auto third = only<RunAgent>(executor.request(at(3s), probe()));
  EXPECT_TRUE(only<RunAgent>(executor.done(at(4s), third.at(0).call, with_rc(7))).empty()) << "it is known to be off";
}

TEST(Executor, probes_an_unrequested_inherited_resource_once_with_its_old_definition) {
  Executor executor(AgentEnvironment{});
  executor.inherit(left_by_an_earlier_life);
  const auto runs = only<RunAgent>(executor.check_unasked(at(0s)));
  ASSERT_EQ(runs.size(), 1U);
  EXPECT_EQ(runs[0].action, "monitor");
  EXPECT_EQ(runs[0].environment.at("OCF_RESKEY_datadir"), "/old");
  EXPECT_TRUE(executor.check_unasked(at(0s)).empty());
  const auto reports = only<Report>(executor.done(at(1s), runs[0].call, ok()));
  ASSERT_EQ(reports.size(), 1U) << "the leader learns of it, and stops it";
  EXPECT_EQ(reports[0].provider, "heartbeat");

  Executor asked(AgentEnvironment{});
  asked.inherit(left_by_an_earlier_life);
  asked.request(at(0s), probe());
  EXPECT_TRUE(asked.check_unasked(at(0s)).empty());
}

TEST(Executor, digests_cover_the_parameters_and_a_monitors_timeout) {
  Executor executor(AgentEnvironment{});
  Request request = make("start");
  const auto start = only<RunAgent>(executor.request(at(0s), request));
  const auto started = only<Report>(executor.done(at(1s), start[0].call, ok()));
  EXPECT_EQ(started[0].result.digests.all, cib::digest_of(request.parameters));
  request = make("monitor");
  request.interval = 10s;
  const auto monitor = only<RunAgent>(executor.request(at(1s), request));
  const auto looked = only<Report>(executor.done(at(2s), monitor[0].call, ok()));
  EXPECT_EQ(looked[0].result.digests.all, cib::digest_of(request.parameters, 20s));
}

TEST(Executor, notifications_cannot_fail_and_leave_no_history) {
  Executor executor(AgentEnvironment{});
  const auto run = only<RunAgent>(executor.request(at(0s), make("notify")));
  const auto reports = only<Report>(executor.done(at(1s), run[0].call, with_rc(1)));
  ASSERT_EQ(reports.size(), 1U);
  EXPECT_FALSE(reports[0].result.failed());
  EXPECT_FALSE(reports[0].recorded);
  EXPECT_TRUE(executor.history().empty());
}

TEST(Executor, cancelling_a_monitor_stops_it_and_says_so) {
  Executor executor(AgentEnvironment{});
  const auto run = only<RunAgent>(executor.request(at(0s), make("monitor", "db", 10s)));
  Request cancel = make("cancel", "db", 10s);
  const auto effects = executor.request(at(1s), cancel);
  ASSERT_EQ(only<Report>(effects).size(), 1U);
  EXPECT_EQ(only<Report>(effects)[0].request, cancel.id);
  EXPECT_TRUE(only<Report>(effects)[0].recorded) << "the leader's copy of the history must lose the monitor too";
  EXPECT_EQ(only<KillAgent>(effects).size(), 1U);
  static_cast<void>(executor.done(at(1s), run[0].call, with_rc(1)));
  EXPECT_EQ(executor.next_deadline(), never);
}

/// A new leader orders each monitor that it does not know to be running, and waits for the result.
TEST(Executor, a_monitor_requested_again_while_running_answers_both_requests) {
  Executor executor(AgentEnvironment{});
  const Request first = make("monitor", "db", 10s), again = make("monitor", "db", 10s);
  const auto run = only<RunAgent>(executor.request(at(0s), first));
  EXPECT_TRUE(executor.request(at(1s), again).empty());
  const auto effects = executor.done(at(2s), run[0].call, ok());
  ASSERT_EQ(only<Report>(effects).size(), 1U);
  EXPECT_EQ(only<Report>(effects)[0].request, first.id);
  const auto rerun = only<RunAgent>(effects);
  ASSERT_EQ(rerun.size(), 1U);
  const auto reports = only<Report>(executor.done(at(3s), rerun[0].call, ok()));
  ASSERT_EQ(reports.size(), 1U);
  EXPECT_EQ(reports[0].request, again.id);
}

TEST(Executor, a_result_that_comes_twice_counts_once) {
  Executor executor(AgentEnvironment{});
  const auto run = only<RunAgent>(executor.request(at(0s), make("start")));
  EXPECT_EQ(only<Report>(executor.done(at(1s), run[0].call, ok())).size(), 1U);
  EXPECT_TRUE(executor.done(at(1s), run[0].call, ok()).empty());
}

TEST(Executor, lists_the_operations_in_flight) {
  Executor executor(AgentEnvironment{});
  const Request start = make("start"), promote = make("promote");
  static_cast<void>(executor.request(at(0s), start));
  static_cast<void>(executor.request(at(0s), promote));
  EXPECT_EQ(executor.in_flight(),
            (std::vector<InFlight>{{start.id, start.resource, "start"}, {promote.id, promote.resource, "promote"}}));
}

/// Starts the resources, stops them in turn, and returns the order of the stops. `fails` decides each result.
std::string stops_in_turn(Executor& executor, const std::function<bool(const std::string& so_far)>& fails) {
  for (const char* name : {"z", "a", "m"}) {
    const auto run = only<RunAgent>(executor.request(at(0s), make("start", name)));
    static_cast<void>(executor.done(at(1s), run[0].call, ok()));
  }
  std::string order;
  auto runs = only<RunAgent>(executor.stop_in_turn(at(2s), executor.active().list(), {{ResourceId{"a"}, 90s}}));
  while (runs.size() == 1 && order.size() < 20) {
    order += runs[0].resource;
    EXPECT_EQ(runs[0].environment.at("OCF_RESKEY_datadir"), "/srv/db");
    EXPECT_EQ(runs[0].timeout, runs[0].resource == "a" ? 90s : 20s);
    runs = only<RunAgent>(executor.done(at(3s), runs[0].call, {.rc = fails(order) ? 1 : 0, .exit_reason = {}}));
  }
  return order;
}

TEST(Executor, stops_in_turn_and_the_newest_first) {
  Executor executor(AgentEnvironment{});
  EXPECT_EQ(stops_in_turn(executor, [](const std::string&) { return false; }), "maz");
  EXPECT_TRUE(executor.active().empty());
  EXPECT_TRUE(executor.not_stopped().empty());
}

TEST(Executor, repeats_a_failed_stop_after_others_have_succeeded) {
  Executor once(AgentEnvironment{}), always(AgentEnvironment{});
  EXPECT_EQ(stops_in_turn(once, [](const std::string& order) { return order == "m"; }), "mazm");
  EXPECT_TRUE(once.not_stopped().empty());
  EXPECT_EQ(stops_in_turn(always, [](const std::string& order) { return order.back() == 'm'; }), "mazm");
  EXPECT_EQ(always.not_stopped(), std::vector{ResourceId{"m"}});
}

}  // namespace
}  // namespace systole::executor
