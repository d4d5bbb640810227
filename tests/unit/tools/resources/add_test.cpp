// SPDX-License-Identifier: GPL-2.0-or-later
// Tests how addresses and services are added without XML. The scheduler decides where they would run.
#include "tools/resources/add.hpp"

#include <gtest/gtest.h>

#include "crmd/scheduler/scheduler.hpp"
#include "tests/golden/facts.hpp"
#include "tests/unit/health/shop.hpp"

namespace systole::tools {
namespace {

using tests::has_facts;

constexpr auto without_pause = [](Duration) {};

struct Add : ::testing::Test, test::Shop {
  Add() {
    daemon.status.nodes[NodeName{"n1"}].transient["readable"] = "1";
    daemon.status.nodes[NodeName{"n2"}].transient["readable"] = "1";
  }

  cib::Configuration configuration() { return cib::parse_configuration(daemon.document).value(); }

  /// Makes the fake cluster carry out the scheduler's plans: first the probes, then the starts.
  void follow_plans() {
    daemon.on_change = [this] {
      const cib::Configuration wanted = configuration();
      for (int transition = 0; transition < 3; ++transition) {
        const auto plan = scheduler::schedule({.configuration = &wanted,
                                               .status = &daemon.status,
                                               .quorate = true,
                                               .dc = NodeName{"n2"},
                                               .epoch_s = noon_s});
        for (const scheduler::Action& action : plan.actions) perform(action);
      }
    };
  }

  void perform(const scheduler::Action& action) {
    if (action.kind != scheduler::ActionKind::operation) return;
    if (action.operation == "stop") stops[action.resource.value] = action.timeout;
    done(action.node.value, action.resource.value, action.operation, action.expected_rc, "", action.interval);
    cib::ResourceHistory& history = daemon.status.nodes[action.node].history[action.resource];
    std::tie(history.standard, history.provider, history.type) =
        std::tie(action.standard, action.provider, action.type);
  }

  std::map<std::string, Duration> stops;  // with their timeouts
};

TEST_F(Add, an_address_follows_the_primary) {
  follow_plans();
  EXPECT_EQ(add_address(context, {.what = "192.0.2.101/24", .with = "db"}, without_pause), 0) << context.err;
  EXPECT_TRUE(has_facts(context.out, {"ip-192.0.2.101", "n1"}));
}

TEST_F(Add, an_address_for_readers_prefers_the_replica) {
  follow_plans();
  EXPECT_EQ(add_address(context, {.what = "192.0.2.101", .name = "reports", .readers = "db"}, without_pause), 0)
      << context.err;
  EXPECT_TRUE(has_facts(context.out, {"reports", "n2"}));
}

TEST_F(Add, an_address_for_readers_avoids_a_replica_that_lags) {
  daemon.status.nodes[NodeName{"n2"}].transient["readable"] = "0";
  follow_plans();
  EXPECT_EQ(add_address(context, {.what = "192.0.2.101", .name = "reports", .readers = "db"}, without_pause), 0)
      << context.err;
  EXPECT_TRUE(has_facts(context.out, {"reports", "n1"}));
}

TEST_F(Add, what_does_not_start_is_explained) {
  daemon.on_change = [this] {
    for (const char* const node : {"n1", "n2"}) cannot_start(node, "ip-192.0.2.101", "192.0.2.9 has this address");
  };
  EXPECT_EQ(add_address(context, {.what = "192.0.2.101"}, without_pause), exit_code::error);
  EXPECT_NE(context.err.find("192.0.2.9 has this address"), std::string::npos) << context.err;
}

TEST_F(Add, refuses_the_address_of_a_member) {
  daemon.cluster.nodes.at(1).links = {{.state = "up", .address = "192.0.2.2"}};
  EXPECT_NE(add_address(context, {.what = "192.0.2.2/24"}, without_pause), 0);
  EXPECT_TRUE(has_facts(context.err, {"192.0.2.2", "n2"}));
  context.err.clear();
  EXPECT_NE(add_agent(context, {.what = "ocf:heartbeat:IPaddr2", .parameters = {"ip=192.0.2.2"}}, without_pause), 0);
  EXPECT_TRUE(has_facts(context.err, {"192.0.2.2", "n2"}));
}

TEST_F(Add, an_address_is_added_once) {
  follow_plans();
  ASSERT_EQ(add_address(context, {.what = "192.0.2.101"}, without_pause), 0) << context.err;
  const std::string before = daemon.document;
  EXPECT_EQ(add_address(context, {.what = "192.0.2.101/24", .name = "another"}, without_pause), exit_code::exists);
  EXPECT_EQ(add_address(context, {.what = "192.0.2.102", .name = "vip"}, without_pause), exit_code::exists);
  EXPECT_EQ(add_address(context, {.what = "192.0.2.500"}, without_pause), exit_code::usage);
  EXPECT_EQ(add_address(context, {.what = "192.0.2.102", .with = "nothing"}, without_pause), exit_code::no_such);
  EXPECT_EQ(add_address(context, {.what = "192.0.2.102", .readers = "vip"}, without_pause), exit_code::data);
  EXPECT_EQ(daemon.document, before);
}

TEST_F(Add, failures_of_what_is_added_expire) {
  follow_plans();
  ASSERT_EQ(add_address(context, {.what = "192.0.2.101", .name = "more"}, without_pause), 0) << context.err;
  ASSERT_EQ(add_service(context, {.what = "web", .guardian_can_stop = true}, without_pause), 0) << context.err;
  const cib::Configuration added = configuration();
  for (const char* const id : {"more", "web"})
    EXPECT_EQ(cib::value_of(cib::find_primitive(added, ResourceId{id})->meta, "failure-timeout"), "60s") << id;
  EXPECT_EQ(cib::value_of(cib::find_primitive(added, ResourceId{"web"})->meta, "guardian-can-stop"), "true");
}

TEST_F(Add, a_service_runs_after_the_database) {
  follow_plans();
  EXPECT_EQ(add_service(context, {.what = "web.service", .with = "db-clone"}, without_pause), 0) << context.err;
  EXPECT_EQ(configuration().orders.back().first_action, "promote");
  EXPECT_TRUE(has_facts(context.out, {"web", "n1"}));
}

TEST_F(Add, a_service_that_cannot_start_does_not_move_the_database) {
  daemon.on_change = [this] { cannot_start("n1", "web", "there is no unit web.service"); };
  EXPECT_EQ(add_service(context, {.what = "web", .with = "db"}, without_pause), exit_code::error);
  const cib::Configuration wanted = configuration();
  const auto plan = scheduler::schedule(
      {.configuration = &wanted, .status = &daemon.status, .quorate = true, .dc = NodeName{"n2"}, .epoch_s = noon_s});
  for (const scheduler::Action& action : plan.actions) EXPECT_NE(action.operation, "demote") << action.node.value;
}

TEST_F(Add, an_agent_gets_its_parameters) {
  follow_plans();
  ASSERT_EQ(
      add_agent(context, {.what = "ocf:heartbeat:awsvip", .with = "db", .parameters = {"ip=<a=b>"}}, without_pause), 0)
      << context.err;
  const cib::Configuration added = configuration();
  const cib::Primitive* const primitive = cib::find_primitive(added, ResourceId{"awsvip"});
  ASSERT_NE(primitive, nullptr);
  EXPECT_EQ(primitive->provider, "heartbeat");
  EXPECT_EQ(cib::value_of(primitive->instance, "ip"), "<a=b>");
}

TEST_F(Add, invalid_agents_and_parameters_change_nothing) {
  const std::string before = daemon.document;
  for (const char* const agent : {"awsvip", "ocf:awsvip", "lsb:a:b", "a:", ""})
    EXPECT_NE(add_agent(context, {.what = agent}, without_pause), 0) << agent;
  for (const char* const parameter : {"ip", "=1", "a\"b=1"})
    EXPECT_NE(add_agent(context, {.what = "a:b", .parameters = {parameter}}, without_pause), 0) << parameter;
  EXPECT_EQ(daemon.document, before);
}

TEST_F(Add, remove_stops_only_the_resource_with_its_own_timeout) {
  follow_plans();
  ASSERT_EQ(add_service(context, {.what = "web"}, without_pause), 0) << context.err;
  ASSERT_EQ(add_service(context, {.what = "cache", .with = "web"}, without_pause), 0) << context.err;
  stops.clear();
  EXPECT_EQ(remove_resource(context, "web", 1s, without_pause), 0) << context.err;
  EXPECT_EQ(stops["web"], 100s);
  EXPECT_FALSE(stops.contains("cache"));
}

TEST_F(Add, what_is_removed_leaves_nothing_behind) {
  const std::string before = daemon.document;
  const auto constraints = configuration().colocations.size();
  follow_plans();
  ASSERT_EQ(add_service(context, {.what = "web", .with = "db"}, without_pause), 0) << context.err;
  EXPECT_EQ(remove_resource(context, "web", 1s, without_pause), 0) << context.err;
  EXPECT_EQ(cib::find_top(configuration(), ResourceId{"web"}), nullptr);
  EXPECT_EQ(configuration().colocations.size(), constraints);
  EXPECT_TRUE(configuration().orders.empty());
  EXPECT_NE(remove_resource(context, "db", 1s, without_pause), 0);
  EXPECT_NE(cib::find_top(configuration(), ResourceId{"db"}), nullptr);
}

}  // namespace
}  // namespace systole::tools
