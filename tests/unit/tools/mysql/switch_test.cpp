// SPDX-License-Identifier: GPL-2.0-or-later
// Tests what prevents a planned switchover, according to the record and to what each node reports.
#include "tools/mysql/switch.hpp"

#include <gtest/gtest.h>

#include "common/os/clock.hpp"
#include "tests/golden/facts.hpp"
#include "tests/unit/common/client/fake_daemon.hpp"
#include "tests/unit/common/client/fake_tools.hpp"

namespace systole::tools {
namespace {

using tests::has_facts;

using mysql::Report;

MysqlView healthy() {
  const mysql::Record record{.epoch = 3, .sequence = 7, .primary = "n1", .in_sync = "n2"};
  MysqlView view{.resource = "db", .self = "n1", .record = record, .shared = record, .own = record};
  view.reports["n1"].kind = Report::Kind::primary;
  view.reports["n2"].kind = Report::Kind::replica;
  view.reports["n2"].streams = true;
  return view;
}

std::string refusal_of(const MysqlView& view, const std::string& wanted = "") {
  const auto target = switch_target(view, wanted);
  return target ? "to " + *target : target.error().what;
}

TEST(MysqlSwitch, goes_to_the_replica_that_is_in_sync) {
  EXPECT_EQ(refusal_of(healthy()), "to n2");
  EXPECT_EQ(refusal_of(healthy(), "n2"), "to n2");
}

TEST(MysqlSwitch, to_the_current_primary_is_not_refused) {
  EXPECT_EQ(refusal_of(healthy(), "n1"), "to n1");
}

TEST(MysqlSwitch, is_refused_to_a_node_that_may_lack_acknowledged_writes) {
  EXPECT_TRUE(has_facts(refusal_of(healthy(), "n3"), {"n3", "n2"}));
  MysqlView alone = healthy();
  alone.record.in_sync.clear();
  EXPECT_TRUE(has_facts(refusal_of(alone), {"only n1", "n2"}));
}

TEST(MysqlSwitch, is_refused_while_the_pair_is_not_healthy) {
  MysqlView stalled = healthy();
  stalled.reports["n1"].stalled = true;
  EXPECT_TRUE(has_facts(refusal_of(stalled), {"writers", "n2"}));
  MysqlView broken = healthy();
  broken.reports["n2"].streams = false;
  EXPECT_TRUE(has_facts(refusal_of(broken), {"n2", "changes"}));
  MysqlView gone = healthy();
  gone.reports.erase("n2");
  EXPECT_TRUE(has_facts(refusal_of(gone), {"database", "n2"}));
  MysqlView down = healthy();
  down.reports.erase("n1");
  EXPECT_TRUE(has_facts(refusal_of(down), {"n1", "primary"}));
}

TEST(MysqlSwitch, waits_briefly_for_obstacles_to_clear) {
  MysqlView starting = healthy();
  starting.reports.erase("n1");
  MysqlOptions options;
  options.to = "n1";
  ToolContext context;
  int checks = 0;
  EXPECT_EQ(switch_over(context, options, starting, [&] { return ++checks < 3 ? starting : healthy(); }), 0)
      << context.err;
  EXPECT_TRUE(has_facts(context.out, {"n1", "already"}));
}

TEST(MysqlSwitch, is_done_when_the_target_has_any_replica_in_sync) {
  MysqlView view = healthy();
  EXPECT_FALSE(is_switched(view, "n2"));
  EXPECT_TRUE(is_switched(view, "n1"));
  view.record.in_sync = "n3";  // with three databases, it need not be the former primary
  EXPECT_TRUE(is_switched(view, "n1"));
  view.record.in_sync.clear();
  EXPECT_FALSE(is_switched(view, "n1"));
}

TEST(MysqlSwitch, is_refused_without_the_clusters_record) {
  MysqlView none = healthy();
  none.record = {};
  EXPECT_EQ(switch_target(none, "").error().code, Errc::not_found);
}

TEST(MysqlStatus, of_an_isolated_node_claims_nothing_about_other_nodes) {
  test::FakeDaemon daemon;
  ToolContext context;
  context.daemon = &daemon;
  EXPECT_FALSE(read_cut_off(context).value());
  daemon.cluster.nodes.front().joined = false;
  EXPECT_TRUE(read_cut_off(context).value()) << "the leader has expelled it";
  daemon.cluster.nodes.front().joined = true;
  daemon.cluster.nodes.front().witness = true;
  daemon.cluster.nodes.front().joined = false;
  EXPECT_FALSE(read_cut_off(context).value()) << "a witness gets no work from the leader";
  daemon.cluster.leader.clear();
  EXPECT_TRUE(read_cut_off(context).value());

  MysqlView view = healthy();
  EXPECT_EQ(mysql_status_code(view), 0);
  view.cut_off = true;
  EXPECT_EQ(mysql_status_code(view), 3);
  const std::string text = mysql_status_text(view);
  EXPECT_EQ(text.find("Every acknowledged write is on"), std::string::npos) << text;
}

TEST(MysqlCommands, on_a_witness_name_the_nodes_with_databases) {
  test::FakeDaemon daemon;
  ToolContext context;
  EXPECT_EQ(refusal_of_witness(context), "") << "the cluster manager is Pacemaker, or does not run";
  context.daemon = &daemon;
  EXPECT_EQ(refusal_of_witness(context), "");
  daemon.cluster.nodes.push_back({3, "mon", true, false, true, {}});
  daemon.cluster.self = "mon";
  EXPECT_TRUE(has_facts(refusal_of_witness(context), {"mon", "n1 or n2"}));
}

TEST(MysqlStatus, does_not_take_unreadable_maintenance_mode_for_off) {
  const test::FakeTools machine;
  const auto after = [&](const std::string& script) {
    machine.install("crm_attribute", script);
    return is_in_maintenance(process_environment(), boot_time() + tool_timeout);
  };
  EXPECT_TRUE(after("echo true").value());
  EXPECT_FALSE(after("exit 105").value());
  EXPECT_TRUE(after("exit 102").has_error());
}

}  // namespace
}  // namespace systole::tools
