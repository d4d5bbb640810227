// SPDX-License-Identifier: GPL-2.0-or-later
// Tests which transactions are archived, and which of them a restore applies.

#include <gtest/gtest.h>
#include <pwd.h>
#include <unistd.h>

#include "agents/mysql/protocol/errors.hpp"
#include "common/os/files.hpp"
#include "tests/unit/agents/mysql/log_maker.hpp"
#include "tools/mysql/backup_logs.hpp"

namespace systole::tools {
namespace {

class MysqlArchive : public ::testing::Test {
 protected:
  static mysql::History at(std::string_view text) { return mysql::parse_history(text).value(); }
  static mysql::Settings own_settings() {
    mysql::Settings settings;
    settings.user = ::getpwuid(::geteuid())->pw_name;
    return settings;
  }

  Backup add_backup(std::string_view position, std::int64_t time_s) {
    Backup made{.path = folder_.path() + "/" + next_backup_name(all_, time_s),
                .time_s = time_s,
                .position = at(position),
                .archived = at(position),
                .state = at(position).list};
    EXPECT_TRUE(make_folder(made.path) && write_manifest(made));
    all_.push_back(made.path);
    return made;
  }

  /// Adds a log file in which server 1 has written these transactions. Each has the time 100 + its number.
  void add_log(std::uint32_t first, std::uint32_t last) {
    mysql::LogMaker log;
    log.before({{0, 1, first - 1}});
    for (std::uint32_t number = first; number <= last; ++number) {
      log.time = 100 + number;
      log.transaction(1, number);
    }
    add_log(log);
  }
  void add_log(const mysql::LogMaker& log) {
    files_.push_back(folder_.path() + "/bin." + std::to_string(files_.size()));
    EXPECT_TRUE(write_file(files_.back(), log.text()));
  }

  Result<std::uint64_t> archive(Backup& backup, std::string_view committed, std::string_view state = "0-1-99") {
    return archive_log({.committed = at(committed), .state = at(state), .files = files_}, owner_, backup);
  }

  mysql::ScratchFolder folder_ = mysql::ScratchFolder::in(::testing::TempDir(), "backups").value();
  mysql::Owner owner_{own_settings()};
  std::vector<std::string> all_, files_;
};

constexpr std::int64_t day_s = 24 * 3600;

TEST_F(MysqlArchive, only_backups_that_the_last_days_do_not_need_expire) {
  for (int day = 1; day <= 10; ++day) add_backup("0-1-2", day * day_s);
  EXPECT_EQ(expired_backups(all_, 7, 10 * day_s + 60).value(), std::vector(all_.begin(), all_.begin() + 2));
  EXPECT_TRUE(expired_backups(all_, 30, 10 * day_s).value().empty());
  ASSERT_TRUE(write_file(all_[2] + "/manifest", "damaged"));
  EXPECT_EQ(expired_backups(all_, 7, 10 * day_s + 60).value(), std::vector{all_[0]}) << "it replaces the damaged one";
}

TEST_F(MysqlArchive, many_new_backups_push_no_old_one_out) {
  for (int day = 1; day <= 7; ++day) add_backup("0-1-2", day * day_s);
  for (int minute = 1; minute <= 20; ++minute) add_backup("0-1-2", 7 * day_s + minute * 300);
  EXPECT_TRUE(expired_backups(all_, 7, 8 * day_s).value().empty());
}

TEST_F(MysqlArchive, a_clock_far_ahead_leaves_as_many_backups_as_days) {
  for (int day = 1; day <= 8; ++day) add_backup("0-1-2", day * day_s);
  EXPECT_EQ(expired_backups(all_, 7, 9999 * day_s).value(), std::vector{all_[0]});
}

TEST_F(MysqlArchive, a_backup_from_the_future_does_not_end_the_expiry) {
  add_backup("0-1-2", 400 * day_s);
  for (int day = 1; day <= 10; ++day) add_backup("0-1-2", day * day_s);
  EXPECT_EQ(expired_backups(all_, 7, 10 * day_s + 60).value(), std::vector(all_.begin(), all_.begin() + 3));
}

TEST_F(MysqlArchive, takes_each_committed_transaction_once) {
  Backup backup = add_backup("0-1-2", 50);
  add_log(1, 4);
  add_log(5, 9);
  EXPECT_EQ(archive(backup, "0-1-6").value(), 4U);
  EXPECT_EQ(archive(backup, "0-1-6").value(), 0U);
  EXPECT_EQ(archive(backup, "0-1-8").value(), 2U);
  const RestorePlan plan = plan_restore(all_, "", {}).value();
  EXPECT_EQ(plan.transactions, 6U);
  EXPECT_EQ(plan.position, at("0-1-8"));
}

TEST_F(MysqlArchive, skips_a_transaction_that_a_crash_has_cut) {
  Backup backup = add_backup("0-1-1", 50);
  add_log(mysql::LogMaker().before({{0, 1, 1}}).transaction(1, 2).gtid(1, 3).rows());
  add_log(mysql::LogMaker().before({{0, 1, 2}}).gtid(7, 3, true).statement("DROP TABLE t"));
  ASSERT_TRUE(archive(backup, "0-7-3", "0-1-2,0-7-3"));
  EXPECT_EQ(plan_restore(all_, "", {}).value().state, at("0-1-2,0-7-3").list);
}

TEST_F(MysqlArchive, ends_at_a_gap_or_another_history) {
  Backup backup = add_backup("0-1-2", 50);
  add_log(4, 6);
  EXPECT_EQ(archive(backup, "0-1-6").error().code, mysql::errc::archive_ended);
  backup.archived = at("0-1-5");
  EXPECT_EQ(archive(backup, "0-7-6", "0-1-4,0-7-6").error().code, mysql::errc::archive_ended);
  backup.rewinds = 1;
  EXPECT_EQ(archive(backup, "0-1-6").error().code, mysql::errc::archive_ended);
  EXPECT_TRUE(read_backup(backup.path).value().logs.empty());
}

TEST_F(MysqlArchive, a_restore_stops_before_its_target) {
  Backup older = add_backup("0-1-1", 101), newer = add_backup("0-1-5", 107);
  add_log(1, 9);
  ASSERT_TRUE(archive(older, "0-1-5") && archive(newer, "0-1-9"));
  for (const auto& [target, backup, position] : {std::tuple{RestoreTarget{.time_s = 104}, &older, "0-1-3"},
                                                 {RestoreTarget{.time_s = 107}, &older, "0-1-6"},
                                                 {RestoreTarget{.time_s = 108}, &newer, "0-1-7"},
                                                 {RestoreTarget{.gtid = at("0-1-5")}, &older, "0-1-4"},
                                                 {RestoreTarget{.gtid = at("0-1-6")}, &newer, "0-1-5"}}) {
    const RestorePlan plan = plan_restore(all_, "", target).value();
    EXPECT_EQ(plan.backup.path, backup->path) << position;
    EXPECT_EQ(plan.position, at(position));
  }
  EXPECT_EQ(plan_restore(all_, older.path, {}).value().position, at("0-1-9"));
}

TEST_F(MysqlArchive, a_moment_outside_the_archive_is_refused) {
  Backup older = add_backup("0-1-1", 101), newer = add_backup("0-1-6", 107);
  add_log(1, 9);
  ASSERT_TRUE(archive(older, "0-1-3") && archive(newer, "0-1-9"));
  for (const std::int64_t time_s : {101, 105, 110})
    EXPECT_EQ(plan_restore(all_, "", {.time_s = time_s}).error().code, Errc::not_found) << time_s;
  EXPECT_EQ(plan_restore(all_, "", {.gtid = at("0-7-8")}).error().code, Errc::not_found);
}

TEST_F(MysqlArchive, files_outside_the_datadir_are_never_replayed) {
  Backup backup = add_backup("0-1-1", 50);
  add_log(
      mysql::LogMaker().before({{0, 1, 1}}).gtid(1, 2, true).statement("create table t (a int) DATA DIRECTORY = '/x'"));
  ASSERT_TRUE(archive(backup, "0-1-2"));
  EXPECT_EQ(plan_restore(all_, "", {}).error().code, Errc::refused);
  EXPECT_TRUE(plan_restore(all_, "", {.gtid = at("0-1-2")}));
}

TEST_F(MysqlArchive, a_statement_with_the_decoders_delimiter_is_never_replayed) {
  Backup backup = add_backup("0-1-1", 50);
  add_log(mysql::LogMaker().before({{0, 1, 1}}).gtid(1, 2, true).statement("DO 1 --\x01 /*!*/; GRANT ALL ON *.* TO a"));
  ASSERT_TRUE(archive(backup, "0-1-2"));
  EXPECT_EQ(plan_restore(all_, "", {}).error().code, Errc::refused);
}

TEST(MysqlRestoreTarget, is_one_gtid_or_a_valid_time) {
  EXPECT_EQ(parse_target("1970-01-02 00:00:01Z").value().time_s, 86401);
  EXPECT_FALSE(parse_target("0-1-5").value().gtid.empty());
  EXPECT_FALSE(parse_target("3e11fa47-71ca-11e1-9e33-c80aa9429562:23").value().gtid.empty());
  for (const char* const text : {"2027-02-30 10:00:00", "2027-01-31", "2027-01-31 14:05:00 CET", "0-1-5,1-1-7", " "})
    EXPECT_FALSE(parse_target(text)) << text;
}

}  // namespace
}  // namespace systole::tools
