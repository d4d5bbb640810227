// SPDX-License-Identifier: GPL-2.0-or-later
// What the end of a binary log leaves in doubt after a crash.
#include "agents/mysql/policy/crash_doubts.hpp"

#include <gtest/gtest.h>

#include "agents/mysql/policy/comparison.hpp"
#include "agents/mysql/policy/unproven.hpp"
#include "agents/mysql/protocol/findings.hpp"
#include "tests/unit/agents/mysql/log_maker.hpp"

namespace systole::mysql {
namespace {

LogMaker definitions(std::initializer_list<const char*> statements) {
  LogMaker log;
  for (const char* const text : statements) log.gtid(7, 1, true).statement(text);
  return log;
}

CrashDoubts doubts_of(const LogMaker& log) {
  const LogFile file = log.file("bin.1");
  return doubts_at_end({&file, 1}).value();
}

TEST(CrashDoubts, only_changes_of_tables_are_atomic) {
  for (const char* const text :
       {"/* app */ create user a", "SET PASSWORD FOR a = ''", "REVOKE INDEX ON t FROM a", "DROP DATABASE d", "",
        "CREATE OR REPLACE DEFINER=`a`@`%` FUNCTION f() RETURNS INT RETURN 1", "DROP EVENT e",
        "SET STATEMENT x = 1 FOR DROP USER a", "ALTER DEFINER = view@sequence EVENT e", "CREATE OR REPLACE SCHEMA d"})
    EXPECT_FALSE(doubts_of(definitions({text})).definitions.at(0).is_atomic) << text;
  for (const char* const text : {"DROP TABLE t", "CREATE DATABASE d", "TRUNCATE t ",
                                 "SET STATEMENT x = 1 FOR ALTER ONLINE TABLE t", "CREATE DEFINER=`r` TRIGGER t"})
    EXPECT_TRUE(doubts_of(definitions({text})).definitions.at(0).is_atomic) << text;
  EXPECT_FALSE(doubts_of(LogMaker().gtid(7, 2).table("mysql", "db").rows().xid()).definitions.at(0).is_atomic);
}

TEST(CrashDoubts, the_server_reads_a_compressed_statement) {
  const LogMaker log = LogMaker().gtid(7, 1, true).event(event_query_compressed, 7, "unknown");
  const LogFile file = log.file("bin.1");
  for (const auto& [text, is_atomic] : {std::pair("use `d`; set foreign_key_checks=0; RENAME TABLE a TO b", true),
                                        {"use `d`; SET PASSWORD FOR a = ''", false}}) {
    const auto list = [text = text](const LogFile&, std::uint64_t, std::size_t) {
      return std::vector<ListedEvent>{{.type = "Gtid", .info = ""}, {.type = "Query_compressed", .info = text}};
    };
    EXPECT_EQ(doubts_at_end({&file, 1}, list).value().definitions.at(0).is_atomic, is_atomic) << text;
  }
}

TEST(CrashDoubts, a_sequence_is_written_again_until_something_flushes_it) {
  const auto count = [](const LogMaker& log) { return doubts_of(log).sequences.size(); };
  LogMaker log;
  log.before({}).gtid(7, 1).table("d", "orders").rows(event_write_rows, 8, "x").xid();
  EXPECT_EQ(count(log.gtid(7, 2).table("d", "s").rows(event_write_rows, 8, "x")), 0U);
  EXPECT_EQ(count(log.statement("COMMIT").transaction(7, 3)), 1U);
  EXPECT_EQ(count(log.gtid(7, 4, true).statement("CREATE USER a")), 1U);
  for (const char* const ddl : {"ALTER SEQUENCE s RESTART", "CREATE OR REPLACE SEQUENCE S", "DROP DATABASE d"})
    EXPECT_EQ(count(LogMaker(log).gtid(7, 5, true).statement(ddl)), 0U) << ddl;
  for (const char* const ddl : {"CREATE SEQUENCE IF NOT EXISTS s", "DROP TABLE IF EXISTS `other`", "DROP SCHEMA e"})
    EXPECT_EQ(count(LogMaker(log).gtid(7, 5, true).statement(ddl)), 1U) << ddl;
  EXPECT_EQ(count(log.event(event_stop, 7, "")), 0U);
}

TEST(CrashDoubts, a_shutdown_or_a_much_later_write_settles_a_definition) {
  LogMaker log = definitions({"CREATE USER a"});
  EXPECT_EQ(doubts_of(log.transaction(7, 2)).definitions.size(), 1U);
  EXPECT_TRUE(doubts_of(LogMaker(log).event(event_stop, 7, "")).definitions.empty());
  log.time = 31;
  EXPECT_TRUE(doubts_of(log.transaction(7, 3)).definitions.empty());
}

TEST(CrashDoubts, doubts_only_the_files_from_just_before_a_crash) {
  LogMaker log;
  log.time = 1000;
  EXPECT_EQ(doubts_of(log.before({}).transaction(7, 1)).unlogged_after_s, 1000);
  log.time = 2000;
  EXPECT_EQ(doubts_of(log.transaction(7, 2)).unlogged_after_s, 1970);
  EXPECT_EQ(doubts_of(log.event(event_stop, 7, "")).unlogged_after_s, INT64_MAX);
}

TEST(CrashDoubts, the_last_transaction_decides_about_an_encrypted_log) {
  using enum LogEnd::Kind;
  const ListedEvent head{0, "Format_desc", ""}, begin{0, "Gtid", "BEGIN GTID 0-1-2"}, single{0, "Gtid", "GTID 0-1-3"},
      prepare{0, "Gtid", "XA START X'78',X'',1 GTID 0-1-3"}, text{0, "Query", "use `d`; CREATE TABLE t (a INT)"},
      point{0, "Query", "SAVEPOINT `a`"}, rows{0, "Write_rows_v1", ""}, xid{0, "Xid", ""}, stop{0, "Stop", ""};
  const auto end = [](const std::vector<ListedEvent>& events) {
    return end_of_listed(events, events.front().type == "Format_desc");
  };
  EXPECT_EQ(end({head}).kind, crash);
  EXPECT_EQ(end({head, stop}).kind, unused);
  EXPECT_EQ(end({head, begin, text, stop}).kind, shutdown);
  EXPECT_EQ(end({rows, xid, stop}).kind, shutdown);
  EXPECT_EQ(end({head, begin, text, begin, point, rows, xid}).kind, crash);
  EXPECT_EQ(end({head, begin, text, rows, xid}).kind, uncertain);
  EXPECT_EQ(end({head, prepare, rows, begin, rows, xid}).kind, uncertain);
  EXPECT_EQ(end({rows, xid}).kind, uncertain) << "CREATE TABLE may have begun it";
  EXPECT_TRUE(end({head, single, text}).definition.value().is_atomic);
  EXPECT_FALSE(end({head, single, text, begin, rows, xid}).definition);
}

TEST(CrashDoubts, many_tables_do_not_displace_the_accounts) {
  TableSet all{system_tables, after_crash};
  for (int i = 0; i < 200; ++i) {
    add_tables(all, {"app.table" + std::to_string(i)});
    ASSERT_TRUE(tables_in_report(report_of_tables(all)).contains(system_tables)) << i;
    ASSERT_TRUE(DataReport{.unproven = report_of_tables(all)}.is_proving_recovery()) << i;
  }
}

TEST(CrashDoubts, the_wait_for_the_proof_ends_without_a_process) {
  const ComparisonState kept{.evidence = {.unproven = {after_crash, "app.t"}, .recovered_s = 5000}};
  const DataEvidence evidence = parse_comparison(to_text(kept)).evidence;
  EXPECT_EQ(evidence.unproven_at(5599), kept.evidence.unproven);
  EXPECT_EQ(evidence.unproven_at(5600), TableSet{"app.t"});
  EXPECT_EQ(evidence.unproven_at(0), TableSet{"app.t"}) << "the clock was set back";
}

TEST(CrashDoubts, finds_the_table_of_a_file) {
  EXPECT_EQ(key_of_table_file("my@002dShop", "b@1ocher@0024@0020a#P#p0"), table_key("my-Shop", "bücher$ a"));
  EXPECT_EQ(key_of_table_file("con@@@", "@8868a@g0b@"), table_key("con", "表aаb@"));
}

}  // namespace
}  // namespace systole::mysql
