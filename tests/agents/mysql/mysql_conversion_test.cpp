// SPDX-License-Identifier: GPL-2.0-or-later
// A pair that an administrator or the shell agent has set up by file and position is taken over while a client writes.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <fstream>

#include "common/os/child.hpp"
#include "common/os/clock.hpp"
#include "tests/agents/mysql/rejoin_rig.hpp"

namespace systole::mysql {
namespace {

class ByFileAndPosition : public ::testing::Test {
 protected:
  /// Starts the server as a distribution's service would, without log_slave_updates unless `options` have it.
  void start_by_hand(const std::string& node, const std::string& options) {
    const std::string home = rig.folder(node);
    std::filesystem::create_directory(home + "/run");
    std::ofstream(home + "/error.log") << "";
    for (const char* const path : {"/run", "/error.log"}) give_to_server(home + path);
    const std::string command = fmt::format(
        "setsid mariadbd --defaults-file={0}/my.cnf --user={1} --datadir={0}/data --socket={0}/run/socket "
        "--pid-file={0}/run/pid --log-error={0}/error.log --log-bin=mysql-bin --server-id={2} {3} >/dev/null 2>&1 &",
        home, rig.environment(node, "start").at("OCF_RESKEY_user"), node.substr(1), options);
    ASSERT_TRUE(run_program({"sh", "-c", command}, {{"PATH", "/usr/sbin:/usr/bin:/bin"}}, boot_time() + 30s));
    ASSERT_TRUE(eventually([&] { return rig.sql(node, "SELECT 1") == "1"; }));
  }

  /// n2 begins where n1 is after its first row, as if it had loaded a dump. So its own gtid_slave_pos is empty.
  void make_pair(const std::string& replica_options, const std::string& dump) {
    ASSERT_NO_FATAL_FAILURE(start_by_hand("n1", ""));
    ASSERT_NO_FATAL_FAILURE(start_by_hand("n2", "--read-only " + replica_options));
    ASSERT_EQ(rig.sql("n1", "INSERT INTO d.t VALUES (1)"), "");
    const auto place = words(rig.sql("n1", "SHOW MASTER STATUS"));
    ASSERT_NO_FATAL_FAILURE(run_each(
        rig, "n2",
        {dump,
         fmt::format(
             "CHANGE MASTER TO MASTER_HOST='{}', MASTER_PORT={}, MASTER_USER='repl', MASTER_PASSWORD='se''cret', "
             "MASTER_LOG_FILE='{}', MASTER_LOG_POS={}",
             rig.address("n1"), rig.port(), place.at(0), place.at(1)),
         "START SLAVE"}));
    ASSERT_TRUE(eventually([&] { return flows(rig, "n2"); }));
    ASSERT_EQ(rig.slave("n2", "Using_Gtid"), "No");
  }

  void expect_restart_instead_of_promotion() {
    EXPECT_EQ(rig.call("n2", "promote", Rig::promotion("n2", "n2")).code, 1);
    EXPECT_EQ(rig.call("n2", "demote").code, 7);
    EXPECT_EQ(rig.call("n2", "stop").code, 0);
    EXPECT_EQ(rig.call("n2", "start").code, 0);
  }

  /// Probes, monitors and restarts as a manager would, until n2 is in sync. Returns the number of restarts.
  int take_over() {
    const pid_t primary = rig.server("n1")->pid();
    const Extra probe{{"CRM_meta_interval", "0"}};
    EXPECT_EQ(rig.call("n1", "monitor", probe).code, 8);
    EXPECT_EQ(rig.call("n2", "monitor", probe).code, 0);
    int restarts = 0;
    const auto is_in_sync = [&] {
      EXPECT_EQ(rig.call("n1", "monitor").code, 8);
      if (const int code = rig.call("n2", "monitor").code; code == 1 || code == 7) {
        ++restarts;
        EXPECT_EQ(rig.call("n2", "stop").code, 0);
        EXPECT_EQ(rig.call("n2", "start", joining("n1")).code, 0);
      }
      return rig.record().in_sync == "n2";
    };
    EXPECT_TRUE(eventually(is_in_sync));
    EXPECT_EQ(rig.slave("n2", "Using_Gtid"), "Slave_Pos");
    EXPECT_EQ(rig.server("n1")->pid(), primary);
    return restarts;
  }

  void expect_lossless_failover(Writer& writer, bool needs_restart = false) {
    const int before = writer.count();
    ASSERT_TRUE(rig.has_in_sync("n2"));
    ASSERT_TRUE(eventually([&] { return writer.count() > before + 20; })) << "the client was never interrupted";
    rig.kill_server("n1");
    writer.stop();
    if (needs_restart) expect_restart_instead_of_promotion();
    const Answer promoted = rig.call("n2", "promote", Rig::promotion("n2", "n2"));
    ASSERT_EQ(promoted.code, 0) << promoted.err;
    EXPECT_EQ(rig.sql("n2", fmt::format("SELECT COUNT(*) FROM d.t WHERE k <= {}", *writer.acknowledged().rbegin())),
              std::to_string(writer.acknowledged().size() + 1));
  }

  const std::string unlogged_dump = "SET STATEMENT sql_log_bin=0 FOR INSERT INTO d.t VALUES (1)";
  Rig rig{{"n1", "n2"}};
};

TEST_F(ByFileAndPosition, is_converted_without_a_restart_while_a_client_writes) {
  ASSERT_NO_FATAL_FAILURE(make_pair("--log-slave-updates", unlogged_dump));
  Writer writer(rig, "n1", 10, 5ms);
  EXPECT_EQ(take_over(), 0);
  expect_lossless_failover(writer, true);
}

/// Its gtid_slave_pos would make it fetch the primary's whole log again.
TEST_F(ByFileAndPosition, that_has_applied_nothing_yet_continues_at_its_position) {
  ASSERT_NO_FATAL_FAILURE(make_pair("--log-slave-updates", unlogged_dump));
  EXPECT_EQ(take_over(), 0);
  EXPECT_EQ(rig.sql("n2", "SELECT COUNT(*) FROM d.t"), "1");
}

TEST_F(ByFileAndPosition, without_log_slave_updates_has_its_replica_restarted_once) {
  ASSERT_NO_FATAL_FAILURE(make_pair("", unlogged_dump));
  Writer writer(rig, "n1", 10, 5ms);
  EXPECT_EQ(take_over(), 1);
  EXPECT_EQ(rig.log("n2").find("needs a new copy"), std::string::npos);
  expect_lossless_failover(writer);
}

TEST_F(ByFileAndPosition, that_knows_the_primary_by_another_address_is_converted) {
  std::ofstream(rig.folder("n1") + "/my.cnf", std::ios::app)
      << "bind-address=" << rig.address("n1") << ",127.0.250.9\n";
  rig.set_attribute("n1", "db_mysql_master_IP", "127.0.250.9");
  ASSERT_NO_FATAL_FAILURE(make_pair("--log-slave-updates", unlogged_dump));
  EXPECT_EQ(take_over(), 0);
  EXPECT_EQ(rig.sql("n2", "SELECT COUNT(*) FROM d.t"), "1");
}

TEST_F(ByFileAndPosition, that_is_promoted_before_its_conversion_applies_everything) {
  ASSERT_NO_FATAL_FAILURE(make_pair("--log-slave-updates", unlogged_dump));
  ASSERT_NO_FATAL_FAILURE(run_each(rig, "n1", {"INSERT INTO d.t VALUES (2)"}));
  ASSERT_TRUE(eventually([&] { return rig.sql("n2", "SELECT COUNT(*) FROM d.t") == "2"; }));
  std::jthread reader([&] { rig.sql("n2", "SELECT SLEEP(8) FROM d.t WHERE k = 2 LOCK IN SHARE MODE"); });
  ASSERT_TRUE(eventually([&] {
    return rig.sql("n2", "SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE STATE = 'User sleep'") == "1";
  }));
  ASSERT_NO_FATAL_FAILURE(run_each(rig, "n1", {"DELETE FROM d.t WHERE k = 2", "INSERT INTO d.t VALUES (3), (4)"}));
  ASSERT_TRUE(eventually(
      [&] { return rig.slave("n2", "Read_Master_Log_Pos") == words(rig.sql("n1", "SHOW MASTER STATUS")).at(1); }));
  rig.kill_server("n1");
  expect_restart_instead_of_promotion();
  const Answer promoted = rig.call("n2", "promote", Rig::promotion("n2", "n2"));
  ASSERT_EQ(promoted.code, 0) << promoted.err;
  EXPECT_EQ(rig.sql("n2", "SELECT k FROM d.t ORDER BY k"), "1 3 4");
}

/// A rollback of that transaction would delete a row that the primary has.
TEST_F(ByFileAndPosition, whose_replica_has_logged_its_dump_gets_a_copy) {
  ASSERT_NO_FATAL_FAILURE(make_pair("", "INSERT INTO d.t VALUES (1)"));
  Writer writer(rig, "n1", 10, 5ms);
  EXPECT_EQ(take_over(), 1);
  EXPECT_NE(rig.log("n2").find("needs a new copy"), std::string::npos);
  expect_lossless_failover(writer);
}

}  // namespace
}  // namespace systole::mysql
