// SPDX-License-Identifier: GPL-2.0-or-later
// Which statements at the end of a binary log are repeated after a crash.
#include "agents/mysql/policy/redo.hpp"

#include <gtest/gtest.h>

#include "agents/mysql/policy/unproven.hpp"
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

std::size_t repeated(const LogMaker& log) {
  auto all = doubts_of(log).scripts;
  std::erase_if(all, [](const RedoScript& each) { return each.text.value_or("").empty(); });
  return all.size();
}

TEST(Redo, repeats_the_last_change_of_each_kind) {
  for (const char* const text :
       {"/* app */ create user a", "REVOKE ALL ON *.* FROM a", "SET PASSWORD FOR a = ''", "RENAME USER a TO b",
        "REVOKE INDEX ON t FROM a", "CREATE OR REPLACE DEFINER=`a`@`%` FUNCTION f() RETURNS INT RETURN 1",
        "CREATE DEFINER=`role` PROCEDURE p() DO 1"})
    EXPECT_EQ(repeated(definitions(
                           {text, "DROP TABLE t", "CREATE DATABASE d", "CREATE INDEX i", "TRUNCATE t", "DROP EVENT e"})
                           .transaction(7, 2)),
              1U)
        << text;
  EXPECT_EQ(repeated(definitions({"CREATE USER a", "DROP PROCEDURE p", "DROP USER a"})), 2U);
  EXPECT_EQ(repeated(definitions({"GRANT EXECUTE ON PROCEDURE p TO a", "DROP PROCEDURE p", "CREATE PROCEDURE p()"})),
            1U);
}

TEST(Redo, repeats_nothing_that_could_have_another_effect) {
  for (const char* const text :
       {"DROP USER current_user", "RENAME USER a TO c, b TO a, c TO b", "/*!999999 GRANT */ ALTER EVENT e ENABLE",
        "SET STATEMENT x = 1 FOR DROP USER a", "DROP DATABASE d", "CREATE OR REPLACE ROLE r"})
    EXPECT_EQ(repeated(definitions({"CREATE USER a", text})), 0U) << text;
  EXPECT_EQ(repeated(definitions({"ALTER EVENT e DO GRANT ALL ON *.* TO a"})), 0U);
  EXPECT_EQ(repeated(definitions({"CREATE USER a"}).gtid(7, 2).table("mysql", "global_priv").rows().xid()), 0U);
  EXPECT_EQ(repeated(definitions({"CREATE USER a"}).event(event_stop, 7, "")), 0U);
}

TEST(Redo, takes_a_logged_change_of_a_table_for_complete) {
  const auto all = doubts_of(definitions({"CREATE USER a", "DROP TABLE t", "ALTER TABLE u FORCE"})).scripts;
  ASSERT_EQ(all.size(), 2U);
  EXPECT_EQ(all.back().text, "");
  EXPECT_TRUE(doubts_of(definitions({"DROP TABLE t"}).transaction(7, 2)).scripts.empty());
}

TEST(Redo, doubts_only_the_files_from_just_before_a_crash) {
  LogMaker log;
  log.time = 1000;
  EXPECT_EQ(doubts_of(log.before({}).transaction(7, 1)).unlogged_after_s, 1000);
  log.time = 2000;
  EXPECT_EQ(doubts_of(log.transaction(7, 2)).unlogged_after_s, 1970);
  EXPECT_EQ(doubts_of(log.event(event_stop, 7, "")).unlogged_after_s, INT64_MAX);
}

TEST(Redo, finds_the_table_of_a_file) {
  EXPECT_EQ(key_of_table_file("my@002dShop", "b@1ocher@0024@0020a#P#p0"), table_key("my-Shop", "bücher$ a"));
  EXPECT_EQ(key_of_table_file("con@@@", "@8868a@g0b@"), table_key("con", "表aаb@"));
}

}  // namespace
}  // namespace systole::mysql
