// SPDX-License-Identifier: GPL-2.0-or-later
// A call that fails is not an answer: it never makes a running server look stopped, never fails a healthy one, and
// never starts a new copy. strace makes system calls fail, and a proxy in front of the server's socket does so for
// statements.
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <array>
#include <filesystem>

#include <cstdlib>
#include "agents/mysql/follower_sql/dialogue.hpp"
#include "agents/mysql/lifecycle/sql_server.hpp"
#include "agents/mysql/server/manifest.hpp"
#include "agents/mysql/server/rejoin.hpp"
#include "agents/mysql/sql/connection.hpp"
#include "agents/mysql/store/state_file.hpp"
#include "common/base/handles.hpp"
#include "common/os/child.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"
#include "tests/agents/mysql/rejoin_rig.hpp"
#include "tests/places/places.hpp"

namespace systole::mysql {
namespace {

/// Calls the agent with an injection of strace, such as "pidfd_open:error=ENOSYS".
Answer call_with(Rig& rig, const std::string& action, const std::string& injection) {
  const std::string wrapper = rig.folder("n1") + "/traced";
  const std::string script = fmt::format(
      "#!/bin/sh\nexec strace -qq -o {}/trace -e trace={} -e inject={} {}/lib/ocf/resource.d/systole/mysql \"$@\"\n",
      rig.folder("n1"), injection.substr(0, injection.find(':')), injection, tests::product_folder());
  EXPECT_TRUE(write_file(wrapper, script, false, 0755));
  return rig.call_program(wrapper, "n1", action, {});
}

/// Passes connections on to a node's server, but answers the first statement of each kind with "Lock wait timeout".
class FailingProxy {
 public:
  FailingProxy(Rig& rig, const std::string& node)
      : path_(rig.folder(node) + "/run/proxy"), server_(rig.folder(node) + "/run/socket") {
    listener_ = opened(path_, ::bind);
    EXPECT_EQ(::listen(listener_.get(), 8), 0);
    thread_ = std::jthread([this](const std::stop_token& stop) { accept_all(stop); });
  }
  Extra as_socket(Extra extra = {}) const {
    extra["socket"] = path_;
    return extra;
  }
  int failures() const { return failures_; }
  /// Lets one more statement fail.
  void arm() { budget_ = 1; }
  void arm_for_all() { budget_ = 1000; }

 private:
  static Fd opened(const std::string& path, int (*how)(int, const sockaddr*, socklen_t)) {
    sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
    path.copy(address.sun_path, sizeof address.sun_path - 1);
    Fd fd(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
    return how(fd.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0 ? std::move(fd) : Fd();
  }

  void accept_all(const std::stop_token& stop) {
    std::vector<std::jthread> sessions;
    for (pollfd waiting{listener_.get(), POLLIN, 0}; !stop.stop_requested();)
      if (::poll(&waiting, 1, 50) > 0)
        sessions.emplace_back([this, client = Fd(::accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC))](
                                  const std::stop_token& end) { relay(client, end); });
  }

  void relay(const Fd& client, const std::stop_token& stop) {
    const Fd server = opened(server_, ::connect);
    std::array<pollfd, 2> ends{{{client.get(), POLLIN, 0}, {server.get(), POLLIN, 0}}};
    std::array<char, 65536> bytes{};
    for (bool answered = false; server && !stop.stop_requested();) {
      if (::poll(ends.data(), ends.size(), 50) <= 0) continue;
      const bool asks = ends[0].revents != 0;
      const ssize_t size = ::read(ends[asks ? 0 : 1].fd, bytes.data(), bytes.size());
      if (size <= 0) return;
      std::string_view data(bytes.data(), static_cast<std::size_t>(size));
      const bool fails = asks && answered && is_first_of_its_kind(data);
      if (fails) data = std::string_view("\x1a\0\0\x01\xff\xb5\x04#HY000Lock wait timeout", 30);
      ::send(ends[asks && !fails ? 1 : 0].fd, data.data(), data.size(), MSG_NOSIGNAL);
      answered = !asks || fails;
    }
  }

  bool is_first_of_its_kind(std::string_view packet) {
    if (packet.size() < 5 || packet.substr(3, 2) != std::string_view("\0\x03", 2)) return false;  // COM_QUERY
    std::string kind(packet.substr(5, 50));
    kind.erase(std::min(kind.find_first_of("0123456789'"), kind.size()));
    if (kind.starts_with("KILL") || kind.starts_with("SET sql_log_off"))
      return false;  // the agent expects that to fail
    const std::lock_guard lock(mutex_);
    if (budget_ == 0 || !seen_.insert(kind).second) return false;
    --budget_;
    ++failures_;
    return true;
  }

  std::string path_, server_;
  Fd listener_;
  std::mutex mutex_;
  std::set<std::string> seen_;
  std::atomic<int> budget_ = 0, failures_ = 0;
  std::jthread thread_;
};

/// Uses all connections of a server, including the one that is reserved for administrators. The limit is lowered
/// last, so that the end of another session makes no room.
std::vector<sql::Connection> fill(Rig& rig, const std::string& node) {
  const sql::Account root{.user = rig.environment(node, "")["OCF_RESKEY_test_user"], .password = {}};
  std::vector<sql::Connection> all;
  for (int i = 0; i < 11; ++i) {
    auto one = sql::Connection::open({.socket = rig.folder(node) + "/run/socket", .host = {}, .port = 0, .tls = {}},
                                     root, Deadline::in(30s));
    all.push_back(std::move(one.value()));
  }
  EXPECT_EQ(rig.sql(node, "SET GLOBAL max_connections=10"), "");
  return all;
}

void expect_rejoined_without_a_copy(Rig& rig) {
  EXPECT_TRUE(eventually([&] { return rig.call("n2", "monitor").code == 0 && flows(rig, "n2"); }));
  EXPECT_TRUE(eventually([&] { return checksums(rig, "n1") == checksums(rig, "n2"); }));
  EXPECT_EQ(rig.log("n2").find("needs a new copy"), std::string::npos);
}

TEST(MysqlErrors, a_server_that_cannot_be_examined_is_not_stopped) {
  Rig rig({"n1"});
  ASSERT_EQ(rig.call("n1", "start").code, 0);
  for (const char* const injection : {"pidfd_open:error=ENOSYS", "pidfd_open:error=EMFILE", "readlink:error=ENOMEM"})
    for (const char* const action : {"monitor", "demote", "stop"})
      EXPECT_EQ(call_with(rig, action, injection).code, 1) << action << " with " << injection;
  EXPECT_EQ(rig.sql("n1", "SELECT 1"), "1");
  EXPECT_TRUE(std::filesystem::exists(rig.folder("n1") + "/run/socket"));
  EXPECT_EQ(call_with(rig, "validate-all", "pidfd_open:error=ENOSYS").code, 5);
  EXPECT_EQ(call_with(rig, "stop", "readlink:error=EACCES").code, 0) << "as without CAP_SYS_PTRACE";
  EXPECT_FALSE(rig.server("n1"));
  EXPECT_EQ(call_with(rig, "monitor", "pidfd_open:error=ENOSYS").code, 7);
}

TEST(MysqlErrors, too_many_connections_neither_fail_nor_replace_a_replica) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(make_pair_with_tables(rig));
  ASSERT_NO_FATAL_FAILURE(run_each(rig, "n2", {"INSERT INTO d.t VALUES (900)"}));
  ASSERT_NO_FATAL_FAILURE(run_each(rig, "n1", {"INSERT INTO d.t VALUES (901)"}));
  ASSERT_TRUE(eventually([&] { return rig.slave("n2", "Last_SQL_Errno") == "1950"; }));
  auto clients = fill(rig, "n1");
  const Answer seen = rig.call("n2", "monitor");
  EXPECT_TRUE(seen.code == 0 || seen.code == 190) << seen.code << ": " << seen.err;
  // The rejoin begins, waits for the primary, and then finds its own server full.
  ASSERT_TRUE(RejoinMark(settings_on(rig, "n2")).set());
  ASSERT_TRUE(eventually([&] { return rig.call("n2", "monitor").code == 190; }));
  const auto helper =
      find_background(StateFile(agents::paths_from(rig.environment("n2", "")), "db").beside("helper.pid"));
  ASSERT_TRUE(helper);
  ::kill(helper->pid, SIGSTOP);  // it would end one of the sessions, and so make room
  auto own_clients = fill(rig, "n2");
  EXPECT_TRUE(eventually([&] { return rig.log("n2").find("n2/run/socket as") != std::string::npos; }));
  clients.clear();
  own_clients.clear();
  ::kill(helper->pid, SIGCONT);
  expect_rejoined_without_a_copy(rig);
}

TEST(MysqlErrors, a_full_server_can_be_closed_for_writers) {
  Rig rig({"n1"});
  ASSERT_EQ(rig.call("n1", "start").code, 0);
  const auto helper =
      find_background(StateFile(agents::paths_from(rig.environment("n1", "")), "db").beside("helper.pid"));
  ASSERT_TRUE(helper);
  ::kill(helper->pid, SIGSTOP);  // it would end one of the sessions, and so make room
  const Settings settings = settings_on(rig, "n1");
  const Deadline deadline = Deadline::in(wait_timeout);
  auto server = LocalServer::connect(settings, deadline);
  ASSERT_TRUE(server && server->run("SET GLOBAL max_connections = 10", deadline));
  std::vector<LocalServer> clients;
  while (auto one = LocalServer::connect(settings, deadline, false)) clients.push_back(std::move(*one));
  EXPECT_TRUE(server->make_read_only(settings, deadline, false));
  EXPECT_EQ(server->ask("SELECT @@global.max_connections", deadline).value().value(), "10");
  ::kill(helper->pid, SIGCONT);
}

TEST(MysqlErrors, a_follower_takes_no_lock_for_a_refusal) {
  Rig rig({"n1"});
  ASSERT_EQ(rig.call("n1", "start").code, 0);
  for (const auto& [number, code] : {std::pair(1205, Errc::io), {1213, Errc::io}, {1146, Errc::invalid}}) {
    auto server = LocalServer::connect(settings_on(rig, "n1"), Deadline::in(wait_timeout));
    FirstError error;
    Dialogue follower{std::move(server.value().connection()), error, wait_timeout};
    follower.ask(fmt::format("SIGNAL SQLSTATE 'HY000' SET MYSQL_ERRNO = {}", number));
    EXPECT_EQ(error.result().error().code, code) << number;
  }
}

TEST(MysqlErrors, a_damaged_stored_record_is_not_a_missing_one) {
  Rig rig({"n1"});
  ASSERT_EQ(rig.call("n1", "start").code, 0);
  const Environment env = rig.environment("n1", "start");
  agents::Call call(about_mysql(), env, "start", boot_time());
  const Settings settings = settings_of(call);
  Cluster cluster(call, settings);
  SqlServer server(call, settings, cluster, {});
  EXPECT_FALSE(server.stored_record(boot_time() + wait_timeout).value().exists());
  ASSERT_NO_FATAL_FAILURE(run_each(
      rig, "n1", {"CREATE DATABASE systole", "CREATE TABLE systole.record SELECT 1 AS id, 'damaged' AS record"}));
  EXPECT_EQ(server.stored_record(boot_time() + wait_timeout).error().code, Errc::corrupt);
}

TEST(MysqlErrors, an_unreadable_identity_is_not_another_database) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(rig.make_pair_of("n1", "n2"));
  for (const char* const action : {"demote", "stop"}) ASSERT_EQ(rig.call("n1", action).code, 0);
  std::filesystem::resize_file(rig.folder("n1") + "/data/systole_manifest", 1);
  std::filesystem::remove(rig.folder("n1") + "/kept/records/db");
  ASSERT_EQ(rig.call("n1", "stop").code, 0);
  EXPECT_FALSE(parse_report(rig.attribute("n1", "db-report"))) << "its database may know a newer record";
}

TEST(MysqlErrors, an_unknown_address_is_not_the_nodes_name) {
  Rig rig({"n1"});
  ASSERT_EQ(rig.call("n1", "start").code, 0);
  ASSERT_EQ(rig.call("n1", "promote", Rig::promotion("n1", "n1")).code, 0);
  const std::string tool = rig.folder("n1") + "/crm_attribute";
  const std::string script = fmt::format(
      "#!/bin/sh\ncase $* in *_master_IP*) exit 102; esac\nexec {}/tests/agents/mysql/tools/crm_attribute \"$@\"\n",
      tests::source_folder());
  ASSERT_TRUE(write_file(tool, script, false, 0755));
  rig.prefer_programs_in(rig.folder("n1"));
  EXPECT_EQ(rig.call("n1", "monitor").code, 8);
  EXPECT_EQ(rig.attribute("cluster", "db_REPL_INFO"), "");
  std::filesystem::remove(tool);
  EXPECT_EQ(rig.call("n1", "monitor").code, 8);
  EXPECT_EQ(rig.attribute("cluster", "db_REPL_INFO"), rig.address("n1"));
}

TEST(EachCall, of_the_system_may_fail_in_a_monitor) {
  Rig rig({"n1"});
  ASSERT_EQ(rig.call("n1", "start").code, 0);
  ASSERT_TRUE(std::filesystem::remove(rig.folder("n1") + "/run/pid"));  // so that all of /proc is searched
  for (const char* const call : {"openat", "read", "readlink", "getdents64", "pidfd_open"}) {
    int failed = 0;
    do {
      const Answer seen = call_with(rig, "monitor", fmt::format("{}:error=ENOMEM:when={}", call, ++failed));
      EXPECT_NE(seen.code, 7) << text_of(rig.folder("n1") + "/trace");
    } while (text_of(rig.folder("n1") + "/trace").find("INJECTED") != std::string::npos);
    EXPECT_GT(failed, 1) << call;
  }
}

TEST(EachCall, of_sql_may_fail_in_a_monitor) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(rig.make_pair_of("n1", "n2"));
  for (const auto& [node, code] : {std::pair{"n1", 8}, {"n2", 0}}) {
    FailingProxy proxy(rig, node);
    for (int calls = 0; calls == proxy.failures(); ++calls) {
      proxy.arm();
      EXPECT_EQ(rig.call(node, "monitor", proxy.as_socket()).code, code) << node;
    }
    EXPECT_GT(proxy.failures(), 0);
  }
}

TEST(EachCall, of_sql_may_fail_in_a_demotion) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(rig.make_pair_of("n1", "n2"));
  FailingProxy proxy(rig, "n1");
  for (int calls = 0; calls == proxy.failures(); ++calls) {
    ASSERT_EQ(rig.sql("n1", "SET GLOBAL read_only=0"), "");
    proxy.arm();
    const Answer demoted = rig.call("n1", "demote", proxy.as_socket());
    EXPECT_TRUE(demoted.code == 1 || (demoted.code == 0 && rig.sql("n1", "SELECT @@read_only") == "1")) << demoted.err;
  }
  EXPECT_GT(proxy.failures(), 2);
}

/// No demotion may fail before. It would leave a new helper beside a writable server, which takes the rig's replica for
/// an outsider, because that connects from 127.0.0.1. The replica could then lose its place in sync.
TEST(EachCall, of_sql_may_fail_in_a_promotion) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(rig.make_pair_of("n1", "n2"));
  ASSERT_NO_FATAL_FAILURE(run_each(rig, "n2", {"STOP SLAVE SQL_THREAD"}));
  ASSERT_NO_FATAL_FAILURE(run_each(rig, "n1", {"INSERT INTO d.t VALUES (1)", "INSERT INTO d.t VALUES (2)"}));
  ASSERT_TRUE(eventually([&] { return rig.slave("n2", "Gtid_IO_Pos") == rig.sql("n1", "SELECT @@gtid_binlog_pos"); }));
  ASSERT_EQ(rig.call("n1", "demote").code, 0);
  rig.kill_server("n1");
  FailingProxy proxy(rig, "n2");
  for (int calls = 0; calls == proxy.failures(); ++calls) {
    proxy.arm();
    const Answer promoted = rig.call("n2", "promote", proxy.as_socket(Rig::promotion("n2", "n2")));
    EXPECT_EQ(rig.sql("n2", "SELECT @@read_only"), promoted.code == 0 ? "0" : "1") << promoted.err;
  }
  EXPECT_EQ(rig.sql("n2", "SELECT @@read_only"), "0");
  EXPECT_EQ(rig.sql("n2", "SELECT COUNT(*) FROM d.t"), "2");
  EXPECT_GT(proxy.failures(), 2);
}

TEST(EachCall, of_sql_may_fail_in_a_rejoin) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(make_pair_with_tables(rig));
  ASSERT_NO_FATAL_FAILURE(stop_replication(rig, "n2"));
  ASSERT_NO_FATAL_FAILURE(run_each(rig, "n2", changes));
  FailingProxy proxy(rig, "n2");
  proxy.arm_for_all();
  const Environment env = rig.environment("n2", "start");
  agents::Call call(about_mysql(), env, "rejoin", boot_time());
  Settings settings = settings_of(call);
  settings.socket = proxy.as_socket()["socket"];
  Log log;
  Rejoin rejoin(settings, {.place = archive_place(call), .notify = [](const std::string&) {}}, log);
  Result<RejoinOutcome> done = Error{};
  for (int attempts = 0; !done && attempts < 100; ++attempts)
    done = rejoin.run({.host = rig.address("n1"), .port = rig.port()}, Deadline::in(60s));
  EXPECT_EQ(done.value().needs_copy, "");
  EXPECT_GT(proxy.failures(), 20);
  expect_rejoined_without_a_copy(rig);
}

TEST(MysqlErrors, an_unreadable_start_job_does_not_hide_an_absent_server) {
  Rig rig({"n1"});
  const std::string job = StateFile(agents::paths_from(rig.environment("n1", "")), "db").beside("start.pid");
  std::filesystem::create_directories(job);
  EXPECT_EQ(rig.call("n1", "monitor").code, 1);
  ASSERT_EQ(rig.call("n1", "demote").code, 7);
  EXPECT_EQ(rig.call("n1", "watch").code, 7);
  std::filesystem::remove(job);
}

}  // namespace
}  // namespace systole::mysql
