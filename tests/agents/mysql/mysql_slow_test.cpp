// SPDX-License-Identifier: GPL-2.0-or-later
// Work that takes longer than the timeouts. A stored function keeps a read-only server busy until the test lets it go.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <fstream>

#include "agents/mysql/failover/notice.hpp"
#include "common/os/child.hpp"
#include "common/os/clock.hpp"
#include "tests/agents/mysql/rig.hpp"

namespace systole::mysql {
namespace {

constexpr int degraded = 190, degraded_promoted = 191, promoted = 8;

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
    auto client = sql::Connection::open({.socket = rig->folder(node) + "/run/socket", .host = {}, .port = 0, .tls = {}},
                                        {.user = user, .password = {}}, deadline);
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

  int hurried(const std::string& node, const std::string& action) {
    Extra extra = action == "promote" ? Rig::promotion(node, node) : Extra{};
    extra["CRM_meta_timeout"] = "9000";
    const Answer answer = rig->call(node, action, extra);
    EXPECT_EQ(answer.code, 0) << answer.err;
    return answer.code;
  }
  int monitor(const std::string& node) { return rig->call(node, "monitor", {{"CRM_meta_interval", "1000"}}).code; }
  std::string progress(const std::string& node) {
    return parse_notice(rig->attribute(node, "db-lineage")).value_or(Notice{}).progress;
  }

  /// Lets the server finish, and checks that it was not restarted, and that the manager sees no failure.
  void expect_to_serve_both_rows() {
    const pid_t server = rig->server("n2").value().pid();
    let_go();
    int code = 0;
    EXPECT_TRUE(eventually([&] { return (code = monitor("n2")) != degraded_promoted; }));
    EXPECT_EQ(code, promoted);
    EXPECT_EQ(rig->server("n2").value().pid(), server);
    EXPECT_TRUE(as("app", "n2", {"INSERT INTO d.t VALUES (3)"}));
    EXPECT_EQ(rig->sql("n2", "SELECT k FROM d.t ORDER BY k"), "1 2 3");
    EXPECT_EQ(progress("n2"), "");
  }

  std::optional<Rig> rig;
};

INSTANTIATE_TEST_SUITE_P(, Slow, testing::Values(Product::mariadb, Product::mysql),
                         [](const auto& each) { return std::string(to_string(each.param)); });

TEST_P(Slow, a_promotion_outlasts_its_action_and_keeps_clients_out) {
  ASSERT_NO_FATAL_FAILURE(lose_primary_after_slow_write());
  ASSERT_EQ(hurried("n2", "promote"), 0);
  EXPECT_EQ(monitor("n2"), degraded_promoted);
  EXPECT_FALSE(as("app", "n2", {"SELECT COUNT(*) FROM d.t"})) << "it lacks acknowledged rows";
  EXPECT_EQ(rig->record().primary, "n1");
  EXPECT_TRUE(eventually([&] { return progress("n2").find("are left") != std::string::npos; }));
  expect_to_serve_both_rows();
}

TEST_P(Slow, a_promotion_completes_the_drain_that_a_start_began) {
  ASSERT_NO_FATAL_FAILURE(lose_primary_after_slow_write());
  rig->kill_server("n2");
  ASSERT_EQ(rig->call("n2", "stop").code, 0);
  ASSERT_EQ(hurried("n2", "start"), 0);
  ASSERT_EQ(hurried("n2", "promote"), 0);
  ASSERT_EQ(rig->sql("n2", "SELECT @@read_only"), "1");
  expect_to_serve_both_rows();
}

TEST_P(Slow, a_demotion_ends_the_promotion_and_lets_clients_in) {
  ASSERT_NO_FATAL_FAILURE(lose_primary_after_slow_write());
  ASSERT_EQ(hurried("n2", "promote"), 0);
  ASSERT_EQ(rig->call("n2", "demote").code, 0);
  let_go();
  EXPECT_TRUE(eventually([&] { return rig->sql("n2", "SELECT COUNT(*) FROM d.t") == "2"; }));
  EXPECT_TRUE(as("app", "n2", {"SELECT COUNT(*) FROM d.t"}));
  EXPECT_EQ(monitor("n2"), 0);
  EXPECT_EQ(rig->record().primary, "n1");
}

TEST_P(Slow, the_monitor_fails_if_the_promotion_is_killed) {
  ASSERT_NO_FATAL_FAILURE(lose_primary_after_slow_write());
  ASSERT_EQ(hurried("n2", "promote"), 0);
  ASSERT_TRUE(
      kill_process(find_background(rig->folder("n2") + "/state/systole-mysql-db.promotion.pid").value(), SIGKILL));
  EXPECT_EQ(monitor("n2"), 1);
  let_go();
  EXPECT_EQ(rig->call("n2", "stop").code, 0);
  ASSERT_EQ(rig->call("n2", "start").code, 0);
  EXPECT_EQ(monitor("n2"), 0);
}

TEST_P(Slow, a_start_outlasts_its_action_and_a_promotion_waits) {
  ASSERT_EQ(rig->sql("n1", "INSERT INTO d.t VALUES (1), (2)"), "");
  for (const char* const node : {"n1", "n2"}) rig->end_background(node);
  for (const char* const node : {"n1", "n2"}) rig->kill_server(node);
  for (const char* const node : {"n1", "n2"}) ASSERT_EQ(rig->call(node, "stop").code, 0);
  std::ofstream(rig->folder("n2") + "/recovery.sql") << "DO d.slow(0);\n";
  configure("n2", fmt::format("init-file={}/recovery.sql\n", rig->folder("n2")));
  ASSERT_EQ(hurried("n2", "start"), 0);
  EXPECT_EQ(monitor("n2"), degraded);
  EXPECT_TRUE(eventually([&] { return progress("n2").starts_with("is starting"); }));
  ASSERT_EQ(hurried("n2", "promote"), 0);
  EXPECT_EQ(monitor("n2"), degraded_promoted);
  expect_to_serve_both_rows();
}

TEST_P(Slow, a_resuming_primary_waits_for_its_starting_replica) {
  for (const char* const node : {"n1", "n2"}) rig->end_background(node);
  for (const char* const node : {"n1", "n2"}) rig->kill_server(node);
  for (const char* const node : {"n1", "n2"}) ASSERT_EQ(rig->call(node, "stop").code, 0);
  std::ofstream(rig->folder("n2") + "/recovery.sql") << "DO d.slow(0);\n";
  configure("n2", fmt::format("init-file={}/recovery.sql\n", rig->folder("n2")));
  ASSERT_EQ(hurried("n2", "start"), 0);
  ASSERT_EQ(rig->call("n1", "start").code, 0);
  Extra extra = Rig::promotion("n1", "n1 n2");
  extra["CRM_meta_timeout"] = "9000";
  ASSERT_EQ(rig->call("n1", "promote", extra).code, 0);
  EXPECT_EQ(monitor("n1"), degraded_promoted);
  let_go();
  EXPECT_TRUE(eventually([&] { return monitor("n1") == promoted; }));
  EXPECT_NE(rig->attribute("n2", "db-history"), "");
}

TEST(SlowLink, a_replica_stays_in_sync_during_a_large_transaction) {
  Rig rig({"n1", "n2"});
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
