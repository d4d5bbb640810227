// SPDX-License-Identifier: GPL-2.0-or-later
// Tests resources that are changed in the configuration, or deleted from it, while they are active. Until such a
// resource has stopped, its agent is called with the definition of the start, and the history shows that definition.
#include <gtest/gtest.h>

#include "cib/model/digest.hpp"
#include "tests/unit/crmd/executor/effects.hpp"

namespace systole::executor {
namespace {

constexpr int off = 7, promoted = 8, failed_promoted = 9, not_installed = 5;

class Redefined : public testing::Test {
 protected:
  static Request make(std::string operation, Duration interval = {}) {
    Request request;
    request.id = 7;
    request.resource = ResourceId{"db"};
    request.operation = std::move(operation);
    request.interval = interval;
    request.standard = "ocf";
    request.provider = "heartbeat";
    request.type = "mysql";
    request.timeout = 20s;
    request.parameters = {{"datadir", "/old"}};
    return request;
  }
  /// Returns an order of the leader after the type and the parameters were changed.
  static Request changed(std::string operation, Duration interval = {}) {
    Request request = make(std::move(operation), interval);
    request.type = "mariadb";
    request.parameters = {{"datadir", "/new"}, {"socket", "/new.sock"}};
    return request;
  }
  /// Returns an order of the leader after the resource was deleted. The leader still knows the agent from the history.
  static Request orphaned(std::string operation) {
    Request request = make(std::move(operation));
    request.parameters.clear();
    return request;
  }
  static Request probe() {
    Request request = changed("monitor");
    request.probe = true;
    request.expected_rc = off;
    return request;
  }
  /// Runs an order to its end.
  Report run(const Request& request, int rc = 0, cib::OpStatus status = cib::OpStatus::done) {
    called = only<RunAgent>(executor.request(at(now), request)).at(0);
    now += 1s;
    return only<Report>(executor.done(at(now), called.call, {rc, status, {}, 10ms})).at(0);
  }
  std::string parameter(const std::string& name) const {
    const auto found = called.environment.find("OCF_RESKEY_" + name);
    return found == called.environment.end() ? "" : found->second;
  }

  Executor executor{AgentEnvironment{}};
  Duration now{};
  RunAgent called;
};

TEST_F(Redefined, every_operation_uses_the_definition_of_the_start) {
  run(make("start"));
  for (const char* operation : {"promote", "notify", "demote", "stop"}) {
    const Report report = run(changed(operation));
    EXPECT_EQ(called.type, "mysql") << operation;
    EXPECT_EQ(parameter("datadir"), "/old") << operation;
    EXPECT_EQ(parameter("socket"), "") << operation;
    EXPECT_EQ(report.type, "mysql") << operation;
    EXPECT_EQ(report.result.digests.all, cib::digest_of({{"datadir", "/old"}})) << operation;
  }
  run(changed("start"));
  EXPECT_EQ(called.type, "mariadb") << "it was off";
  EXPECT_EQ(parameter("datadir"), "/new");
}

TEST_F(Redefined, a_deleted_resource_is_demoted_with_its_parameters) {
  run(make("start"));
  run(make("promote"));
  run(orphaned("demote"));
  EXPECT_EQ(parameter("datadir"), "/old");
}

TEST_F(Redefined, a_failed_start_is_stopped_as_it_was_started) {
  run(make("start"), 1, cib::OpStatus::timed_out);
  run(orphaned("stop"));
  EXPECT_EQ(parameter("datadir"), "/old");
}

/// The digest must be that of the order. Otherwise, the leader would order the monitor again and again.
TEST_F(Redefined, a_monitor_uses_old_parameters_but_reports_the_requested_digest) {
  run(make("start"));
  const Report report = run(changed("monitor", 10s));
  EXPECT_EQ(parameter("datadir"), "/old");
  EXPECT_EQ(report.result.digests.all, cib::digest_of(changed("monitor").parameters, 20s));
}

TEST_F(Redefined, parameters_of_the_operation_alone_are_kept) {
  run(make("start"));
  Request monitor = changed("monitor", 10s);
  monitor.own = {{"depth", "2"}};
  run(monitor);
  EXPECT_EQ(parameter("depth"), "2");
  EXPECT_EQ(parameter("datadir"), "/old");
  run(changed("stop"));
  EXPECT_EQ(parameter("depth"), "");
}

TEST_F(Redefined, a_probe_reports_the_definition_of_the_running_resource) {
  run(make("start"));
  const Report report = run(probe());
  EXPECT_EQ(report.type, "mysql");
  EXPECT_EQ(report.result.digests.all, cib::digest_of({{"datadir", "/old"}}));
}

TEST_F(Redefined, a_probe_without_an_installed_agent_counts_as_stopped) {
  for (const auto status : {cib::OpStatus::done, cib::OpStatus::not_installed}) {
    Request old = probe();
    old.type = "ethmonitor";
    run(old, not_installed, status);
    EXPECT_TRUE(executor.active().empty());
    run(probe(), off);
    EXPECT_EQ(called.type, "mariadb");
  }
}

TEST_F(Redefined, a_started_resource_stays_active_when_its_agent_disappears) {
  run(make("start"));
  run(make("monitor", 10s), not_installed, cib::OpStatus::not_installed);
  EXPECT_TRUE(run(make("stop"), not_installed, cib::OpStatus::not_installed).result.failed());
  EXPECT_FALSE(executor.active().empty());
}

TEST_F(Redefined, stopping_a_never_started_resource_needs_no_agent) {
  EXPECT_FALSE(run(make("stop"), not_installed, cib::OpStatus::not_installed).result.failed());
}

TEST_F(Redefined, a_failed_stop_reports_failed_promoted_until_a_demotion_succeeds) {
  run(make("start"));
  run(make("promote"));
  run(make("demote"), 1);
  EXPECT_EQ(run(make("stop"), 1).result.rc, failed_promoted);
  run(make("demote"));
  EXPECT_EQ(run(make("stop"), 1).result.rc, 1);
  run(make("monitor"), promoted);
  EXPECT_EQ(run(make("stop"), 1, cib::OpStatus::timed_out).result.rc, failed_promoted);
}

TEST_F(Redefined, another_agent_begins_a_new_history) {
  run(make("start"), 1);
  run(make("stop"));
  ASSERT_TRUE(executor.history().at(ResourceId{"db"}).entries.contains("last_failure_0"));
  run(changed("start"));
  EXPECT_EQ(executor.history().at(ResourceId{"db"}).type, "mariadb");
  EXPECT_FALSE(executor.history().at(ResourceId{"db"}).entries.contains("last_failure_0"));
}

/// The order that cancels a monitor names the agent that is configured now, but must not start a new history.
TEST_F(Redefined, a_cancelled_monitor_takes_no_history_along) {
  cib::ResourceHistory at_the_leader;
  record(at_the_leader, run(make("start")));
  record(at_the_leader, run(make("monitor", 10s)));
  Request cancel = changed("cancel", 10s);
  record(at_the_leader, only<Report>(executor.request(at(now), cancel)).at(0));
  EXPECT_TRUE(at_the_leader.entries.contains("last_0"));
  EXPECT_EQ(at_the_leader, executor.history().at(ResourceId{"db"}));
}

/// The leader probes only resources that are configured.
TEST_F(Redefined, an_active_resource_without_a_history_is_probed) {
  run(make("start"));
  run(orphaned("stop"), 1);
  executor.forget_failures(ResourceId{"db"});
  ASSERT_TRUE(executor.history().empty());
  const auto checks = only<RunAgent>(executor.check_unasked(at(now)));
  ASSERT_EQ(checks.size(), 1U);
  EXPECT_EQ(checks[0].environment.at("OCF_RESKEY_datadir"), "/old");
}

/// The resource may still be active, but another probe would only delay its recovery.
TEST_F(Redefined, a_failed_monitor_is_not_followed_by_a_probe) {
  run(make("start"));
  run(make("monitor", 10s));
  const auto again = only<RunAgent>(executor.tick(at(now + 10s)));
  static_cast<void>(executor.done(at(now + 10s), again.at(0).call, {off, cib::OpStatus::done, {}, 10ms}));
  EXPECT_FALSE(executor.active().empty());
  EXPECT_TRUE(executor.check_unasked(at(now + 10s)).empty());
}

TEST_F(Redefined, forgetting_a_resource_cancels_its_monitor) {
  run(make("start"));
  run(make("monitor", 10s));
  static_cast<void>(executor.forget(ResourceId{"db"}));
  EXPECT_EQ(executor.next_deadline(), never);
}

TEST_F(Redefined, a_reload_keeps_the_role_and_changes_the_definition) {
  run(make("start"));
  run(make("promote"));
  Request reload = make("reload-agent");
  reload.parameters["level"] = "2";
  const cib::OperationResult done = run(reload).result;
  EXPECT_EQ(done.operation, "promote");
  EXPECT_EQ(done.digests.all, cib::digest_of(reload.parameters));
  EXPECT_EQ(run(reload, 1).result.rc, failed_promoted);
  run(make("stop"));
  EXPECT_EQ(parameter("level"), "2");
}

}  // namespace
}  // namespace systole::executor
