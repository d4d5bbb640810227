// SPDX-License-Identifier: GPL-2.0-or-later
// Tests which transactions are archived, which of them a restore applies, and what expires.

#include <gtest/gtest.h>
#include <unistd.h>

#include "agents/mysql/backup/archiver.hpp"
#include "agents/mysql/backup/plan.hpp"
#include "agents/mysql/backup/row_copy.hpp"
#include "agents/mysql/binlog/transactions.hpp"
#include "agents/mysql/server/owner.hpp"
#include "common/os/files.hpp"
#include "tests/unit/agents/mysql/log_maker.hpp"

namespace systole::mysql {
namespace {

constexpr std::int64_t day_s = 24 * 3600;

TEST(RowCopy, builds_only_json_that_the_parser_would_change) {
  for (const char* const json : {R"({"a": [1.1, 2.0, -0.00001, 1e100, 18446744073709551615, "1.10"]})", "null", "",
                                 "[1.10, DROP]", R"([1.10, "a\"])"})
    EXPECT_EQ(json_with_decimals(json), std::nullopt) << json;
  EXPECT_EQ(json_with_decimals(R"({"\"": [1.10, 0.5, true]})"),
            "JSON_EXTRACT(JSON_ARRAY(JSON_OBJECT(JSON_UNQUOTE(_utf8mb4 x'225C2222'),JSON_ARRAY(1.10,0.5e0,TRUE))), "
            "'$[0]')");
  EXPECT_TRUE(json_with_decimals("18446744073709551616"));
}

class MysqlArchive : public ::testing::Test {
 protected:
  using Logs = std::vector<LogMaker>;
  static History at(std::string_view text) { return parse_history(text).value(); }

  /// Returns a log in which server 1 has written these transactions. Each has the time 100 + its number.
  static LogMaker log_of(std::uint32_t first, std::uint32_t last) {
    LogMaker log;
    log.before({{0, 1, first - 1}});
    for (std::uint32_t number = first; number <= last; ++number) {
      log.time = 100 + number;
      log.transaction(1, number);
    }
    return log;
  }

  /// The last `waiting_bytes` of the log are not committed.
  LogSource server(const Logs& logs, std::string_view state, std::size_t waiting_bytes = 0) {
    ServerLog log{.host = "n1", .state = at(state), .asked = {now_s_, now_s_}};
    log.epoch = record_.epoch;
    for (const LogMaker& each : logs) log.files.push_back({std::to_string(log.files.size()), each.size()});
    log.files.back().position -= waiting_bytes;
    log.committed = [state = log.state] { return state; };
    log.read = [this, logs](const Coordinates& from, const auto& take) -> Result<void> {
      const LogFile file = logs.at(std::stoul(from.file)).file("");
      if (std::ranges::count(event_offsets(file), from.position) == 0)
        return Error{Errc::not_found, "no event is there"};
      bool wants_more = true;
      EXPECT_TRUE(read_events(file, [&](const LogEvent& event) {
        if (event.type != event_format && event.offset < from.position) return true;
        events_sent_ += 1;
        return wants_more = take(chars_of(whole_event(file, event)));
      }));
      return wants_more ? Error{Errc::not_found, "the file has ended"} : Result<void>();
    };
    return [log] { return log; };
  }
  Timeline archive(const LogSource& primary, const std::vector<LogSource>& others = {}) {
    return continue_archive(folder_.path(), record_, primary, others).value();
  }
  Timeline archive_up_to(std::uint32_t last, std::int64_t now_s) {
    now_s_ = now_s;
    return archive(server({log_of(1, last)}, "0-1-" + std::to_string(last)));
  }

  /// Adds a proven backup of the archive's end.
  Backup back_up(std::uint32_t last, std::int64_t time_s) {
    const Timeline timeline = archive_up_to(last, time_s);
    Backup made{.path = folder_.path() + "/incoming",
                .time_s = time_s,
                .state = timeline.state,
                .first_log = timeline.last_log + 1,
                .tested_s = time_s,
                .restore_s = 1};
    EXPECT_TRUE(renew_folder(made.path) && write_file(made.path + "/data.tar", "") && write_manifest(made));
    made.path = publish_folder(made.path, timeline.path, "backup").value();
    return made;
  }

  std::vector<Timeline> all() const { return read_timelines(folder_.path()).value(); }
  BackupReport summary() const { return summary_of(all(), "", 0); }
  Result<RestorePlan> plan(const RestoreTarget& target = {}) const { return plan_restore(folder_.path(), target); }
  /// Returns the day of the oldest backup that stays.
  std::int64_t expire(unsigned days, std::int64_t now_s) const {
    EXPECT_TRUE(remove_expired(all(), days, now_s));
    return all().front().backups.front().time_s / day_s;
  }

  ScratchFolder folder_ = ScratchFolder::in("/dev/shm", "backups").value();
  Record record_;
  std::int64_t now_s_ = 0;
  unsigned events_sent_ = 0;
};

TEST_F(MysqlArchive, only_backups_that_the_last_days_do_not_need_expire) {
  std::vector<Backup> made;
  for (unsigned day = 1; day <= 10; ++day) made.push_back(back_up(day, day * day_s));
  EXPECT_EQ(expire(30, 10 * day_s), 1);
  made[2].restore_s = 0;
  ASSERT_TRUE(write_manifest(made[2]));
  EXPECT_EQ(expire(7, 10 * day_s + 60), 2) << "it stands in for the one that has failed its test";
  EXPECT_EQ(expire(7, 11 * day_s + 60), 4);
  EXPECT_EQ(all().front().logs.size(), 6U);
  EXPECT_EQ(summary().spans, (std::vector<TimeSpan>{{4 * day_s + 1, 10 * day_s}}));
}

TEST_F(MysqlArchive, keeps_the_backup_with_which_a_replay_must_begin) {
  for (unsigned day = 1; day <= 10; ++day) {
    Backup made = back_up(day, day * day_s);
    made.began_earlier = true;
    ASSERT_TRUE(write_manifest(made));
  }
  EXPECT_EQ(expire(7, 11 * day_s + 60), 3);
}

TEST_F(MysqlArchive, promises_no_restore_from_another_series) {
  const auto back_up_with = [&](const char* series, unsigned day) {
    Backup made = back_up(day, day * day_s);
    made.series = series;
    ASSERT_TRUE(write_manifest(made));
  };
  back_up_with("MariaDB 10.11", 1);
  archive_up_to(2, 2 * day_s);
  const BackupReport upgraded = summary_of(all(), "MariaDB 11.8", 0);
  EXPECT_TRUE(upgraded.spans.empty() && upgraded.proven_s == 0 && upgraded.is_due);
  back_up_with("MariaDB 11.8", 3);
  archive_up_to(4, 4 * day_s);
  EXPECT_EQ(summary_of(all(), "MariaDB 11.8", 0).spans, (std::vector<TimeSpan>{{3 * day_s + 1, 4 * day_s}}));
}

TEST_F(MysqlArchive, promises_no_stretch_that_could_not_be_replayed) {
  back_up(1, day_s);
  back_up(2, 2 * day_s);
  Backup third = back_up(3, 3 * day_s);
  third.replayed_to_s = 2 * day_s + 600;
  ASSERT_TRUE(write_manifest(third));
  back_up(4, 4 * day_s);
  archive_up_to(5, 5 * day_s);
  EXPECT_EQ(summary().spans, (std::vector<TimeSpan>{{day_s + 1, 2 * day_s + 600}, {3 * day_s + 1, 5 * day_s}}));
}

TEST_F(MysqlArchive, many_new_timelines_push_no_old_backup_out) {
  for (int day = 1; day <= 7; ++day) back_up(2, day * day_s);
  for (int minute = 1; minute <= 20; ++minute, ++record_.rewinds) back_up(2, 7 * day_s + minute * 300);
  EXPECT_EQ(expire(7, 8 * day_s), 1);
}

TEST_F(MysqlArchive, a_clock_far_ahead_leaves_as_many_backups_as_days) {
  for (int day = 1; day <= 8; ++day) back_up(2, day * day_s);
  EXPECT_EQ(expire(7, 9999 * day_s), 2);
}

TEST_F(MysqlArchive, a_backup_from_the_future_does_not_end_the_expiry) {
  back_up(2, 400 * day_s);
  archive_up_to(2, day_s);
  EXPECT_TRUE(summary().is_due);
  for (int day = 1; day <= 10; ++day) back_up(2, day * day_s);
  EXPECT_FALSE(summary().is_due);
  EXPECT_EQ(expire(7, 10 * day_s + 60), 3);
}

TEST_F(MysqlArchive, takes_each_committed_transaction_once) {
  back_up(2, 50);
  const Logs logs{log_of(1, 4), log_of(5, 9)};
  for (const unsigned committed : {6U, 6U, 8U}) {
    events_sent_ = 0;
    EXPECT_EQ(archive(server(logs, "0-1-9", logs[1].size() - log_of(5, committed).size())).state.list[0].sequence,
              committed);
  }
  EXPECT_EQ(events_sent_, 2 * (1U + 3 * 3)) << "it continues at its last transaction";
  EXPECT_EQ(plan().value().transactions, 6U);
}

TEST_F(MysqlArchive, skips_a_transaction_that_a_crash_has_cut) {
  back_up(1, 50);
  archive(server({LogMaker().before({{0, 1, 1}}).transaction(1, 2).gtid(1, 3).rows().cut(2),
                  LogMaker().before({{0, 1, 2}}).gtid(7, 3, true).statement("DROP TABLE t")},
                 "0-1-2,0-7-3"));
  EXPECT_EQ(plan().value().state, at("0-1-2,0-7-3"));
}

TEST_F(MysqlArchive, an_incident_ends_only_one_timeline) {
  back_up(1, 50);
  LogMaker log = log_of(1, 2).event(26, 1, "lost").transaction(1, 3);
  archive(server({log}, "0-1-3"));
  EXPECT_EQ(archive(server({log.transaction(1, 4)}, "0-1-4")).last_log, 1U);
  EXPECT_EQ(all().size(), 2U);
  EXPECT_EQ(all()[0].state, at("0-1-2"));
  EXPECT_FALSE(plan()) << "the present history has no backup";
}

TEST_F(MysqlArchive, a_damaged_file_in_the_middle_is_a_gap) {
  back_up(1, 50);
  archive(server({log_of(1, 4).cut(2), log_of(5, 6)}, "0-1-6"));
  EXPECT_EQ(all().size(), 2U);
  EXPECT_EQ(all()[0].state, at("0-1-3"));
  EXPECT_FALSE(plan()) << "the present history has no backup";
}

TEST_F(MysqlArchive, another_server_fills_a_gap_in_the_primarys_log) {
  back_up(2, 50);
  archive(server({log_of(5, 9)}, "0-1-9"), {server({log_of(1, 6)}, "0-1-6")});
  EXPECT_EQ(all().size(), 1U);
  EXPECT_EQ(plan().value().transactions, 7U);
}

TEST_F(MysqlArchive, a_former_primary_fills_it_unless_it_is_ahead) {
  back_up(2, 50);
  const LogSource former = server({log_of(1, 6)}, "0-1-6"), ahead = server({log_of(1, 12)}, "0-1-12");
  record_.epoch += 1;
  archive(server({log_of(7, 9)}, "0-1-9"), {ahead, former});
  EXPECT_EQ(all().size(), 1U);
  EXPECT_EQ(plan().value().transactions, 7U);
}

TEST_F(MysqlArchive, a_gap_or_another_history_begins_a_timeline) {
  back_up(1, 50);
  archive_up_to(2, 60);
  archive(server({log_of(4, 6)}, "0-1-6"));  // another file with the same name, and a transaction at the same place
  EXPECT_EQ(all().size(), 2U);
  EXPECT_TRUE(summary().is_due);
  archive(server({log_of(4, 4).transaction(7, 5).transaction(7, 6)}, "0-1-4,0-7-6"));
  EXPECT_EQ(all().size(), 3U);
  record_.rewinds = 1;
  archive(server({log_of(4, 4)}, "0-1-4,0-7-6"));
  EXPECT_EQ(all().size(), 4U);
  EXPECT_EQ(all()[0].state, at("0-1-2"));
  EXPECT_FALSE(plan()) << "the present history has no backup";
}

TEST_F(MysqlArchive, a_restore_stops_before_its_target) {
  const Backup older = back_up(1, 100);
  for (unsigned last = 2; last <= 5; ++last) archive_up_to(last, 100 + last);
  const Backup newer = back_up(5, 106);
  for (unsigned last = 6; last <= 9; ++last) archive_up_to(last, 100 + last);
  archive_up_to(9, 120);
  for (const auto& [target, backup, position] : {std::tuple{RestoreTarget{.time_s = 104}, &older, "0-1-3"},
                                                 {RestoreTarget{.time_s = 106}, &older, "0-1-5"},
                                                 {RestoreTarget{.time_s = 108}, &newer, "0-1-7"},
                                                 {RestoreTarget{.time_s = 120}, &newer, "0-1-9"},
                                                 {RestoreTarget{.gtid = at("0-1-5")}, &older, "0-1-4"},
                                                 {RestoreTarget{.gtid = at("0-1-6")}, &newer, "0-1-5"},
                                                 {RestoreTarget{.skipped = {at("0-1-3")}}, &older, "0-1-9"}}) {
    EXPECT_EQ(plan(target).value().backup.path, backup->path) << position;
    EXPECT_EQ(plan(target).value().state, at(position));
  }
  for (const RestoreTarget& target :
       {RestoreTarget{.time_s = 100}, {.time_s = 121}, {.gtid = at("0-7-8")}, {.skipped = {at("0-7-8")}}})
    EXPECT_EQ(plan(target).error().code, Errc::not_found);
}

TEST_F(MysqlArchive, a_transaction_has_the_time_of_its_commit) {
  back_up(1, 200);
  ASSERT_TRUE(write_file(folder_.path() + "/commits-0", "200;0-1-1;\n201;0-1-3;\n202;0-1-3;\n204;0-1-4;\n203;0-1-4"));
  archive_up_to(5, 205);
  for (const auto& [time_s, position] : {std::pair{201, "0-1-1"}, {202, "0-1-3"}, {204, "0-1-3"}, {205, "0-1-4"}}) {
    EXPECT_EQ(plan({.time_s = time_s}).value().state, at(position)) << time_s;
    EXPECT_TRUE(plan({.time_s = time_s}).value().notes.empty());
  }
}

TEST_F(MysqlArchive, the_times_of_unwatched_commits_are_not_guessed) {
  back_up(1, 50);
  archive_up_to(6, 300);
  EXPECT_EQ(plan({.time_s = 102}).value().transactions, 0U) << "none had begun";
  EXPECT_TRUE(plan({.time_s = 104}).error().what.ends_with("with --until 0-1-4"));
  EXPECT_TRUE(plan({.time_s = 250}).error().what.ends_with("without --until"));
}

TEST_F(MysqlArchive, a_backup_that_cannot_be_restored_has_no_span) {
  Backup first = back_up(1, 100);
  back_up(3, 110);
  archive_up_to(5, 120);
  first.restore_s = 0;
  ASSERT_TRUE(write_manifest(first));
  EXPECT_EQ(summary().spans, (std::vector<TimeSpan>{{111, 120}}));
}

TEST_F(MysqlArchive, a_missing_log_shortens_the_span_at_once) {
  back_up(1, 100);
  back_up(3, 110);
  archive_up_to(5, 120);
  ASSERT_EQ(::unlink(all()[0].logs.at(2).c_str()), 0);
  EXPECT_EQ(summary().spans, (std::vector<TimeSpan>{{101, 110}}));
  EXPECT_TRUE(summary().is_due && !summary().damage.empty());
  EXPECT_EQ(plan({.time_s = 120}).error().code, Errc::corrupt);
  archive_up_to(6, 130);
  EXPECT_EQ(plan().error().code, Errc::corrupt);
}

TEST_F(MysqlArchive, a_copy_without_the_last_logs_can_be_restored) {
  back_up(1, 100);
  archive_up_to(3, 110);
  archive_up_to(5, 120);
  ASSERT_EQ(::unlink(all()[0].logs.at(2).c_str()), 0);
  EXPECT_EQ(plan().value().state, at("0-1-3"));
  EXPECT_TRUE(plan_in_words(plan().value()).contains("NOT HERE (1 log)"));
  EXPECT_EQ(plan({.up_to = at("0-1-3")}).value().state, at("0-1-3"));
  EXPECT_EQ(plan({.up_to = at("0-1-4")}).error().code, Errc::corrupt);
  EXPECT_EQ(plan({.gtid = at("0-1-5")}).error().code, Errc::corrupt);
}

TEST_F(MysqlArchive, a_complete_backup_is_preferred_unless_a_later_one_differs) {
  const Backup complete = back_up(1, 100);
  Backup lacking = back_up(2, 110), last = back_up(3, 120);
  lacking.emptied = last.emptied = {"shop.sessions"};
  ASSERT_TRUE(write_manifest(lacking) && write_manifest(last));
  EXPECT_EQ(plan().value().backup.path, complete.path);
  for (std::string Backup::*const field : {&Backup::failure, &Backup::series}) {
    Backup other = last;
    other.*field = "other";
    ASSERT_TRUE(write_manifest(other));
    EXPECT_EQ(plan().value().backup.path, last.path);
  }
  last.only_memory = true;
  ASSERT_TRUE(write_manifest(last));
  EXPECT_EQ(plan().value().backup.path, last.path);
  last.failure = "it differs";
  ASSERT_TRUE(write_manifest(last));
  EXPECT_TRUE(plan_in_words(plan({.gtid = at("0-1-3")}).value()).contains("it differs"));
  EXPECT_TRUE(plan_in_words(plan().value()).contains("it differs"));
}

TEST_F(MysqlArchive, a_closed_server_proves_only_the_time_of_its_notes) {
  back_up(1, 100);
  ASSERT_TRUE(write_file(folder_.path() + "/commits-0", "105;0-1-2;\n110;0-1-3;\n"));
  now_s_ = 500;
  ServerLog snapshot = server({log_of(1, 2)}, "0-1-2")().value();
  snapshot.is_current = false;
  EXPECT_EQ(archive([&] { return snapshot; }).span.to_s, 105);
}

TEST_F(MysqlArchive, a_log_without_its_manifest_is_written_again) {
  back_up(1, 100);
  const Timeline before = all()[0];
  archive_up_to(3, 110);
  ASSERT_TRUE(write_manifest(before));
  archive_up_to(5, 120);
  EXPECT_EQ(plan().value().transactions, 4U);
}

TEST_F(MysqlArchive, a_damaged_manifest_does_not_hide_the_backups) {
  back_up(1, 100);
  ASSERT_TRUE(write_file(archive_up_to(5, 120).path + "/manifest", "damaged"));
  archive_up_to(6, 130);
  EXPECT_EQ(all().size(), 2U);
  EXPECT_EQ(plan({.time_s = 104}).value().state, at("0-1-3"));
}

TEST_F(MysqlArchive, no_manifest_is_too_large_for_a_restore) {
  back_up(1, 100);
  Timeline huge = archive_up_to(5, 120);
  huge.cause.assign(file_bytes_max, 'x');
  EXPECT_FALSE(write_manifest(huge));
  ASSERT_TRUE(write_file(huge.path + "/manifest", huge.cause + "x"));
  archive_up_to(6, 130);
  EXPECT_EQ(plan({.time_s = 104}).value().state, at("0-1-3"));
}

TEST_F(MysqlArchive, continues_from_a_restored_database_without_a_gap) {
  back_up(1, 100);
  archive_up_to(8, 110);
  ASSERT_TRUE(branch_timeline(plan({.gtid = at("0-1-4")}).value(), "restored", 115));
  archive_up_to(9, 120);
  EXPECT_EQ(all().size(), 1U) << "the restore may still be withdrawn";
  record_ = {.primary_id = "restored", .rewinds = 1};
  now_s_ = 130;
  archive(server({LogMaker().before({{0, 1, 3}}).transaction(7, 4)}, "0-1-3,0-7-4"));
  EXPECT_EQ(summary().spans, (std::vector<TimeSpan>{{101, 130}}));
  EXPECT_EQ(plan().value().state, at("0-1-3,0-7-4"));
  EXPECT_EQ(plan({.gtid = at("0-1-8")}).value().state, at("0-1-7")) << "the dropped writes stay in the archive";
}

TEST_F(MysqlArchive, a_restore_does_not_cover_what_was_never_archived) {
  back_up(1, 100);
  archive_up_to(3, 110);
  ASSERT_TRUE(branch_timeline(plan().value(), "restored", 500));
  record_ = {.primary_id = "restored", .rewinds = 1};
  now_s_ = 530;
  LogMaker log;
  log.time = 525;
  archive(server({log.before({{0, 1, 3}}).transaction(7, 4)}, "0-1-3,0-7-4"));
  EXPECT_EQ(summary().spans.back().from_s, 501);
  EXPECT_TRUE(plan({.time_s = 520}));
  EXPECT_FALSE(plan({.time_s = 300}));
}

TEST_F(MysqlArchive, an_imported_tablespace_ends_the_timeline) {
  back_up(1, 50);
  LogMaker log = log_of(1, 1);
  std::uint64_t sequence = 1;
  for (const char* const text :
       {"ALTER TABLE import PARTITION BY KEY() (PARTITION p COMMENT 'IMPORT TABLESPACE')",
        "ALTER EVENT e DO ALTER TABLE t IMPORT TABLESPACE", "ALTER TABLE t CHANGE import tablespace INT",
        "alter table if exists d.t ALGORITHM = COPY, import  tablespace "})
    log.gtid(1, ++sequence, true).statement(text);
  archive(server({log}, "0-1-5"));
  ASSERT_EQ(all().size(), 2U);
  EXPECT_EQ(all()[0].state, at("0-1-4"));
}

TEST_F(MysqlArchive, no_opening_hides_an_import) {
  back_up(1, 50);
  LogMaker log = log_of(1, 1);
  log.gtid(1, 2, true)
      .statement(
          "SET STATEMENT a = SUBSTR('1' FROM 1 FOR 1) FOR /* x */ ALTER ONLINE IGNORE TABLE IF EXISTS d . `t` WAIT "
          "+1.5 "
          "/*!50600 IMPORT */ TABLESPACE ");
  archive(server({log}, "0-1-2"));
  ASSERT_EQ(all().size(), 2U);
  EXPECT_EQ(all()[0].state, at("0-1-1"));
}

TEST_F(MysqlArchive, a_replica_completes_the_history_that_a_restore_drops) {
  back_up(5, 100);
  record_.rewinds = 1;
  archive(server({log_of(1, 3)}, "0-1-3"), {server({log_of(1, 9)}, "0-1-9")});
  EXPECT_EQ(all()[0].state, at("0-1-9"));
}

TEST_F(MysqlArchive, the_list_shows_definitions_without_passwords) {
  back_up(1, 100);
  archive(server({log_of(1, 1)
                      .gtid(1, 2, true)
                      .statement("/*app='x'*/ CREATE -- \"\n USER  a IDENTIFIED BY 'secret'")
                      .gtid(1, 3)
                      .table("shop", "orders")
                      .rows()
                      .xid()},
                 "0-1-3"));
  const std::string text = list_archive(folder_.path()).value();
  EXPECT_NE(text.find("CREATE USER a"), std::string::npos) << text;
  EXPECT_NE(text.find("shop.orders"), std::string::npos) << text;
  EXPECT_EQ(text.find("secret"), std::string::npos);
}

TEST(MysqlRestoreTarget, is_never_guessed_when_the_clocks_change) {
  const auto in_berlin = [](const char* text) {
    const char* const zone = std::getenv("TZ");
    const std::string before = zone == nullptr ? "" : zone;
    ::setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3", 1);
    auto target = parse_target(text);
    zone == nullptr ? ::unsetenv("TZ") : ::setenv("TZ", before.c_str(), 1);
    ::tzset();
    return target;
  };
  EXPECT_EQ(in_berlin("2026-07-01 12:00:00").value().time_s, parse_target("2026-07-01 10:00:00Z").value().time_s);
  EXPECT_EQ(in_berlin("2026-12-01 12:00:00").value().time_s, parse_target("2026-12-01 11:00:00Z").value().time_s);
  EXPECT_FALSE(in_berlin("2026-03-29 02:30:00"));
  const auto twice = in_berlin("2026-10-25 02:30:00");
  ASSERT_FALSE(twice);
  EXPECT_TRUE(twice.error().what.contains("'2026-10-25 00:30:00Z' for the first")) << twice.error().what;
}

TEST(MysqlRestoreTarget, is_one_gtid_or_a_valid_time) {
  EXPECT_EQ(parse_target("1970-01-02 00:00:01Z").value().time_s, 86401);
  EXPECT_FALSE(parse_target("0-1-5").value().gtid.empty());
  EXPECT_FALSE(parse_target("3e11fa47-71ca-11e1-9e33-c80aa9429562:23").value().gtid.empty());
  for (const char* const text : {"2027-02-30 10:00:00", "2027-01-31", "2027-01-31 14:05:00 CET", "0-1-5,1-1-7", " "})
    EXPECT_FALSE(parse_target(text)) << text;
}

}  // namespace
}  // namespace systole::mysql
