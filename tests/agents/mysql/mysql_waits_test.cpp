// SPDX-License-Identifier: GPL-2.0-or-later
// Causes for which a replica could wait for ever. Each is either removed, or reported.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>

#include "agents/mysql/policy/comparison.hpp"
#include "agents/mysql/protocol/report.hpp"
#include "tests/agents/mysql/rejoin_rig.hpp"

namespace systole::mysql {
namespace {

namespace fs = std::filesystem;

class Pair : public testing::Test {
 protected:
  void lose_power(const std::string& node) {
    rig.end_background(node);
    rig.kill_server(node);
  }

  /// Returns the numbered files in the datadir whose names contain `part`, oldest first.
  std::vector<fs::path> logs(const std::string& node, const std::string& part) {
    std::vector<fs::path> found;
    for (const auto& entry : fs::directory_iterator(rig.folder(node) + "/data"))
      if (entry.path().filename().string().find(part + ".0") != std::string::npos) found.push_back(entry.path());
    std::ranges::sort(found);
    return found;
  }

  void expect_a_copy(const std::string& replica, const std::string& primary) {
    ASSERT_TRUE(is_ended_for_copy(rig, replica, primary));
    ASSERT_EQ(rig.call(replica, "start", joining(primary)).code, 0);
    EXPECT_TRUE(eventually([&] { return checksums(rig, "n1") == checksums(rig, "n2"); }));
    EXPECT_TRUE(rig.has_in_sync(replica));
  }

  void expect_to_apply_a_torn_relay_log(bool is_encrypted) {
    for (const char* const node : {"n1", "n2"}) rig.end_background(node);  // n2 stays in sync, however slow it is
    ASSERT_EQ(rig.sql("n2", "STOP SLAVE SQL_THREAD"), "");
    ASSERT_NO_FATAL_FAILURE(run_each(rig, "n1",
                                     {"BEGIN NOT ATOMIC FOR i IN 100..399 DO INSERT INTO d.t VALUES (i); END FOR; END",
                                      "FLUSH BINARY LOGS", "CREATE TABLE d.m (k INT) ENGINE=MyISAM",
                                      "BEGIN NOT ATOMIC XA START 'x'; INSERT INTO d.t VALUES (400); "
                                      "XA END 'x'; XA PREPARE 'x'; XA COMMIT 'x'; END",
                                      "SET STATEMENT foreign_key_checks=0 FOR INSERT INTO d.m VALUES (1)"}));
    const std::string position = rig.sql("n1", "SELECT @@gtid_binlog_pos");
    const fs::path last = logs("n2", "relay-bin").back();
    const auto size_before = fs::file_size(last);
    ASSERT_EQ(rig.sql("n1", "INSERT INTO d.t VALUES (500)"), "");
    lose_power("n2");
    lose_power("n1");
    ASSERT_EQ(text_of(last).find("INSERT") == std::string::npos, is_encrypted);
    // The last transaction is torn. It need not be the end of the file: a binary log checkpoint may follow.
    ASSERT_GT(fs::file_size(last), size_before + 100);
    fs::resize_file(last, size_before + 100);
    ASSERT_EQ(rig.call("n2", "start", {{"CRM_meta_notify_start_uname", "n2"}}).code, 0);
    EXPECT_EQ(rig.sql("n2", "SELECT @@gtid_slave_pos"), position);
    EXPECT_EQ(rig.sql("n2", "SELECT COUNT(*), MAX(k) FROM d.t"), "304 400");
    EXPECT_NE(rig.sql("n2", "SELECT @@slave_parallel_threads"), "0");
  }

  std::string fault() {
    const auto report = parse_report(rig.attribute("n2", "db-report"));
    return report && report->fault ? to_string(*report->fault) : "";
  }

  Rig rig{{"n1", "n2"}};
};

class EncryptedPair : public Pair {
 protected:
  void SetUp() override {
    for (const std::string node : {"n1", "n2"}) {
      const std::string keys = rig.folder("n1") + "/keys";
      std::ofstream(keys) << "1;" << std::string(64, 'a') << "\n";
      give_to_server(keys);
      std::ofstream(rig.folder(node) + "/my.cnf", std::ios::app)
          << "plugin-load-add=file_key_management\nfile-key-management-filename=" << keys
          << "\ninnodb-encrypt-tables=ON\ninnodb-encrypt-log=ON\nencrypt-binlog=ON\n";
    }
    make_pair_with_tables(rig);
  }
};

TEST_F(Pair, applies_a_torn_relay_log_after_a_power_failure) {
  ASSERT_NO_FATAL_FAILURE(make_pair_with_tables(rig));
  expect_to_apply_a_torn_relay_log(false);
}

TEST_F(Pair, applies_a_relay_log_whose_position_was_never_flushed) {
  ASSERT_NO_FATAL_FAILURE(make_pair_with_tables(rig));
  for (const char* const node : {"n1", "n2"}) rig.end_background(node);
  ASSERT_EQ(rig.sql("n2", "STOP SLAVE SQL_THREAD"), "");
  ASSERT_EQ(rig.sql("n1", "INSERT INTO d.t VALUES (500)"), "");
  lose_power("n2");
  lose_power("n1");
  std::ofstream(rig.folder("n2") + "/data/relay-log.info") << "5\n./mysql-relay-bin.000000\n4\n\n0\n0\n";
  ASSERT_EQ(rig.call("n2", "start", {{"CRM_meta_notify_start_uname", "n2"}}).code, 0);
  EXPECT_EQ(rig.sql("n2", "SELECT MAX(k) FROM d.t"), "500");
}

TEST_F(Pair, refuses_to_read_a_view_in_a_tables_place) {
  ASSERT_NO_FATAL_FAILURE(make_pair_with_tables(rig));
  ASSERT_EQ(rig.sql("n1", "CREATE VIEW d.swapped AS SELECT k FROM d.t"), "");
  const std::string sum = sum_question(shape_of({"d", "swapped"}, {{"k", "int", ""}}, {}), {}, {});
  EXPECT_NE(rig.sql("n1", sum).find("doesn't exist in table"), std::string::npos);
}

TEST_F(EncryptedPair, applies_a_torn_relay_log_after_a_power_failure) {
  expect_to_apply_a_torn_relay_log(true);
}

TEST_F(EncryptedPair, survives_a_restart_of_the_replica_and_a_failover) {
  ASSERT_EQ(rig.call("n2", "stop").code, 0);
  ASSERT_EQ(rig.call("n2", "start", joining("n1")).code, 0);
  ASSERT_TRUE(eventually([&] { return flows(rig, "n2"); }));
  ASSERT_TRUE(rig.has_in_sync("n2"));
  ASSERT_EQ(rig.sql("n2", "STOP SLAVE SQL_THREAD"), "");
  ASSERT_EQ(rig.sql("n1", "INSERT INTO d.t VALUES (4)"), "");
  lose_power("n1");
  const Answer promoted = rig.call("n2", "promote", Rig::promotion("n2", "n2"));
  ASSERT_EQ(promoted.code, 0) << promoted.err;
  EXPECT_EQ(rig.sql("n2", "SELECT MAX(k) FROM d.t"), "4");
  ASSERT_EQ(rig.call("n1", "start", joining("n2")).code, 0);
  EXPECT_TRUE(rig.has_in_sync("n1"));
}

TEST_F(EncryptedPair, gets_a_copy_only_if_a_statement_precedes_the_crash) {
  const auto crash_after = [&](const std::string& statement) {
    ASSERT_EQ(rig.sql("n1", statement), "");
    const std::string position = rig.sql("n1", "SELECT @@gtid_binlog_pos");
    ASSERT_TRUE(eventually([&] { return rig.sql("n2", "SELECT @@gtid_slave_pos") == position; }));
    lose_power("n2");
    ASSERT_EQ(rig.call("n2", "start", joining("n1")).code, 0);
  };
  const auto manifest = [&] { return text_of(rig.folder("n2") + "/data/systole_manifest"); };
  ASSERT_NO_FATAL_FAILURE(crash_after("INSERT INTO d.t VALUES (4)"));
  EXPECT_EQ(manifest().find("incomplete"), std::string::npos);
  ASSERT_TRUE(rig.has_in_sync("n2"));
  ASSERT_NO_FATAL_FAILURE(crash_after("CREATE TABLE d.copied SELECT * FROM d.t"));
  ASSERT_NE(manifest().find("incomplete"), std::string::npos);
  expect_a_copy("n2", "n1");
}

TEST_F(EncryptedPair, gets_a_copy_instead_of_a_rollback) {
  ASSERT_EQ(rig.call("n2", "stop").code, 0);
  ASSERT_EQ(rig.sql("n1", "INSERT INTO d.t VALUES (100)"), "");
  ASSERT_EQ(rig.call("n1", "stop").code, 0);
  ASSERT_EQ(rig.call("n2", "start", {{"CRM_meta_notify_start_uname", "n2"}}).code, 0);
  rig.force("n2");
  ASSERT_EQ(rig.call("n2", "promote", Rig::promotion("n2", "n2")).code, 0);
  ASSERT_EQ(rig.call("n1", "start", joining("n2")).code, 0);
  expect_a_copy("n1", "n2");
  EXPECT_NE(rig.log("n1").find("keeping the old database"), std::string::npos);
}

class DeletedBinaryLogs : public Pair {
 protected:
  void SetUp() override { make_pair_with_tables(rig); }

  void delete_them() {
    const std::string name = fs::path(rig.sql("n1", "SELECT @@log_bin_basename")).filename();
    const std::vector<fs::path> deleted = logs("n1", name);
    ASSERT_FALSE(deleted.empty());
    for (const fs::path& log : deleted) fs::remove(log);
    ASSERT_TRUE(eventually([&] {
      return rig.sql("n1", "SHOW BINARY LOGS").find(deleted.back().filename().string()) == std::string::npos;
    }));
  }
};

TEST_F(DeletedBinaryLogs, affect_neither_a_current_replica_nor_crash_recovery) {
  ASSERT_NO_FATAL_FAILURE(delete_them());
  EXPECT_NE(rig.log("n1").find("was deleted while the server runs"), std::string::npos);
  ASSERT_NO_FATAL_FAILURE(run_each(rig, "n2", {"STOP SLAVE", "START SLAVE"}));
  ASSERT_EQ(rig.sql("n1", "INSERT INTO d.t VALUES (4)"), "");
  EXPECT_TRUE(eventually([&] { return rig.sql("n2", "SELECT MAX(k) FROM d.t") == "4"; }));
  lose_power("n1");
  EXPECT_EQ(rig.call("n1", "start").code, 0);
}

TEST_F(DeletedBinaryLogs, and_their_index_are_replaced) {
  const std::string index = rig.sql("n1", "SELECT @@log_bin_index");
  ASSERT_TRUE(fs::remove(index));
  ASSERT_NO_FATAL_FAILURE(delete_them());
  EXPECT_NE(text_of(index).find(words(rig.sql("n1", "SHOW MASTER STATUS")).front()), std::string::npos);
}

TEST_F(DeletedBinaryLogs, that_a_replica_needs_lead_to_a_copy) {
  ASSERT_EQ(rig.call("n2", "stop").code, 0);
  ASSERT_EQ(rig.sql("n1", "INSERT INTO d.t VALUES (4)"), "");
  ASSERT_NO_FATAL_FAILURE(delete_them());
  ASSERT_EQ(rig.call("n2", "start", joining("n1")).code, 0);
  expect_a_copy("n2", "n1");
}

TEST_F(DeletedBinaryLogs, between_others_are_reported_by_the_waiting_replica) {
  ASSERT_NO_FATAL_FAILURE(run_each(rig, "n1", {"FLUSH BINARY LOGS", "INSERT INTO d.t VALUES (4)"}));
  ASSERT_EQ(rig.call("n2", "stop").code, 0);
  const std::string needed = words(rig.sql("n1", "SHOW MASTER STATUS")).front();
  ASSERT_NO_FATAL_FAILURE(run_each(rig, "n1", {"INSERT INTO d.t VALUES (5)", "FLUSH BINARY LOGS"}));
  ASSERT_TRUE(fs::remove(rig.folder("n1") + "/data/" + needed));
  ASSERT_EQ(rig.call("n2", "start", joining("n1")).code, 0);
  EXPECT_TRUE(eventually([&] { return fault().starts_with("stalled "); })) << fault();
}

TEST_F(Pair, commits_wait_again_after_the_millionth_log) {
  std::ofstream(rig.folder("n1") + "/data/mysql-bin.999990") << "";
  ASSERT_NO_FATAL_FAILURE(rig.make_pair_of("n1", "n2"));
  const auto write = [&] { rig.sql("n1", "UPDATE d.t SET k = k + 1"); };
  const auto waits = [&] { return rig.sql("n1", "SHOW GLOBAL STATUS LIKE 'Rpl_semi_sync_master_net_waits'"); };
  const auto is_last = [&] { return rig.sql("n1", "SHOW MASTER STATUS").contains(".999999"); };
  for (int i = 0; i < 9 && !is_last(); ++i) ASSERT_EQ(rig.sql("n1", "FLUSH BINARY LOGS"), "");
  ASSERT_TRUE(is_last());
  ASSERT_EQ(rig.sql("n1", "INSERT INTO d.t VALUES (1)"), "");
  const std::uint64_t before = rig.record().sequence;
  ASSERT_EQ(rig.sql("n1", "FLUSH BINARY LOGS"), "");
  EXPECT_TRUE(eventually([&] { return write(), rig.record().sequence > before; })) << "the replica leaves sync";
  ASSERT_TRUE(eventually([&] { return rig.has_in_sync("n2"); }));
  EXPECT_TRUE(eventually([&, first = waits()] { return write(), waits() != first; }));
}

TEST_F(Pair, notices_a_dropped_account_before_it_reconnects) {
  ASSERT_NO_FATAL_FAILURE(rig.make_pair_of("n1", "n2"));
  const std::string host = rig.sql("n1", "SELECT Host FROM mysql.user WHERE User = 'repl'");
  ASSERT_EQ(rig.sql("n1", fmt::format("RENAME USER repl@'{0}' TO gone@'{0}'", host)), "");
  EXPECT_TRUE(eventually([&] { return fault().starts_with("login "); })) << fault();
  EXPECT_TRUE(flows(rig, "n2"));
  EXPECT_TRUE(rig.has_in_sync("n2"));
  ASSERT_EQ(rig.sql("n1", fmt::format("RENAME USER gone@'{0}' TO repl@'{0}'", host)), "");
  EXPECT_TRUE(eventually([&] { return fault().empty(); })) << fault();
}

}  // namespace
}  // namespace systole::mysql
