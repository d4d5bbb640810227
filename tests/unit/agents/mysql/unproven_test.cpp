// SPDX-License-Identifier: GPL-2.0-or-later
// Tests which statements make tables unproven, when they are proven again, and when definitions differ.
#include "agents/mysql/policy/unproven.hpp"

#include <gtest/gtest.h>

#include "agents/mysql/policy/comparison.hpp"
#include "agents/mysql/protocol/failover_readiness.hpp"
#include "agents/mysql/server/definitions.hpp"

namespace systole::mysql {
namespace {

std::string unproven_by(const std::string& statement, const TableSet& before = {}) {
  StatementEffects effects;
  add_effects(effects, "use `s`; " + statement, before, {"s.a_view", "s.a_function"});
  return report_of_tables(effects.tables);
}

TEST(Definitions, are_changed_by_statements_and_not_by_comments) {
  for (const char* const text : {"DROP TABLE t", "/* x */ alter table t", "/*!50001 CREATE VIEW v*/", "GRANT r TO a",
                                 "SET STATEMENT a = 1 FOR RENAME TABLE t TO u", "SET PASSWORD = 'x'"})
    EXPECT_TRUE(may_redefine(text)) << text;
  for (const char* const text : {"DO SLEEP(9) /* drop table */", "/* drop table */ SELECT 1", "/* drop table t",
                                 "SET @a = SLEEP(9) + 'set password '", "SET STATEMENT a = 1 FOR DO 'for drop x'"})
    EXPECT_FALSE(may_redefine(text)) << text;
}

TEST(Unproven, after_statements_that_compute_rows) {
  for (const char* const statement :
       {"ALTER TABLE t ADD u CHAR(36) DEFAULT (UUID())",
        "alter online table if exists `S`.`T` add u int default rand()",
        "ALTER TABLE t ADD (a INT, b INT AUTO_INCREMENT KEY)",
        "ALTER TABLE t ADD id SERIAL",
        "ALTER TABLE t ADD a INT, ALTER a SET DEFAULT (@@server_id)",
        "ALTER TABLE t ADD KEY (a, b), MODIFY a DATETIME",
        "ALTER TABLE t ADD a INT DEFAULT NEXT VALUE FOR q",
        "ALTER TABLE t CONVERT TO CHARACTER SET latin1",
        "ALTER IGNORE TABLE t ADD UNIQUE (a)",
        "ALTER TABLE t COMMENT 'x' ENGINE=InnoDB",
        "ALTER TABLE t OF A LATER RELEASE",
        "ALTER TABLE t ADD a INT /*M!100200 DEFAULT RAND() */",
        "/* it's */ -- a\n#b\nALTER TABLE \"t\" CHANGE a b INT",
        "ALTER TABLE t ADD a INT COMMENT '\\' DEFAULT RAND()",
        "set foreign_key_checks=1; SET STATEMENT sql_mode='' FOR ALTER TABLE t MODIFY a INT",
        "SET STATEMENT sql_mode=SUBSTRING('' FROM 1 FOR TRUNCATE(0, 0)) FOR ALTER TABLE t MODIFY a INT",
        "CREATE OR REPLACE TABLE t AS SELECT UUID()",
        "CREATE TABLE t (a INT) COMMENT '\\' SELECT a FROM u -- '",
        "CREATE TABLE t (\"a\\\" INT) COMMENT '\\'' SELECT 1 -- \"",
        "ALTER TABLE t ADD a DOUBLE\xa0"
        "DEFAULT\xa0(RAND())",
        "ALTER TABLE t ADD a DOUBLE --\x7f '\n DEFAULT (RAND()) -- '",
        "REPAIR TABLE t",
        "INSERT IGNORE t SELECT a FROM u LIMIT 1",
        "REPLACE INTO s.t VALUES ('a_view')",
        "UPDATE t SET a = SYSDATE()",
        "DELETE FROM t LIMIT 1",
        "LOAD DATA INFILE 'table' IGNORE INTO TABLE `t` FIELDS"})
    EXPECT_EQ(unproven_by(statement), "s.t") << statement;
}

TEST(Unproven, are_all_tables_if_a_statement_hides_them) {
  for (const char* const statement :
       {"UPDATE t JOIN u SET u.a = 1", "DELETE x FROM t AS x", "SELECT `s`.`f`()", "INSERT INTO a_view VALUES (1)",
        "UPDATE t SET a = a_function()", "ANALYZE DELETE FROM t", "MERGE INTO t",
        "CREATE TABLE t (a INT) COMMENT '\\' SELECT a_function() a -- '"})
    EXPECT_EQ(unproven_by(statement), any_table) << statement;
}

TEST(Unproven, not_after_harmless_statements) {
  for (const char* const statement :
       {"",
        "ALTER TABLE t ADD a INT, ADD `default` ENUM('a', 'b') NOT NULL DEFAULT 'a', ADD c INT DEFAULT -1 /* xid=7 */",
        "ALTER TABLE t ADD INDEX (a, b), DROP c, ALGORITHM=DEFAULT", "/*!40000 ALTER TABLE `t` DISABLE KEYS */",
        "ALTER TABLE t AUTO_INCREMENT=7", "CREATE TABLE t (u CHAR(36) DEFAULT (UUID()))", "CREATE INDEX i ON t (a)",
        "CREATE TABLE t (a INT) PARTITION BY LIST (a) (PARTITION p VALUES IN (1))", "RENAME TABLE t TO u", "TRUNCATE t",
        "CREATE DEFINER=`a`@`%` PROCEDURE p() ALTER TABLE t MODIFY a INT", "DROP TABLE t", "ANALYZE TABLE t",
        "SET PASSWORD FOR 'a'@'%'='*0'", "SET DEFAULT ROLE r FOR a", "GRANT UPDATE ON t TO a",
        "ALTER TABLE mysql.db MODIFY a INT"})
    EXPECT_EQ(unproven_by(statement), "") << statement;
}

TEST(Unproven, under_a_new_name_too) {
  for (const char* const statement :
       {"RENAME TABLE t TO x.u", "ALTER TABLE t RENAME x.u", "ALTER TABLE t RENAME AS x.u",
        "ALTER TABLE x.u EXCHANGE PARTITION p WITH TABLE t"})
    EXPECT_EQ(unproven_by(statement, {"s.t"}), "s.t,x.u") << statement;
}

TEST(Unproven, whatever_the_character_set_of_the_client) {
  EXPECT_EQ(unproven_by("DELETE FROM `B\xfc``, x`"), table_key("s", "Bü`, x"));
  EXPECT_EQ(unproven_by("DELETE FROM gr\xfcn"), table_key("s", "grün"));
}

TEST(Unproven, are_all_covered_by_a_short_report) {
  TableSet many;
  for (int i = 0; i < 90; ++i) many.insert(table_key("shop", std::to_string(i)));
  const TableSet reported = tables_in_report(words_for_report(report_of_tables(many)));
  for (const std::string& key : many) EXPECT_TRUE(explains(reported, key));
  EXPECT_TRUE(covers({unread_log}, "s.t"));
  EXPECT_FALSE(explains({unread_log}, "s.t"));
}

TEST(Unproven, neither_block_nor_warn_while_they_are_compared) {
  DatabaseFacts facts{.record = {.epoch = 1, .primary = "n1", .in_sync = "n2"},
                      .reports = {{"n1", *parse_report("primary 1.0 unproven=s.old")},
                                  {"n2", *parse_report("replica 1.0 streams unproven=s.t")}}};
  EXPECT_EQ(comparisons_under_way(facts).size(), 1U);
  EXPECT_TRUE(warnings_of(facts, "db").empty());
  facts.reports["n2"].checks.data.why_unproven = "access denied";
  EXPECT_TRUE(comparisons_under_way(facts).empty());
  EXPECT_EQ(warnings_of(facts, "db").size(), 1U);
  EXPECT_FALSE(obstacle_to_takeover(facts, "db", "n2"));
}

class TableProofs : public testing::Test {
 protected:
  void compare_at(std::int64_t now, RangeEnded::Match match = RangeEnded::Match::equal) {
    const std::vector<ListedTable> tables{{{"s", "a"}, "InnoDB"}, {{"s", "T"}, "InnoDB"}};
    proof.advance(now);
    ASSERT_NE(proof.pass(), nullptr);
    proof.pass()->listed(now, tables, tables);
    proof.pass()->ended(now, {.match = match, .whole = true});
  }

  TableProof proof;
  const TableSet table{"s.t"};
};

TEST_F(TableProofs, need_a_pass_that_began_after_the_statement) {
  proof.add({"s.t", "s.dropped"});
  compare_at(10);
  proof.add(table);
  proof.advance(10);
  EXPECT_EQ(proof.unproven(), table);
  compare_at(11);
  EXPECT_EQ(proof.unproven(), table) << "the log may have a RENAME TABLE";
  proof.advance(11);
  EXPECT_TRUE(proof.unproven().empty());
}

TEST_F(TableProofs, keep_and_retry_a_table_that_cannot_be_read) {
  proof.add(table);
  compare_at(10, RangeEnded::Match::too_long);
  proof.advance(10);
  proof.advance(20);
  EXPECT_EQ(proof.pass(), nullptr);
  EXPECT_EQ(proof.unproven(), table);
  EXPECT_NE(proof.obstacle(), "");
  compare_at(100);
  proof.advance(100);
  EXPECT_TRUE(proof.unproven().empty());
  EXPECT_EQ(proof.obstacle(), "");
}

TEST_F(TableProofs, name_only_an_obstacle_that_lasts) {
  proof.attempted(10, Error{Errc::timeout, "behind"});
  EXPECT_EQ(proof.obstacle(), "");
  proof.attempted(400, Error{Errc::timeout, "behind"});
  EXPECT_EQ(proof.obstacle(), "behind");
  proof.attempted(401, {});
  EXPECT_EQ(proof.obstacle(), "");
}

TEST_F(TableProofs, forget_an_unread_table_when_it_is_dropped) {
  proof.add(table);
  compare_at(10, RangeEnded::Match::too_long);
  proof.advance(10);
  proof.forget_dropped({"s.a", "s.t"});
  EXPECT_EQ(proof.unproven(), table);
  proof.forget_dropped({"s.a"});
  EXPECT_TRUE(proof.unproven().empty());
  EXPECT_EQ(proof.obstacle(), "");
}

const DefinedObject a_view{DefinedObject::Kind::view, "s", "v"}, a_table{DefinedObject::Kind::table, "s", "t"};

TEST(DefinitionCheck, believes_only_a_difference_that_stays_the_same) {
  DefinitionCheck check;
  const auto judge = [&](const char* view, const char* table) {
    return check.judge(DefinitionCheck::between(
        {{a_view, {view}}, {a_table, {table}}, {{DefinedObject::Kind::database, "lost+found"}, {"1"}}},
        {{a_view, {"0"}}, {a_table, {"0"}}}, Product::mariadb));
  };
  for (const char* const table : {"1", "2", "3", "4"}) EXPECT_FALSE(judge("0", table));
  EXPECT_EQ(judge("0", "0"), DefinitionCheck::Differences{});
  EXPECT_FALSE(judge("1", "1"));
  EXPECT_FALSE(judge("1", "2"));
  EXPECT_EQ(judge("1", "3"), (DefinitionCheck::Differences{{a_view, {"1"}, {"0"}}}));
}

TEST(DefinitionCheck, excuses_only_innodb_on_the_replica) {
  const DefinedObject indexes{DefinedObject::Kind::indexes, "s", "t"};
  const auto between = [&](const Definition& here, const Definition& there) {
    const auto all = DefinitionCheck::between({{a_table, here}, {indexes, {"1"}}}, {{a_table, there}, {indexes, {"2"}}},
                                              Product::mariadb);
    EXPECT_EQ(all.size(), 1U);
    return all.empty() ? DefinitionDifference{} : *all.begin();
  };
  EXPECT_TRUE(between({"1", "InnoDB"}, {"1", "MEMORY"}).is_only_safer_engine());
  EXPECT_FALSE(between({"1", "BLACKHOLE"}, {"1", "InnoDB"}).is_only_safer_engine());
  EXPECT_FALSE(between({"2", "InnoDB"}, {"1", "MyISAM"}).is_only_safer_engine());
  EXPECT_EQ(between({"1", "InnoDB"}, {"1", "InnoDB"}).words(), "the indexes of s.t");
  EXPECT_TRUE(between({"1", "InnoDB"}, {"2", ""}).is_unreadable_there());
  EXPECT_FALSE(between({"1", "InnoDB"}, {}).is_unreadable_there());
}

TEST(ApplierError, quotes_no_password) {
  for (const std::string query :
       {"ALTER USER app IDENTIFIED BY 'Sesame'", "CREATE USER app IDENTIFIED VIA ed25519 USING PASSWORD(\"Sesame\")",
        "CREATE SERVER app FOREIGN DATA WRAPPER mysql OPTIONS (PASSWORD 'Sesame')", "DROP USER /* Sesame */ app"}) {
    const std::string said =
        applier_error_in_words("Error 'Operation failed' on query. Default database: ''. Query: '" + query + "'");
    EXPECT_TRUE(said.contains("Operation failed") && said.contains(" app") && !said.contains("Sesame")) << said;
  }
  EXPECT_FALSE(applier_error_in_words("Error 'Bad syntax near 'X BY 'Sesame'' at line 1' on query. Query: 'ALTER")
                   .contains("Sesame"));
  EXPECT_EQ(applier_error_in_words("Duplicate entry '7' for key 'PRIMARY'"), "Duplicate entry '7' for key 'PRIMARY'");
}

}  // namespace
}  // namespace systole::mysql
