// SPDX-License-Identifier: GPL-2.0-or-later
// Tests which steps `systole mysql upgrade` takes in each state, and what the versions forbid to other commands.
#include <gtest/gtest.h>

#include "agents/mysql/policy/upgrade_plan.hpp"
#include "tests/golden/facts.hpp"
#include "tools/mysql/versions.hpp"

namespace systole::tools {
namespace {

using mysql::UpgradeFacts;
using Step = mysql::UpgradeStep;
using Steps = std::vector<Step>;
using tests::has_facts;

constexpr mysql::Version v10{10, 11, 6}, v10_patched{10, 11, 9}, v11{11, 8, 2};

/// n1 is the primary, and n2 is in sync. Each runs what is installed, on data of its series.
UpgradeFacts pair_on(const std::string& self, mysql::Version n1, mysql::Version n2) {
  MysqlView view{.resource = "db", .self = self, .record = *mysql::parse_record("e=3 q=1 p=n1 s=n2")};
  view.shared = view.own = view.record;
  view.reports["n1"] = {.kind = mysql::Report::Kind::primary, .epoch = 3, .sequence = 1, .release = {.running = n1}};
  view.reports["n2"] = {
      .kind = mysql::Report::Kind::replica, .streams = true, .epoch = 3, .sequence = 1, .release = {.running = n2}};
  const mysql::Version own = self == "n1" ? n1 : n2;
  return {.view = view, .installed = own};
}

UpgradeFacts with_n2_in_standby(UpgradeFacts facts) {
  facts.view.record.in_sync.clear();
  facts.view.reports["n2"] = {};
  facts.standby = {"n2"};
  return facts;
}

UpgradeFacts with_begin(UpgradeFacts facts) {
  facts.begin = true;
  return facts;
}

Steps steps_for(const UpgradeFacts& facts) {
  const auto plan = plan_upgrade(facts);
  EXPECT_TRUE(plan) << plan.error().what;
  return plan ? plan->steps : Steps{};
}

std::string refusal_for(const UpgradeFacts& facts) {
  const auto plan = plan_upgrade(facts);
  return plan ? "" : plan.error().what;
}

std::string advice_for(const UpgradeFacts& facts) {
  const auto plan = plan_upgrade(facts);
  return plan ? after_upgrade_steps(facts, *plan) : "refused";
}

TEST(MysqlUpgrade, changes_nothing_before_or_after_an_upgrade) {
  for (const char* const self : {"n1", "n2"}) {
    EXPECT_EQ(steps_for(pair_on(self, v11, v11)), Steps{});
    EXPECT_TRUE(has_facts(advice_for(pair_on(self, v11, v11)), {"11.8.2", "on n2", "--begin"}));
  }
}

TEST(MysqlUpgrade, refuses_a_replica_that_needs_a_copy) {
  UpgradeFacts facts = with_begin(pair_on("n2", v10, v10));
  facts.view.reports["n2"].why_incomplete = "a table is missing";
  EXPECT_TRUE(has_facts(refusal_for(facts), {"n2", "copy"}));
  facts.view.reports["n2"].release.running = v11;  // going back needs the standby
  EXPECT_EQ(steps_for(facts), Steps{Step::enter_standby});
}

TEST(MysqlUpgrade, begins_on_the_replica) {
  const UpgradeFacts facts = with_begin(pair_on("n2", v10, v10));
  EXPECT_EQ(steps_for(facts), Steps{Step::enter_standby});
  EXPECT_TRUE(has_facts(advice_for(facts), {"packages", "Next, on n2: systole mysql upgrade db --yes"}));
  EXPECT_EQ(steps_for(with_n2_in_standby(facts)), Steps{Step::enter_standby}) << "repeated";
  EXPECT_TRUE(has_facts(refusal_for(with_begin(pair_on("n1", v10, v10))), {"on n2", "--begin"}));
}

TEST(MysqlUpgrade, keeps_the_replica_while_the_primary_does_not_work) {
  UpgradeFacts facts = with_begin(pair_on("n2", v10, v10));
  facts.view.reports["n1"].stalled = true;
  EXPECT_NE(refusal_for(facts), "");
  facts.view.reports.erase("n1");
  EXPECT_NE(refusal_for(facts), "");
  facts = with_begin(pair_on("n2", v10, v10));
  facts.view.reports["n1"].fault = mysql::Fault{.kind = mysql::Fault::Kind::disk, .text = "No space left on device"};
  EXPECT_NE(refusal_for(facts), "");
}

TEST(MysqlUpgrade, refuses_if_the_cluster_cannot_act) {
  for (bool MysqlView::*const fault : {&MysqlView::cut_off, &MysqlView::maintenance}) {
    UpgradeFacts facts = with_begin(pair_on("n2", v10, v10));
    facts.view.*fault = true;
    EXPECT_NE(refusal_for(facts), "");
  }
  EXPECT_TRUE(has_facts(refusal_for(with_begin(pair_on("n3", v10, v10))), {"n3", "no copy"}));
}

TEST(MysqlUpgrade, returns_the_replica_with_its_new_packages) {
  UpgradeFacts facts = with_n2_in_standby(pair_on("n2", v10, v10));
  facts.installed = v11;
  EXPECT_EQ(steps_for(facts), (Steps{Step::leave_standby, Step::request}));
  facts.standby.clear();
  EXPECT_EQ(steps_for(facts), (Steps{Step::leave_standby, Step::request})) << "start failed";
  facts = with_n2_in_standby(pair_on("n2", v10, v10));
  facts.installed = v10_patched;
  EXPECT_EQ(steps_for(facts), (Steps{Step::leave_standby, Step::request}));
}

TEST(MysqlUpgrade, stays_in_standby_while_packages_are_incomplete) {
  UpgradeFacts facts = with_n2_in_standby(pair_on("n2", v10, v10));
  facts.obstacle = "dpkg runs";
  EXPECT_EQ(refusal_for(facts), "dpkg runs");
  facts.obstacle.clear();
  facts.installed.reset();
  EXPECT_NE(refusal_for(facts), "");
}

TEST(MysqlUpgrade, completes_a_server_that_was_started_without_it) {
  for (const char* const self : {"n1", "n2"})
    for (const char* const node : {"n1", "n2"}) {
      UpgradeFacts facts = pair_on(self, v11, v11);
      facts.view.reports[node].release.old_tables = true;
      EXPECT_EQ(steps_for(facts), Steps{Step::request});
      EXPECT_EQ(upgrade_request(facts).restarted.size(), 2U) << "no server is restarted";
    }
}

TEST(MysqlUpgrade, switches_over_only_to_a_complete_replica) {
  UpgradeFacts facts = pair_on("n1", v10, v11);
  EXPECT_EQ(steps_for(facts), (Steps{Step::switch_over, Step::enter_standby}));
  EXPECT_TRUE(has_facts(advice_for(facts), {"MariaDB 11.8", "Next, on n1"}));
  facts.view.reports["n2"].release.old_tables = true;
  EXPECT_EQ(steps_for(facts), Steps{Step::request});
  EXPECT_TRUE(has_facts(refusal_for(with_begin(facts)), {"on n2"}));
  facts = pair_on("n1", v10, v11);
  facts.view.record.in_sync.clear();
  EXPECT_TRUE(has_facts(refusal_for(facts), {"in sync", "with an outage", "standby --force"}));
}

TEST(MysqlUpgrade, names_the_node_that_is_next) {
  UpgradeFacts facts = pair_on("n2", v10, v11);
  EXPECT_EQ(steps_for(facts), Steps{});
  EXPECT_EQ(advice_for(facts), "Next, on n1: systole mysql upgrade db --yes\n");
  EXPECT_TRUE(has_facts(advice_for(with_n2_in_standby(pair_on("n1", v10, v10))), {"Next, on n2"}));
}

TEST(MysqlUpgrade, does_not_call_a_missing_replica_complete) {
  UpgradeFacts facts = with_n2_in_standby(pair_on("n1", v11, v11));
  facts.standby.clear();
  facts.view.reports.erase("n2");
  EXPECT_TRUE(has_facts(advice_for(facts), {"no replica is in sync"}));
}

TEST(MysqlUpgrade, continues_after_a_failover_to_the_newer_node) {
  UpgradeFacts facts = pair_on("n2", v11, v10);
  EXPECT_EQ(steps_for(facts), Steps{Step::enter_standby});
  facts = with_n2_in_standby(facts);
  EXPECT_EQ(steps_for(facts), Steps{}) << "it still has the old packages";
  EXPECT_TRUE(has_facts(advice_for(facts), {"MariaDB 11.8"}));
}

TEST(MysqlUpgrade, restarts_only_replaced_programs_from_any_node) {
  for (const char* const self : {"n1", "n2"}) {
    UpgradeFacts facts = pair_on(self, v10, v10);
    facts.view.reports["n2"].release = {.running = v10, .replaced = true, .installed = v10};
    EXPECT_EQ(steps_for(facts), Steps{Step::request});
    EXPECT_EQ(upgrade_request(facts).restarted, std::vector<std::string>{"n1"});
  }
}

TEST(MysqlUpgrade, stops_no_server_that_would_not_start_again) {
  UpgradeFacts facts = pair_on("n1", v10, v10);
  mysql::Release& release = facts.view.reports["n2"].release;
  release.replaced = true;
  EXPECT_TRUE(has_facts(refusal_for(facts), {"n2", "does not run"}));
  release.installed = v10_patched;
  release.is_installing = true;
  EXPECT_TRUE(has_facts(refusal_for(facts), {"n2", "package manager"}));
  release.is_installing = false;
  facts.view.reports["n2"].checks.start_fault = "wsrep-on is set";
  EXPECT_TRUE(has_facts(refusal_for(facts), {"n2", "wsrep-on"}));
  facts.view.reports["n2"].checks.start_fault.clear();
  release = {.running = v10, .replaced = true, .installed = mysql::Version{10, 6, 1}};
  EXPECT_EQ(steps_for(facts), Steps{}) << "an older series";
}

TEST(MysqlUpgrade, leads_to_the_primary_after_a_minor_update) {
  EXPECT_TRUE(has_facts(advice_for(pair_on("n2", v10, v10_patched)), {"on n1", "--begin"}));
  EXPECT_EQ(steps_for(with_begin(pair_on("n1", v10, v10_patched))), (Steps{Step::switch_over, Step::enter_standby}));
}

TEST(MysqlVersions, forbid_a_copy_between_series) {
  EXPECT_EQ(why_versions_forbid_reseed(pair_on("n2", v10, v10_patched).view, v10_patched), "");
  EXPECT_TRUE(has_facts(why_versions_forbid_reseed(pair_on("n2", v11, v10).view, v10), {"11.8", "10.11", "upgrade"}));
  EXPECT_NE(why_versions_forbid_reseed(with_n2_in_standby(pair_on("n2", v10, v10)).view, v11), "");
  MysqlView view = pair_on("n2", v10, v10).view;
  EXPECT_TRUE(has_facts(why_versions_forbid_reseed(view, v11), {"n2", "replaced"}));
  view.reports["n1"].release.installed = v11;
  EXPECT_TRUE(has_facts(why_versions_forbid_reseed(view, v10), {"n1", "replaced"}));
  view.reports["n1"].release = {};
  EXPECT_TRUE(has_facts(why_versions_forbid_reseed(view, v10), {"n1", "unknown"}));
}

TEST(MysqlVersions, forbid_a_switchover_to_a_newer_series) {
  EXPECT_NE(why_versions_forbid_switch(pair_on("n1", v10, v11).view, ""), "");
  EXPECT_EQ(why_versions_forbid_switch(pair_on("n1", v11, v10).view, ""), "");
  EXPECT_EQ(why_versions_forbid_switch(pair_on("n1", v10, v10_patched).view, "n2"), "");
}

TEST(MysqlVersions, forbid_a_restart_into_another_series) {
  MysqlView view = pair_on("n1", v10, v10).view;
  view.reports["n2"].release.installed = v10_patched;
  EXPECT_EQ(why_no_restart(releases_of(facts_of(view))), "");
  view.reports["n2"].release.installed = v11;
  EXPECT_NE(why_no_restart(releases_of(facts_of(view))), "");
}

TEST(MysqlVersions, are_in_the_status_with_what_is_unfinished) {
  MysqlView view = pair_on("n1", v10, v10).view;
  EXPECT_TRUE(has_facts(mysql_status_text(view), {"MariaDB 10.11.6\n"}));
  EXPECT_EQ(mysql::warnings_of(facts_of(view), "db"), std::vector<std::string>{});
  view.reports["n1"].release = {.running = v10, .replaced = true, .installed = v11};
  view.reports["n2"].release = {.running = v11, .old_tables = true};
  const std::vector<std::string> warnings = mysql::warnings_of(facts_of(view), "db");
  ASSERT_EQ(warnings.size(), 3U);
  EXPECT_TRUE(has_facts(warnings[0], {"10.11.6 on n1", "11.8.2 on n2", "upgrade db' on n1"}));
  EXPECT_TRUE(has_facts(warnings[1], {"n1", "replaced by 11.8.2"}));
  EXPECT_TRUE(has_facts(warnings[2], {"n2", "mariadb-upgrade"}));
}

TEST(MysqlVersions, a_refused_copy_advises_no_upgrade_that_needs_it) {
  const mysql::Release replaced{.running = v10, .replaced = true, .installed = v11}, upgraded{.running = v11};
  EXPECT_TRUE(has_facts(mysql::why_no_copy({{"n1", replaced}, {"n2", upgraded}}, "n2", "n1"), {"upgrading.md"}));
  EXPECT_TRUE(has_facts(mysql::why_no_copy({{"n1", replaced}}, "n2", "n1"), {"upgrading.md"})) << "n2 does not start";
  EXPECT_TRUE(has_facts(mysql::why_no_copy({{"n1", upgraded}, {"n2", replaced}}, "n2", "n1"), {"mysql upgrade"}));
}

TEST(MysqlVersions, travel_in_the_report) {
  const mysql::Report report{.kind = mysql::Report::Kind::replica,
                             .why_incomplete = "runs=1.2.3 differs",
                             .release = {.running = v10, .replaced = true, .installed = v11, .old_tables = true}};
  EXPECT_EQ(mysql::parse_report(to_string(report)), report);
  EXPECT_EQ(mysql::parse_report("replica 3.1 streams")->release, mysql::Release{}) << "of an earlier agent";
}

}  // namespace
}  // namespace systole::tools
