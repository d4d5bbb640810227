// SPDX-License-Identifier: GPL-2.0-or-later
#include "health/backups.hpp"

#include <gtest/gtest.h>

#include "tests/unit/health/shop.hpp"

namespace systole::tools {
namespace {

struct BackupVerdict : testing::Test {
  static constexpr std::int64_t noon = test::Shop::noon_s, hour = 3600;

  health::StatusView view() {
    shop.record("n2");
    for (const auto& [node, backups] : {std::pair("n1", n1), {"n2", n2}}) {
      mysql::Report report = mysql::parse_report(shop.daemon.attributes[{node, "db-report"}] + " pid=9").value();
      report.checks.backups = backups;
      shop.notify(node, to_string(report));
    }
    return shop.view();
  }
  std::string kinds() {
    std::string all;
    for (const auto& each : view().findings.of(health::Health::problems))
      all += fmt::format("{}({})", name_of(each.kind), each.node);
    return all;
  }
  testing::AssertionResult says(std::string_view part) {
    const std::string text = status_text(view(), false);
    return testing::AssertionResult(text.find(part) != std::string::npos) << text;
  }

  test::Shop shop;
  mysql::BackupReport n1{"/b", {{noon - 48 * hour, noon + 40}}, noon - 9 * hour, noon - 8 * hour, 42, 5'000'000'000};
  mysql::BackupReport n2 = n1;
};

TEST_F(BackupVerdict, shows_the_span_the_newest_proof_and_the_room) {
  n1.proven_s += hour;
  n1.restore_s = 50;
  n2.spans = {{noon - hour, noon + 50}};
  EXPECT_TRUE(
      says("Backups of db: can restore 2025-12-30 12:00:00 to 2026-01-01 12:00:50\n"
           "  last proven 2026-01-01 05:00:00, by a restore that took 50 s\n"
           "  room left in /b: 5.0 GB on n1, 5.0 GB on n2\n\nAll is well."));
}

TEST_F(BackupVerdict, no_backups_are_a_note_until_accepted) {
  n1 = n2 = {};
  EXPECT_TRUE(says("backup.to=none accepts that\n\nAll is well."));
  n1 = n2 = {.folder = "none"};
  EXPECT_FALSE(says("ackup"));
}

TEST_F(BackupVerdict, the_first_backup_is_not_a_problem) {
  n1 = n2 = {.folder = "/b", .is_due = true};
  EXPECT_TRUE(says("the first backup is under way"));
  EXPECT_EQ(kinds(), "");
}

TEST_F(BackupVerdict, a_new_nodes_first_backup_opens_no_gap) {
  n2.spans = {{noon + 55, noon + 56}};
  EXPECT_TRUE(says("to 2026-01-01 12:00:40\n"));
  EXPECT_EQ(kinds(), "");
  n1.spans[0].to_s -= hour;
  EXPECT_EQ(kinds(), "backup_gap()");
}

TEST_F(BackupVerdict, a_node_that_runs_no_server_hides_no_gap) {
  n1.spans = n2.spans = {{noon - 48 * hour, noon - 2 * hour}, {noon - hour, noon + 40}};
  mysql::DatabaseFacts facts{.record = {.primary = "n1", .in_sync = "n2"}};
  for (const auto& [node, backups] : {std::pair("n1", n1), {"n2", n2}})
    facts.reports[node] = {.checks = {.backups = backups}, .pid = 9};
  facts.reports["n3"] = {};
  health::Findings findings;
  health::judge_backups("db", facts, noon + 60, findings);
  EXPECT_TRUE(findings.has(health::Kind::backup_gap));
}

TEST_F(BackupVerdict, each_fault_names_its_node) {
  n1.archive_fault = "a";
  n2.backup_fault = "b";
  n2.damage = "it refuses 0-1-7 \"<~%\n lacks: " + std::string(100'000, '\xff') + " add --skip 0-1-7";
  EXPECT_EQ(kinds(), "archive_behind(n1)backup_failed(n2)backup_damaged(n2)");
  EXPECT_TRUE(says("it refuses 0-1-7 \"<~%  lacks: "));
  EXPECT_TRUE(says(" add --skip 0-1-7. "));
  EXPECT_LT(shop.daemon.attributes.at({"n2", "db-report"}).size(), 4000U);
  EXPECT_EQ(Json::parse(status_json(view()))["exit_code"], 0);
}

TEST_F(BackupVerdict, a_gap_on_all_nodes_warns_for_a_day) {
  n1.spans = {{noon - 48 * hour, noon - 30 * hour}, {noon - 23 * hour, noon}};
  n1.gap = "purged";
  EXPECT_EQ(kinds(), "");
  n2 = {.folder = "/b"};
  EXPECT_EQ(kinds(), "") << "its helper has just started";
  n2.spans = n1.spans;
  EXPECT_TRUE(says("between 2025-12-31 06:00:00 and 2025-12-31 13:00:00 can be restored (on n1: purged)"));
  n2.spans[1].from_s -= 2 * hour;
  EXPECT_EQ(kinds(), "");
  EXPECT_TRUE(says("gap from 2025-12-31 06:00:00 to 2025-12-31 11:00:00"));
}

TEST_F(BackupVerdict, a_gap_warns_before_the_next_backup_ends_it) {
  n1.gap = "purged";
  n1.is_due = true;
  n1.spans[0].to_s = noon - 10;
  EXPECT_EQ(kinds(), "");
  n2 = n1;
  EXPECT_EQ(kinds(), "backup_gap()");
}

TEST_F(BackupVerdict, an_old_backup_or_proof_warns) {
  n1.backup_s = n1.proven_s = noon - 37 * hour;
  EXPECT_EQ(kinds(), "backup_overdue(n1)");
  n2.backup_s = n1.backup_s;
  EXPECT_EQ(kinds(), "backup_overdue()");
  n2.backup_s = noon;
  for (const std::int64_t proven_s : {noon - 37 * hour, std::int64_t{0}}) {
    n1.proven_s = n2.proven_s = proven_s;
    EXPECT_EQ(kinds(), "backup_overdue()");
  }
}

TEST_F(BackupVerdict, a_node_without_a_survey_hides_no_old_backup) {
  n1.backup_s = n1.proven_s = noon - 37 * hour;
  n2 = {.folder = "/b"};
  EXPECT_EQ(kinds(), "backup_overdue(n1)");
}

TEST_F(BackupVerdict, a_report_has_only_the_newest_spans) {
  n1.spans.clear();
  for (std::int64_t i = 1000; i >= 0; --i) n1.spans.push_back({noon - 10 * i, noon - 10 * i + 5});
  n2 = n1;
  EXPECT_TRUE(says("to 2026-01-01 12:00:05, with 15 gaps"));
}

}  // namespace
}  // namespace systole::tools
