// SPDX-License-Identifier: GPL-2.0-or-later
// Tests the command line with which the server is started, and how the server's options are read.
#include "agents/mysql/server/options.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <tuple>

#include "common/base/text.hpp"

namespace systole::mysql {
namespace {

std::ptrdiff_t place(const std::vector<std::string>& argv, const std::string& word) {
  const auto found = std::ranges::find(argv, word);
  return found == argv.end() ? -1 : found - argv.begin();
}

ServerOptions plain() {
  return {.binary = "/usr/sbin/mariadbd",
          .config = "/etc/my.cnf",
          .datadir = "/d",
          .user = "mysql",
          .log = "/l",
          .pid = "/p",
          .socket = "/s",
          .replicates = true};
}

TEST(CommandLine, for_mysql_has_none_of_mariadbs_options) {
  ServerOptions options = plain();
  options.product = Product::mysql;
  options.extra_port = 3307;
  const auto argv = command_line(options);
  EXPECT_GE(place(argv, "--sync-binlog=1"), 0);
  for (const std::string& word : argv)
    for (const char* const foreign : {"master", "extra-port", "gtid-strict", "slave-parallel-mode"})
      EXPECT_EQ(word.find(foreign), std::string::npos) << word;
}

TEST(Persisted, settings_of_the_agent_are_removed_under_any_name) {
  std::string text = R"({"Version":2,"mysql_static_variables":{"skip_slave_start":{"Value":"OFF"}},)"
                     R"("mysql_dynamic_variables":{"max_connections":{"Value":"7"},"sync_binlog":{"Value":"0"}}})";
  const std::vector<std::string> fixed{"--sync-binlog=1", "--skip-replica-start"};
  EXPECT_EQ(remove_persisted(text, fixed).value(), (std::vector<std::string>{"skip_slave_start", "sync_binlog"}));
  EXPECT_NE(text.find("max_connections"), std::string::npos);
  EXPECT_TRUE(remove_persisted(text, fixed).value().empty());
  text.pop_back();
  EXPECT_FALSE(remove_persisted(text, fixed));
}

TEST(Persisted, unsafe_values_are_removed_and_safe_ones_stay) {
  std::string text = R"({"Version":2,"mysql_static_variables":{"innodb_flush_method":{"Value":"nosync"},"a":7,)"
                     R"("group_replication_group_name":{"Value":"x"},"server_id":{"Value":"3"},"b":{"Value":1}}})";
  EXPECT_TRUE(remove_persisted(text, {}).value().empty());
  EXPECT_EQ(remove_persisted(text, {}, true).value(),
            (std::vector<std::string>{"innodb_flush_method", "group_replication_group_name"}));
}

TEST(CommandLine, names_the_configuration_file_first) {
  EXPECT_EQ(command_line(plain()).at(1), "--defaults-file=/etc/my.cnf");
}

TEST(CommandLine, keeps_the_server_read_only_whatever_the_user_adds) {
  ServerOptions options = plain();
  options.additional = {"--read-only=OFF", "--gtid-strict-mode=OFF", "--skip-slave-start=0",
                        "--slave-parallel-threads=8"};
  const auto argv = command_line(options);
  for (const auto& [users, ours] :
       {std::pair{"--read-only=OFF", "--read-only=ON"}, std::pair{"--gtid-strict-mode=OFF", "--gtid-strict-mode=ON"},
        std::pair{"--skip-slave-start=0", "--skip-slave-start"}})
    EXPECT_LT(place(argv, users), place(argv, ours)) << users;
  EXPECT_LT(place(argv, "--slave-parallel-threads=16"), place(argv, "--slave-parallel-threads=8"))
      << "the number of appliers is the user's to choose";
}

TEST(CommandLine, adds_a_binary_log_only_where_none_is_configured) {
  ServerOptions options = plain();
  EXPECT_GE(place(command_line(options), "--log-bin=mysql-bin"), 0);
  options.log_bin_configured = true;
  EXPECT_EQ(place(command_line(options), "--log-bin=mysql-bin"), -1);
}

TEST(CommandLine, enforces_sync_relay_log_when_requested) {
  ServerOptions options = plain();
  EXPECT_EQ(place(command_line(options), "--sync-relay-log=1"), -1);
  options.sync_relay_log = true;
  options.additional = {"--sync-relay-log=0"};
  EXPECT_LT(place(command_line(options), "--sync-relay-log=0"), place(command_line(options), "--sync-relay-log=1"));
}

TEST(CommandLine, opens_an_extra_port_when_one_is_configured) {
  ServerOptions options = plain();
  for (const std::string& word : command_line(options)) EXPECT_FALSE(word.starts_with("--extra")) << word;
  options.extra_port = 3307;
  EXPECT_GE(place(command_line(options), "--extra-port=3307"), 0);
  EXPECT_GE(place(command_line(options), "--extra-max-connections=20"), 0);
  options.extra_connections_configured = true;
  EXPECT_EQ(place(command_line(options), "--extra-max-connections=20"), -1);
}

TEST(CommandLine, tells_crash_recovery_the_role) {
  ServerOptions options = plain();
  EXPECT_GE(place(command_line(options), "--init-rpl-role=MASTER"), 0);
  options.role = Role::replica;
  EXPECT_GE(place(command_line(options), "--init-rpl-role=SLAVE"), 0);
}

TEST(Options, are_recognised_in_both_spellings) {
  EXPECT_TRUE(sets_option({"--log_bin=/x"}, "log-bin"));
  EXPECT_TRUE(sets_option({"--log-bin"}, "log_bin"));
  EXPECT_FALSE(sets_option({"--log-bin-index=/x"}, "log-bin"));
  EXPECT_FALSE(sets_option({}, "log-bin"));
}

TEST(Options, are_read_from_what_the_server_prints) {
  const auto options = printed_options(
      "mariadbd would have been started with the following arguments:\n"
      "--socket=/run/s --init-connect=SET NAMES utf8 --loose_innodb_x=1 --log-bin \n");
  EXPECT_EQ(options, (std::vector<std::string>{"--socket=/run/s", "--init-connect=SET NAMES utf8", "--loose_innodb_x=1",
                                               "--log-bin"}));
  EXPECT_TRUE(printed_options("").empty());
  EXPECT_TRUE(printed_options("error: Found option without preceding group in config file: x").empty());
}

TEST(Options, of_places_are_spelled_out) {
  EXPECT_EQ(
      join(printed_options("--data=/d --loose_pid=/p --bind=::1 --skip-net --log=x --log-bin --pid_file=/q"), " "),
      "--datadir=/d --pid-file=/p --bind-address=::1 --skip-networking --log=x --log-bin --pid_file=/q");
}

TEST(Options, bind_the_server_to_one_family_or_address) {
  const Ip own = parse_ip("10.0.0.1").value();
  for (const char* const open : {"*", "0.0.0.0", "::,0.0.0.0", "127.0.0.1, 10.0.0.1", "db1.example"})
    EXPECT_TRUE(listens_at(open, own, Product::mariadb)) << open;
  for (const char* const closed : {"::", "10.0.0.2", "::1,127.0.0.1"})
    EXPECT_FALSE(listens_at(closed, own, Product::mariadb)) << closed;
  EXPECT_TRUE(listens_at("::", own, Product::mysql));
  EXPECT_FALSE(listens_at("0.0.0.0", parse_ip("2001:db8::1").value(), Product::mysql));
}

TEST(Options, that_come_last_count) {
  EXPECT_EQ(option_value({"--port=1", "--port=2"}, "port"), "2");
  EXPECT_EQ(option_value({"--pid_file=/a"}, "pid-file"), "/a");
  EXPECT_EQ(option_value({"--loose-port=7"}, "port"), "7");
  EXPECT_EQ(option_value({"--datadir=/a", "--Loose_DataDir=/B"}, "datadir"), "/B");
  EXPECT_EQ(option_value({"--log-error"}, "log-error"), std::nullopt);
  EXPECT_EQ(option_value({"--log-error=/a", "--log-error="}, "log-error"), std::nullopt);
  EXPECT_EQ(option_value({"--init-connect=a=b"}, "init-connect"), "a=b");
}

TEST(Options, are_switched_off_in_four_ways) {
  for (const char* const word : {"--skip-log-bin", "--disable_log_bin", "--log-bin=0", "--log-bin=OFF"})
    EXPECT_TRUE(is_switched_off({"--log-bin=/x", word}, "log-bin")) << word;
  for (const char* const word : {"--log-bin", "--log-bin=/var/log/off", "--skip-log-bin=0", "--skip-log-bins"})
    EXPECT_FALSE(is_switched_off({word}, "log-bin")) << word;
  EXPECT_FALSE(is_switched_off({"--skip-log-bin", "--log-bin=x"}, "log-bin"));
}

TEST(Options, that_cannot_be_safe_are_named) {
  EXPECT_TRUE(unsafe_options({"--log-bin", "--server-id=3", "--innodb=ON"}).empty());
  EXPECT_TRUE(unsafe_options({}).empty());
  for (const auto& [word, name] : {std::pair{"--skip-log-bin", "log-bin"}, std::pair{"--innodb=0", "innodb"},
                                   std::pair{"--server_id=0", "server-id"}}) {
    const auto found = unsafe_options({word});
    ASSERT_EQ(found.size(), 1U) << word;
    EXPECT_TRUE(found.front().starts_with(name)) << found.front();
  }
}

TEST(Options, never_let_a_replicating_server_skip_its_accounts) {
  for (const char* const word : {"--skip-grant-tables", "--loose-enable-skip_grant_tables"})
    EXPECT_EQ(unsafe_options({word}).size(), 1U) << word;
  ServerOptions options;
  options.additional = {"--skip-grant"};
  options.replicates = true;
  const std::vector<std::string> argv = command_line(options);
  EXPECT_LT(std::ranges::find(argv, "--skip-grant"), std::ranges::find(argv, "--skip-grant-tables=OFF"));
  EXPECT_TRUE(is_switched_off(argv, "skip-grant-tables"));
}

TEST(Options, show_a_server_that_only_this_machine_reaches) {
  for (const std::string address : {"127.0.0.1", "localhost", "::1", "127.0.1.1,::1"})
    EXPECT_EQ(loopback_address_in({"--bind_address=" + address}), address);
  for (const std::string address : {"*", "::", "192.0.2.1", "127.0.0.1,192.0.2.1", "127.example.org", ""})
    EXPECT_EQ(loopback_address_in({"--bind-address=" + address}), "");
  for (const char* const later : {"--skip-bind-address", "--disable_bind_address", "--bind-address="})
    EXPECT_EQ(loopback_address_in({"--bind-address=127.0.0.1", later}), "") << later;
}

TEST(Options, know_the_wrapper_by_its_name) {
  EXPECT_TRUE(is_safe_wrapper("/usr/bin/mysqld_safe"));
  EXPECT_TRUE(is_safe_wrapper("mariadbd-safe"));
  EXPECT_FALSE(is_safe_wrapper("/usr/sbin/mariadbd"));
  EXPECT_FALSE(is_safe_wrapper("/opt/mysqld_safe/mariadbd"));
}

}  // namespace
}  // namespace systole::mysql
