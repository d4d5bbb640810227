// SPDX-License-Identifier: GPL-2.0-or-later
// Invalid input of every kind: the exit code, the message, and that nothing is damaged. The exit codes are those of the
// shell agents.
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include <cstdlib>
#include "agents/mysql/helper/helper.hpp"
#include "agents/mysql/protocol/exit_reasons.hpp"
#include "agents/mysql/protocol/failover_readiness.hpp"
#include "agents/ocf/mysql/mysql_agent.hpp"
#include "common/base/text.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"
#include "tests/agents/mysql/rig.hpp"

namespace systole::mysql {
namespace {

namespace fs = std::filesystem;

const Extra plain{{"CRM_meta_promoted_max", ""}};

Extra with(Extra extra, const Extra& more) {
  for (const auto& [name, value] : more) extra[name] = value;
  return extra;
}

void append(const std::string& path, const std::string& text) {
  std::ofstream(path, std::ios::app) << text;
}

void make_script(const std::string& path, const std::string& text) {
  fs::create_directories(fs::path(path).parent_path());
  std::ofstream(path) << "#!/bin/sh\n" << text;
  ASSERT_EQ(::chmod(path.c_str(), 0755), 0);
}

/// Makes a call look for programs in this folder first.
Extra programs_in(const Rig& rig, const std::string& folder) {
  return {{"PATH", folder + ":" + rig.environment("n1", "start").at("PATH")}};
}

struct Row {
  const char* name;
  Extra extra;
  int code;
  const char* word = "";  // expected in the reason, unless the code is 0 or 7
};

void check(Rig& rig, const std::string& action, const std::vector<Row>& rows) {
  for (const Row& row : rows) {
    const Answer answer = rig.call("n1", action, row.extra);
    EXPECT_EQ(answer.code, row.code) << action << ": " << row.name << ": " << answer.err;
    const bool reported = answer.code == 0 || answer.code == 7 || answer.err.find(row.word) != std::string::npos;
    EXPECT_TRUE(reported) << action << ": " << row.name << ": " << answer.err;
  }
}

std::vector<Row> missing_things(int code) {
  return {
      {"no binary", {{"binary", "/nowhere/mariadbd"}}, code, "/nowhere/mariadbd"},
      {"no configuration", {{"config", "/nowhere/my.cnf"}}, code, "/nowhere/my.cnf"},
      {"no user", {{"user", "nobody-of-this-name"}}, code, "nobody-of-this-name"},
      {"no group", {{"group", "no-group-of-this-name"}}, code, "no-group-of-this-name"},
  };
}

TEST(MysqlCodes, of_what_is_missing) {
  Rig rig({"n1"});
  const auto with_datadir = [](int code) {
    std::vector<Row> rows = missing_things(code);
    rows.push_back({"no datadir", {{"datadir", "/nowhere"}}, code, "/nowhere"});
    return rows;
  };
  const Row no_file{"no passwords' file", {{"credentials", "/nowhere/systole.cnf"}}, 5, "/nowhere/systole.cnf"};
  for (const char* const action : {"start", "validate-all"}) check(rig, action, {no_file});
  for (const char* const action : {"start", "promote", "demote", "validate-all"}) check(rig, action, with_datadir(5));
  check(rig, "monitor", with_datadir(7));
  check(rig, "status", missing_things(7));
  ASSERT_EQ(rig.call("n1", "start", plain).code, 0);
  std::vector<Row> running = missing_things(1);
  for (Row& row : running) row.extra = with(row.extra, plain);
  check(rig, "monitor", running);
  EXPECT_EQ(rig.call("n1", "monitor", plain).code, 0);
  check(rig, "stop",
        {{"no binary and no configuration",
          {{"binary", "/nowhere/mariadbd"}, {"config", "/nowhere/my.cnf"}, {"user", "no-such-user"}},
          0}});
  EXPECT_FALSE(rig.server("n1"));
}

TEST(MysqlCodes, of_invalid_values_and_unsafe_settings) {
  Rig rig({"n1"});
  check(rig, "start",
        {{"a relative datadir", {{"datadir", "mysql"}}, 6, "datadir"},
         {"a socket that no socket can have", {{"socket", "/" + std::string(150, 's')}}, 6, "107"},
         {"a table that is none", {{"test_table", "a; DROP TABLE b"}}, 6, "test_table"},
         {"a lag that is not a number", {{"max_slave_lag", "soon"}}, 6, "max_slave_lag"},
         {"a port out of range", {{"replication_port", "99999"}}, 6, "replication_port"},
         {"a bool that is none", {{"enable_creation", "perhaps"}}, 6, "enable_creation"},
         {"no binary log", {{"additional_parameters", "--skip-log-bin"}}, 2, "log-bin"},
         {"no InnoDB", {{"additional_parameters", "--innodb=OFF"}}, 2, "innodb"},
         {"no server id", {{"additional_parameters", "--server-id=0"}}, 2, "server-id"},
         {"a filter", {{"additional_parameters", "--replicate-do-db=shop"}}, 2, "replicate-do-db"}});
  // Exit code 6 would make the cluster manager stop the healthy servers on the other nodes, whose files are valid.
  append(rig.folder("n1") + "/my.cnf", "disable_log_bin\n");
  check(rig, "start", {{"no binary log by the file", {}, 2, "log-bin"}});
  check(rig, "validate-all", {{"the same", {}, 2, "log-bin"}, {"irrelevant without replicas", plain, 0}});
  append(rig.folder("n1") + "/my.cnf", "skip_disable_log_bin=0\nother.replicate-wild-ignore-table=shop.%\n");
  check(rig, "validate-all", {{"a filter of one connection", {}, 2, "replicate-wild-ignore-table"}});
  append(rig.folder("n1") + "/my.cnf", "user=somebody\n");
  check(rig, "validate-all", {{"two users", plain, 2, "user=somebody"}});
  std::ofstream(rig.folder("n1") + "/my.cnf") << "port=1\n[mysqld]\n";  // an option before the first section
  check(rig, "start", {{"a configuration that the server cannot read", plain, 5, "my.cnf"}});
}

TEST(MysqlCodes, of_folders_that_the_servers_user_cannot_write_to) {
  if (::geteuid() != 0) GTEST_SKIP() << "needs root, to run a server as another user";
  Rig rig({"n1"});
  const Extra other{{"user", "daemon"}, {"group", "daemon"}};
  const std::string closed = rig.folder("n1") + "/closed";
  fs::create_directory(closed);
  check(rig, "start",
        {{"a pid file in a folder of root's", {{"pid", closed + "/pid"}}, 4, "parameter pid"},
         {"a socket in a folder of root's", {{"socket", closed + "/s"}}, 4, "parameter socket"},
         {"a log where no folder can be made", {{"log", "/proc/nowhere/log"}}, 4, "/proc/nowhere"},
         {"another user's datadir", other, 4, "datadir"}});
}

TEST(MysqlCodes, of_empty_huge_or_mistyped_parameters) {
  Rig rig({"n1"});
  const std::vector<std::string> values{"", std::string(100'000, 'x'), "a\nb", "\xff$(false)"};
  for (const agents::Param& param : about_mysql().params) {
    for (const std::string& value : values) {
      if (param.name == "datadir" && value.empty()) continue;  // the default may be in use on this machine
      Environment env = rig.environment("n1", "monitor");
      env["OCF_RESKEY_" + std::string(param.name)] = value;
      MysqlAgent agent;
      agents::Call monitor(about_mysql(), env, "monitor", boot_time());
      const OcfCode code = agents::run_call(agent, monitor);
      EXPECT_TRUE(code == OcfCode::not_configured || code == OcfCode::not_running)
          << param.name << ": " << static_cast<int>(code);
      EXPECT_LE(monitor.reason().size(), 510U) << param.name;
      // So may the default socket or pid file, which `stop` would remove.
      if (param.name == "datadir" || param.name == "socket" || param.name == "pid") continue;
      agents::Call stop(about_mysql(), env, "stop", boot_time());
      EXPECT_EQ(agents::run_call(agent, stop), OcfCode::ok) << param.name;
    }
  }
}

/// A server that refuses a login is alive, and a restart would not help.
TEST(MysqlLogin, refusal_names_the_account_and_leaves_the_server_running) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(rig.make_pair_of("n1", "n2"));
  const std::string account = rig.environment("n1", "monitor").at("OCF_RESKEY_test_user");
  ASSERT_EQ(rig.sql("n1", "ALTER USER " + account + "@localhost IDENTIFIED BY 'hidden-1'"), "");
  ASSERT_TRUE(eventually([&] { return rig.sql("n2", "SELECT 1") != "1"; })) << "the replica has it, too";
  const Extra wrong{{"replication_passwd", "hidden-2"}};
  for (const auto& [node, code] : {std::pair{"n1", 191}, std::pair{"n2", 190}}) {
    const Answer answer = rig.call(node, "monitor", wrong);
    EXPECT_EQ(answer.code, code) << node << ": " << answer.err;
    EXPECT_NE(answer.err.find("'" + account + "'"), std::string::npos) << answer.err;
    EXPECT_EQ(answer.err.find("hidden"), std::string::npos) << answer.err;
  }
  EXPECT_EQ(rig.call("n2", "promote", wrong).code, 1) << "promotion must fail without a login";
  EXPECT_EQ(rig.call("n1", "monitor", {{"test_passwd", "hidden-1"}}).code, 8);
  rig.kill_server("n1");
  EXPECT_EQ(rig.call("n1", "monitor", wrong).code, 7);
  EXPECT_EQ(rig.call("n2", "stop", wrong).code, 0);
  EXPECT_EQ(rig.log("n1").find("hidden"), std::string::npos);
}

TEST(MysqlLogin, falls_back_on_the_account_of_the_servers_own_user) {
  if (::geteuid() != 0) GTEST_SKIP() << "needs root, to run a server as another user";
  Rig rig({"n1"});
  ASSERT_EQ(rig.call("n1", "start").code, 0);
  for (const char* const statement : {"CREATE USER nobody@localhost IDENTIFIED VIA unix_socket",
                                      "GRANT ALL ON *.* TO nobody@localhost WITH GRANT OPTION"})
    ASSERT_EQ(rig.sql("n1", statement), "");
  const std::string account = rig.environment("n1", "monitor").at("OCF_RESKEY_test_user");
  ASSERT_EQ(rig.sql("n1", "ALTER USER " + account + "@localhost IDENTIFIED BY 'x'"), "");
  const Answer promoted = rig.call("n1", "promote", Rig::promotion("n1", "n1"));
  EXPECT_EQ(promoted.code, 0) << promoted.err;
  const Answer monitor = rig.call("n1", "monitor");
  EXPECT_EQ(monitor.code, 191);
  EXPECT_NE(monitor.err.find("'" + account + "'"), std::string::npos) << monitor.err;
}

TEST(MysqlLogin, is_not_needed_to_run_a_single_server) {
  Rig rig({"n1"});
  ASSERT_EQ(rig.call("n1", "start", plain).code, 0);
  const std::string account = rig.environment("n1", "monitor").at("OCF_RESKEY_test_user");
  ASSERT_EQ(rig.sql("n1", "ALTER USER " + account +
                              "@localhost IDENTIFIED VIA mysql_native_password USING "
                              "PASSWORD('x')"),
            "");
  ASSERT_EQ(rig.call("n1", "stop", plain).code, 0);
  EXPECT_EQ(rig.call("n1", "start", plain).code, 0);
  EXPECT_EQ(rig.call("n1", "monitor", plain).code, 190);
  const Extra given = with(plain, {{"test_passwd", "x"}});
  EXPECT_EQ(rig.call("n1", "monitor", given).code, 0);
  auto app = sql::Connection::open({.socket = rig.folder("n1") + "/run/socket", .host = {}, .port = 0, .tls = {}},
                                   {.user = "app", .password = {}}, Deadline::in(5s));
  ASSERT_TRUE(app) << app.error().what;
  EXPECT_TRUE(app->query("INSERT INTO d.t VALUES (1)", Deadline::in(5s))) << "its clients can write";
}

TEST(MysqlCodes, stale_pid_file_and_socket_do_not_prevent_a_start) {
  Rig rig({"n1"});
  fs::create_directories(rig.folder("n1") + "/run");
  give_to_server(rig.folder("n1") + "/run");
  append(rig.folder("n1") + "/run/pid", "1\n");
  const int listener = ::socket(AF_UNIX, SOCK_STREAM, 0);
  sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
  const std::string socket = rig.folder("n1") + "/run/socket";
  socket.copy(address.sun_path, sizeof address.sun_path - 1);
  ASSERT_EQ(::bind(listener, reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
  ::close(listener);
  EXPECT_EQ(rig.call("n1", "monitor").code, 7);
  EXPECT_EQ(rig.call("n1", "stop").code, 0);
  append(rig.folder("n1") + "/run/pid", "99999999999999999999 rubbish\n");
  EXPECT_EQ(rig.call("n1", "monitor").code, 7);
  const Answer started = rig.call("n1", "start");
  EXPECT_EQ(started.code, 0) << started.err;
}

TEST(MysqlCodes, a_start_leaves_the_socket_of_another_server_alone) {
  Rig rig({"n1", "n2"});
  ASSERT_EQ(rig.call("n1", "start").code, 0);
  const Answer started = rig.call("n2", "start", {{"socket", rig.folder("n1") + "/run/socket"}});
  EXPECT_NE(started.err.find("a server with another datadir listens"), std::string::npos) << started.err;
  EXPECT_EQ(rig.call("n1", "monitor").code, 0);
}

TEST(MysqlCodes, of_a_damaged_database_come_with_the_servers_last_error) {
  Rig rig({"n1"});
  fs::resize_file(rig.folder("n1") + "/data/ibdata1", 1'000'000);
  const Answer answer = rig.call("n1", "start");
  EXPECT_EQ(answer.code, 1);
  EXPECT_NE(answer.err.find(ended_while_starting), std::string::npos) << answer.err;
  EXPECT_NE(answer.err.find("(log: "), std::string::npos) << answer.err;
  EXPECT_LT(answer.took, 25s);
  EXPECT_FALSE(rig.server("n1"));
}

// --- enable_creation ---

TEST(MysqlCreation, creates_a_database_that_cannot_replace_an_earlier_primary) {
  Rig rig({"n1"});
  const std::string datadir = rig.folder("n1") + "/new/data";
  const Extra fresh{{"datadir", datadir}, {"enable_creation", "yes"}, {"CRM_meta_timeout", "60000"}};
  EXPECT_EQ(rig.call("n1", "validate-all", fresh).code, 0);
  EXPECT_EQ(rig.call("n1", "monitor", fresh).code, 7);
  EXPECT_FALSE(fs::exists(datadir));
  rig.set_attribute("cluster", "db_REPL_INFO", "192.0.2.1");
  const Answer started = rig.call("n1", "start", fresh);
  ASSERT_EQ(started.code, 0) << started.err;
  EXPECT_EQ(rig.sql("n1", "SELECT @@datadir"), datadir + "/");
  EXPECT_TRUE(read_file(datadir + "/systole_manifest").value().find("must_follow") != std::string::npos);
  EXPECT_FALSE(fs::exists(datadir + ".systole-incoming"));
  EXPECT_TRUE(rig.gets_score("n1", "")) << "an empty database must not be promoted over a lost one";
  EXPECT_EQ(rig.call("n1", "stop", fresh).code, 0);
}

TEST(MysqlCreation, that_fails_leaves_nothing_behind_and_says_why) {
  Rig rig({"n1"});
  const std::string datadir = rig.folder("n1") + "/new", bin = rig.folder("n1") + "/bin";
  fs::create_directories(datadir + "/lost+found");
  give_to_server(datadir);
  const Extra fresh = with(programs_in(rig, bin), {{"datadir", datadir}, {"enable_creation", "1"}});
  const std::string half = "cd ${2#--datadir=} && mkdir mysql && echo x > ibdata1 || exit 9\n";

  make_script(bin + "/mariadb-install-db", half + "echo 'ERROR: 1 no room' >&2; echo see the manual >&2; exit 3\n");
  const Answer failed = rig.call("n1", "start", fresh);
  EXPECT_EQ(failed.code, 1);
  EXPECT_NE(failed.err.find("3: ERROR: 1 no room"), std::string::npos) << failed.err;

  make_script(bin + "/mariadb-install-db", half + "sleep 100\n");
  const Answer hung = rig.call("n1", "start", with(fresh, {{"CRM_meta_timeout", "3000"}}));
  EXPECT_EQ(hung.code, 1) << hung.err;
  EXPECT_LT(hung.took, 60s);
  EXPECT_EQ(std::distance(fs::directory_iterator(datadir), {}), 1) << "lost+found was there before, and only that";
  EXPECT_FALSE(fs::exists(datadir + ".systole-incoming"));
}

TEST(MysqlCreation, that_was_killed_is_repeated_and_keeps_other_files) {
  Rig rig({"n1"});
  const std::string datadir = rig.folder("n1") + "/new", bin = rig.folder("n1") + "/bin";
  fs::create_directories(datadir + "/lost+found");
  give_to_server(datadir);
  const Extra fresh{{"datadir", datadir}, {"enable_creation", "1"}, {"CRM_meta_timeout", "120000"}};
  // The installer saves its files as a power failure would leave it.
  make_script(bin + "/mariadb-install-db", "d=${2#--datadir=}; mkdir $d/mysql; echo x > $d/ibdata1; tar -cPf " +
                                               datadir + "/lost+found/state.tar $d; exit 3\n");
  EXPECT_EQ(rig.call("n1", "start", with(programs_in(rig, bin), fresh)).code, 1);
  ASSERT_EQ(std::system(("cd " + datadir + " && tar -xpPf lost+found/state.tar").c_str()), 0);
  ASSERT_TRUE(fs::exists(datadir + ".systole-incoming/data/ibdata1"));

  fs::create_directory(datadir + "/shop");
  const Answer started = rig.call("n1", "start", fresh);
  EXPECT_EQ(started.code, 0) << started.err;
  EXPECT_TRUE(fs::exists(datadir + "/lost+found/state.tar"));
  EXPECT_TRUE(fs::exists(datadir + "/shop"));
  EXPECT_EQ(rig.call("n1", "stop", fresh).code, 0);
}

TEST(MysqlCreation, leaves_a_partial_database_untouched) {
  Rig rig({"n1"});
  const std::string datadir = rig.folder("n1") + "/new";
  fs::create_directories(datadir);
  const Extra fresh{{"datadir", datadir}, {"enable_creation", "1"}};
  append(datadir + "/ibdata1", "rest of a database");
  give_to_server(datadir);
  const Answer part = rig.call("n1", "start", fresh);
  EXPECT_EQ(part.code, 1);
  EXPECT_NE(part.err.find("ibdata1"), std::string::npos) << part.err;
  EXPECT_EQ(fs::file_size(datadir + "/ibdata1"), 18U);
}

// --- the server's own layout ---

TEST(MysqlLayout, defaults_to_the_servers_configuration_and_is_cached_until_stop) {
  Rig rig({"n1"});
  const std::string home = rig.folder("n1"), calls = home + "/calls";
  fs::create_directories(home + "/conf.d");
  append(home + "/my.cnf", "!includedir " + home + "/conf.d\n");
  append(home + "/conf.d/layout.cnf", "[mysqld]\ndatadir=" + home + "/data\nsocket=" + home + "/run/socket\npid_file=" +
                                          home + "/run/pid\nlog-error=" + home + "/error.log\n");
  append(calls, "");
  give_to_server(calls);
  make_script(home + "/bin/mariadbd", "echo \"$1 $2\" >> " + calls + "\nexec /usr/sbin/mariadbd \"$@\"\n");
  const Extra bare{{"datadir", ""}, {"socket", ""}, {"pid", ""}, {"log", ""}, {"binary", home + "/bin/mariadbd"}};
  EXPECT_EQ(rig.call("n1", "monitor", with(bare, {{"CRM_meta_interval", ""}})).code, 7);
  const Answer started = rig.call("n1", "start", bare);
  ASSERT_EQ(started.code, 0) << started.err;
  EXPECT_EQ(rig.sql("n1", "SELECT @@datadir, @@pid_file"), home + "/data/ " + home + "/run/pid");
  const auto asked = [&] {
    const auto text = read_file(calls);
    return text ? split(*text, '\n').size() - 1 : 0;
  };
  EXPECT_EQ(asked(), 4U) << "the probe and start ask for the options, start for the version; one server";
  EXPECT_EQ(rig.call("n1", "monitor", bare).code, 0);
  EXPECT_EQ(rig.call("n1", "monitor", bare).code, 0);
  EXPECT_EQ(asked(), 4U) << "a monitor runs no program for it";

  std::ofstream(home + "/conf.d/layout.cnf") << "[mysqld]\ndatadir=/nowhere\n";
  EXPECT_EQ(rig.call("n1", "monitor", with(bare, {{"CRM_meta_interval", ""}})).code, 0)
      << "a probe finds the server where it was started";
  EXPECT_EQ(rig.call("n1", "stop", bare).code, 0);
  EXPECT_FALSE(rig.server("n1"));
  EXPECT_EQ(rig.call("n1", "start", bare).code, 5) << "and from then on the configuration's new place counts";
}

}  // namespace
}  // namespace systole::mysql
