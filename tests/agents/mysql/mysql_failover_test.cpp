// SPDX-License-Identifier: GPL-2.0-or-later
// Failovers and switchovers, in which no acknowledged write may be lost.
#include <arpa/inet.h>
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>

#include "agents/mysql/protocol/report.hpp"
#include "agents/mysql/sql/literal.hpp"
#include "common/base/handles.hpp"
#include "common/base/text.hpp"
#include "common/os/files.hpp"
#include "common/os/folders.hpp"
#include "tests/agents/mysql/rejoin_rig.hpp"
#include "tests/golden/facts.hpp"
#include "tests/places/places.hpp"

namespace systole::mysql {
namespace {

std::vector<int> lost(Rig& rig, const std::string& node, const std::set<int>& acknowledged) {
  std::set<int> there;
  for (const std::string& word : words(rig.sql(node, "SELECT k FROM d.t")))
    there.insert(parse_int<int>(word).value_or(-1));
  std::vector<int> missing;
  std::ranges::set_difference(acknowledged, there, std::back_inserter(missing));
  return missing;
}

void receive_without_applying(Rig& rig, const std::string& primary, const std::string& replica) {
  ASSERT_EQ(rig.sql(replica, "STOP SLAVE SQL_THREAD"), "");
  for (int k = 1; k <= 15; ++k) ASSERT_EQ(rig.sql(primary, fmt::format("INSERT INTO d.t VALUES ({})", k)), "");
  ASSERT_EQ(rig.sql(primary, "FLUSH BINARY LOGS"), "");  // spreads the relay log over several files
  for (int k = 16; k <= 30; ++k) ASSERT_EQ(rig.sql(primary, fmt::format("INSERT INTO d.t VALUES ({})", k)), "");
}

TEST(MysqlFailover, applies_what_was_received_before_it_promotes) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(rig.make_pair_of("n1", "n2"));
  ASSERT_NO_FATAL_FAILURE(receive_without_applying(rig, "n1", "n2"));
  rig.kill_server("n1");
  const Answer promoted = rig.call("n2", "promote", Rig::promotion("n2", "n2"));
  ASSERT_EQ(promoted.code, 0) << promoted.err;
  EXPECT_EQ(rig.sql("n2", "SELECT COUNT(*) FROM d.t"), "30");
  EXPECT_EQ(rig.call("n2", "monitor").code, 8);
}

/// The helper publishes it, too, but may start only after the former primary has returned with the previous record.
TEST(MysqlFailover, publishes_the_new_epoch_while_still_a_replica) {
  Rig rig({"n1"});
  ASSERT_EQ(rig.call("n1", "start").code, 0);
  const Answer promoted = rig.call("n1", "promote", Rig::promotion("n1", "n1"));
  ASSERT_EQ(promoted.code, 0) << promoted.err;
  const std::string calls = rig.tool_calls();
  EXPECT_LT(calls.find("replica 1."), calls.find("primary 1.")) << calls;
}

/// A manager probes a node that has just joined only after the promotion that is running.
TEST(MysqlFailover, gives_way_to_the_probe_of_a_new_member) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(rig.make_pair_of("n1", "n2"));
  rig.end_background("n1");
  rig.kill_server("n1");
  rig.set_attribute("n1", "db-report", "");
  Extra without_hurry = Rig::promotion("n2", "n2");
  without_hurry["CRM_meta_timeout"] = std::to_string(to_ms(3 * wait_timeout));
  const Answer refused = rig.call("n2", "promote", without_hurry);
  EXPECT_NE(refused.err.find("n1 is connected, but has not confirmed"), std::string::npos) << refused.err;
  EXPECT_LT(refused.took, wait_timeout);
  ASSERT_EQ(rig.call("n1", "monitor", {{"CRM_meta_interval", "0"}}).code, 7);
  ASSERT_EQ(rig.call("n2", "demote").code, 0);
  const Answer promoted = rig.call("n2", "promote", without_hurry);
  EXPECT_EQ(promoted.code, 0) << promoted.err;
}

TEST(MysqlFailover, applies_what_an_opened_replica_received) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(rig.make_pair_of("n1", "n2"));
  ASSERT_NO_FATAL_FAILURE(receive_without_applying(rig, "n1", "n2"));
  ASSERT_EQ(rig.sql("n2", "SET GLOBAL read_only=0"), "");
  rig.kill_server("n1");
  const Answer promoted = rig.call("n2", "promote", Rig::promotion("n2", "n2"));
  ASSERT_EQ(promoted.code, 0) << promoted.err;
  EXPECT_EQ(rig.sql("n2", "SELECT COUNT(*) FROM d.t"), "30");
  EXPECT_EQ(rig.sql("n2", "SHOW SLAVE STATUS"), "") << "it is no longer a replica";
}

TEST(MysqlFailover, keeps_what_an_opened_replica_received_when_demoted) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(rig.make_pair_of("n1", "n2"));
  ASSERT_NO_FATAL_FAILURE(receive_without_applying(rig, "n1", "n2"));
  rig.kill_server("n1");
  ASSERT_EQ(rig.sql("n2", "SET GLOBAL read_only=0"), "");
  ASSERT_EQ(rig.call("n2", "demote").code, 0);
  const Answer promoted = rig.call("n2", "promote", Rig::promotion("n2", "n2"));
  ASSERT_EQ(promoted.code, 0) << promoted.err;
  EXPECT_EQ(rig.sql("n2", "SELECT COUNT(*) FROM d.t"), "30");
}

/// A former primary can follow its successor although it cannot store the new record.
TEST(MysqlFailover, keeps_the_agents_connection_despite_an_outdated_record) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(rig.make_pair_of("n1", "n2"));
  rig.end_background("n2");
  const std::string own_copy = rig.folder("n2") + "/kept/records/db";
  ASSERT_TRUE(read_file(own_copy));
  ASSERT_TRUE(write_file(own_copy, to_string(Record{.epoch = 1, .primary = "n2"}) + "\n"));
  ASSERT_EQ(rig.sql("n2", "SET GLOBAL read_only=0"), "");
  ASSERT_EQ(rig.call("n2", "demote").code, 0);
  EXPECT_EQ(rig.log("n2").find("removing the replication channel"), std::string::npos);
}

/// Such a server was once a replica that logged nothing, or was installed without InnoDB.
TEST(MysqlFailover, adopts_the_position_table_of_a_former_replica) {
  Rig rig({"n1", "n2"});
  ASSERT_EQ(rig.call("n1", "start").code, 0);
  ASSERT_EQ(rig.sql("n1", "SET STATEMENT sql_log_bin = 0 FOR ALTER TABLE mysql.gtid_slave_pos ENGINE=Aria"), "");
  ASSERT_EQ(rig.sql("n1", "SET GLOBAL gtid_slave_pos = CONCAT_WS(',', NULLIF(@@gtid_binlog_pos, ''), '3-7-12')"), "");
  ASSERT_EQ(rig.call("n1", "stop").code, 0);
  ASSERT_NO_FATAL_FAILURE(rig.make_pair_of("n1", "n2"));
  EXPECT_EQ(rig.sql("n1", "SELECT ENGINE FROM information_schema.TABLES WHERE TABLE_NAME = 'gtid_slave_pos'"),
            "InnoDB");
  EXPECT_EQ(rig.sql("n2", "SELECT @@gtid_binlog_pos RLIKE ',3-[0-9]+-13$'"), "1");
  ASSERT_NO_FATAL_FAILURE(rig.switch_over("n1", "n2"));
  ASSERT_NO_FATAL_FAILURE(rig.switch_over("n2", "n1"));
}

/// The change has waited for a restart, which a power failure brings.
TEST(MysqlFailover, does_not_overlook_a_relay_log_with_its_former_name) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(rig.make_pair_of("n1", "n2"));
  rig.end_background("n2");
  ASSERT_NO_FATAL_FAILURE(receive_without_applying(rig, "n1", "n2"));
  for (const char* const node : {"n1", "n2"}) rig.kill_server(node);
  const std::string file = rig.folder("n2") + "/my.cnf", before = read_file(file).value();
  const auto promote_with = [&](const std::string& option) {
    EXPECT_EQ(rig.call("n2", "stop").code, 0);
    EXPECT_TRUE(write_file(file, before + "[mysqld]\n" + option + "\n"));
    EXPECT_EQ(rig.call("n2", "start").code, 0);
    return rig.call("n2", "promote", Rig::promotion("n2", "n2"));
  };
  for (const char* const option : {"relay-log=other", "relay-log-index=list"})
    ASSERT_NE(promote_with(option).code, 0) << option << ": rows: " << rig.sql("n2", "SELECT COUNT(*) FROM d.t");
  const Answer promoted = promote_with("");
  ASSERT_EQ(promoted.code, 0) << promoted.err;
  EXPECT_EQ(rig.sql("n2", "SELECT COUNT(*) FROM d.t"), "30");
}

TEST(MysqlFailover, is_not_promoted_after_its_relay_log_has_vanished) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(rig.make_pair_of("n1", "n2"));
  rig.end_background("n2");
  ASSERT_NO_FATAL_FAILURE(receive_without_applying(rig, "n1", "n2"));
  for (const char* const node : {"n1", "n2"}) rig.kill_server(node);
  const std::string data = rig.folder("n2") + "/data/";
  for (const auto names = list_folder(data); const std::string& name : names.value())
    if (name.find("relay") != name.npos && name != "relay-log.info") std::filesystem::remove(data + name);
  for (int round = 0; round < 2; ++round) {
    ASSERT_EQ(rig.call("n2", "stop").code, 0);
    EXPECT_EQ(parse_report(rig.attribute("n2", "db-report")).value().why_incomplete.empty(), round == 0);
    ASSERT_EQ(rig.call("n2", "start").code, 0);
    ASSERT_NE(rig.call("n2", "promote", Rig::promotion("n2", "n2")).code, 0)
        << "rows: " << rig.sql("n2", "SELECT COUNT(*) FROM d.t");
  }
  ASSERT_EQ(rig.call("n1", "start").code, 0);
  const Answer resumed = rig.call("n1", "promote", Rig::promotion("n1", "n1 n2"));
  ASSERT_EQ(resumed.code, 0) << resumed.err;
  ASSERT_TRUE(is_ended_for_copy(rig, "n2", "n1"));
  ASSERT_EQ(rig.call("n2", "start", joining("n1")).code, 0);
  ASSERT_TRUE(rig.has_in_sync("n2"));
  EXPECT_EQ(rig.sql("n2", "SELECT COUNT(*) FROM d.t"), "30");
}

TEST(MysqlFailover, a_shutdown_does_not_wait_for_a_dead_replica) {
  Rig rig({"n1", "n2"});
  std::ofstream(rig.folder("n1") + "/my.cnf", std::ios::app) << "[mysqld]\nnet_write_timeout=3600\n";
  ASSERT_NO_FATAL_FAILURE(rig.make_pair_of("n1", "n2"));
  for (const char* const node : {"n1", "n2"}) rig.end_background(node);
  ASSERT_TRUE(rig.server("n2")->signal(SIGSTOP));
  rig.run_in_session("n1", {"SET GLOBAL rpl_semi_sync_master_enabled = 0", "CREATE TABLE d.big (x LONGTEXT)"});
  // The kernel's buffers of the two connections, to and from the proxy, can grow to 72 MB.
  rig.run_in_session("n1", std::vector<std::string>(80, "INSERT d.big VALUES (REPEAT('x', 1e6))"));
  ASSERT_TRUE(eventually([&] {
    return rig.sql("n1",
                   "SELECT STATE FROM information_schema.PROCESSLIST WHERE COMMAND = 'Binlog Dump' AND TIME > 0") ==
           "Writing to net";
  }));
  EXPECT_EQ(rig.call("n1", "stop").code, 0);
  EXPECT_EQ(rig.log("n1").find("did not exit when asked"), std::string::npos);
}

TEST(MysqlFailover, an_applier_that_waits_for_space_is_a_fault) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(rig.make_pair_of("n1", "n2"));
  rig.check_applier_waits_for_space("n1", "n2");
}

/// Many guides repair replication by deleting these files.
TEST(MysqlFailover, loses_nothing_whichever_replication_files_are_deleted) {
  for (const char* const files : {"*relay* master.info", "relay-log.info *relay*.index", "relay-log.info *relay*.0*"}) {
    Rig rig({"n1", "n2"});
    ASSERT_NO_FATAL_FAILURE(rig.make_pair_of("n1", "n2"));
    rig.end_background("n2");
    ASSERT_NO_FATAL_FAILURE(receive_without_applying(rig, "n1", "n2"));
    for (const char* const node : {"n1", "n2"}) rig.kill_server(node);
    ASSERT_EQ(std::system(("cd " + rig.folder("n2") + "/data && rm " + files).c_str()), 0);
    ASSERT_EQ(rig.call("n2", "stop").code, 0);
    ASSERT_EQ(rig.call("n2", "start").code, 0);
    EXPECT_NE(rig.call("n2", "promote", Rig::promotion("n2", "n2")).code, 0)
        << files << ": rows: " << rig.sql("n2", "SELECT COUNT(*) FROM d.t");
  }
}

TEST(MysqlFailover, a_datadir_older_than_its_log_is_not_promoted) {
  Rig rig({"n1", "n2"});
  std::ofstream(rig.folder("n1") + "/my.cnf", std::ios::app)
      << "[mysqld]\nlog-bin=" << rig.folder("n1") << "/run/bin\n";
  std::filesystem::create_directories(rig.folder("n1") + "/run");
  give_to_server(rig.folder("n1") + "/run");
  std::ofstream(rig.folder("n1") + "/run/bin.stamp") << "1000\n";  // of an earlier cluster
  ASSERT_NO_FATAL_FAILURE(rig.make_pair_of("n1", "n2"));
  rig.check_datadir_older_than_log("n1", "n2");
}

/// The manager would promote nothing until the last attempt has failed, and one on a hanging disk takes seconds.
TEST(MysqlFailover, a_primary_whose_start_fails_steps_aside) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(rig.make_pair_of("n1", "n2"));
  for (const char* const action : {"demote", "stop"}) ASSERT_EQ(rig.call("n1", action).code, 0);
  ASSERT_EQ(rig.attribute("n1", "fail-count-db#takeover_0"), "");
  std::ofstream(rig.folder("n1") + "/my.cnf", std::ios::app) << "[mysqld]\ninnodb-page-size=4k\n";
  ASSERT_EQ(rig.call("n1", "start").code, 1);
  EXPECT_EQ(rig.attribute("n1", "fail-count-db#takeover_0"), "INFINITY");
}

TEST(MysqlFailover, follows_and_takes_over_with_a_renamed_relay_log) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(rig.make_pair_of("n1", "n2"));
  ASSERT_EQ(rig.sql("n1", "INSERT INTO d.t VALUES (1)"), "");
  ASSERT_EQ(rig.call("n2", "stop").code, 0);
  std::ofstream(rig.folder("n2") + "/my.cnf", std::ios::app) << "[mysqld]\nrelay-log=other\n";
  ASSERT_EQ(rig.call("n2", "start", joining("n1")).code, 0);
  ASSERT_TRUE(rig.has_in_sync("n2"));
  ASSERT_NO_FATAL_FAILURE(rig.switch_over("n1", "n2"));
}

/// The replica has a prepared transaction with the same name as one that it has received. Returns the promotion.
Answer promote_with_xa_name_taken(Rig& rig, const std::string& statement) {
  rig.make_pair_of("n1", "n2");
  rig.end_background("n2");
  rig.run_in_session("n2", {"SET sql_log_bin = 0", "XA START 'y'", statement, "XA END 'y'", "XA PREPARE 'y'"});
  receive_without_applying(rig, "n1", "n2");
  rig.run_in_session("n1",
                     {"XA START 'y'", "INSERT INTO d.t VALUES (31)", "XA END 'y'", "XA PREPARE 'y'", "XA COMMIT 'y'"});
  rig.kill_server("n1");
  return rig.call("n2", "promote", Rig::promotion("n2", "n2"));
}

TEST(MysqlFailover, frees_an_xa_name_that_a_reader_has_taken) {
  Rig rig({"n1", "n2"});
  const Answer promoted = promote_with_xa_name_taken(rig, "SELECT 1");
  ASSERT_EQ(promoted.code, 0) << promoted.err;
  EXPECT_EQ(rig.sql("n2", "SELECT COUNT(*) FROM d.t"), "31");
}

TEST(MysqlFailover, never_rolls_back_an_xa_transaction_that_has_written) {
  Rig rig({"n1", "n2"});
  const Answer promoted = promote_with_xa_name_taken(rig, "INSERT INTO d.t VALUES (99)");
  EXPECT_TRUE(promoted.code != 0 && tests::has_facts(promoted.err, {"1440"})) << promoted.err;
  EXPECT_EQ(rig.sql("n2", "XA RECOVER"), "1 1 0 y");
}

/// A replica applies different domains in any order. Guides for hand-made setups advise one for each server.
TEST(MysqlFailover, keeps_the_order_although_the_nodes_have_other_domains) {
  Rig rig({"n1", "n2", "n3"});
  for (const char number : {'1', '2', '3'})
    std::ofstream(rig.folder(fmt::format("n{}", number)) + "/my.cnf", std::ios::app)
        << "[mysqld]\ngtid_domain_id=" << number << "\n";
  ASSERT_NO_FATAL_FAILURE(rig.make_pair_of("n1", "n2"));
  ASSERT_EQ(rig.sql("n1", "INSERT INTO d.t SELECT seq FROM d.seq_1_to_50000"), "");
  ASSERT_EQ(rig.sql("n1", "CREATE TABLE d.late (k INT PRIMARY KEY)"), "");
  ASSERT_NO_FATAL_FAILURE(rig.switch_over("n1", "n2"));
  ASSERT_EQ(rig.sql("n2", "INSERT INTO d.late VALUES (7)"), "");
  ASSERT_EQ(rig.call("n3", "start", joining("n2")).code, 0);
  ASSERT_TRUE(eventually(
      [&] { return rig.sql("n3", "SELECT k FROM d.late") == "7" || rig.slave("n3", "Last_SQL_Errno") != "0"; }));
  EXPECT_EQ(rig.slave("n3", "Last_SQL_Error"), "");
  ASSERT_EQ(rig.sql("n2", "SET GLOBAL gtid_domain_id = 6"), "");
  EXPECT_TRUE(eventually([&] { return rig.sql("n2", "SELECT @@global.gtid_domain_id") == "0"; }));
}

/// A dump of all databases has this table, and a server reads its position there at each start.
constexpr const char* position_of_a_dump = "INSERT INTO mysql.gtid_slave_pos VALUES (0, 800000, 1, 900000)";

TEST(MysqlFailover, undoes_the_position_and_the_record_of_a_dump) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(rig.make_pair_of("n1", "n2"));
  ASSERT_EQ(rig.sql("n1", position_of_a_dump), "");
  ASSERT_EQ(rig.sql("n1", "UPDATE systole.record SET record = 'e=99 q=1 p=other s=-'"), "");
  ASSERT_NO_FATAL_FAILURE(receive_without_applying(rig, "n1", "n2"));
  ASSERT_EQ(rig.sql("n2", "START SLAVE SQL_THREAD"), "");
  ASSERT_TRUE(eventually([&] { return rig.sql("n2", "SELECT COUNT(*) FROM d.t") == "30"; }));
  for (const char* const node : {"n2", "n1"})
    ASSERT_TRUE(eventually([&] {
      return rig.sql(node, "SELECT COUNT(*) FROM mysql.gtid_slave_pos WHERE server_id = 1") == "0";
    })) << node;
  EXPECT_EQ(rig.sql("n2", "SELECT MAX(seq_no) = SUBSTRING_INDEX(@@gtid_slave_pos, '-', -1) FROM mysql.gtid_slave_pos"),
            "1");
  EXPECT_TRUE(eventually([&] { return rig.sql("n2", "SELECT record LIKE '%p=n1%' FROM systole.record") == "1"; }));
}

TEST(MysqlFailover, does_not_skip_the_relay_log_after_such_a_dump) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(rig.make_pair_of("n1", "n2"));
  rig.end_background("n2");
  ASSERT_EQ(rig.sql("n1", position_of_a_dump), "");
  ASSERT_TRUE(eventually([&] { return rig.sql("n2", "SELECT MAX(seq_no) FROM mysql.gtid_slave_pos") == "900000"; }));
  ASSERT_NO_FATAL_FAILURE(receive_without_applying(rig, "n1", "n2"));
  for (const char* const node : {"n1", "n2"}) rig.kill_server(node);
  ASSERT_EQ(rig.call("n2", "start").code, 0);
  const Answer promoted = rig.call("n2", "promote", Rig::promotion("n2", "n2"));
  EXPECT_NE(promoted.code, 0) << "rows: " << rig.sql("n2", "SELECT COUNT(*) FROM d.t");
  EXPECT_TRUE(tests::has_facts(promoted.err, {"0-1-900000"}));
}

/// A delayed replica is made the server after a wrong statement on its source, by deleting its settings.
TEST(MysqlFailover, ignores_a_relay_log_from_before_the_cluster) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(rig.make_pair_of("n1", "n2"));
  ASSERT_NO_FATAL_FAILURE(receive_without_applying(rig, "n1", "n2"));
  for (const char* const node : {"n1", "n2"}) rig.end_background(node);
  ASSERT_EQ(rig.sql("n2", "SET STATEMENT sql_log_bin = 0 FOR DROP DATABASE systole"), "");
  for (const char* const node : {"n1", "n2"}) rig.kill_server(node);
  for (const char* const file :
       {"/data/master.info", "/data/systole_manifest", "/kept/records/db", "/../cluster/cluster/db"})
    ASSERT_TRUE(std::filesystem::remove(rig.folder("n2") + file)) << file;
  for (int round = 0; round < 2; ++round) {
    ASSERT_EQ(rig.call("n2", "start").code, 0);
    const Answer promoted = rig.call("n2", "promote", Rig::promotion("n2", "n2"));
    ASSERT_EQ(promoted.code, 0) << promoted.err;
    EXPECT_EQ(rig.sql("n2", "SELECT COUNT(*) FROM d.t"), "0");
    ASSERT_EQ(rig.call("n2", "stop").code, 0);
  }
}

/// A dump drops the table of the record for a moment, and a power failure can empty the settings.
TEST(MysqlFailover, applies_its_relay_log_without_settings_and_record_table) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(rig.make_pair_of("n1", "n2"));
  ASSERT_NO_FATAL_FAILURE(receive_without_applying(rig, "n1", "n2"));
  rig.end_background("n2");
  ASSERT_EQ(rig.sql("n2", "SET STATEMENT sql_log_bin = 0 FOR DROP TABLE IF EXISTS systole.record"), "");
  for (const char* const node : {"n1", "n2"}) rig.kill_server(node);
  std::filesystem::resize_file(rig.folder("n2") + "/data/master.info", 0);
  ASSERT_EQ(rig.call("n2", "start").code, 0);
  EXPECT_EQ(rig.sql("n2", "SELECT COUNT(*) FROM d.t"), "30");
}

/// n2 stands for a server outside the cluster that has the same account, as hand-made setups do.
TEST(MysqlFailover, a_restarted_primary_applies_nothing_of_an_outside_source) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(rig.make_pair_of("n1", "n2"));
  ASSERT_EQ(rig.sql("n2", "STOP SLAVE"), "");
  rig.release("n2");
  rig.end_background("n2");
  const Settings settings = settings_on(rig, "n1");
  ASSERT_EQ(rig.sql("n1", "SET GLOBAL gtid_slave_pos = @@gtid_binlog_pos"), "");
  ASSERT_EQ(rig.sql("n1", fmt::format("CHANGE MASTER TO MASTER_HOST = '{}', MASTER_PORT = {}, MASTER_USER = '{}', "
                                      "MASTER_PASSWORD = {}, MASTER_USE_GTID = slave_pos",
                                      rig.address("n2"), settings.peer_port(), settings.replication.user,
                                      sql_literal(settings.replication.password))),
            "");
  ASSERT_EQ(rig.sql("n2", "INSERT INTO d.t VALUES (1)"), "");
  ASSERT_EQ(rig.sql("n1", "START SLAVE IO_THREAD"), "");
  ASSERT_TRUE(eventually([&] { return rig.slave("n1", "Gtid_IO_Pos") == rig.sql("n2", "SELECT @@gtid_binlog_pos"); }))
      << rig.slave("n1", "Last_IO_Error");
  rig.kill_server("n1");
  ASSERT_EQ(rig.call("n1", "stop").code, 0);

  const std::string tool = rig.folder("n1") + "/crm_attribute";
  const std::string script =
      fmt::format("#!/bin/sh\ncase $* in *{}*) exit 102; esac\nexec {}/tests/agents/mysql/tools/crm_attribute \"$@\"\n",
                  record_properties, tests::source_folder());
  ASSERT_TRUE(write_file(tool, script, false, 0755));
  rig.prefer_programs_in(rig.folder("n1"));
  EXPECT_NE(rig.call("n1", "start").code, 0) << "without the cluster's record, n2 may be its successor";
  EXPECT_EQ(rig.slave("n1", "Master_Host"), rig.address("n2"));
  std::filesystem::remove(tool);
  ASSERT_EQ(rig.call("n1", "stop").code, 0);

  const Answer started = rig.call("n1", "start");
  ASSERT_EQ(started.code, 0) << started.err;
  EXPECT_EQ(rig.sql("n1", "SELECT COUNT(*) FROM d.t"), "0");
  EXPECT_EQ(rig.sql("n1", "SHOW SLAVE STATUS"), "");
}

TEST(MysqlFailover, does_not_fail_a_primary_without_free_connections) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(rig.make_pair_of("n1", "n2"));
  ASSERT_EQ(rig.call("n1", "monitor").code, 8);
  ASSERT_EQ(rig.sql("n1", "SET GLOBAL connect_timeout=600"), "");  // for clients that never log in
  sockaddr_in at{};
  at.sin_family = AF_INET;
  at.sin_port = htons(static_cast<std::uint16_t>(rig.port()));
  ASSERT_EQ(::inet_pton(AF_INET, rig.address("n1").c_str(), &at.sin_addr), 1);
  std::vector<Fd> silent;
  for (int i = 0; i < 15; ++i) {
    silent.emplace_back(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
    ASSERT_EQ(::connect(silent.back().get(), reinterpret_cast<const sockaddr*>(&at), sizeof at), 0);
    char greeting = 0;
    ASSERT_EQ(::recv(silent.back().get(), &greeting, 1, 0), 1);  // the server counts it now
  }
  ASSERT_EQ(rig.sql("n1", "SET GLOBAL max_connections=10"), "");  // last, so that no other session's end makes room
  ASSERT_TRUE(eventually([&] { return rig.sql("n1", "SELECT 1").find("1040") != std::string::npos; }));
  const Answer crowded = rig.call("n1", "monitor");
  EXPECT_EQ(crowded.code, 191) << crowded.err;
  EXPECT_NE(crowded.err.find("max_connections"), std::string::npos) << crowded.err;
  silent.clear();
  EXPECT_TRUE(eventually([&] { return rig.call("n1", "monitor").code == 8; }));
}

TEST(MysqlFailover, without_the_drain_loses_rows_so_these_tests_can_fail) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(rig.make_pair_of("n1", "n2"));
  ASSERT_NO_FATAL_FAILURE(receive_without_applying(rig, "n1", "n2"));
  rig.kill_server("n1");
  ASSERT_EQ(
      rig.call_program(tests::build_folder() + "/tests/mysql-nodrain", "n2", "promote", Rig::promotion("n2", "n2"))
          .code,
      0);
  EXPECT_EQ(rig.sql("n2", "SELECT COUNT(*) FROM d.t"), "0");
}

TEST(MysqlFailover, to_a_restarted_replica_keeps_its_received_transactions) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(rig.make_pair_of("n1", "n2"));
  ASSERT_NO_FATAL_FAILURE(receive_without_applying(rig, "n1", "n2"));
  rig.end_background("n2");  // as in a power failure of both nodes
  rig.kill_server("n2");
  rig.kill_server("n1");
  ASSERT_EQ(rig.call("n2", "start", {{"CRM_meta_notify_start_uname", "n2"}}).code, 0);
  EXPECT_EQ(rig.sql("n2", "SELECT COUNT(*) FROM d.t"), "30");
  ASSERT_EQ(rig.call("n2", "promote", Rig::promotion("n2", "n2")).code, 0);
  EXPECT_EQ(rig.sql("n2", "SELECT COUNT(*) FROM d.t"), "30");
  ASSERT_EQ(rig.call("n1", "start", joining("n2")).code, 0);
  EXPECT_TRUE(eventually([&] { return rig.sql("n1", "SELECT COUNT(*) FROM d.t") == "30"; }));
}

TEST(MysqlFailover, under_load_keeps_acknowledged_writes_and_the_old_primary_rejoins) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(rig.make_pair_of("n1", "n2"));
  std::set<int> acknowledged;
  std::string primary = "n1", replica = "n2";
  for (int round = 0; round < 4; ++round) {
    std::vector<std::unique_ptr<Writer>> writers;
    for (int w = 0; w < 3; ++w)
      writers.push_back(std::make_unique<Writer>(rig, primary, round * 1'000'000 + w * 100'000));
    ASSERT_TRUE(
        eventually([&] { return std::ranges::all_of(writers, [](const auto& w) { return w->count() > 50; }); }));
    rig.kill_server(primary);
    for (const auto& writer : writers) {
      writer->stop();
      acknowledged.insert(writer->acknowledged().begin(), writer->acknowledged().end());
    }
    const Answer promoted = rig.call(replica, "promote", Rig::promotion(replica, replica));
    ASSERT_EQ(promoted.code, 0) << promoted.err;
    EXPECT_TRUE(lost(rig, replica, acknowledged).empty()) << "round " << round;
    ASSERT_EQ(rig.call(replica, "monitor").code, 8);
    ASSERT_EQ(rig.sql(replica, fmt::format("INSERT INTO d.t VALUES ({})", round * 1'000'000 + 999'999)), "");
    const Answer joined = rig.call(primary, "start", joining(replica));
    ASSERT_EQ(joined.code, 0) << joined.err;
    ASSERT_TRUE(eventually([&] { return rig.call(primary, "monitor").code == 0 && rig.record().in_sync == primary; }));
    ASSERT_TRUE(rig.has_in_sync(primary));
    ASSERT_TRUE(rig.gets_score(primary, "100"));
    std::swap(primary, replica);
  }
  EXPECT_TRUE(eventually([&] { return lost(rig, replica, acknowledged).empty(); }));
  EXPECT_EQ(rig.sql(primary, "CHECKSUM TABLE d.t"), rig.sql(replica, "CHECKSUM TABLE d.t"));
}

TEST(MysqlFailover, by_plan_under_load_loses_nothing_and_is_quick) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(rig.make_pair_of("n1", "n2"));
  Writer one(rig, "n1", 0), two(rig, "n1", 1'000'000);
  ASSERT_TRUE(eventually([&] { return one.count() > 100 && two.count() > 100; }));
  Extra plan{{"CRM_meta_notify_active_uname", "n1 n2"},
             {"CRM_meta_notify_promoted_uname", "n1"},
             {"CRM_meta_notify_unpromoted_uname", "n2"},
             {"CRM_meta_notify_demote_uname", "n1"},
             {"CRM_meta_notify_promote_uname", "n2"}};
  const Answer demoted = rig.call("n1", "demote", plan);
  ASSERT_EQ(demoted.code, 0) << demoted.err;
  EXPECT_LT(demoted.took, 10s);
  one.stop();
  two.stop();
  std::set<int> acknowledged = one.acknowledged();
  acknowledged.insert(two.acknowledged().begin(), two.acknowledged().end());
  EXPECT_TRUE(lost(rig, "n2", acknowledged).empty()) << "demote returned before the replica had all";
  EXPECT_EQ(rig.log("n1").find("may not have reached a replica"), std::string::npos);
  EXPECT_EQ(rig.call("n1", "monitor").code, 0);

  Extra pre = plan;
  pre["CRM_meta_notify_type"] = "pre";
  pre["CRM_meta_notify_operation"] = "promote";
  for (const char* const node : {"n1", "n2"}) ASSERT_EQ(rig.call(node, "notify", pre).code, 0);
  const Answer promoted = rig.call("n2", "promote", plan);
  ASSERT_EQ(promoted.code, 0) << promoted.err;
  Extra post = pre;
  post["CRM_meta_notify_type"] = "post";
  ASSERT_EQ(rig.call("n1", "notify", post).code, 0);
  EXPECT_EQ(rig.sql("n2", "INSERT INTO d.t VALUES (5000000)"), "");
  EXPECT_TRUE(eventually([&] { return rig.sql("n1", "SELECT COUNT(*) FROM d.t WHERE k = 5000000") == "1"; }));
  EXPECT_EQ(rig.call("n1", "monitor").code, 0);
  EXPECT_EQ(rig.call("n2", "monitor").code, 8);
}

TEST(MysqlFailover, is_not_delayed_by_long_statements_or_frozen_replicas) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(rig.make_pair_of("n1", "n2"));
  std::thread reporter([&] { static_cast<void>(rig.sql("n1", "INSERT INTO d.t SELECT 1 + SLEEP(20)")); });
  ASSERT_TRUE(eventually([&] {
    return rig.sql("n1", "SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE STATE = 'User sleep'") == "1";
  }));
  ASSERT_TRUE(rig.server("n2")->signal(19));  // SIGSTOP: the replica neither acknowledges nor disconnects
  Extra plan{{"CRM_meta_notify_active_uname", "n1 n2"},
             {"CRM_meta_notify_promoted_uname", "n1"},
             {"CRM_meta_notify_demote_uname", "n1"},
             {"CRM_meta_timeout", "20000"},
             {"ack_timeout", "1s"}};
  const Answer demoted = rig.call("n1", "demote", plan);
  reporter.join();
  EXPECT_EQ(demoted.code, 0) << demoted.err;
  EXPECT_LT(demoted.took, 15s);
  EXPECT_EQ(rig.sql("n1", "SELECT @@read_only"), "1");
  EXPECT_NE(rig.log("n1").find("may not have reached a replica"), std::string::npos);
}

TEST(MysqlFailover, does_not_wait_for_a_primary_that_has_fallen_silent) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(rig.make_pair_of("n1", "n2"));
  // A receiver that stops waits this long for the primary to close its side.
  ASSERT_EQ(rig.sql("n2", "SET GLOBAL rpl_semi_sync_slave_kill_conn_timeout = 600"), "");
  ASSERT_TRUE(rig.server("n1")->signal(SIGSTOP));  // its connections stay open, but it does not answer
  const Answer promoted = rig.call("n2", "promote", Rig::promotion("n2", "n2"));
  EXPECT_EQ(promoted.code, 0) << promoted.err;
}

TEST(MysqlFailover, refuses_a_former_primary_whose_history_differs) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(rig.make_pair_of("n1", "n2"));
  rig.kill_server("n2");
  for (int k = 1; k <= 3; ++k) ASSERT_EQ(rig.sql("n1", fmt::format("INSERT INTO d.t VALUES ({})", k)), "");
  ASSERT_EQ(rig.call("n1", "stop").code, 0);  // a clean stop, so that the rows are kept
  ASSERT_EQ(rig.call("n2", "start", {{"CRM_meta_notify_start_uname", "n2"}}).code, 0);
  rig.force("n2");
  ASSERT_EQ(rig.call("n2", "promote", Rig::promotion("n2", "n2")).code, 0);
  Extra as_replica = joining("n2");
  as_replica["rejoin"] = "never";
  const Answer joined = rig.call("n1", "start", as_replica);
  EXPECT_EQ(joined.code, 1);
  EXPECT_NE(joined.err.find("never had"), std::string::npos) << joined.err;
  EXPECT_EQ(rig.slave("n1", "Slave_IO_Running"), "");
}

TEST(MysqlFailover, promotes_a_returning_server_only_by_force) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(rig.make_pair_of("n1", "n2"));
  rig.kill_server("n1");
  rig.end_background("n1");
  ASSERT_EQ(rig.call("n2", "promote", Rig::promotion("n2", "n2")).code, 0);
  rig.kill_server("n2");
  ASSERT_EQ(rig.call("n1", "start", joining("n2")).code, 0) << "n2 is promoted, says the cluster, but does not answer";
  EXPECT_TRUE(rig.gets_score("n1", ""));
  const Answer promoted = rig.call("n1", "promote", Rig::promotion("n1", "n1"));
  EXPECT_EQ(promoted.code, 1);
  EXPECT_NE(promoted.err.find("has not caught up"), std::string::npos) << promoted.err;
  EXPECT_EQ(rig.sql("n1", "SELECT @@read_only"), "1");
  rig.force("n1");
  ASSERT_TRUE(rig.gets_score("n1", "100"));
  ASSERT_EQ(rig.call("n1", "promote", Rig::promotion("n1", "n1")).code, 0);
  EXPECT_TRUE(rig.gets_score("n1", "1000"));
}

TEST(MysqlFailover, makes_a_crashed_primary_wait_for_its_successors_promotion) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(rig.make_pair_of("n1", "n2"));
  ASSERT_EQ(rig.sql("n1", "INSERT INTO d.t VALUES (1)"), "");
  rig.kill_server("n1");
  const Extra transition{{"CRM_meta_notify_promoted_uname", "n1"},  {"CRM_meta_notify_demote_uname", "n1"},
                         {"CRM_meta_notify_active_uname", "n1 n2"}, {"CRM_meta_notify_stop_uname", "n1"},
                         {"CRM_meta_notify_start_uname", "n1"},     {"CRM_meta_notify_promote_uname", "n2"}};
  const Answer restarted = rig.call("n1", "start", transition);
  ASSERT_EQ(restarted.code, 0) << restarted.err;
  EXPECT_EQ(rig.slave("n1", "Slave_IO_Running"), "") << "n2 is not a primary yet";
  ASSERT_EQ(rig.call("n2", "promote", transition).code, 0);
  EXPECT_EQ(rig.sql("n2", "SELECT @@rpl_semi_sync_master_enabled"), "0")
      << "no replica could acknowledge the first commit";
  ASSERT_EQ(rig.sql("n2", "INSERT INTO d.t VALUES (2)"), "");
  ASSERT_EQ(rig.call("n1", "monitor").code, 0);  // replication is set up even without a notification
  EXPECT_TRUE(eventually([&] { return rig.sql("n1", "SELECT COUNT(*) FROM d.t") == "2"; }));
  ASSERT_EQ(rig.call("n1", "monitor").code, 0);
  EXPECT_TRUE(rig.gets_score("n1", "100"));
}

TEST(MysqlFailover, refuses_promotion_when_two_histories_have_diverged) {
  Rig rig({"n1", "n2"});
  for (const char* const node : {"n1", "n2"}) {  // each server has been written to
    ASSERT_EQ(rig.call(node, "start").code, 0);
    ASSERT_EQ(rig.sql(node, "INSERT INTO d.t VALUES (1)"), "");
  }
  Extra pre = Rig::promotion("n1", "n1 n2");
  pre["CRM_meta_notify_type"] = "pre";
  pre["CRM_meta_notify_operation"] = "promote";
  for (const char* const node : {"n1", "n2"}) ASSERT_EQ(rig.call(node, "notify", pre).code, 0);
  const Answer promoted = rig.call("n1", "promote", Rig::promotion("n1", "n1 n2"));
  EXPECT_EQ(promoted.code, 1);
  EXPECT_NE(promoted.err.find("diverged"), std::string::npos) << promoted.err;
  EXPECT_EQ(rig.sql("n1", "SELECT @@read_only"), "1");
}

TEST(MysqlFailover, yields_to_a_node_that_received_more) {
  Rig rig({"n1", "n2", "n3"});
  ASSERT_NO_FATAL_FAILURE(rig.make_pair_of("n1", "n2"));
  ASSERT_EQ(rig.call("n3", "start", joining("n1")).code, 0);
  ASSERT_EQ(rig.sql("n2", "STOP SLAVE"), "");
  rig.release("n2");
  for (int k = 1; k <= 5; ++k) ASSERT_EQ(rig.sql("n1", fmt::format("INSERT INTO d.t VALUES ({})", k)), "");
  ASSERT_TRUE(eventually([&] { return rig.sql("n3", "SELECT COUNT(*) FROM d.t") == "5"; }));
  rig.kill_server("n1");
  Extra pre = Rig::promotion("n2", "n2 n3");
  pre["CRM_meta_notify_type"] = "pre";
  pre["CRM_meta_notify_operation"] = "promote";
  for (const char* const node : {"n2", "n3"}) ASSERT_EQ(rig.call(node, "notify", pre).code, 0);
  rig.end_background("n3");
  rig.force("n2");
  const Answer behind = rig.call("n2", "promote", Rig::promotion("n2", "n2 n3"));
  EXPECT_EQ(behind.code, 1);
  EXPECT_TRUE(tests::has_facts(behind.err, {"n3", "promoted instead"}));
  EXPECT_TRUE(rig.gets_score("n3", "500"));
  rig.force("n3");
  ASSERT_EQ(rig.call("n3", "promote", Rig::promotion("n3", "n2 n3")).code, 0);
  ASSERT_EQ(rig.call("n2", "notify", Rig::after_promotion("n3", "n2 n3")).code, 0);
  EXPECT_TRUE(eventually([&] { return rig.sql("n2", "SELECT COUNT(*) FROM d.t") == "5"; }));
}

TEST(MysqlEvents, run_on_the_primary_and_only_there) {
  Rig rig({"n1", "n2"});
  for (const char* const node : {"n1", "n2"})
    std::ofstream(rig.folder(node) + "/my.cnf", std::ios::app) << "event_scheduler=ON\n";
  ASSERT_NO_FATAL_FAILURE(rig.make_pair_of("n1", "n2"));
  const auto scheduler = [&](const std::string& node) { return rig.sql(node, "SELECT @@event_scheduler"); };
  EXPECT_EQ(scheduler("n1") + scheduler("n2"), "ONOFF");
  for (const char* const statement : {"CREATE TABLE d.ticks (k INT PRIMARY KEY AUTO_INCREMENT, id BIGINT)",
                                      "CREATE DEFINER=app@localhost EVENT d.`a tick` ON SCHEDULE EVERY 1 SECOND ON "
                                      "COMPLETION PRESERVE DO INSERT INTO "
                                      "d.ticks (id) VALUES (@@server_id)"})
    ASSERT_EQ(rig.sql("n1", statement), "");
  const auto ticks_of = [&](const std::string& node) {
    return rig.sql(node, "SELECT COUNT(*) > 0 FROM d.ticks WHERE id = @@server_id");
  };
  EXPECT_TRUE(eventually([&] { return ticks_of("n1") == "1"; }));

  ASSERT_NO_FATAL_FAILURE(rig.switch_over("n1", "n2"));
  EXPECT_EQ(scheduler("n1") + scheduler("n2"), "OFFON");
  EXPECT_TRUE(eventually([&] { return ticks_of("n2") == "1"; })) << "an event that came by replication";
  EXPECT_EQ(rig.sql("n2", "SELECT DEFINER, ON_COMPLETION FROM information_schema.EVENTS"), "app@localhost PRESERVE");

  ASSERT_EQ(rig.sql("n1", "SET GLOBAL event_scheduler=ON"), "");
  static_cast<void>(rig.call("n1", "monitor"));
  EXPECT_EQ(scheduler("n1"), "OFF") << "a replica's events would write";

  ASSERT_EQ(rig.sql("n2", "ALTER EVENT d.`a tick` DISABLE"), "");
  ASSERT_EQ(rig.sql("n2", "SET GLOBAL event_scheduler=OFF"), "");
  ASSERT_NO_FATAL_FAILURE(rig.switch_over("n2", "n1"));
  EXPECT_EQ(rig.call("n1", "monitor").code, 8);
  EXPECT_EQ(rig.sql("n1", "SELECT STATUS FROM information_schema.EVENTS"), "DISABLED");
  EXPECT_EQ(scheduler("n1"), "OFF") << "the administrator's setting counts, not the configuration";
}

TEST(MysqlEvents, keep_a_manual_scheduler_setting_across_switchovers) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(rig.make_pair_of("n1", "n2"));
  ASSERT_EQ(rig.sql("n1", "CREATE EVENT d.tick ON SCHEDULE EVERY 1 HOUR DO DO 1"), "");
  ASSERT_TRUE(eventually([&] { return rig.sql("n2", "SELECT COUNT(*) FROM information_schema.EVENTS") == "1"; }));
  const auto switch_over = [&](const std::string& from, const std::string& to) {
    rig.switch_over(from, to);
    EXPECT_EQ(rig.call(to, "monitor").code, 8);
    return rig.sql(to, "SELECT @@event_scheduler");
  };
  EXPECT_EQ(switch_over("n1", "n2"), "OFF");
  ASSERT_EQ(rig.sql("n2", "SET GLOBAL event_scheduler=ON"), "");
  EXPECT_EQ(rig.call("n2", "monitor").code, 8);
  EXPECT_EQ(rig.sql("n2", "SELECT STATUS FROM information_schema.EVENTS"), "ENABLED");
  EXPECT_EQ(switch_over("n2", "n1"), "ON");
  EXPECT_EQ(rig.sql("n2", "SELECT @@event_scheduler"), "OFF");
  ASSERT_EQ(rig.sql("n1", "SET GLOBAL event_scheduler=OFF"), "");
  EXPECT_EQ(rig.call("n1", "monitor").code, 8);
  EXPECT_EQ(switch_over("n1", "n2"), "OFF");
}

TEST(MysqlFailover, gives_each_primary_a_new_server_id) {
  Rig rig({"n1"});
  std::set<std::string> ids;
  for (int round = 0; round < 3; ++round) {
    ASSERT_EQ(rig.call("n1", "start").code, 0);
    ids.insert(rig.sql("n1", "SELECT @@server_id"));
    ASSERT_EQ(rig.call("n1", "promote", Rig::promotion("n1", "n1")).code, 0);
    ids.insert(rig.sql("n1", "SELECT @@server_id"));
    ASSERT_EQ(rig.call("n1", "stop").code, 0);
  }
  EXPECT_EQ(ids.size(), 6U);
}

}  // namespace
}  // namespace systole::mysql
