// SPDX-License-Identifier: GPL-2.0-or-later
// Tests what prevents a takeover, according to the helpers. The complete messages are in tests/golden/status.txt.
#include "agents/mysql/protocol/failover_readiness.hpp"

#include <gtest/gtest.h>

#include "agents/mysql/protocol/exit_reasons.hpp"
#include "common/base/text.hpp"
#include "tests/golden/facts.hpp"

namespace systole::mysql {
namespace {

using tests::has_facts;

using Kind = Fault::Kind;

DatabaseFacts facts(const std::string& in_sync, const char* replica = "replica 3.7 streams") {
  return {.record = {.epoch = 3, .sequence = 7, .primary = "n1", .in_sync = in_sync},
          .reports = {{"n1", *parse_report("primary 3.7")}, {"n2", *parse_report(replica)}}};
}

std::string why(const DatabaseFacts& known, const std::string& node = "n2") {
  const auto obstacle = obstacle_to_takeover(known, "db", node);
  return obstacle ? obstacle->why : "";
}

TEST(Takeover, is_for_the_replica_in_sync) {
  EXPECT_EQ(why(facts("n2")), "");
  EXPECT_EQ(why(facts("n2", "replica 3.7")), "") << "it has lost the primary, and is the one to be promoted";
  EXPECT_TRUE(has_facts(why(facts("n2"), "n3"), {"database", "n3"}));
  EXPECT_TRUE(has_facts(why(facts("n3")), {"n2", "n3"}));
  EXPECT_TRUE(has_facts(why(facts("")), {"n2", "sync"}));
}

TEST(Takeover, is_no_longer_awaited_once_the_replica_is_stalled) {
  DatabaseFacts known = facts("", "replica 3.7");
  EXPECT_TRUE(obstacle_to_takeover(known, "db", "n2")->heals);
  known.reports["n2"].fault = *parse_fault(to_string(Fault{.kind = Kind::stalled, .text = "nothing arrives"}));
  EXPECT_FALSE(obstacle_to_takeover(known, "db", "n2")->heals);
  EXPECT_TRUE(has_facts(obstacle_to_takeover(known, "db", "n2")->advice, {"n2", "systole mysql reseed db"}));
  known.record.in_sync = "n2";
  EXPECT_EQ(why(known), "") << "it still has every write";
  EXPECT_EQ(warnings_of(known, "db").size(), 1U);
}

TEST(Takeover, needs_no_advice_while_the_replica_repairs_itself) {
  DatabaseFacts known = facts("", "replica 3.7 repairs");
  for (const Kind kind : {Kind::applier, Kind::stalled, Kind::rejoin, Kind::disk}) {
    known.reports["n2"].fault = Fault{.kind = kind, .text = "why"};
    EXPECT_EQ(obstacle_to_takeover(known, "db", "n2")->advice.empty(), kind == Kind::applier || kind == Kind::stalled);
  }
}

TEST(Takeover, is_not_for_a_server_with_applier_or_disk_errors) {
  DatabaseFacts known = facts("n2");
  known.reports["n2"].fault = Fault{.kind = Kind::network, .text = "the primary is gone"};
  EXPECT_EQ(why(known), "");
  known.reports["n2"].fault = Fault{.kind = Kind::applier, .text = "error 1062: Duplicate entry"};
  EXPECT_TRUE(has_facts(why(known), {"n2", "error 1062"}));
  known.reports["n2"].fault = Fault{.kind = Kind::disk, .text = "/var/lib/mysql: No space left on device"};
  EXPECT_NE(why(known), "");
}

TEST(Takeover, does_not_follow_from_a_folder_without_permissions) {
  DatabaseFacts known = facts("n2");
  known.reports["n1"].fault = Fault{.kind = Kind::folder, .text = "/var/lib/mysql: Permission denied"};
  EXPECT_FALSE(fault_of_primary(known)) << "it can still write to its tables";
  ASSERT_EQ(warnings_of(known, "db").size(), 1U);
  EXPECT_TRUE(has_facts(warnings_of(known, "db").front(), {"n1", "/var/lib/mysql: Permission denied"}));
  known.reports["n2"].fault = known.reports["n1"].fault;
  EXPECT_TRUE(has_facts(why(known), {"n2", "Permission denied"}));
}

TEST(Takeover, is_not_for_a_partial_copy) {
  DatabaseFacts known = facts("n2");
  known.reports["n2"].why_incomplete = "replicate-do-db is set";
  EXPECT_TRUE(has_facts(why(known), {"n2", "n1", "replicate-do-db"}));
}

TEST(Takeover, by_an_older_series_needs_its_upgrade) {
  DatabaseFacts known = facts("", "replica 3.7");
  known.reports["n1"].release.running = Version{11, 8, 9};
  known.reports["n2"].release.running = Version{11, 8, 2};
  EXPECT_TRUE(obstacle_to_takeover(known, "db", "n2").value().heals);
  for (const Release& release :
       {Release{.running = Version{10, 11, 6}}, Release{.running = Version{11, 8, 9}, .old_tables = true}}) {
    known.reports["n2"].release = release;
    const Obstacle obstacle = obstacle_to_takeover(known, "db", "n2").value();
    EXPECT_FALSE(obstacle.heals);
    EXPECT_TRUE(has_facts(obstacle.advice, {"on n2", "systole mysql upgrade db"}));
  }
}

TEST(Takeover, by_a_replaced_machine_needs_a_join) {
  DatabaseFacts known = facts("");
  known.reports["n2"].fault = Fault{.kind = Kind::awaits_join, .text = std::string(not_joined)};
  const auto obstacle = obstacle_to_takeover(known, "db", "n2");
  ASSERT_TRUE(obstacle);
  EXPECT_TRUE(has_facts(obstacle->why, {"n2", "copy of db"}));
  EXPECT_TRUE(has_facts(obstacle->advice, {"on n2", "systole mysql join db --yes"}));
}

TEST(Takeover, leaves_tables_behind_that_no_comparison_covers) {
  DatabaseFacts known = facts("n2");
  EXPECT_TRUE(uncompared_tables(known).empty());
  known.reports["n2"].omitted = "shop.old (MyISAM), shop.log (it is too large and has no primary key)";
  known.reports["n2"] = *parse_report(to_string(known.reports["n2"]));
  ASSERT_EQ(uncompared_tables(known).size(), 1U);
  EXPECT_NE(uncompared_tables(known)[0].find("n2"), std::string::npos);
  EXPECT_NE(uncompared_tables(known)[0].find("shop.old (MyISAM), shop.log (it is too large and has no primary key)."),
            std::string::npos);
}

TEST(Takeover, of_a_primary_that_cannot_write_is_asked_for) {
  DatabaseFacts known = facts("n2");
  EXPECT_FALSE(fault_of_primary(known));
  known.reports["n1"].fault = Fault{.kind = Kind::login, .text = "n2 refuses us"};
  EXPECT_FALSE(fault_of_primary(known));
  known.reports["n1"].fault = Fault{.kind = Kind::disk, .text = "/var/lib/mysql: No space left on device"};
  ASSERT_TRUE(fault_of_primary(known));
}

TEST(Takeover, that_a_full_disk_prevents_is_named) {
  DatabaseFacts known = facts("n2");
  known.reports["n2"].fault = Fault{.kind = Kind::disk, .text = "its replication waits for space"};
  EXPECT_TRUE(warnings_of(known, "db").empty()) << "it is an obstacle";
  known.reports.erase("n1");
  ASSERT_EQ(warnings_of(known, "db").size(), 1U);
  EXPECT_TRUE(has_facts(warnings_of(known, "db")[0], {"n2 cannot take over", "waits for space"}));
}

TEST(Takeover, does_not_help_clients_that_are_refused_or_locked_out) {
  for (const char* const report : {"primary 3.7 refuses", "primary 3.7 locked"}) {
    DatabaseFacts known = facts("n2");
    known.reports["n1"] = *parse_report(report);
    EXPECT_EQ(to_string(known.reports["n1"]), report);
    ASSERT_TRUE(fault_of_primary(known));
    EXPECT_FALSE(fault_of_primary(known)->heals);
  }
}

TEST(Takeover, is_asked_for_if_clients_probably_cannot_connect) {
  DatabaseFacts known = facts("n2");
  known.reports["n1"].closed_ports = "n2";
  EXPECT_FALSE(fault_of_primary(known));
  ASSERT_EQ(warnings_of(known, "db").size(), 1U) << "they could not after a failover";
  EXPECT_TRUE(has_facts(warnings_of(known, "db")[0], {"failover", "connect to n2"}));
  known.reports["n2"].closed_ports = "n1,n3";
  known.reports["n2"] = *parse_report(to_string(known.reports["n2"]));
  ASSERT_TRUE(fault_of_primary(known));
  EXPECT_TRUE(has_facts(fault_of_primary(known)->why, {"clients", "database on n1"}));
  known.reports["n1"].kind = Report::Kind::replica;
  EXPECT_TRUE(has_facts(fault_of_primary(known)->why, {"n1", "not promoted"}));
  EXPECT_EQ(fault_of_primary(known)->advice, "") << "no firewall is to blame";
}

TEST(Takeover, by_a_joiner_awaiting_its_first_copy_needs_no_advice) {
  DatabaseFacts known = facts("");
  known.reports["n2"] = {.kind = Report::Kind::down, .wants_copy = true};
  const auto obstacle = obstacle_to_takeover(known, "db", "n2");
  ASSERT_TRUE(obstacle);
  EXPECT_TRUE(obstacle->heals);
  EXPECT_EQ(obstacle->advice, "");
}

TEST(Takeover, that_waits_for_a_long_statement_is_announced) {
  DatabaseFacts known = facts("n2");
  EXPECT_TRUE(warnings_of(known, "db").empty());
  known.reports["n2"].failover_s = 40;
  known.reports["n2"].is_too_slow = true;
  ASSERT_EQ(warnings_of(known, "db").size(), 1U);
  EXPECT_TRUE(has_facts(warnings_of(known, "db")[0], {"n2", "40 s"}));
  EXPECT_FALSE(obstacle_to_takeover(known, "db", "n2")) << "it has every write";
}

TEST(Takeover, by_a_replica_that_cannot_rejoin_names_the_cause) {
  DatabaseFacts known = facts("");
  known.reports["n2"].wants_copy = true;  // it asks again and again
  known.reports["n2"].fault = Fault{.kind = Kind::rejoin, .text = "the copy needs 1.6 GB, but only 577.7 MB are free"};
  known.reports["n2"] = *parse_report(to_string(known.reports["n2"]));
  const auto obstacle = obstacle_to_takeover(known, "db", "n2");
  ASSERT_TRUE(obstacle);
  EXPECT_TRUE(has_facts(obstacle->why, {"n2 cannot rejoin n1", "1.6 GB"}));
  EXPECT_FALSE(obstacle->heals);
}

/// A helper publishes its report again whenever it reads another one back.
TEST(Fault, of_any_bytes_survives_in_a_notice) {
  for (const std::string& text :
       {std::string("'a~b%41' lacks: <ü> \xff\x7f\\ v=2\1"), std::string(300, '\xe2'), std::string()}) {
    const Report report{.fault = Fault{Kind::awaits_join, words_for_fault(text)}, .metrics = {1, 2, 3}};
    const std::string value = to_string(report);
    EXPECT_EQ(parse_report(value), report) << value;
    EXPECT_TRUE(std::ranges::all_of(value, [](char c) { return c >= ' ' && c <= '~' && c != '"'; })) << value;
  }
}

TEST(Report, of_a_later_version_counts_only_if_it_is_compatible) {
  EXPECT_EQ(parse_report("down 0.0 v=1 new=4 lag=-1 since=x expires"), Report{});
  EXPECT_EQ(parse_report("down 0.0 v=2"), std::nullopt);
}

TEST(Fault, travels_as_one_bounded_line) {
  const Fault fault{.kind = Kind::applier, .text = "a \"quoted\"\nerror"};
  EXPECT_EQ(to_string(fault), "applier a 'quoted' error");
  EXPECT_EQ(parse_fault(to_string(fault)), (Fault{.kind = Kind::applier, .text = "a 'quoted' error"}));
  for (const char* const none : {"", "applier"}) EXPECT_FALSE(parse_fault(none)) << none;
  EXPECT_EQ(parse_fault("future kind"), (Fault{.kind = Kind::other, .text = "kind"}));
  std::string umlauts;
  for (int i = 0; i < 200; ++i) umlauts += "ü";
  const std::string cut = to_string(Fault{.kind = Kind::other, .text = "x" + umlauts});
  EXPECT_LE(cut.size(), 220U);
  EXPECT_TRUE(cut.ends_with("ü…")) << cut;
}

TEST(Fault, is_told_apart_by_the_servers_error_numbers) {
  const auto of = [](const char* number, const char* message) {
    return fault_of_replication({.io_errno = *parse_int<unsigned>(number), .io_error = message}).value_or(Fault{});
  };
  const Fault refused = of("1045",
                           "error connecting to master 'systole_replication@192.0.2.1:3307' - retry-time: 1  "
                           "maximum-retries: 100000  message: Access denied for user 'systole_replication'@'n2'");
  EXPECT_EQ(refused.kind, Kind::login);
  EXPECT_EQ(refused.text, "192.0.2.1:3307: Access denied for user 'systole_replication'@'n2'");
  EXPECT_EQ(of("1040", "Too many connections").kind, Kind::full);
  EXPECT_EQ(of("2003", "Can't connect").kind, Kind::network);
  EXPECT_EQ(of("2005", "Unknown MySQL server host 'n1' (-3)").kind, Kind::network);
  EXPECT_EQ(of("1236", "Could not find first log").kind, Kind::applier) << "it needs a new copy";
  EXPECT_FALSE(
      fault_of_replication({.io = IoThread::running, .io_errno = 2003, .io_error = "of an earlier connection"}));
  EXPECT_EQ(fault_of_replication({.io = IoThread::running, .sql_errno = 1062})->kind, Kind::applier);
  EXPECT_EQ(fault_of_connection(Error{Errc::permission, "x"}).kind, Kind::login);
  EXPECT_EQ(fault_of_connection(Error{Errc::timeout, "x"}).kind, Kind::network);
  EXPECT_EQ(fault_of_connection(Error{Errc::too_big, "x"}).kind, Kind::full);
}

}  // namespace
}  // namespace systole::mysql
