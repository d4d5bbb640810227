// SPDX-License-Identifier: GPL-2.0-or-later
// Each command that says or needs to know whether the replica can take over must come to the same answer, for the same
// reason: `systole status`, `wait`, `standby` and `move`, and `systole mysql status` and `switch`.
#include <gtest/gtest.h>

#include "health/failure_impact.hpp"
#include "services/control/commands.hpp"
#include "tests/unit/health/scenarios.hpp"
#include "tools/mysql/switch.hpp"

namespace systole::tools {
namespace {

using namespace control;
using namespace health;
using test::Scenario;
using test::Shop;

struct Said {
  int code = 0;
  std::string text;
};

/// Runs a command in the scene.
Said say(const Scenario& scenario, const std::function<int(ToolContext& context)>& command) {
  Shop shop;
  scenario.happens(shop);
  const int code = command(shop.context);
  return {code, shop.context.out + shop.context.err};
}

void at_once(Duration) {}

Said standby_of_primary(const Scenario& scenario) {
  return say(scenario, [](ToolContext& context) {
    StandbyOptions options;
    options.node = "n1";
    return standby(context, options, at_once);
  });
}

/// `systole mysql switch` does the same after its own checks.
Said move_to_replica(const Scenario& scenario) {
  return say(scenario, [](ToolContext& context) {
    MoveOptions options;
    options.resource = "db-clone";
    options.node = "n2";
    return move_resource(context, options, at_once);
  });
}

Said wait_for_redundancy(const Scenario& scenario) {
  return say(scenario, [](ToolContext& context) { return wait_until_ready(context, 2s, at_once); });
}

/// What `systole mysql` sees on n1.
MysqlView mysql_view(const Shop& shop, const Situation& situation) {
  MysqlView view{.resource = "db", .self = "n1", .cut_off = read_cut_off(shop.context).value()};
  if (const auto found = situation.databases.find("db"); found != situation.databases.end()) {
    view.record = view.own = found->second.record;
    view.shared = view.record;
    view.reports = found->second.reports;
  }
  return view;
}

TEST(Agreement, of_all_commands_on_a_replica_that_cannot_take_over) {
  for (const Scenario& scenario : test::scenarios_of_replication()) {
    SCOPED_TRACE(scenario.name);
    Shop shop;
    scenario.happens(shop);
    const auto situation = gather_situation(shop.daemon);
    ASSERT_TRUE(situation);
    const std::vector<Ending> endings = without_takeover(*situation);
    const StatusView status = make_status(*situation);
    const MysqlView view = mysql_view(shop, *situation);
    const auto target = switch_target(view, "");
    const Said switched{target ? 0 : 107, target ? *target : target.error().what};
    const Said stands_by = standby_of_primary(scenario), moves = move_to_replica(scenario);
    const Said waits = wait_for_redundancy(scenario);
    const std::string mysql_status = mysql_status_text(view);

    EXPECT_EQ(status.exit_code(), scenario.exit_code);
    EXPECT_EQ(mysql_status_code(view), scenario.exit_code) << mysql_status;
    EXPECT_EQ(waits.code, status.findings.healing() == nullptr ? scenario.exit_code : 124) << waits.text;
    for (const Said& each : {switched, stands_by, moves}) EXPECT_EQ(each.code, endings.empty() ? 0 : 107) << each.text;
    // `systole mysql` does not know the names of nodes without a copy.
    const std::string no_copy = "no other node with a copy of db is in the cluster now";
    for (const Ending& ending : endings) {
      for (const std::string& text : {stands_by.text, moves.text, waits.text})
        EXPECT_NE(text.find(ending.why), std::string::npos) << "'" << ending.why << "' is not in: " << text;
      for (const std::string& text : {switched.text, mysql_status})
        EXPECT_NE(text.find(view.reports.contains("n2") ? ending.why : no_copy), std::string::npos)
            << "'" << ending.why << "' is not in: " << text;
    }
  }
}

/// `systole mysql` knows only the databases, so it can overlook an obstacle here, but never invents one.
TEST(Agreement, of_all_commands_on_nodes_and_resources) {
  for (const Scenario& scenario : test::scenarios_of_resources()) {
    SCOPED_TRACE(scenario.name);
    Shop shop;
    scenario.happens(shop);
    const auto situation = gather_situation(shop.daemon);
    ASSERT_TRUE(situation);
    const MysqlView view = mysql_view(shop, *situation);
    if (view.record.exists()) {
      EXPECT_LE(mysql_status_code(view), scenario.exit_code) << mysql_status_text(view);
    }
    const Said waits = wait_for_redundancy(scenario);
    if (shop.daemon.cluster.leader.empty()) {
      EXPECT_EQ(waits.code, 124) << waits.text;
      continue;
    }
    EXPECT_EQ(waits.code, scenario.exit_code) << waits.text;
    const Said stands_by = standby_of_primary(scenario);
    const std::vector<Ending> endings = without_takeover(*situation);
    EXPECT_EQ(stands_by.code, endings.empty() ? 0 : 107) << stands_by.text;
    for (const Ending& ending : endings)
      EXPECT_NE(stands_by.text.find(ending.why), std::string::npos) << ending.why << "\n" << stands_by.text;
  }
}

TEST(Move, that_waits_fails_on_a_new_outage) {
  for (const bool address_follows : {true, false}) {
    Shop shop;
    shop.daemon.on_change = [&] {
      shop.done("n1", "vip", "stop");
      shop.done("n1", "db", "demote");
      shop.done("n2", "db", "promote");
      if (address_follows) shop.done("n2", "vip", "start");
    };
    MoveOptions options;
    options.resource = "db-clone";
    options.node = "n2";
    options.wait = true;
    options.timeout = 2s;
    EXPECT_EQ(move_resource(shop.context, options, at_once), address_follows ? 0 : 124)
        << shop.context.out << shop.context.err;
    EXPECT_EQ(shop.context.err.find("vip") == std::string::npos, address_follows) << shop.context.err;
  }
}

}  // namespace
}  // namespace systole::tools
