// SPDX-License-Identifier: GPL-2.0-or-later
// The agents on real MySQL servers: what works in another way there than on MariaDB.
#include <fcntl.h>
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <future>

#include "agents/kit/agent.hpp"
#include "agents/mysql/policy/comparison.hpp"
#include "agents/mysql/server/flavor.hpp"
#include "agents/mysql/server/manifest.hpp"
#include "agents/mysql/server/private_server.hpp"
#include "agents/mysql/sql/process_list.hpp"
#include "common/base/handles.hpp"
#include "common/base/text.hpp"
#include "common/os/child.hpp"
#include "common/os/files.hpp"
#include "common/wire/codec.hpp"
#include "services/web/database_sampler.hpp"
#include "tests/agents/mysql/rig.hpp"
#include "tests/golden/facts.hpp"
#include "tests/places/places.hpp"

namespace systole::mysql {
namespace {

namespace fs = std::filesystem;
using tests::has_facts;

class OnMysql : public ::testing::Test {
 protected:
  void SetUp() override {
    if (mysql_prefix().empty()) GTEST_SKIP() << no_mysql;
    rig_.emplace(std::vector<std::string>{"n1", "n2"}, Product::mysql);
    for (const char* const node : {"n1", "n2"}) configure(node, settings_of_node(node));
    ASSERT_NO_FATAL_FAILURE(rig().make_pair_of("n1", "n2"));
  }
  virtual std::string settings_of_node(const std::string&) { return ""; }
  void configure(const std::string& node, const std::string& lines) {
    const std::string file = rig().folder(node) + "/my.cnf";
    ASSERT_TRUE(write_file(file, read_file(file).value() + lines));
  }
  void TearDown() override {
    if (rig_) rig().kill_server("n1");  // ends the statements that still wait
  }
  Rig& rig() { return *rig_; }

  void run(const std::string& node, const std::string& statement) {
    ASSERT_EQ(rig().sql(node, statement), "") << statement;
  }
  bool shows(const std::string& node, const std::string& question, const std::string& answer) {
    return eventually([&] { return rig().sql(node, question) == answer; });
  }
  /// Calls the monitor as a cluster would, and restarts a server that has ended, until the condition is true.
  bool monitored_until(const std::string& node, const std::function<bool()>& condition) {
    const auto step = [&] {
      if (rig().call(node, "monitor").code == 7 && rig().call(node, "stop").code == 0) rig().call(node, "start");
      return condition();
    };
    return eventually(step);
  }
  bool follows(const std::string& node) {
    return monitored_until(
        node, [&] { return rig().record().in_sync == node && rig().slave(node, "Replica_IO_Running") == "Yes"; });
  }

  /// The primary n1 logs the last statement of the script, which n2 never receives, and crashes. Then n2 is promoted.
  void fail_over_with_tail(const std::vector<std::string>& script) {
    for (const char* const node : {"n1", "n2"}) rig().end_background(node);
    run("n2", "STOP REPLICA IO_THREAD");
    client_ = std::async(std::launch::async, [script, socket = rig().folder("n1") + "/run/socket"] {
      const Deadline deadline = Deadline::in(2min);
      auto client = sql::Connection::open({.socket = socket, .host = {}, .port = 0, .tls = {}},
                                          {.user = "root", .password = {}}, deadline);
      return client &&
             std::ranges::all_of(script, [&](const auto& each) { return client->query(each, deadline).has_value(); });
    });
    ASSERT_TRUE(
        shows("n1", "SELECT COUNT(*) > 0 FROM information_schema.PROCESSLIST WHERE STATE LIKE '%semi-sync ACK%'", "1"));
    rig().kill_server("n1");
    EXPECT_FALSE(client_.get());
    ASSERT_EQ(rig().call("n1", "stop").code, 0);
    const Answer promoted = rig().call("n2", "promote", Rig::promotion("n2", "n2"));
    ASSERT_EQ(promoted.code, 0) << promoted.err;
    ASSERT_EQ(rig().call("n1", "start").code, 0);
    ASSERT_TRUE(follows("n1"));
  }

  /// n2 has acknowledged one transaction and not applied it. Then both servers crash.
  void crash_with_one_received() {
    for (const char* const node : {"n1", "n2"}) rig().end_background(node);
    run("n2", "STOP REPLICA SQL_THREAD");
    run("n1", "INSERT INTO d.t VALUES (1)");
    for (const char* const node : {"n1", "n2"}) {
      rig().kill_server(node);
      ASSERT_EQ(rig().call(node, "stop").code, 0);
    }
  }
  void expect_no_promotion(const std::string& reason) {
    rig().call("n2", "start");
    EXPECT_NE(rig().call("n2", "promote", Rig::promotion("n2", "n2")).code, 0);
    EXPECT_TRUE(has_facts(rig().log("n2"), {reason}));
  }

  bool was_copied(const std::string& node) { return rig().log(node).find("a copy of") != std::string::npos; }
  /// Returns the texts of all files with this name in the node's archives.
  std::string archives(const std::string& node, const std::string& name) {
    std::string all;
    for (const auto& entry : fs::recursive_directory_iterator(rig().folder(node) + "/kept"))
      if (entry.path().filename() == name) all += read_file(entry.path()).value();
    return all;
  }

 private:
  std::future<bool> client_;
  std::optional<Rig> rig_;
};

TEST(KeyringOfMysql, a_second_server_does_not_load_it) {
  if (mysql_prefix().empty()) GTEST_SKIP() << no_mysql;
  const Rig rig({"n1"}, Product::mysql);
  const std::string folder = rig.folder("n1");
  Settings settings;
  settings.product = Product::mysql;
  settings.binary = folder + "/mysqld";
  fs::create_symlink(mysql_prefix() + "/bin/mysqld", settings.binary);
  ASSERT_TRUE(write_file(settings.binary + ".my", R"({"components": "file://component_keyring_missing"})"));
  const auto server_in = [&](const std::string& name) {
    return Command{.argv = {settings.binary, "--no-defaults", "--user=root", "--initialize-insecure",
                            "--basedir=" + mysql_prefix(), "--tmpdir=" + folder, "--datadir=" + folder + name,
                            "--innodb-redo-log-encrypt"}};
  };
  EXPECT_TRUE(has_facts(run_program(server_in("/a"), boot_time() + 5min).value().err, {"manifest"}));
  const Ran second = run_program(without_keyring(server_in("/b"), settings), boot_time() + 5min).value();
  EXPECT_EQ(second.code, 0) << second.err;
}

/// If all workers are killed, about one stop in fifty hangs or crashes the server.
TEST_F(OnMysql, busy_workers_always_stop) {
  ASSERT_TRUE(rig().has_in_sync("n2"));
  run("n2", "STOP REPLICA");
  rig().release("n2");
  run("n1", "CREATE PROCEDURE d.fill(n INT) WHILE n > 0 DO INSERT d.t VALUES (1000 + n); SET n = n - 1; END WHILE");
  run("n1", "CALL d.fill(5000)");
  const Settings settings = settings_on(rig(), "n2");
  auto server = LocalServer::connect(settings, Deadline::in(1min));
  ASSERT_TRUE(server) << server.error().what;
  Log log;
  for (int round = 0; round < 300; ++round) {
    ASSERT_TRUE(server->run("START REPLICA", Deadline::in(1min)));
    pause_for(std::chrono::milliseconds(round % 20), never);
    const auto stopped = flavor_of(*server).stop_replication(*server, settings, Deadline::in(1min), log);
    ASSERT_TRUE(stopped) << "round " << round << ": " << stopped.error().what;
  }
  run("n2", "START REPLICA");
  EXPECT_TRUE(shows("n2", "SELECT COUNT(*) FROM d.t WHERE k > 1000", "5000"));
}

TEST_F(OnMysql, blocked_workers_are_interrupted) {
  const Settings settings = settings_on(rig(), "n2");
  auto server = LocalServer::connect(settings, Deadline::in(1min));
  auto locker = LocalServer::connect(settings, Deadline::in(1min));
  ASSERT_TRUE(server && locker && locker->run("LOCK TABLES d.t READ", Deadline::in(1min)));
  for (const char* const statement : {"INSERT d.t VALUES (1001)", "INSERT d.t VALUES (1002)"}) run("n1", statement);
  ASSERT_TRUE(
      shows("n2", "SELECT COUNT(*) > 0 FROM performance_schema.threads WHERE PROCESSLIST_STATE LIKE '% lock'", "1"));
  Log log;
  const auto stopped = flavor_of(*server).stop_replication(*server, settings, Deadline::in(1min), log);
  EXPECT_TRUE(stopped) << stopped.error().what;
}

TEST_F(OnMysql, a_former_primary_rejoins_without_a_copy) {
  run("n1", "INSERT INTO d.t VALUES (1)");
  ASSERT_NO_FATAL_FAILURE(fail_over_with_tail({"INSERT INTO d.t VALUES (4711)"}));
  run("n2", "INSERT INTO d.t VALUES (2)");
  EXPECT_TRUE(shows("n1", "SELECT k FROM d.t ORDER BY k", "1 2"));
  EXPECT_FALSE(was_copied("n1"));
  EXPECT_TRUE(has_facts(archives("n1", "summary"), {"d.t", "mysqlbinlog"}));
  EXPECT_TRUE(has_facts(archives("n1", "tail.sql"), {"4711"}));
}

TEST_F(OnMysql, an_unacknowledged_definition_is_undone) {
  run("n1", "INSERT INTO d.t VALUES (1)");
  ASSERT_NO_FATAL_FAILURE(fail_over_with_tail({"DROP TABLE d.t"}));
  EXPECT_EQ(rig().sql("n1", "SELECT k FROM d.t"), "1");
  EXPECT_FALSE(was_copied("n1"));
}

TEST_F(OnMysql, a_compressed_transaction_with_a_tag_is_undone) {
  std::vector<std::string> script{"SET binlog_transaction_compression=ON"};
  if (!rig().sql("n1", "SELECT VERSION()").starts_with("8.0")) script.emplace_back("SET gtid_next='AUTOMATIC:batch'");
  script.emplace_back("INSERT INTO d.t VALUES (1), (2), (3)");
  ASSERT_NO_FATAL_FAILURE(fail_over_with_tail(script));
  EXPECT_EQ(rig().sql("n1", "SELECT COUNT(*) FROM d.t"), "0");
  EXPECT_FALSE(was_copied("n1"));
}

TEST_F(OnMysql, a_myisam_table_prevents_the_cut_and_the_copy) {
  run("n1", "CREATE TABLE d.old (k INT) ENGINE=MyISAM");
  ASSERT_TRUE(shows("n2", "SELECT COUNT(*) FROM d.old", "0"));
  auto converted = std::async(std::launch::async, [&] {
    const auto is_refused = [&] { return rig().log("n1").find("these would be empty: d.old") != std::string::npos; };
    return eventually(is_refused) && rig().sql("n2", "ALTER TABLE d.old ENGINE=InnoDB").empty();
  });
  ASSERT_NO_FATAL_FAILURE(fail_over_with_tail({"INSERT INTO d.old VALUES (1)"}));
  EXPECT_TRUE(converted.get());
  EXPECT_TRUE(has_facts(rig().log("n1"), {"an engine that cannot roll back"}));
  EXPECT_TRUE(was_copied("n1"));
  EXPECT_EQ(rig().sql("n1", "SELECT COUNT(*) FROM d.old"), "0");
}

TEST_F(OnMysql, a_statement_without_data_on_the_replica_is_forgotten) {
  run("n2", "FLUSH TABLES");
  EXPECT_TRUE(monitored_until(
      "n2", [&] { return rig().sql("n2", "SELECT @@gtid_executed") == rig().sql("n1", "SELECT @@gtid_executed"); }));
  ASSERT_TRUE(follows("n2"));
  run("n1", "INSERT INTO d.t VALUES (1)");
  EXPECT_TRUE(shows("n2", "SELECT k FROM d.t", "1"));
  EXPECT_FALSE(was_copied("n2"));
}

TEST_F(OnMysql, a_changed_replica_gets_a_copy_and_an_archive) {
  run("n1", "INSERT INTO d.t VALUES (1)");
  ASSERT_TRUE(eventually([&] {  // the helper closes it again within a moment
    return rig().sql("n2", "SET GLOBAL super_read_only=OFF").empty() &&
           rig().sql("n2", "INSERT INTO d.t VALUES (4711)").empty();
  }));
  ASSERT_TRUE(monitored_until("n2", [&] { return rig().sql("n2", "SELECT k FROM d.t") == "1"; }));
  EXPECT_TRUE(follows("n2"));
  EXPECT_EQ(rig().sql("n2", "SELECT @@super_read_only"), "1");
  EXPECT_TRUE(has_facts(archives("n2", "tail.sql"), {"4711"}));
}

const std::vector<std::string> dump{"SET sql_log_bin=0",
                                    "SET GLOBAL gtid_purged='+aaaaaaaa-0000-0000-0000-000000000000:1-5'",
                                    "INSERT INTO d.t VALUES (4711)"};

TEST_F(OnMysql, a_dump_with_gtids_reaches_the_replica_as_a_copy) {
  rig().run_in_session("n1", dump);
  EXPECT_TRUE(monitored_until("n2", [&] { return rig().sql("n2", "SELECT k FROM d.t") == "4711"; }));
  EXPECT_TRUE(follows("n2"));
}

TEST_F(OnMysql, a_database_with_unlogged_transactions_is_kept_beside_its_copy) {
  rig().end_background("n2");
  run("n2", "SET GLOBAL super_read_only=OFF");
  rig().run_in_session("n2", dump);
  ASSERT_EQ(rig().call("n2", "stop").code, 0);
  ASSERT_EQ(rig().call("n2", "start").code, 0);
  ASSERT_TRUE(monitored_until("n2", [&] { return rig().log("n2").find("the copy is ready") != std::string::npos; }));
  EXPECT_TRUE(has_facts(rig().log("n2"), {"keeping the old database", "aaaaaaaa"}));
}

TEST_F(OnMysql, a_replica_that_forgets_its_gtids_gets_a_copy) {
  run("n2", rig().sql("n2", "SELECT VERSION()").starts_with("8.0") ? "RESET MASTER" : "RESET BINARY LOGS AND GTIDS");
  run("n1", "INSERT INTO d.t VALUES (1)");
  EXPECT_TRUE(monitored_until("n2", [&] { return was_copied("n2"); }));
  EXPECT_TRUE(follows("n2"));
}

TEST_F(OnMysql, a_replica_with_the_primarys_id_gets_a_copy) {
  for (const char* const node : {"n1", "n2"}) run(node, "SET GLOBAL server_id = 1");
  run("n1", "INSERT INTO d.t VALUES (1)");
  EXPECT_TRUE(monitored_until("n2", [&] { return was_copied("n2"); }));
  EXPECT_TRUE(has_facts(rig().log("n2"), {"its server_id was changed"}));
}

TEST_F(OnMysql, a_replica_that_forgets_its_gtids_is_refused_at_once) {
  run("n1", "INSERT INTO d.t VALUES (1)");
  ASSERT_TRUE(shows("n2", "SELECT k FROM d.t", "1"));
  for (const char* const node : {"n1", "n2"}) rig().end_background(node);
  rig().kill_server("n1");
  ASSERT_EQ(rig().call("n1", "stop").code, 0);
  run("n2", rig().sql("n2", "SELECT VERSION()").starts_with("8.0") ? "RESET MASTER" : "RESET BINARY LOGS AND GTIDS");
  EXPECT_TRUE(has_facts(rig().call("n2", "promote", Rig::promotion("n2", "n2")).err, {"neither applied nor"}));
}

TEST_F(OnMysql, a_received_transaction_survives_a_crash_of_both) {
  ASSERT_NO_FATAL_FAILURE(crash_with_one_received());
  ASSERT_EQ(rig().call("n2", "start").code, 0);
  ASSERT_EQ(rig().call("n2", "promote", Rig::promotion("n2", "n2")).code, 0);
  EXPECT_EQ(rig().sql("n2", "SELECT k FROM d.t"), "1");
}

/// See process_list.hpp.
TEST_F(OnMysql, a_statement_with_an_emoji_hides_no_session) {
  run("n1", "INSERT INTO d.t VALUES (1)");
  ASSERT_TRUE(shows("n2", "SELECT COUNT(*) FROM d.t", "1"));
  run("n1", "CREATE USER reader@localhost");
  run("n1", "GRANT SELECT ON d.* TO reader@localhost");
  ASSERT_TRUE(shows("n2", "SELECT COUNT(*) FROM mysql.db WHERE User = 'reader'", "1"));
  auto reader = std::async(std::launch::async, [socket = rig().folder("n2") + "/run/socket"] {
    const Deadline deadline = Deadline::in(5min);
    auto client = sql::Connection::open({.socket = socket, .host = {}, .port = 0, .tls = {}},
                                        {.user = "reader", .password = {}}, deadline);
    for (const char* const statement : {"SET NAMES utf8mb4", "BEGIN", "SELECT * FROM d.t FOR SHARE",
                                        "SELECT SLEEP(300), LENGTH('\xF0\x9F\x98\x80') FROM d.t"})
      if (!client || !client->query(statement, deadline)) return;
  });
  EXPECT_TRUE(shows("n2", fmt::format("SELECT COUNT(*) FROM {} WHERE STATE = 'User sleep'", process_list), "1"));
  run("n1", "UPDATE d.t SET k = 2");
  rig().kill_server("n1");
  const Answer promoted = rig().call("n2", "promote", Rig::promotion("n2", "n2"));
  EXPECT_EQ(promoted.code, 0) << promoted.err;
  EXPECT_EQ(rig().sql("n2", "SELECT k FROM d.t"), "2");
  rig().kill_server("n2");
}

TEST_F(OnMysql, an_xa_name_of_a_client_prevents_no_promotion) {
  run("n1", "INSERT INTO d.t VALUES (1)");
  run("n1", "CREATE USER reader@localhost");
  ASSERT_TRUE(shows("n2", "SELECT COUNT(*) FROM mysql.user WHERE User = 'reader'", "1"));
  const Deadline deadline = Deadline::in(wait_timeout);
  auto client = sql::Connection::open({.socket = rig().folder("n2") + "/run/socket", .host = {}, .port = 0, .tls = {}},
                                      {.user = "reader", .password = {}}, deadline);
  ASSERT_TRUE(client && client->query("XA START 'k'", deadline));
  rig().end_background("n2");  // it would leave sync while the primary serves
  rig().run_in_session("n1", {"XA START 'k'", "UPDATE d.t SET k = 2", "XA END 'k'", "XA PREPARE 'k'", "XA COMMIT 'k'"});
  ASSERT_TRUE(shows("n2", "SELECT MAX(LAST_ERROR_NUMBER) FROM performance_schema.replication_applier_status_by_worker",
                    "1440"));
  rig().kill_server("n1");
  const Answer promoted = rig().call("n2", "promote", Rig::promotion("n2", "n2"));
  EXPECT_EQ(promoted.code, 0) << promoted.err;
  EXPECT_EQ(rig().sql("n2", "SELECT k FROM d.t"), "2");
}

TEST_F(OnMysql, a_replica_with_a_renamed_relay_log_is_not_promoted) {
  ASSERT_NO_FATAL_FAILURE(crash_with_one_received());
  configure("n2", "relay-log=other\n");
  expect_no_promotion("relay log is gone");
}

TEST_F(OnMysql, a_vanished_relay_log_is_not_forgotten_by_a_restart) {
  ASSERT_NO_FATAL_FAILURE(crash_with_one_received());
  for (const auto& entry : fs::directory_iterator(rig().folder("n2") + "/data"))
    if (entry.path().filename().string().contains("relay-bin")) fs::remove(entry.path());
  ASSERT_EQ(rig().call("n2", "start").code, 0);
  ASSERT_EQ(rig().call("n2", "stop").code, 0);
  expect_no_promotion("relay log is gone");
}

TEST_F(OnMysql, deleted_relay_logs_keep_only_a_replica_from_promotion) {
  const auto delete_relay_logs = [&] {
    for (const auto& entry : fs::directory_iterator(rig().folder("n2") + "/data"))
      if (entry.path().filename().string().contains("relay-bin.0")) fs::remove(entry.path());
  };
  ASSERT_NO_FATAL_FAILURE(crash_with_one_received());
  delete_relay_logs();
  expect_no_promotion("relay");
  rig().force("n2");
  for (const bool is_forced : {true, false}) {
    const Answer promoted = rig().call("n2", "promote", Rig::promotion("n2", "n2"));
    ASSERT_EQ(promoted.code, 0) << is_forced << promoted.err;
    delete_relay_logs();
    rig().kill_server("n2");
    ASSERT_EQ(rig().call("n2", "start").code, 0);
  }
  run("n2", "CHANGE REPLICATION SOURCE TO SOURCE_HOST = 'other'");  // it can become a replica again
}

TEST_F(OnMysql, commits_wait_again_after_the_log_was_renumbered) {
  run("n1", "FLUSH BINARY LOGS");
  run("n1", "INSERT INTO d.t VALUES (1)");
  rig().end_background("n1");
  const std::uint64_t before = rig().record().sequence;
  const fs::path base = rig().sql("n1", "SELECT @@log_bin_basename");
  for (const auto& entry : fs::directory_iterator(base.parent_path()))
    if (entry.path().stem() == base.filename()) fs::remove(entry.path());
  run("n1", "FLUSH BINARY LOGS");
  ASSERT_EQ(rig().call("n1", "monitor").code, 8);
  const auto write = [&] { rig().sql("n1", "UPDATE d.t SET k = k + 1"); };
  EXPECT_TRUE(eventually([&] { return write(), rig().record().sequence > before; })) << "the replica leaves sync";
  ASSERT_TRUE(follows("n2"));
  const auto waits = [&] { return rig().sql("n1", "SHOW GLOBAL STATUS LIKE 'Rpl_semi_sync_source_tx_waits'"); };
  EXPECT_TRUE(eventually([&, first = waits()] { return write(), waits() != first; }));
}

TEST_F(OnMysql, the_log_after_deleted_ones_has_a_higher_number) {
  const auto active = [&] { return words(rig().sql("n1", "SHOW BINARY LOG STATUS")).front(); };
  const std::string before = active();
  const fs::path base = rig().sql("n1", "SELECT @@log_bin_basename");
  for (const auto& entry : fs::directory_iterator(base.parent_path()))
    if (entry.path().stem() == base.filename()) fs::remove(entry.path());
  ASSERT_TRUE(eventually([&] { return rig().log("n1").contains("was deleted while the server runs"); }));
  EXPECT_GT(active(), before);
  run("n1", "INSERT INTO d.t VALUES (1)");
  EXPECT_TRUE(monitored_until("n2", [&] { return rig().sql("n2", "SELECT COUNT(*) FROM d.t") == "1"; }));
}

TEST_F(OnMysql, a_replica_with_an_unreadable_relay_log_is_not_promoted) {
  ASSERT_NO_FATAL_FAILURE(crash_with_one_received());
  for (const auto& entry : fs::directory_iterator(rig().folder("n2") + "/data"))
    if (entry.path().string().find("relay-bin.0") != std::string::npos) std::fstream(entry.path()) << "junk";
  expect_no_promotion("data would be lost");
}

TEST_F(OnMysql, a_replica_started_with_relay_log_recovery_is_not_promoted) {
  ASSERT_NO_FATAL_FAILURE(crash_with_one_received());
  const std::string home = rig().folder("n2");
  auto by_hand = std::async(std::launch::async, [&] {
    return run_program(Command{.argv = {mysql_prefix() + "/bin/mysqld", "--defaults-file=" + home + "/my.cnf",
                                        "--user=" + rig().environment("n2", "start").at("OCF_RESKEY_user"),
                                        "--datadir=" + home + "/data", "--socket=" + home + "/run/socket",
                                        "--gtid-mode=ON", "--enforce-gtid-consistency", "--skip-replica-start",
                                        "--relay-log=mysql-relay-bin", "--relay-log-recovery=ON"}},
                       boot_time() + 2min);
  });
  EXPECT_TRUE(shows("n2", "SELECT 1", "1"));
  rig().sql("n2", "SHUTDOWN");
  ASSERT_TRUE(by_hand.get());
  expect_no_promotion("data would be lost");
}

class OnUnusualMysql : public OnMysql {
  std::string settings_of_node(const std::string& node) override {
    return fmt::format("log-bin\ninnodb-undo-directory={0}/data\ninnodb-log-group-home-dir={0}/data\n",
                       rig().folder(node));
  }
};

TEST_F(OnUnusualMysql, a_log_with_the_hosts_name_is_cut) {
  ASSERT_NO_FATAL_FAILURE(fail_over_with_tail({"INSERT INTO d.t VALUES (4711)"}));
  EXPECT_FALSE(was_copied("n1"));
}

TEST_F(OnUnusualMysql, a_copy_keeps_the_nodes_persisted_settings) {
  run("n1", "SET PERSIST collation_server=utf8mb4_bin");
  run("n2", "SET PERSIST max_connections=77");
  rig().run_in_session("n1", dump);
  ASSERT_TRUE(monitored_until("n2", [&] { return rig().sql("n2", "SELECT k FROM d.t") == "4711"; }));
  EXPECT_EQ(rig().sql("n2", "SELECT @@max_connections"), "77");
}

class OnMysqlWithOutsideLogs : public OnMysql {
  std::string settings_of_node(const std::string& node) override {
    return fmt::format("log-bin={0}/bin\nlog-bin-index={0}/list\nrelay-log={0}/relay\n", rig().folder(node) + "/run");
  }
};

TEST_F(OnMysqlWithOutsideLogs, a_copy_has_none_of_the_replaced_history) {
  ASSERT_TRUE(eventually([&] {  // the helper closes it again within a moment
    return rig().sql("n2", "SET GLOBAL super_read_only=OFF").empty() &&
           rig().sql("n2", "INSERT INTO d.t VALUES (4711)").empty();
  }));
  ASSERT_TRUE(monitored_until("n2", [&] { return rig().sql("n2", "SELECT COUNT(*) FROM d.t") == "0"; }));
  const std::string of_copy = rig().sql("n2", "SELECT @@gtid_executed");
  ASSERT_EQ(rig().sql("n1", fmt::format("SELECT GTID_SUBSET('{}', @@gtid_executed)", of_copy)), "1") << of_copy;
  EXPECT_TRUE(follows("n2"));
}

TEST_F(OnMysqlWithOutsideLogs, a_datadir_older_than_its_log_is_not_promoted) {
  rig().check_datadir_older_than_log("n1", "n2");
}

TEST_F(OnMysql, an_applier_that_waits_for_space_is_a_fault) {
  rig().check_applier_waits_for_space("n1", "n2");
}

TEST_F(OnMysql, the_old_semi_sync_plugins_are_named) {
  if (!fs::exists(mysql_prefix() + "/lib/plugin/semisync_master.so")) GTEST_SKIP() << "this release has none";
  ASSERT_EQ(rig().call("n2", "stop").code, 0);
  configure("n2", "plugin-load-add=semisync_master.so;semisync_slave.so\n");
  const Answer started = rig().call("n2", "start");
  EXPECT_EQ(started.code, 5);
  EXPECT_TRUE(has_facts(started.err, {"UNINSTALL PLUGIN"}));
}

TEST_F(OnMysql, a_new_password_for_root_changes_no_role) {
  const std::string account = rig().environment("n1", "monitor").at("OCF_RESKEY_test_user");
  run("n1", fmt::format("ALTER USER '{}'@localhost IDENTIFIED WITH caching_sha2_password BY 'new'", account));
  ASSERT_TRUE(eventually([&] { return rig().sql("n2", "SELECT 1") != "1"; }));
  for (const char* const user : {"root", "unknown", "other", "third", "fourth"}) {
    const Answer primary = rig().call("n1", "monitor", {{"test_user", user}});
    EXPECT_TRUE(primary.code == 8 || primary.code == 191) << user << ": " << primary.code << primary.err;
    const Answer replica = rig().call("n2", "monitor", {{"test_user", user}});
    EXPECT_TRUE(replica.code == 0 || replica.code == 190) << user << ": " << replica.code << replica.err;
  }
}

TEST_F(OnMysql, persisted_settings_do_not_overrule_the_agent) {
  for (const char* const setting : {"relay_log_recovery=ON", "super_read_only=OFF", "read_only=OFF", "sync_binlog=0",
                                    "offline_mode=ON", "max_connections=77"})
    run("n2", fmt::format("SET PERSIST_ONLY {}", setting));
  ASSERT_EQ(rig().call("n2", "stop").code, 0);
  ASSERT_EQ(rig().call("n2", "start").code, 0);
  EXPECT_EQ(rig().sql("n2", "SELECT @@relay_log_recovery, @@super_read_only, @@sync_binlog, @@max_connections"),
            "0 1 1 77");
  EXPECT_EQ(rig().sql("n2", "SELECT @@offline_mode"), "0");
  run("n1", "SET GLOBAL offline_mode=ON");
  EXPECT_TRUE(shows("n1", "SELECT @@offline_mode", "0"));
}

TEST_F(OnMysql, no_tuning_hides_the_sessions) {
  std::ofstream(rig().folder("n2") + "/my.cnf", std::ios::app)
      << "[mysqld]\nperformance_schema_max_thread_classes=0\nperformance_schema_max_metadata_locks=0\n"
         "performance_schema_max_stage_classes=0\nperformance_schema_instrument='%=OFF'\n";
  run("n2", "SET PERSIST_ONLY performance_schema_max_thread_instances=1");
  ASSERT_EQ(rig().call("n2", "stop").code, 0);
  ASSERT_EQ(rig().call("n2", "start").code, 0);
  EXPECT_EQ(rig().sql("n2",
                      "SELECT COUNT(*) > 0 FROM performance_schema.metadata_locks JOIN performance_schema.threads ON "
                      "THREAD_ID = OWNER_THREAD_ID WHERE PROCESSLIST_ID = CONNECTION_ID() AND PROCESSLIST_STATE > ''"),
            "1");
}

TEST_F(OnMysql, events_run_only_on_the_primary_and_after_a_switchover) {
  rig().run_in_session("n1",
                       {"SET NAMES latin1 COLLATE latin1_bin",
                        "CREATE EVENT d.`z\xe4hle` ON SCHEDULE EVERY 1 SECOND DO INSERT INTO d.t SELECT IFNULL(MAX(k), "
                        "0) + 1 FROM d.t"});
  ASSERT_TRUE(shows("n2", "SELECT COUNT(*) FROM systole.events", "1"));
  ASSERT_TRUE(shows("n2", "SELECT COUNT(*) > 0 FROM d.t", "1"));
  ASSERT_NO_FATAL_FAILURE(rig().switch_over("n1", "n2"));
  const std::string before = rig().sql("n2", "SELECT COUNT(*) FROM d.t");
  ASSERT_TRUE(follows("n1"));
  EXPECT_TRUE(
      monitored_until("n2", [&] { return rig().sql("n1", "SELECT COUNT(*) > 1 + " + before + " FROM d.t") == "1"; }));
  EXPECT_EQ(rig().sql("n2", "SELECT CHARACTER_SET_CLIENT, COLLATION_CONNECTION FROM information_schema.EVENTS"),
            "latin1 latin1_bin");
  EXPECT_EQ(rig().sql("n1", "SELECT @@event_scheduler"), "OFF");
  EXPECT_FALSE(was_copied("n1"));
}

TEST_F(OnMysql, the_comparison_reads_no_view_in_a_tables_place) {
  run("n1", "CREATE VIEW d.swapped AS SELECT k FROM d.t");
  for (const auto& key : {words(""), words("k")}) {
    const auto sum_of = [&](const char* table) {
      return rig().sql("n1", sum_question(shape_of({"d", table}, {{"k", "int", ""}}, key), {}, {}, "SHA2({}, 256)"));
    };
    EXPECT_TRUE(has_facts(sum_of("swapped"), {"doesn't exist in table"}));
    EXPECT_EQ(sum_of("t").find("exist"), std::string::npos);
  }
}

TEST_F(OnMysql, the_comparison_finds_a_row_that_no_log_shows) {
  rig().end_background("n2");
  run("n1", "CREATE TABLE d.notes (k INT PRIMARY KEY, body TEXT, made TIMESTAMP DEFAULT CURRENT_TIMESTAMP)");
  rig().run_in_session("n1", {"INSERT INTO d.notes (k, body) VALUES (1, 'a')", "SET sql_log_bin=0",
                              "UPDATE d.notes SET made = '2020-01-01'"});
  const Environment environment = rig().environment("n2", "monitor");
  agents::Call call(about_mysql(), environment, "monitor", boot_time());
  const Settings settings = settings_of(call);
  ASSERT_TRUE(ManifestEntry(settings, "compared").remove());
  EXPECT_TRUE(monitored_until("n2", [&] { return rig().log("n2").find("d.notes") != std::string::npos; }));
}

TEST_F(OnMysql, the_health_checks_see_both_roles) {
  for (const auto& [node, role] : {std::pair{"n1", "primary"}, {"n2", "replica"}}) {
    const std::string configuration = fmt::format(
        "<configuration><crm_config/><nodes/><resources><primitive id='db' class='ocf' provider='systole' type='mysql'>"
        "<instance_attributes id='a'><nvpair id='s' name='socket' value='{}/run/socket'/></instance_attributes>"
        "</primitive></resources><constraints/></configuration>",
        rig().folder(node));
    const std::string cache = rig().folder(node) + "/parameters";
    ASSERT_TRUE(write_file(cache, wire::encode(std::vector<std::string>{configuration, node})));
    const Fd file(::open(cache.c_str(), O_RDWR | O_CLOEXEC));
    endpoint::ParameterKeeper keeper("db", file.get(), [](const std::string&) {});
    const endpoint::Seen seen = endpoint::NodeSampler(keeper, wait_timeout).sample();
    EXPECT_EQ(role_of(seen), role) << seen.detail;
  }
}

TEST_F(OnMysql, the_watcher_quarantines_a_broken_replica) {
  for (const char* const node : {"n1", "n2"}) rig().end_background(node);
  run("n1", "SET GLOBAL rpl_semi_sync_source_enabled=OFF");
  const auto watch = [&](const std::string& action) {
    return rig().call_program(tests::product_folder() + "/lib/ocf/resource.d/systole/mysql-replication", "n2", action,
                              {{"state", rig().folder("n2") + "/watch.state"},
                               {"dwell", "0s"},
                               {"reader_attribute", "watched"},
                               {"user", "root"}});
  };
  const auto is_readable = [&](const char* value) {
    return eventually([&] { return watch("monitor").code != 1 && rig().attribute("n2", "watched") == value; });
  };
  EXPECT_EQ(watch("start").code, 0);
  EXPECT_TRUE(is_readable("1"));
  run("n2", "SET GLOBAL super_read_only=OFF");
  for (const char* const node : {"n2", "n1"}) run(node, "INSERT INTO d.t VALUES (7)");
  EXPECT_TRUE(is_readable("0"));
}

}  // namespace
}  // namespace systole::mysql
