// SPDX-License-Identifier: GPL-2.0-or-later
// A server with errant transactions follows the primary again, and its errant transactions are archived.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <thread>

#include "agents/mysql/server/archive_folder.hpp"
#include "agents/mysql/server/owner.hpp"
#include "agents/mysql/store/archives.hpp"
#include "agents/mysql/store/state_file.hpp"
#include "common/base/text.hpp"
#include "common/os/child.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"
#include "tests/agents/mysql/rejoin_rig.hpp"

namespace systole::mysql {
namespace {

/// n1 continues alone and then stops. n2 is promoted without n1's last changes, and makes its own.
void part(Rig& rig, const std::vector<std::string>& alone) {
  rig.kill_server("n2");
  ASSERT_NO_FATAL_FAILURE(run_each(rig, "n1", alone));
  ASSERT_EQ(rig.call("n1", "stop").code, 0);  // a clean stop, so that nothing is truncated
  ASSERT_EQ(rig.call("n2", "start", {{"CRM_meta_notify_start_uname", "n2"}}).code, 0);
  rig.force("n2");
  ASSERT_EQ(rig.call("n2", "promote", Rig::promotion("n2", "n2")).code, 0);
  ASSERT_NO_FATAL_FAILURE(
      run_each(rig, "n2", {"INSERT INTO d.t VALUES (500)", "UPDATE d.wide SET v = 5 WHERE id = 1"}));
}

/// Runs the command that the archive's summary advises, against n2.
void apply_again(const Rig& rig, const std::filesystem::path& archive) {
  const auto filter =
      between(text_of(archive / "summary"), "  mariadb-binlog tail.binlog | ", " | mariadb --binary-mode");
  ASSERT_TRUE(filter);
  const auto again =
      run_program({"sh", "-c",
                   fmt::format("mariadb-binlog --no-defaults {}/tail.binlog | {} | mariadb --no-defaults "
                               "--binary-mode --socket={}/run/socket",
                               archive.string(), *filter, rig.folder("n2"))},
                  {{"PATH", "/usr/bin:/bin"}, {"LC_ALL", "C.UTF-8"}}, boot_time() + 20s);
  ASSERT_TRUE(again && again->code == 0) << again->err;
}

TEST(MysqlRejoin, rolls_back_and_archives_errant_transactions) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(make_pair_with_tables(rig));
  ASSERT_NO_FATAL_FAILURE(part(rig, changes));
  const Answer joined = rig.call("n1", "start", joining("n2"));
  ASSERT_EQ(joined.code, 0) << joined.err;
  ASSERT_TRUE(eventually([&] { return flows(rig, "n1") && checksums(rig, "n1") == checksums(rig, "n2"); }));
  EXPECT_TRUE(
      eventually([&] { return rig.call("n1", "monitor").code == 0 && rig.attribute("n1", "readable") == "1"; }));
  EXPECT_EQ(rig.sql("n1", "SELECT @@read_only"), "1");
  EXPECT_EQ(rig.sql("n1", "SHOW TABLES IN systole LIKE 'rejoin'"), "");

  ASSERT_EQ(archives(rig, "n1").size(), 1U);
  const std::filesystem::path folder = archives(rig, "n1").front();
  const std::string summary = text_of(folder / "summary");
  EXPECT_NE(summary.find("9 transactions"), std::string::npos) << summary;
  EXPECT_NE(summary.find("`d`.`t`  3 rows inserted, 3 updated, 1 deleted"), std::string::npos) << summary;
  EXPECT_NE(summary.find("UPDATE d.keyless SET a = 7"), std::string::npos) << summary;

  // An administrator can apply the archived changes to the primary.
  ASSERT_EQ(rig.sql("n2", "DELETE FROM d.t WHERE k = 500"), "");
  ASSERT_EQ(rig.sql("n2", "UPDATE d.wide SET v = 1 WHERE id = 1"), "");
  ASSERT_NO_FATAL_FAILURE(apply_again(rig, folder));
  EXPECT_EQ(rig.sql("n2", "SELECT COUNT(*) FROM d.t WHERE k > 1000"), "3");
  EXPECT_TRUE(eventually([&] { return checksums(rig, "n1") == checksums(rig, "n2"); }));
}

TEST(MysqlRejoin, an_archive_is_applied_whatever_clients_have_written) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(make_pair_with_tables(rig));
  rig.kill_server("n2");
  rig.run_in_session(
      "n1", {"BEGIN", "INSERT INTO d.t VALUES (1001)",
             "SAVEPOINT `@@session.server_id=\nCREATE DATABASE injected/*!*/;\n# `", "INSERT INTO d.t VALUES (1002)",
             "COMMIT", "INSERT INTO d.t VALUES (1000 + LENGTH(_binary'\xff\xd8" + std::string(1, 0) + "'))",
             "SET NAMES gbk", "BEGIN", "INSERT INTO d.t VALUES (1004)", "SAVEPOINT `\xd6\xd0`", "COMMIT"});
  ASSERT_NO_FATAL_FAILURE(part(rig, {}));
  ASSERT_EQ(rig.call("n1", "start", joining("n2")).code, 0);
  const auto is_saved = [&] {
    return archives_in(archives_folder(agents::paths_from(rig.environment("n1", "start"))), "db").value().size() == 1;
  };
  ASSERT_TRUE(eventually(is_saved));
  ASSERT_NO_FATAL_FAILURE(apply_again(rig, archives(rig, "n1").front()));
  EXPECT_EQ(rig.sql("n2", "SELECT COUNT(*) FROM d.t WHERE k > 1000"), "4");
  EXPECT_EQ(rig.sql("n2", "SHOW DATABASES LIKE 'injected'"), "");
}

TEST(MysqlRejoin, the_manifest_cannot_lead_an_archive_elsewhere) {
  Rig rig({"n1"});
  const std::string folder = rig.folder("n1") + "/archives", other = rig.folder("n1") + "/backups-db";
  std::filesystem::create_directories(other + "/full");
  const Settings settings;
  const ErrantTransactions errant;
  for (const std::string& name : {std::string("../backups-db"), std::string("..\0-db", 6), std::string("2027-other")}) {
    const auto saved =
        archive_errant({.folder = folder, .resource = "db", .node = {}, .env = {}}, name,
                       {.settings = settings, .errant = errant, .files = {}, .primary = {}}, Deadline::in(60s));
    ASSERT_FALSE(saved) << name;
    EXPECT_EQ(saved.error().code, Errc::corrupt);
  }
  EXPECT_TRUE(std::filesystem::exists(other + "/full"));
}

TEST(MysqlRejoin, an_archive_is_unread_whatever_its_time_is) {
  Rig rig({"n1"});
  const std::string folder = rig.folder("n1") + "/archives";
  std::filesystem::create_directories(folder + "/" + archive_name("2037", "db", Archives::errant));
  ASSERT_TRUE(mark_archives_as_read(folder, archives_in(folder, "").value()));
  EXPECT_EQ(unread_archives(folder, "db").value(), Archives::none);
  std::filesystem::create_directories(folder + "/" + archive_name("2027", "db", Archives::lost));
  EXPECT_EQ(unread_archives(folder, "db").value(), Archives::lost);
}

Extra without_copy(Extra extra = {}) {
  extra["reseed"] = "never";
  return extra;
}

TEST(MysqlRejoin, leaves_a_server_alone_whose_transactions_are_not_row_changes) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(make_pair_with_tables(rig));
  ASSERT_NO_FATAL_FAILURE(part(
      rig, {"INSERT INTO d.t VALUES (100)", "ALTER TABLE d.t ADD COLUMN c INT", "INSERT INTO d.t VALUES (101, 1)"}));
  ASSERT_EQ(rig.call("n1", "start", without_copy(joining("n2"))).code, 0);
  Answer seen;
  ASSERT_TRUE(eventually([&] {
    seen = rig.call("n1", "monitor", without_copy());
    return seen.err.find("new copy") != std::string::npos;
  })) << seen.err;
  EXPECT_EQ(seen.code, 190);
  EXPECT_NE(seen.err.find("ALTER TABLE d.t"), std::string::npos) << seen.err;
  EXPECT_EQ(rig.sql("n1", "SELECT COUNT(*) FROM d.t WHERE k >= 100"), "2") << "nothing is undone";
  EXPECT_EQ(rig.attribute("n1", "readable"), "0");
  EXPECT_TRUE(rig.gets_score("n1", ""));
  EXPECT_EQ(rig.call("n1", "promote", Rig::promotion("n1", "n1")).code, 1);
}

/// A full disk can do this: the server has carried out a transaction, and its binary log ends before it.
TEST(MysqlRejoin, needs_a_new_copy_when_the_log_lacks_errant_transactions) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(make_pair_with_tables(rig));
  const std::filesystem::path log = std::filesystem::path(rig.sql("n1", "SELECT @@log_bin_basename")).parent_path() /
                                    words(rig.sql("n1", "SHOW MASTER STATUS")).front();
  const std::uintmax_t before = std::filesystem::file_size(log);
  ASSERT_NO_FATAL_FAILURE(part(rig, {"INSERT INTO d.t VALUES (100)"}));
  std::filesystem::resize_file(log, before);
  ASSERT_EQ(rig.call("n1", "start", without_copy(joining("n2"))).code, 0);
  Answer seen;
  EXPECT_TRUE(eventually([&] {
    seen = rig.call("n1", "monitor", without_copy());
    return seen.err.find("new copy") != std::string::npos && seen.err.find("lacks") != std::string::npos;
  })) << seen.err;
}

TEST(MysqlRejoin, needs_a_new_copy_when_the_rollback_fails_for_good) {
  const std::vector<std::array<std::string, 2>> cases{
      {"CREATE TABLE d.x (id INT PRIMARY KEY, b LONGBLOB); INSERT d.x VALUES (1, REPEAT('a', 7 << 20))",
       "UPDATE d.x SET id = 2"},
      {"SET GLOBAL mysql56_temporal_format = 0; CREATE TABLE d.x (id INT PRIMARY KEY, at DATETIME(3)); "
       "INSERT d.x VALUES (1, NOW(3))",
       "UPDATE d.x SET id = 2"},
      {"CREATE TABLE d.x (FTS_DOC_ID BIGINT UNSIGNED NOT NULL PRIMARY KEY, t TEXT, FULLTEXT (t)); "
       "INSERT d.x VALUES (1, 'one'), (2, 'two')",
       "DELETE FROM d.x LIMIT 1"}};
  for (const auto& [common, errant] : cases) {
    Rig rig({"n1", "n2"});
    ASSERT_NO_FATAL_FAILURE(make_pair_with_tables(rig));
    ASSERT_EQ(rig.sql("n2", "SET GLOBAL mysql56_temporal_format = 0"), "");
    for (const std::string& each : split(common, ';')) ASSERT_EQ(rig.sql("n1", each), "");
    ASSERT_TRUE(eventually([&] { return rig.sql("n2", "SELECT COUNT(*) > 0 FROM d.x") == "1"; }));
    ASSERT_NO_FATAL_FAILURE(part(rig, {errant}));
    ASSERT_EQ(rig.call("n1", "start", without_copy(joining("n2"))).code, 0);
    Answer seen;
    EXPECT_TRUE(eventually([&] { return (seen = rig.call("n1", "monitor", without_copy())).err.contains("new copy"); }))
        << common << "\n"
        << seen.err;
  }
}

TEST(MysqlRejoin, by_copy_ends_the_server_for_the_next_start) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(make_pair_with_tables(rig));
  ASSERT_NO_FATAL_FAILURE(part(rig, {"INSERT INTO d.t VALUES (100)", "ALTER TABLE d.t ADD COLUMN c INT"}));
  ASSERT_EQ(rig.call("n1", "start", joining("n2")).code, 0);
  ASSERT_TRUE(is_ended_for_copy(rig, "n1", "n2")) << "the copy is there: a start has the word";
  ASSERT_EQ(rig.call("n1", "start", joining("n2")).code, 0);
  EXPECT_TRUE(eventually([&] { return rig.call("n1", "monitor").code == 0; }));
  EXPECT_TRUE(eventually([&] { return checksums(rig, "n1") == checksums(rig, "n2"); }));
}

/// There is nothing to roll back here, and a restarted applier would fail with the same error.
TEST(MysqlRejoin, by_a_requested_copy_clears_an_applier_error) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(make_pair_with_tables(rig));
  // This error does not prove that rows or tables differ. Otherwise, a new copy would be made automatically.
  ASSERT_EQ(rig.sql("n2", "SET STATEMENT sql_log_bin=0 FOR CREATE PROCEDURE d.p() DO 1"), "");
  ASSERT_EQ(rig.sql("n1", "CREATE PROCEDURE d.p() DO 1"), "");
  ASSERT_TRUE(eventually([&] { return rig.slave("n2", "Slave_SQL_Running") == "No"; }));
  EXPECT_EQ(rig.call("n2", "monitor").code, 0);
  const Environment env = rig.environment("n2", "monitor");
  ASSERT_TRUE(
      StateFile(agents::paths_from(env), "db").change([](State& state) { state.repairs.request.wants_copy = true; }));
  rig.call("n2", "monitor");
  ASSERT_TRUE(is_ended_for_copy(rig, "n2", "n1"));
  ASSERT_EQ(rig.call("n2", "start", joining("n1")).code, 0);
  EXPECT_TRUE(eventually([&] { return flows(rig, "n2") && checksums(rig, "n1") == checksums(rig, "n2"); }));
}

TEST(MysqlRejoin, by_copy_ends_with_a_forced_promotion) {
  const ScratchFolder tools = ScratchFolder::in(::testing::TempDir(), "tools").value();
  const std::string held = tools.path() + "/held", wrapper = tools.path() + "/mariadb-backup";
  std::ofstream(wrapper) << fmt::format(
      "#!/bin/sh\ncase \"$*\" in *--prepare*) touch {}; sleep 600;; esac\nexec /usr/bin/mariadb-backup \"$@\"\n", held);
  std::filesystem::permissions(wrapper, std::filesystem::perms::owner_all);
  give_to_server(tools.path());
  Rig rig({"n1", "n2"});
  rig.prefer_programs_in(tools.path());
  ASSERT_NO_FATAL_FAILURE(make_pair_with_tables(rig));
  ASSERT_NO_FATAL_FAILURE(part(rig, {"ALTER TABLE d.t ADD COLUMN c INT"}));
  ASSERT_EQ(rig.call("n1", "start", joining("n2")).code, 0);
  ASSERT_TRUE(eventually([&] { return rig.call("n2", "monitor").code == 8 && std::filesystem::exists(held); }));
  const std::string copying = StateFile(agents::paths_from(rig.environment("n1", "")), "db").beside("repair.pid");
  ASSERT_TRUE(find_background(copying));
  ASSERT_NO_FATAL_FAILURE(promote_by_force(rig, "n1", "n2"));
  EXPECT_FALSE(find_background(copying)) << "its copy would replace the primary's database";
  EXPECT_TRUE(eventually([&] { return !std::filesystem::exists(rig.folder("n1") + "/data.systole-incoming"); }));
}

TEST(MysqlRejoin, by_a_ready_copy_comes_before_a_promotion) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(rig.make_pair_of("n1", "n2"));
  rig.end_background("n1");
  rig.kill_server("n1");
  std::filesystem::create_directory(rig.folder("n2") + "/data.systole-copy");
  rig.force("n2");
  EXPECT_EQ(rig.call("n2", "promote", Rig::promotion("n2", "n2")).code, 1);
  EXPECT_FALSE(rig.server("n2"));
  EXPECT_EQ(rig.record().primary, "n1");
}

TEST(MysqlRejoin, knows_what_the_server_changed_along_with_the_rows) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(make_pair_with_tables(rig));
  ASSERT_NO_FATAL_FAILURE(run_each(rig, "n1",
                                   {"CREATE TABLE d.parent (id INT PRIMARY KEY) ENGINE=InnoDB",
                                    "CREATE TABLE d.child (id INT PRIMARY KEY, p INT, FOREIGN KEY (p) REFERENCES "
                                    "d.parent (id) ON DELETE CASCADE) ENGINE=InnoDB",
                                    "INSERT INTO d.parent VALUES (1)", "INSERT INTO d.child VALUES (1, 1)"}));
  ASSERT_TRUE(eventually([&] { return rig.sql("n2", "SELECT COUNT(*) FROM d.child") == "1"; }));
  ASSERT_NO_FATAL_FAILURE(part(rig, {"DELETE FROM d.parent"}));
  ASSERT_EQ(rig.call("n1", "start", without_copy(joining("n2"))).code, 0);
  EXPECT_TRUE(eventually(
      [&] { return rig.call("n1", "monitor", without_copy()).err.find("foreign key") != std::string::npos; }));
}

TEST(MysqlRejoin, of_a_replica_that_was_written_to_while_it_replicates) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(make_pair_with_tables(rig));
  ASSERT_NO_FATAL_FAILURE(run_each(rig, "n2", {"INSERT INTO d.t VALUES (900)", "DELETE FROM d.t WHERE k = 2"}));
  ASSERT_NO_FATAL_FAILURE(run_each(rig, "n1", {"INSERT INTO d.t VALUES (900)", "UPDATE d.t SET k = 22 WHERE k = 2"}));
  ASSERT_TRUE(eventually([&] { return rig.slave("n2", "Last_SQL_Errno") == "1950"; }));
  EXPECT_TRUE(is_repaired(rig, "n2"));
  EXPECT_TRUE(eventually([&] { return rig.call("n2", "monitor").code == 0; }));
  EXPECT_EQ(archives(rig, "n2").size(), 1U);
}

TEST(MysqlRejoin, archives_received_transactions_that_the_new_primary_never_had) {
  Rig rig({"n1", "n2", "n3"});
  ASSERT_NO_FATAL_FAILURE(make_pair_with_tables(rig));
  ASSERT_EQ(rig.call("n3", "start", joining("n1")).code, 0);
  ASSERT_TRUE(eventually([&] { return checksums(rig, "n1") == checksums(rig, "n3"); }));
  ASSERT_NO_FATAL_FAILURE(run_each(rig, "n3", {"STOP SLAVE"}));
  ASSERT_NO_FATAL_FAILURE(run_each(rig, "n2", {"STOP SLAVE SQL_THREAD"}));
  ASSERT_NO_FATAL_FAILURE(
      run_each(rig, "n1", {"INSERT INTO d.t VALUES (700), (701)", "FLUSH BINARY LOGS", "CREATE TABLE d.late (a INT)"}));
  ASSERT_TRUE(eventually([&] { return rig.slave("n2", "Gtid_IO_Pos") == rig.sql("n1", "SELECT @@gtid_binlog_pos"); }));
  rig.release("n2");  // an in-sync replica would need a new copy
  rig.kill_server("n1");
  rig.force("n3");
  ASSERT_EQ(rig.call("n3", "promote", Rig::promotion("n3", "n3")).code, 0);
  ASSERT_EQ(rig.sql("n3", "INSERT INTO d.t VALUES (800)"), "");
  ASSERT_EQ(rig.call("n2", "notify", Rig::after_promotion("n3", "n2 n3")).code, 0);
  EXPECT_TRUE(eventually([&] { return flows(rig, "n2") && checksums(rig, "n2") == checksums(rig, "n3"); }));
  ASSERT_EQ(archives(rig, "n2").size(), 1U);
  const std::string summary = text_of(archives(rig, "n2").front() / "summary");
  for (const char* const part : {"2 transactions", "received, but never applied", "`d`.`t`  2 rows inserted", "d.late"})
    EXPECT_NE(summary.find(part), std::string::npos) << part << " in\n" << summary;
}

TEST(MysqlRejoin, of_a_replica_with_local_writes_needs_no_restart) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(make_pair_with_tables(rig));
  ASSERT_EQ(rig.sql("n2", "SET GLOBAL innodb_force_primary_key = ON"), "");  // the rejoin creates a table
  const pid_t before = rig.server("n2")->pid();
  ASSERT_EQ(rig.sql("n2", "INSERT INTO d.t VALUES (900)"), "") << "root may, read-only or not";
  ASSERT_EQ(rig.sql("n2", "STOP SLAVE"), "");
  rig.release("n2");
  ASSERT_EQ(rig.sql("n1", "INSERT INTO d.t VALUES (901)"), "");
  EXPECT_TRUE(is_repaired(rig, "n2"));
  EXPECT_EQ(rig.server("n2")->pid(), before);
}

TEST(MysqlRejoin, of_a_replica_made_writable_needs_no_restart) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(make_pair_with_tables(rig));
  const pid_t before = rig.server("n2")->pid();
  // The row comes first, because the helper closes the server at once, and ends a session that is writing.
  ASSERT_NO_FATAL_FAILURE(run_each(rig, "n2", {"INSERT INTO d.t VALUES (900)", "SET GLOBAL read_only=0"}));
  EXPECT_NE(rig.call("n2", "monitor").code, 8) << "it was never promoted";
  EXPECT_EQ(rig.sql("n2", "SELECT @@read_only"), "1");
  EXPECT_TRUE(is_repaired(rig, "n2")) << "the primary never had this row";
  EXPECT_EQ(archives(rig, "n2").size(), 1U);
  EXPECT_TRUE(
      eventually([&] { return rig.call("n2", "monitor").code == 0 && rig.attribute("n2", "master-db") == "100"; }));
  EXPECT_EQ(rig.server("n2")->pid(), before);
}

/// Kills the server while a CREATE TABLE … SELECT waits for its acknowledgement. Its binary log and its replica then
/// have the table, but the restarted server does not.
void die_while_a_table_is_made(Rig& rig) {
  ASSERT_NO_FATAL_FAILURE(rig.make_pair_of("n1", "n2"));
  ASSERT_EQ(rig.sql("n1", "INSERT INTO d.t VALUES (1), (2)"), "");
  for (const char* const node : {"n1", "n2"}) rig.end_background(node);  // they would release the commit
  ASSERT_NO_FATAL_FAILURE(run_each(
      rig, "n2", {"SET GLOBAL rpl_semi_sync_slave_enabled=OFF", "STOP SLAVE IO_THREAD", "START SLAVE IO_THREAD"}));
  std::thread client([&] { rig.sql("n1", "CREATE TABLE d.made AS SELECT * FROM d.t"); });
  const bool replicated = eventually([&] { return rig.sql("n2", "SELECT COUNT(*) FROM d.made") == "2"; });
  rig.kill_server("n1");
  client.join();
  ASSERT_TRUE(replicated);
}

TEST(MysqlLostTable, of_a_primary_that_resumes_is_dropped_everywhere) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(die_while_a_table_is_made(rig));
  ASSERT_EQ(rig.call("n1", "start").code, 0);  // n2 does not acknowledge, and the promotion must not wait for that
  ASSERT_EQ(rig.sql("n1", "SHOW TABLES IN d LIKE 'made'"), "") << "else there is nothing to be noticed";
  ASSERT_EQ(rig.call("n1", "promote", Rig::promotion("n1", "n1")).code, 0);
  EXPECT_TRUE(eventually([&] { return rig.sql("n2", "SHOW TABLES IN d LIKE 'made'").empty(); }));
  EXPECT_TRUE(flows(rig, "n2"));
}

TEST(MysqlLostTable, is_noticed_behind_the_logs_of_failed_starts) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(die_while_a_table_is_made(rig));
  const std::string config = rig.folder("n1") + "/my.cnf", sound = *read_file(config);
  ASSERT_TRUE(write_file(config, sound + "[mysqld]\ninit-file=" + config + ".sql\n"));
  ASSERT_TRUE(write_file(config + ".sql", "SHUTDOWN;\n"));
  for (int i = 0; i < 3; ++i) {
    ASSERT_EQ(rig.call("n1", "start").code, 1);
    ASSERT_EQ(rig.call("n1", "stop").code, 0);
  }
  ASSERT_TRUE(write_file(config, sound));
  ASSERT_EQ(rig.call("n1", "start").code, 0);
  ASSERT_EQ(rig.sql("n1", "SHOW TABLES IN d LIKE 'made'"), "") << "else there is nothing to be noticed";
  ASSERT_EQ(rig.call("n1", "promote", Rig::promotion("n1", "n1")).code, 0);
  EXPECT_TRUE(eventually([&] { return rig.sql("n2", "SHOW TABLES IN d LIKE 'made'").empty(); }));
}

TEST(MysqlLostTable, of_a_former_primary_comes_back_with_a_copy) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(die_while_a_table_is_made(rig));
  ASSERT_EQ(rig.call("n2", "promote", Rig::promotion("n2", "n2")).code, 0);
  ASSERT_EQ(rig.call("n1", "start", joining("n2")).code, 0);
  EXPECT_NE(rig.log("n1").find("`d`.`made`"), std::string::npos) << rig.log("n1");
  ASSERT_TRUE(is_ended_for_copy(rig, "n1", "n2"));
  ASSERT_EQ(rig.call("n1", "start", joining("n2")).code, 0);
  EXPECT_TRUE(eventually([&] { return rig.sql("n1", "SELECT COUNT(*) FROM d.made") == "2"; }));
}

}  // namespace
}  // namespace systole::mysql
