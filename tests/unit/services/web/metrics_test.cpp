// SPDX-License-Identifier: GPL-2.0-or-later
// Tests the metrics by their text, which Prometheus reads.
#include "services/web/metrics.hpp"

#include "services/control/commands.hpp"
#include "tests/unit/health/shop.hpp"

namespace systole::web {
namespace {

TEST(Metrics, show_nodes_resources_and_databases) {
  tools::test::Shop shop;
  shop.record("n2");
  const auto situation = control::gather_situation(shop.daemon);
  const std::vector<wire::ChronicleEntry> entries{
      {.at_ms = 1000, .what = wire::Happened::out_of_service, .resource = "db"},
      {.at_ms = 2500, .what = wire::Happened::in_service, .resource = "db"}};
  const std::string text = metrics_text(situation.value(), entries);
  for (const char* const line :
       {"systole_health 0\n", "# TYPE systole_health gauge\n",
        "ha_cluster_pacemaker_nodes{node=\"n2\",type=\"member\",status=\"online\"} 1\n",
        "ha_cluster_corosync_quorate 1\n", "systole_database_in_sync{resource=\"db\",node=\"n2\"} 1\n",
        "systole_database_in_sync{resource=\"db\",node=\"n1\"} 0\n",
        "systole_last_outage_seconds{resource=\"db\"} 1.5\n"})
    EXPECT_NE(text.find(line), std::string::npos) << line << text;
}

TEST(Metrics, leave_out_the_roles_that_a_node_cannot_know) {
  tools::test::Shop shop;
  shop.record("n2");
  shop.daemon.cluster.leader.clear();
  const std::string text = metrics_text(control::gather_situation(shop.daemon).value(), {});
  EXPECT_TRUE(text.contains("systole_health -1\n")) << text;
  for (const char* const gauge : {"ha_cluster_pacemaker_resources", "systole_database_primary", "_in_sync"})
    EXPECT_FALSE(text.contains(gauge)) << text;
}

TEST(Metrics, have_no_lag_for_a_replica_that_receives_nothing) {
  tools::test::Shop shop;
  shop.record("n2");
  auto situation = control::gather_situation(shop.daemon).value();
  for (const bool streams : {true, false}) {
    situation.databases.at("db").reports.at("n2").streams = streams;
    EXPECT_EQ(metrics_text(situation, {}).contains("systole_database_lag_seconds"), streams);
  }
}

TEST(Metrics, describe_each_gauge_once) {
  tools::test::Shop shop;
  std::vector<wire::ChronicleEntry> entries;
  for (const char* const resource : {"db", "vip"}) {
    entries.push_back({.at_ms = 1000, .what = wire::Happened::out_of_service, .resource = resource});
    entries.push_back({.at_ms = 2500, .what = wire::Happened::in_service, .resource = resource});
  }
  const std::string text = metrics_text(control::gather_situation(shop.daemon).value(), entries);
  ASSERT_NE(text.find("systole_last_outage_seconds{resource=\"vip\"}"), std::string::npos) << text;
  const std::string help = "# HELP systole_last_outage_seconds ";
  EXPECT_EQ(text.find(help), text.rfind(help)) << text;
}

}  // namespace
}  // namespace systole::web
