// SPDX-License-Identifier: GPL-2.0-or-later
// Tests what an administrator is told before overruling the record.
#include <gtest/gtest.h>

#include <CLI/CLI.hpp>

#include "tests/unit/common/client/fake_tools.hpp"
#include "tools/mysql/commands.hpp"

namespace systole::tools {
namespace {

/// Returns the message on n1. shared: the cluster's record. own: the one on this node's disk.
std::string reported(const char* shared, const char* own) {
  MysqlView view{
      .resource = "db", .self = "n1", .shared = *mysql::parse_record(shared), .own = *mysql::parse_record(own)};
  view.record = mysql::newer(view.shared, view.own);
  const auto meaning = meaning_of_force(view);
  return meaning ? *meaning : "refused: " + meaning.error().what;
}

bool has(const std::string& text, std::string_view part) {
  return text.find(part) != std::string::npos;
}

TEST(MysqlForce, names_the_node_that_is_given_up) {
  for (const char* const record : {"e=3 q=1 p=n1 s=n2", "e=3 q=1 p=n2 s=n1"})
    EXPECT_TRUE(has(reported(record, record), "n2 is switched off")) << reported(record, record);
  // The promotion was not stored on this node's disk, so n2 may still be the primary.
  EXPECT_TRUE(has(reported("e=4 q=0 p=n1 s=-", "e=3 q=1 p=n2 s=n1"), "n2 is switched off"));
}

TEST(MysqlForce, says_that_this_node_may_lack_writes) {
  EXPECT_TRUE(has(reported("e=3 q=1 p=n2 s=-", "e=2 q=0 p=n1 s=n2"), "n1 MAY LACK"));
}

TEST(MysqlForce, names_the_replica_that_has_every_write) {
  EXPECT_TRUE(has(reported("e=3 q=1 p=n2 s=n3", "e=3 q=1 p=n2 s=n3"), "n3 HAS THEM ALL"));
}

TEST(MysqlForce, says_that_it_undoes_a_restore) {
  MysqlView view{.resource = "db", .self = "n1", .record = *mysql::parse_record("e=4 q=0 p=n2 s=- r=1")};
  view.shared = view.own = view.record;
  view.reports["n1"] = {.kind = mysql::Report::Kind::replica, .why_incomplete = mysql::why_rewound(view.record)};
  EXPECT_TRUE(has(meaning_of_force(view).value(), "restore that it has missed is undone"));
}

TEST(MysqlForce, does_not_say_that_of_the_running_primary) {
  MysqlView view{.resource = "db", .self = "n1", .record = *mysql::parse_record("e=3 q=1 p=n1 s=n2")};
  view.shared = view.own = view.record;
  view.reports["n1"] = *mysql::parse_report("primary 3.1");
  view.reports["n1"].stalled = true;
  view.cluster.members = {"n1"};
  const std::string meaning = meaning_of_force(view).value();
  EXPECT_TRUE(has(meaning, "n2 is switched off") && has(meaning, "n1 stays the primary")) << meaning;
  EXPECT_FALSE(has(meaning, "MAY LACK")) << meaning;
}

TEST(MysqlForce, founds_a_cluster_whose_other_instances_never_came) {
  EXPECT_TRUE(has(reported("", ""), "n1 has the authoritative data"));
  EXPECT_TRUE(has(reported("e=1 q=0 p=n1 s=-", ""), "n1 has the authoritative data"));
}

TEST(MysqlForce, can_be_repeated_while_the_server_is_stopped) {
  EXPECT_TRUE(has(reported("e=2 q=0 p=n1 s=-", "e=1 q=3 p=n2 s=-"), "it is promoted as it is"));
  EXPECT_TRUE(has(reported("e=2 q=0 p=n1 s=-", "e=2 q=0 p=n1 s=-"), "it is promoted as it is"));
}

TEST(MysqlForce, can_be_repeated_after_an_interrupted_promotion) {
  MysqlView view{.resource = "db", .self = "n1", .record = *mysql::parse_record("e=3 q=1 p=n1 s=-")};
  view.shared = view.own = view.record;
  view.reports["n1"] = *mysql::parse_report("replica 3.1");
  EXPECT_TRUE(meaning_of_force(view));
  view.reports["n1"].kind = mysql::Report::Kind::primary;
  EXPECT_FALSE(meaning_of_force(view));
}

TEST(MysqlForce, cannot_replace_a_vote) {
  MysqlView view{.resource = "db", .self = "n1", .record = *mysql::parse_record("e=3 q=1 p=n1 s=-")};
  view.shared = view.own = view.record;
  view.cut_off = true;
  const auto refused = meaning_of_force(view);
  ASSERT_FALSE(refused);
  EXPECT_TRUE(has(refused.error().what, "quorum")) << refused.error().what;
}

TEST(MysqlForce, works_where_pacemaker_ignores_the_loss_of_quorum) {
  MysqlView view{.resource = "db", .self = "n1", .record = *mysql::parse_record("e=3 q=1 p=n2 s=n1")};
  view.shared = view.own = view.record;
  view.cut_off = true;
  EXPECT_FALSE(meaning_of_force(view));
  view.reports["n1"] = *mysql::parse_report("replica 3.1");
  EXPECT_TRUE(meaning_of_force(view));
}

TEST(MysqlStatus, does_not_advise_force_during_a_restore) {
  MysqlView view{.resource = "db", .self = "n1", .record = *mysql::parse_record("e=3 q=1 p=n1 s=-")};
  view.shared = view.own = view.record;
  view.reports["n1"] = mysql::down_report(view.record, "");
  view.reports["n1"].tasks.request = {.kind = mysql::AdminRequest::Kind::restore};
  view.reports["n1"].tasks.request->stage = mysql::AdminRequest::Stage::replacing;
  const std::string status = mysql_status_text(view);
  EXPECT_TRUE(has(status, "closed while n1 restores it") && !has(status, "force")) << status;
  view.now_s = 1'000'000;
  EXPECT_FALSE(has(mysql_status_text(view), "restores it")) << "that node has not continued the request";
}

/// After a power failure, and after a crash of the primary's server.
TEST(MysqlStatus, advises_waiting_while_a_database_with_authoritative_data_may_start) {
  MysqlView view{.resource = "db", .self = "n1", .record = *mysql::parse_record("e=3 q=1 p=n1 s=n2")};
  view.shared = view.own = view.record;
  view.cluster.members = {"n1", "n2"};
  std::string status = mysql_status_text(view);
  EXPECT_TRUE(has(status, "NO PRIMARY yet")) << status;
  EXPECT_FALSE(has(status, "every acknowledged write") || has(status, "force")) << status;
  for (const char* const node : {"n1", "n2"}) view.cluster.reports[node] = mysql::down_report(view.record, "");
  status = mysql_status_text(view);
  EXPECT_TRUE(has(status, "NO PRIMARY yet: n1 and n2 have every acknowledged write, and the cluster promotes one"))
      << status;
  EXPECT_FALSE(has(status, "force")) << status;
  view.cluster = {};
  status = mysql_status_text(view);
  EXPECT_TRUE(has(status, "NO PRIMARY: n1 has the authoritative data, n2 has the same. Switch n1 on, or n2."))
      << status;
}

TEST(MysqlStatus, advises_waiting_for_a_long_promotion) {
  MysqlView view{.resource = "db", .self = "n1", .record = *mysql::parse_record("e=3 q=1 p=n2 s=n1")};
  view.shared = view.own = view.record;
  view.reports["n1"] = *mysql::parse_report("replica 3.1");
  view.reports["n1"].progress = "is applying";
  view.cluster.majority = true;
  const std::string status = mysql_status_text(view);
  EXPECT_TRUE(has(status, "n1 is applying.") && !has(status, "force")) << status;
}

/// The record may be older than what the other node, which is off, has on its disk.
TEST(MysqlForce, and_status_warn_unless_the_agent_has_proof) {
  for (const char* const record : {"e=3 q=1 p=n2 s=n1", "e=3 q=1 p=n1 s=n2"}) {
    MysqlView view{.resource = "db", .self = "n1", .record = *mysql::parse_record(record)};
    view.shared = view.own = view.record;
    const auto expect = [&](const mysql::ClusterView& cluster, bool is_proven) {
      view.cluster = cluster;
      const std::string status = mysql_status_text(view), force = meaning_of_force(view).value();
      EXPECT_EQ(has(status, "n1 has every acknowledged write"), is_proven) << status;
      EXPECT_NE(has(status, "n1 MAY LACK"), is_proven) << status;
      EXPECT_NE(has(force, "n1 MAY LACK"), is_proven) << force;
    };
    expect({.members = {"n1"}}, false);
    expect({.members = {"n1"}, .seen = {"n2"}, .unguarded = true}, false);
    expect({.members = {"n1"}, .seen = {"n2"}, .fenced = {"n2"}}, true);
    expect({.members = {"n1"}, .majority = true}, true);
  }
}

TEST(MysqlStatus, promises_nothing_if_the_cluster_does_not_answer) {
  Log log;
  const auto view = check_database("db", {{"PATH", "/nonexistent"}, {"SYSTOLE_RUNDIR", "/nonexistent"}}, log);
  ASSERT_FALSE(view);
  EXPECT_TRUE(status_or_error(view).starts_with("UNKNOWN: "));
}

TEST(MysqlForce, is_refused_while_the_other_database_runs) {
  MysqlView view{.resource = "db", .self = "n1", .record = *mysql::parse_record("e=3 q=1 p=n2 s=n1")};
  view.shared = view.own = view.record;
  view.reports["n2"].kind = mysql::Report::Kind::primary;
  EXPECT_FALSE(meaning_of_force(view));
  view.reports["n2"].stalled = true;
  EXPECT_TRUE(meaning_of_force(view)) << "its writers wait for this node";
  view.reports["n2"].kind = mysql::Report::Kind::down;
  EXPECT_TRUE(meaning_of_force(view));
}

/// n1 got a new disk.
TEST(MysqlForce, is_refused_for_a_replaced_database_unless_restored) {
  MysqlView view{.resource = "db", .self = "n1", .record = *mysql::parse_record("e=3 q=1 p=n2 s=n1 i=aa j=bb")};
  view.shared = view.own = view.record;
  view.reports["n1"] = {.kind = mysql::Report::Kind::replica, .identity = "cc"};
  EXPECT_EQ(mysql::holders(facts_of(view)), std::vector<std::string>{"n2"});
  const auto refused = meaning_of_force(view);
  ASSERT_FALSE(refused);
  EXPECT_TRUE(has(refused.error().what, "--restored")) << refused.error().what;
  const auto restored = meaning_of_force(view, true);
  ASSERT_TRUE(restored);
  EXPECT_TRUE(has(*restored, "n2")) << *restored;
  const std::string status = mysql_status_text(view);
  EXPECT_TRUE(has(status, "n2 has the authoritative data; n1 has a different database now.")) << status;
  EXPECT_FALSE(has(status, "has the same")) << status;
}

}  // namespace
}  // namespace systole::tools
