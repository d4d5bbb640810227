// SPDX-License-Identifier: GPL-2.0-or-later
// Tests how the last binary log before a crash shows which tables crash recovery may have removed.
#include "agents/mysql/binlog/errant.hpp"

#include <gtest/gtest.h>

#include "tests/unit/agents/mysql/log_maker.hpp"

namespace systole::mysql {
namespace {

/// Adds CREATE TABLE … SELECT as a server logs it in row format.
LogMaker& create(LogMaker& log, std::uint64_t sequence, const std::string& name) {
  return log.gtid(7, sequence).statement("CREATE TABLE `" + name + "` (a INT)").table("d", name).rows().xid();
}

std::set<TableName> found_in(const LogMaker& log) {
  const LogFile file = log.file("bin.1");
  const auto found = created_with_rows({&file, 1});
  EXPECT_TRUE(found);
  return found ? *found : std::set<TableName>{};
}

TEST(CreatedTables, are_those_that_came_with_their_rows) {
  LogMaker log;
  log.gtid(7, 1, true).statement("CREATE TABLE plain (a INT)");
  log.gtid(7, 2).table("d", "plain").rows().xid();
  EXPECT_TRUE(found_in(log).empty());
  create(log, 3, "copied");
  EXPECT_EQ(found_in(log), (std::set<TableName>{{"d", "copied"}}));
}

TEST(CreatedTables, still_count_after_a_statement_that_removes_nothing) {
  LogMaker log;
  create(log, 1, "copied").gtid(7, 2, true).statement("CREATE TABLE copied_too (a INT)");
  EXPECT_EQ(found_in(log).size(), 1U);
  EXPECT_TRUE(found_in(log.gtid(7, 3, true).event(event_query_compressed, 7, "unknown")).empty());
}

TEST(CreatedTables, do_not_count_when_a_later_statement_may_remove_them) {
  for (const char* const later : {"DROP TABLE `copied`", "RENAME TABLE Copied TO other", "DROP DATABASE d",
                                  "/*!40000 DROP DATABASE IF EXISTS `d`*/", "CREATE OR REPLACE DATABASE d"}) {
    LogMaker log;
    create(log, 1, "copied").gtid(7, 2, true).statement(later);
    EXPECT_TRUE(found_in(log).empty()) << later;
  }
}

TEST(CreatedTables, are_empty_after_a_clean_shutdown) {
  LogMaker log;
  create(log, 1, "copied").event(event_stop, 7, "");
  EXPECT_TRUE(found_in(log).empty());
}

TEST(LoggedXa, is_the_last_complete_step_of_each_transaction) {
  LogMaker log;
  const auto found = [&] {
    const LogFile file = log.file("bin.1");
    return logged_xa({&file, 1}).value();
  };
  log.xa(64, "open").rows().statement("XA END").event(event_xa_prepare, 7, "");
  log.xa(66, "done").rows().statement("XA END").event(event_xa_prepare, 7, "").xa(131, "done").statement("XA COMMIT");
  log.event(event_gtid, 7, std::string(12, '\0') + "@\1\1\1\1\77\77 too short").event(event_xa_prepare, 7, "");
  log.xa(64, "half").rows().statement("XA END").xa(129, "open");
  EXPECT_EQ(found(), (std::map<Xid, bool>{{{1, 4, "open"}, true}, {{1, 4, "done"}, false}}));
  log.event(event_stop, 7, "");
  EXPECT_TRUE(found().empty());
}

}  // namespace
}  // namespace systole::mysql
