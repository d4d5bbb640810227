// SPDX-License-Identifier: GPL-2.0-or-later
// Work that takes longer than the timeouts. A stored function keeps a read-only server busy until the test lets it go.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <thread>

#include "agents/mysql/protocol/exit_reasons.hpp"
#include "agents/mysql/protocol/report.hpp"
#include "agents/mysql/store/archives.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"
#include "tests/agents/mysql/rig.hpp"

namespace systole::mysql {
namespace {

constexpr int degraded = 190, promoted = 8;

auto connect_as(Rig& rig, const std::string& user, const std::string& node) {
  return sql::Connection::open({.socket = rig.folder(node) + "/run/socket", .host = {}, .port = 0, .tls = {}},
                               {.user = user, .password = {}}, Deadline::in(2min));
}

class Slow : public testing::TestWithParam<Product> {
 protected:
  void SetUp() override {
    if (GetParam() == Product::mysql && mysql_prefix().empty()) GTEST_SKIP() << no_mysql;
    rig.emplace(std::vector<std::string>{"n1", "n2"}, GetParam());
    for (const char* const node : {"n1", "n2"}) configure(node, "secure-file-priv=\n");
    ASSERT_NO_FATAL_FAILURE(rig->make_pair_of("n1", "n2"));
    ASSERT_EQ(rig->sql("n1", fmt::format("CREATE FUNCTION d.slow(k INT) RETURNS INT DETERMINISTIC BEGIN WHILE "
                                         "@@global.read_only AND LOAD_FILE('{}') IS NULL DO DO BENCHMARK(2000, "
                                         "SHA2('x', 256)); END WHILE; RETURN k; END",
                                         gate())),
              "");
    ASSERT_TRUE(eventually([&] {
      return rig->sql("n2", "SELECT COUNT(*) FROM information_schema.ROUTINES WHERE ROUTINE_SCHEMA = 'd'") == "1";
    }));
  }

  void configure(const std::string& node, const std::string& lines) {
    std::ofstream(rig->folder(node) + "/my.cnf", std::ios::app) << lines;
  }
  std::string gate() { return rig->folder("n1") + "/gate"; }
  void let_go() { std::ofstream(gate()) << "open"; }

  sql::Reply as(const std::string& user, const std::string& node, const std::vector<std::string>& script) {
    const Deadline deadline = Deadline::in(2min);
    auto client = connect_as(*rig, user, node);
    if (!client) return sql::Failure{client.error()};
    sql::Reply last = sql::Table{};
    for (auto each = script.begin(); last && each != script.end(); ++each) last = client->query(*each, deadline);
    return last;
  }

  /// The replica acknowledges two rows, and is still applying the first one when the primary dies.
  void lose_primary_after_slow_write() {
    for (const char* const node : {"n1", "n2"}) rig->end_background(node);  // n2 stays in sync, however busy we are
    ASSERT_TRUE(
        as(rig->environment("n1", "start").at("OCF_RESKEY_test_user"), "n1",
           {"SET binlog_format=STATEMENT", "INSERT INTO d.t VALUES (d.slow(1))", "INSERT INTO d.t VALUES (2)"}));
    rig->kill_server("n1");
    ASSERT_EQ(rig->call("n1", "stop").code, 0);
  }

  void start_in_a_hurry(const std::string& node) {
    const Answer answer = rig->call_program(Rig::agent(), node, "start", {{"CRM_meta_timeout", "9000"}});
    ASSERT_EQ(answer.code, 0) << answer.err;
  }
  /// The manager must not be told of a success, and must not try again before the server is ready.
  void expect_postponed_promotion(const std::string& node, const std::string& live) {
    Extra extra = Rig::promotion(node, live);
    extra["CRM_meta_timeout"] = "15000";
    const Answer answer = rig->call(node, "promote", extra);
    ASSERT_EQ(answer.code, 1) << answer.err;
    EXPECT_NE(answer.err.find(promotion_postponed), std::string::npos) << answer.err;
    EXPECT_TRUE(rig->gets_score(node, ""));
    ASSERT_EQ(rig->call(node, "demote").code, 0);
  }
  /// The helper decides about the score before it publishes the progress for the second time.
  void expect_no_score_while_it_applies() {
    ASSERT_TRUE(eventually([&] { return progress("n2").starts_with("is applying"); }));
    rig->set_attribute("n2", "db-report", "");
    ASSERT_TRUE(eventually([&] { return progress("n2").starts_with("is applying"); }));
    EXPECT_TRUE(rig->gets_score("n2", ""));
  }
  int monitor(const std::string& node) { return rig->call(node, "monitor", {{"CRM_meta_interval", "1000"}}).code; }
  std::string progress(const std::string& node) {
    return parse_report(rig->attribute(node, "db-report")).value_or(Report{}).progress;
  }

  /// Lets the server finish, and checks that it asks for its promotion then, without having been restarted.
  void expect_to_serve_both_rows() {
    const pid_t server = rig->server("n2").value().pid();
    let_go();
    ASSERT_TRUE(rig->gets_score("n2", "100"));
    ASSERT_EQ(rig->call("n2", "promote", Rig::promotion("n2", "n2")).code, 0);
    EXPECT_EQ(monitor("n2"), promoted);
    EXPECT_EQ(rig->server("n2").value().pid(), server);
    EXPECT_TRUE(as("app", "n2", {"INSERT INTO d.t VALUES (3)"}));
    EXPECT_EQ(rig->sql("n2", "SELECT k FROM d.t ORDER BY k"), "1 2 3");
    EXPECT_TRUE(eventually([&] { return progress("n2").empty(); }));
  }

  std::optional<Rig> rig;
};

INSTANTIATE_TEST_SUITE_P(, Slow, testing::Values(Product::mariadb, Product::mysql),
                         [](const auto& each) { return std::string(to_string(each.param)); });

TEST_P(Slow, a_drain_that_outlasts_the_promotion_postpones_it) {
  ASSERT_NO_FATAL_FAILURE(lose_primary_after_slow_write());
  ASSERT_NO_FATAL_FAILURE(expect_postponed_promotion("n2", "n2"));
  EXPECT_EQ(monitor("n2"), 0);
  EXPECT_EQ(rig->record().primary, "n1");
  expect_no_score_while_it_applies();
  expect_to_serve_both_rows();
}

TEST_P(Slow, a_busy_reader_does_not_hold_up_the_drain) {
  ASSERT_NO_FATAL_FAILURE(lose_primary_after_slow_write());
  ASSERT_NO_FATAL_FAILURE(expect_postponed_promotion("n2", "n2"));
  // It gets its lock between the two transactions, and looks like a server that works.
  const std::jthread reader([&] {
    EXPECT_FALSE(as("app", "n2", {"LOCK TABLES d.t READ", "DO BENCHMARK(1e12, SHA2('x', 256))", "DO 1"}));
  });
  ASSERT_TRUE(eventually([&] {
    return rig->sql("n2", "SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE INFO LIKE 'LOCK TABLES%'") == "1";
  }));
  expect_to_serve_both_rows();
}

/// Without on-fail=demote, the manager restarts the server after a postponed promotion.
TEST_P(Slow, a_restarted_replica_gets_its_score_after_the_drain) {
  ASSERT_NO_FATAL_FAILURE(lose_primary_after_slow_write());
  rig->kill_server("n2");
  ASSERT_EQ(rig->call("n2", "stop").code, 0);
  ASSERT_NO_FATAL_FAILURE(start_in_a_hurry("n2"));
  expect_no_score_while_it_applies();
  expect_to_serve_both_rows();
}

TEST_P(Slow, force_archives_what_the_drain_cannot_apply) {
  ASSERT_NO_FATAL_FAILURE(lose_primary_after_slow_write());
  if (GetParam() == Product::mysql) {
    ASSERT_EQ(rig->sql("n2", "SET GLOBAL super_read_only=OFF"), "");
  }
  ASSERT_EQ(rig->sql("n2", "INSERT INTO d.t VALUES (1)"), "");  // the row that the applier is still computing
  let_go();
  const Answer refused = rig->call("n2", "promote", Rig::promotion("n2", "n2"));
  ASSERT_EQ(refused.code, 1);
  EXPECT_NE(refused.err.find("systole mysql force"), std::string::npos) << refused.err;
  rig->force("n2");
  const Answer forced = rig->call("n2", "promote", Rig::promotion("n2", "n2"));
  ASSERT_EQ(forced.code, 0) << forced.err;
  EXPECT_TRUE(as("app", "n2", {"INSERT INTO d.t VALUES (3)"}));
  const std::string folder = archives_folder(agents::paths_from(rig->environment("n2", "promote")));
  ASSERT_EQ(unread_archives(folder, "db").value(), Archives::lost) << forced.err;
  const auto saved = read_file(folder + "/" + *archives_in(folder, "db")->begin() + "/tail.binlog");
  EXPECT_NE(saved.value().find("INSERT INTO d.t VALUES (2)"), std::string::npos);
}

TEST_P(Slow, a_start_outlasts_its_action_and_a_promotion_waits) {
  ASSERT_EQ(rig->sql("n1", "INSERT INTO d.t VALUES (1), (2)"), "");
  for (const char* const node : {"n1", "n2"}) rig->end_background(node);
  for (const char* const node : {"n1", "n2"}) rig->kill_server(node);
  for (const char* const node : {"n1", "n2"}) ASSERT_EQ(rig->call(node, "stop").code, 0);
  std::ofstream(rig->folder("n2") + "/recovery.sql") << "DO d.slow(0);\n";
  configure("n2", fmt::format("init-file={}/recovery.sql\n", rig->folder("n2")));
  ASSERT_NO_FATAL_FAILURE(start_in_a_hurry("n2"));
  EXPECT_EQ(monitor("n2"), degraded);
  EXPECT_TRUE(eventually([&] { return progress("n2").starts_with("is starting"); }));
  ASSERT_NO_FATAL_FAILURE(expect_postponed_promotion("n2", "n2"));
  EXPECT_EQ(monitor("n2"), degraded);
  expect_to_serve_both_rows();
}

TEST_P(Slow, a_resuming_primary_waits_for_its_starting_replica) {
  for (const char* const node : {"n1", "n2"}) rig->end_background(node);
  for (const char* const node : {"n1", "n2"}) rig->kill_server(node);
  for (const char* const node : {"n1", "n2"}) ASSERT_EQ(rig->call(node, "stop").code, 0);
  std::ofstream(rig->folder("n2") + "/recovery.sql") << "DO d.slow(0);\n";
  configure("n2", fmt::format("init-file={}/recovery.sql\n", rig->folder("n2")));
  ASSERT_NO_FATAL_FAILURE(start_in_a_hurry("n2"));
  ASSERT_EQ(rig->call("n1", "start").code, 0);
  ASSERT_NO_FATAL_FAILURE(expect_postponed_promotion("n1", "n1 n2"));
  let_go();
  ASSERT_TRUE(rig->gets_score("n1", "1000"));
  ASSERT_EQ(rig->call("n1", "promote", Rig::promotion("n1", "n1 n2")).code, 0);
  EXPECT_NE(rig->attribute("n2", "db-history"), "");
}

/// With a witness, the primary releases a replica as soon as one commit has waited for ack_timeout.
Extra with_witness(Extra extra) {
  extra.insert({{"SYSTOLE_RUNDIR", "/nowhere"}, {"SYSTOLE_MODE", "witness"}});
  return extra;
}

/// Each of these transactions takes the replica 50 ms. A writer that is not slowed down adds 20 s to the backlog for
/// every second.
TEST_P(Slow, writers_are_slowed_down_for_a_weak_replica) {
  rig.emplace(std::vector<std::string>{"n1", "n2"}, GetParam(), with_witness({{"max_failover_time", "6s"}}));
  ASSERT_NO_FATAL_FAILURE(rig->make_pair_of("n1", "n2"));
  auto writer = connect_as(*rig, rig->environment("n1", "start").at("OCF_RESKEY_test_user"), "n1");
  ASSERT_TRUE(writer);
  const auto run = [&](const std::string& statement) { return writer->query(statement, Deadline::in(2min)); };
  ASSERT_TRUE(run("SET binlog_format=STATEMENT") && run("INSERT INTO d.t VALUES (0)"));
  const Record before = rig->record();
  int written = 0;
  for (const Time end = boot_time() + 30s; boot_time() < end; ++written) {
    ASSERT_TRUE(run("UPDATE d.t SET k = k + 1 + SLEEP(0.05 * @@global.read_only)"));
    pause_for(10ms, never);
  }
  const int behind = written - std::stoi(rig->sql("n2", "SELECT k FROM d.t"));
  EXPECT_LT(behind * 50ms, 6s) << written << " were written";
  EXPECT_GT(written, 300) << "the replica can apply 600";
  EXPECT_EQ(rig->record(), before);
}

TEST_P(Slow, the_replica_loads_what_the_primary_reads) {
  const auto cached = [&](const std::string& node, const std::string& table) {
    return std::stoi(
        rig->sql(node, fmt::format("SELECT COUNT(*) FROM information_schema.INNODB_BUFFER_PAGE JOIN "
                                   "information_schema.INNODB_{}TABLESPACES USING (SPACE) WHERE NAME = 'd/{}'",
                                   GetParam() == Product::mariadb ? "SYS_" : "", table)));
  };
  for (const std::string table : {"cold", "hot"}) {
    ASSERT_EQ(rig->sql("n1", fmt::format("CREATE TABLE d.{} (k INT PRIMARY KEY, v VARCHAR(4000))", table)), "");
    ASSERT_EQ(rig->sql("n1", fmt::format("INSERT INTO d.{} WITH RECURSIVE s (k) AS (SELECT 1 UNION SELECT k + 1 FROM s "
                                         "WHERE k < 900) SELECT k, REPEAT('x', 4000) FROM s",
                                         table)),
              "");
  }
  ASSERT_TRUE(eventually([&] { return rig->sql("n2", "SELECT COUNT(*) FROM d.hot") == "900"; }));
  for (const char* const node : {"n2", "n1"}) {
    ASSERT_EQ(rig->call(node, "stop").code, 0);
    std::filesystem::remove(rig->folder(node) + "/data/ib_buffer_pool");
  }
  rig->set_attribute("n1", "db-working-set", "");
  ASSERT_NO_FATAL_FAILURE(rig->make_pair_of("n1", "n2"));
  ASSERT_EQ(rig->sql("n1", "SELECT SUM(LENGTH(v)) FROM d.hot"), "3600000");
  const auto is_warm = [&] { return cached("n2", "hot") >= cached("n1", "hot") * 3 / 4; };
  EXPECT_TRUE(eventually(is_warm));
}

TEST(SlowLink, a_replica_stays_in_sync_during_a_large_transaction) {
  Rig rig({"n1", "n2"}, Product::mariadb, with_witness({{"ack_timeout", "2s"}}));
  ASSERT_NO_FATAL_FAILURE(rig.make_pair_of("n1", "n2"));
  ASSERT_EQ(rig.sql("n1", "CREATE TABLE d.wide (k INT PRIMARY KEY, v TEXT)"), "");
  ASSERT_EQ(rig.sql("n2", "SET GLOBAL read_binlog_speed_limit=200"), "");  // KB/s
  const Record before = rig.record();
  const Time begin = boot_time();
  ASSERT_EQ(rig.sql("n1",
                    "SET STATEMENT binlog_format=ROW FOR INSERT INTO d.wide SELECT seq, REPEAT('x', 1000) FROM "
                    "d.seq_1_to_2000"),
            "");
  EXPECT_GT(boot_time() - begin, 8s) << "the commit has waited for the replica";
  EXPECT_EQ(rig.record(), before);
}

}  // namespace
}  // namespace systole::mysql
