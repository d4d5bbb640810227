// SPDX-License-Identifier: GPL-2.0-or-later
// Tests how parameters become settings, the messages for invalid ones, the meta-data, and how the replication status is
// read.
#include "agents/ocf/mysql-replication/settings.hpp"

#include <gtest/gtest.h>

#include "agents/mysql/server/server.hpp"
#include "tests/golden/golden.hpp"

namespace systole::mysql_replication {
namespace {

Settings settings(const Environment& env) {
  const agents::Call call(about_replication(), env, "monitor", Time{});
  return settings_of(call);
}

std::vector<std::string> faults(const std::string& name, const std::string& value, Environment env = {}) {
  env["OCF_RESKEY_" + name] = value;
  return value_faults(settings(env));
}

TEST(ReplicationSettings, have_the_defaults_that_people_know) {
  const Settings all = settings({{"OCF_RESOURCE_INSTANCE", "watch:0"}, {"HA_RSCTMP", "/x"}});
  EXPECT_EQ(all.reader_attribute, "readable");
  EXPECT_EQ(all.writer_attribute, "writable");
  EXPECT_EQ(all.reader_failcount, 1);
  EXPECT_EQ(all.max_lag, 3600s);
  EXPECT_EQ(all.return_lag, 2880s);
  EXPECT_EQ(all.type, ClusterType::replication);
  EXPECT_EQ(all.server.control.user, "root");
  EXPECT_EQ(all.state, "/x/systole-mysql-replication-watch.state");
  EXPECT_EQ(all.fault_code, OcfCode::degraded);
  EXPECT_FALSE(all.heartbeat);
  EXPECT_FALSE(all.has_account);
  EXPECT_TRUE(all.score_of.empty());
  EXPECT_TRUE(value_faults(all).empty());
}

TEST(ReplicationSettings, understand_every_parameter_of_mysql_monitor) {
  const Environment env{{"OCF_RESKEY_state", "/run/s"},
                        {"OCF_RESKEY_user", "u"},
                        {"OCF_RESKEY_password", "p"},
                        {"OCF_RESKEY_client_binary", "/usr/bin/mysql"},
                        {"OCF_RESKEY_pid", "/run/p"},
                        {"OCF_RESKEY_socket", "/run/x"},
                        {"OCF_RESKEY_reader_attribute", "r"},
                        {"OCF_RESKEY_reader_failcount", "3"},
                        {"OCF_RESKEY_writer_attribute", "w"},
                        {"OCF_RESKEY_max_slave_lag", "60"},
                        {"OCF_RESKEY_cluster_type", "read-only"}};
  EXPECT_TRUE(agents::Values::faults(about_replication(), env).empty());
  EXPECT_TRUE(agents::Values::notices(about_replication(), env).empty());
  const Settings all = settings(env);
  EXPECT_EQ(all.state, "/run/s");
  EXPECT_EQ(all.max_lag, 60s);
  EXPECT_EQ(all.type, ClusterType::read_only);
  EXPECT_TRUE(value_faults(all).empty());
}

TEST(ReplicationSettings, refuse_values_that_are_unsafe_in_statements_or_commands) {
  for (const auto& [name, value] :
       std::vector<std::pair<std::string, std::string>>{{"socket", "x"},
                                                        {"socket", "/" + std::string(200, 'x')},
                                                        {"state", "s"},
                                                        {"state", "/a\nb"},
                                                        {"reader_attribute", "-r"},
                                                        {"reader_attribute", "a b"},
                                                        {"reader_attribute", "writable"},
                                                        {"promotion_score_of", "a;b"},
                                                        {"heartbeat_table", "t"},
                                                        {"heartbeat_table", "a.b.c"},
                                                        {"heartbeat_table", "a.`b`"},
                                                        {"heartbeat_table", "a.b; DROP TABLE x"},
                                                        {"return_slave_lag", "3601"},
                                                        {"max_slave_lag", "500ms"},
                                                        {"replication_user", std::string(200, 'u')}})
    EXPECT_EQ(faults(name, value).size(), 1U) << name << "=" << value;
  EXPECT_EQ(faults("heartbeat", "true", {{"OCF_RESKEY_heartbeat_interval", "10ms"}}).size(), 1U);
  EXPECT_EQ(faults("heartbeat", "true", {{"OCF_RESKEY_max_slave_lag", "900ms"}}).size(), 1U);
  EXPECT_TRUE(faults("heartbeat", "true", {{"OCF_RESKEY_max_slave_lag", "1000ms"}}).empty());
}

TEST(ReplicationSettings, never_try_an_account_without_a_name) {
  EXPECT_EQ(settings({{"OCF_RESKEY_user", "watcher"}}).server.replication.user, "watcher");
  const Settings all = settings({{"OCF_RESKEY_replication_user", "repl"}});
  EXPECT_TRUE(all.has_account);
  EXPECT_EQ(all.server.replication.user, "repl");
}

TEST(ReplicationSettings, are_reported_as_meta_data) {
  tests::expect_golden("tests/golden/meta-data/mysql-replication.xml", agents::meta_data(about_replication()));
}

TEST(Status, is_that_of_the_connection_without_a_name) {
  sql::Table table{.columns = {"Connection_name", "Master_Host", "Slave_IO_Running", "Slave_SQL_Running", "Using_Gtid"},
                   .rows = {{"other", "n9", "Yes", "Yes", "No"}, {"", "n1", "Connecting", "No", "Slave_Pos"}}};
  const mysql::Dialect dialect = mysql::Dialect::usual();
  const auto channel = *mysql::replication_in(table, dialect);
  ASSERT_TRUE(channel);
  EXPECT_EQ(channel->host, "n1");
  EXPECT_EQ(channel->io, mysql::IoThread::connecting);
  EXPECT_TRUE(channel->by_gtid);
  EXPECT_NE(channel->gap.find("'other'"), std::string::npos);
  table.rows.pop_back();
  EXPECT_EQ((*mysql::replication_in(table, dialect))->name, "other");
  table.rows.clear();
  EXPECT_FALSE(*mysql::replication_in(table, dialect));
}

TEST(Status, with_an_invalid_position_is_an_error) {
  const auto is_valid = [](const mysql::Dialect& dialect, mysql::Phrase column, const std::string& cell) {
    using mysql::Phrase;
    sql::Table table{.columns = {std::string(dialect[column])}, .rows = {{cell}}};
    for (const Phrase other : {Phrase::primary_log, Phrase::received_to, Phrase::applied_log, Phrase::applied_to}) {
      table.columns.emplace_back(dialect[other]);
      table.rows[0].emplace_back("4");
    }
    return mysql::replication_in(table, dialect).has_value();
  };
  const mysql::Dialect mariadb = mysql::Dialect::usual(), oracle = *mysql::Dialect::of("8.4.0");
  EXPECT_TRUE(is_valid(mariadb, mysql::Phrase::received_gtids, "0-1-5,7-2-9"));
  EXPECT_TRUE(is_valid(oracle, mysql::Phrase::received_gtids, "3e11fa47-71ca-11e1-9e33-c80aa9429562:1-5"));
  for (const mysql::Dialect& dialect : {mariadb, oracle}) {
    EXPECT_TRUE(is_valid(dialect, mysql::Phrase::received_gtids, ""));
    EXPECT_FALSE(is_valid(dialect, mysql::Phrase::received_gtids, "0-1-5,7-2"));
    EXPECT_FALSE(is_valid(dialect, mysql::Phrase::received_to, ""));
    EXPECT_FALSE(is_valid(dialect, mysql::Phrase::applied_to, "many"));
  }
}

TEST(Gtids, are_empty_only_if_the_server_says_so) {
  sql::Table table{.columns = {"ro", "pos", "state"}, .rows = {{"1", "", "0-1-5,0-2-9"}}};
  const auto variables = mysql::variables_in(table);
  ASSERT_TRUE(variables);
  EXPECT_TRUE(variables->binlog_position.empty());
  EXPECT_EQ(mysql::to_string(variables->binlog_state), "0-1-5,0-2-9");
  table.rows[0][2] = "0-1-5,0-";
  EXPECT_FALSE(mysql::variables_in(table));
  table.rows.clear();
  EXPECT_FALSE(mysql::variables_in(table));
}

}  // namespace
}  // namespace systole::mysql_replication
