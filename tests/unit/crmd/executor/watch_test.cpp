// SPDX-License-Identifier: GPL-2.0-or-later
// Tests the agents' action `watch`, which runs beside the recurring monitors: when it starts, what happens after it,
// and when it is killed.
#include <gtest/gtest.h>

#include "tests/unit/crmd/executor/effects.hpp"

namespace systole::executor {
namespace {

/// A resource that is started and then monitored every 10 s.
class Watched : public testing::Test {
 protected:
  static Request make(std::string operation, Duration interval = {}) {
    Request request;
    request.id = 7;
    request.resource = ResourceId{"vip"};
    request.operation = std::move(operation);
    request.interval = interval;
    request.standard = "ocf";
    request.provider = "systole";
    request.type = "IPaddr";
    request.timeout = 20s;
    request.parameters = {{"ip", "192.0.2.10"}};
    return request;
  }
  std::vector<Effect> run(Duration when, const Request& request, int rc = 0) {
    const auto began = only<RunAgent>(executor.request(at(when), request));
    EXPECT_EQ(began.size(), 1U);
    return executor.done(at(when), began.at(0).call, {rc, cib::OpStatus::done, {}, 10ms});
  }
  /// Runs the first monitor, which starts the watch, and returns the watch's call.
  std::uint64_t watching() {
    const auto watch = only<BeginWatch>(run(1s, make("monitor", 10s)));
    EXPECT_EQ(watch.size(), 1U);
    return watch.at(0).run.call;
  }
  Executor executor{AgentEnvironment{}};
};

TEST_F(Watched, watch_begins_after_a_successful_recurring_monitor) {
  EXPECT_TRUE(only<BeginWatch>(run(0s, make("start"))).empty());
  const auto watch = only<BeginWatch>(run(1s, make("monitor", 10s)));
  ASSERT_EQ(watch.size(), 1U);
  EXPECT_EQ(watch[0].run.action, "watch");
  EXPECT_EQ(watch[0].run.environment.at("OCF_RESKEY_ip"), "192.0.2.10");
  EXPECT_TRUE(executor.idle());  // nothing waits for a watch
  EXPECT_TRUE(executor.in_flight().empty());
}

TEST_F(Watched, no_watch_begins_after_a_probe_or_a_failed_monitor) {
  EXPECT_TRUE(only<BeginWatch>(run(0s, make("monitor"))).empty());
  EXPECT_TRUE(only<BeginWatch>(run(1s, make("monitor", 10s), 7)).empty());
}

TEST_F(Watched, no_watch_begins_where_the_resource_must_be_stopped) {
  Request stopped = make("monitor", 10s);
  stopped.expected_rc = 7;
  EXPECT_TRUE(only<BeginWatch>(run(0s, stopped, 7)).empty());
}

TEST_F(Watched, watch_runs_once_however_many_monitors_there_are) {
  watching();
  EXPECT_TRUE(only<BeginWatch>(run(2s, make("monitor", 11s))).empty());
}

TEST_F(Watched, an_ended_watch_runs_the_monitor_immediately) {
  const std::uint64_t watch = watching();
  const auto monitor = only<RunAgent>(executor.watch_ended(at(5s), watch, true));
  ASSERT_EQ(monitor.size(), 1U);
  EXPECT_EQ(monitor[0].action, "monitor");
  const auto after = executor.done(at(5s), monitor[0].call, {7, cib::OpStatus::done, {}, 10ms});
  ASSERT_EQ(only<Report>(after).size(), 1U);  // the leader must know
  EXPECT_TRUE(only<BeginWatch>(after).empty());
  EXPECT_TRUE(executor.watch_ended(at(6s), watch, true).empty());  // only the first end counts
}

TEST_F(Watched, a_false_alarm_restarts_the_watch_without_a_failure) {
  const auto monitor = only<RunAgent>(executor.watch_ended(at(5s), watching(), true));
  const auto after = executor.done(at(5s), monitor.at(0).call, {0, cib::OpStatus::done, {}, 10ms});
  EXPECT_TRUE(only<Report>(after).empty());
  EXPECT_EQ(only<BeginWatch>(after).size(), 1U);
}

TEST_F(Watched, a_watch_that_ends_at_once_waits_longer_each_time) {
  std::uint64_t watch = watching();
  Duration when = 1s;
  std::vector<std::int64_t> pauses;
  for (int i = 0; i < 8; ++i) {
    auto monitor = only<RunAgent>(executor.watch_ended(at(when), watch, true));
    const Duration ended = when;
    std::vector<BeginWatch> again;
    while (again.empty()) {
      again = only<BeginWatch>(executor.done(at(when), monitor.at(0).call, {0, cib::OpStatus::done, {}, {}}));
      if (!again.empty()) break;
      when += 10s;
      monitor = only<RunAgent>(executor.tick(at(when)));
    }
    watch = again[0].run.call;
    pauses.push_back((when - ended) / 10s);
  }
  EXPECT_EQ(pauses, (std::vector<std::int64_t>{1, 1, 1, 1, 2, 4, 6, 6}));  // waits of 1, 2, 4 … 60 s, in monitors
}

TEST_F(Watched, a_stop_ends_the_watch_first) {
  const std::uint64_t watch = watching();
  const auto effects = executor.request(at(5s), make("stop"));
  ASSERT_EQ(effects.size(), 2U);
  ASSERT_TRUE(std::holds_alternative<EndWatch>(effects[0]));
  EXPECT_EQ(std::get<EndWatch>(effects[0]).call, watch);
  EXPECT_EQ(std::get<RunAgent>(effects[1]).action, "stop");
  EXPECT_TRUE(executor.watch_ended(at(5s), watch, true).empty());
}

TEST_F(Watched, watch_survives_notifications_but_not_cancelling_the_last_monitor) {
  watching();
  EXPECT_TRUE(only<EndWatch>(run(2s, make("notify"))).empty());
  EXPECT_EQ(only<EndWatch>(executor.request(at(3s), make("cancel", 10s))).size(), 1U);
}

TEST_F(Watched, lease_expiry_and_reexec_end_the_watch) {
  watching();
  EXPECT_EQ(only<EndWatch>(executor.end_watches()).size(), 1U);
  EXPECT_TRUE(executor.end_watches().empty());
  const auto again = only<RunAgent>(executor.tick(at(11s)));
  EXPECT_EQ(only<BeginWatch>(executor.done(at(11s), again.at(0).call, {0, cib::OpStatus::done, {}, {}})).size(), 1U);
  EXPECT_EQ(only<EndWatch>(executor.forget_everything()).size(), 1U);
}

TEST_F(Watched, an_agent_without_the_action_is_asked_once) {
  EXPECT_TRUE(executor.watch_ended(at(1s), watching(), false).empty());
  const auto again = only<RunAgent>(executor.tick(at(11s)));
  ASSERT_EQ(again.size(), 1U);  // not before its interval has passed
  EXPECT_TRUE(only<BeginWatch>(executor.done(at(11s), again[0].call, {0, cib::OpStatus::done, {}, {}})).empty());
}

TEST_F(Watched, units_of_systemd_are_watched_and_init_scripts_are_not) {
  Request request = make("monitor", 10s);
  request.standard = "lsb";
  EXPECT_TRUE(only<BeginWatch>(run(1s, request)).empty());
  run(2s, make("stop"));
  request.standard = "systemd";
  EXPECT_EQ(only<BeginWatch>(run(3s, request)).size(), 1U);
}

}  // namespace
}  // namespace systole::executor
