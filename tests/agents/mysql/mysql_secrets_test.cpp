// SPDX-License-Identifier: GPL-2.0-or-later
// Passwords must not appear in a command line, a log, a message, or the environment of any process but the agent. Also
// tests the warnings about accounts and tables that replication does not protect.
#include <fcntl.h>
#include <gtest/gtest.h>
#include <mysql.h>
#include <netinet/in.h>
#include <sys/mount.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <array>
#include <filesystem>
#include <fstream>
#include <thread>

#include "agents/kit/rights.hpp"
#include "agents/mysql/server/credentials.hpp"
#include "agents/mysql/server/process.hpp"
#include "agents/mysql/server/unit.hpp"
#include "common/os/child.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"
#include "tests/agents/mysql/rig.hpp"
#include "tests/places/places.hpp"

static bool old_client_library = false;

/// Replaces the library's function, to answer as its versions before 3.3 do.
extern "C" int mysql_options(MYSQL* mysql, mysql_option option, const void* value) {
  return old_client_library && option == MARIADB_OPT_RESTRICTED_AUTH ? 1 : mysql_optionsv(mysql, option, value);
}

namespace systole::mysql {
namespace {

namespace fs = std::filesystem;

const std::string control_password = "Kontrol#1", replication_password = "se'cret";

std::string text_of(const std::string& path) {
  const auto text = read_file(path, 16 << 20);
  return text ? *text : std::string{};
}

bool tells(const std::string& text) {
  return text.find(control_password) != std::string::npos || text.find(replication_password) != std::string::npos;
}

/// Creates tools that record their arguments and their environment. Returns the file with the record.
std::string make_listening_tools(const std::string& folder) {
  fs::create_directories(folder);
  for (const char* const tool : {"crm_attribute", "crm_master", "crm_node", "attrd_updater"}) {
    std::ofstream(folder + "/" + tool) << "#!/bin/sh\n(echo \"$0 $*\"; env) >> " << folder << "/heard\nexec "
                                       << tests::source_folder() << "/tests/agents/mysql/tools/" << tool << " \"$@\"\n";
    EXPECT_EQ(::chmod((folder + "/" + tool).c_str(), 0755), 0);
  }
  return folder + "/heard";
}

void add_control_user(Rig& rig, const std::string& node) {
  ASSERT_EQ(rig.sql(node, "CREATE USER IF NOT EXISTS ctl@localhost IDENTIFIED BY '" + control_password + "'"), "");
  ASSERT_EQ(rig.sql(node, "GRANT ALL ON *.* TO ctl@localhost"), "");
}

TEST(MysqlSecrets, never_appear_in_arguments_environments_logs_or_exit_reasons) {
  Rig rig({"n1", "n2"});
  for (const std::string node : {"n1", "n2"}) {
    ASSERT_EQ(rig.call(node, "start", {{"CRM_meta_promoted_max", ""}}).code, 0);  // no binary log
    add_control_user(rig, node);
    ASSERT_EQ(rig.call(node, "stop").code, 0);
  }
  const std::string tools = rig.folder("n1") + "/listening", heard = make_listening_tools(tools);
  const Extra secret{{"test_user", "ctl"},
                     {"test_passwd", control_password},
                     {"PATH", tools + ":" + rig.environment("n1", "start").at("PATH")}};
  std::string said;
  const auto call = [&](const std::string& node, const std::string& action, Extra extra, int code) {
    extra.insert(secret.begin(), secret.end());
    const Answer answer = rig.call(node, action, extra);
    EXPECT_EQ(answer.code, code) << node << " " << action << ": " << answer.err;
    said += answer.out + answer.err;
  };
  call("n1", "start", {}, 0);
  call("n2", "start", {}, 0);
  call("n1", "promote", Rig::promotion("n1", "n1 n2"), 0);
  call("n2", "notify", Rig::after_promotion("n1", "n1 n2"), 0);
  EXPECT_TRUE(eventually([&] { return rig.slave("n2", "Slave_IO_Running") == "Yes"; }))
      << rig.slave("n2", "Last_IO_Error");
  call("n2", "monitor", {}, 0);
  call("n1", "monitor", {}, 8);
  call("n1", "validate-all", {}, 0);
  for (const std::string node : {"n1", "n2"}) {
    const std::string server = "/proc/" + std::to_string(rig.server(node)->pid());
    EXPECT_FALSE(tells(text_of(server + "/cmdline")));
    EXPECT_FALSE(tells(text_of(server + "/environ")));
    EXPECT_EQ(text_of(server + "/environ").find("OCF_RESKEY_"), std::string::npos);
    EXPECT_FALSE(tells(rig.log(node))) << rig.log(node);
    EXPECT_FALSE(tells(text_of(rig.folder(node) + "/error.log")));
  }
  EXPECT_NE(text_of(heard).find("OCF_RESKEY_datadir="), std::string::npos) << "the tools were not heard";
  EXPECT_FALSE(tells(text_of(heard)));
  EXPECT_FALSE(tells(said)) << said;
}

TEST(MysqlSecrets, may_come_from_a_private_credentials_file) {
  Rig rig({"n1"});
  ASSERT_EQ(rig.call("n1", "start").code, 0);
  add_control_user(rig, "n1");
  const std::string file = rig.folder("n1") + "/systole.cnf";
  std::ofstream(file) << "[systole-control]\nuser=ctl\npassword='" << control_password
                      << "'\n[systole-replication]\nuser=repl\npassword=\"" << replication_password << "\"\n";
  ASSERT_EQ(::chmod(file.c_str(), 0600), 0);
  const Extra from_file{
      {"credentials", file}, {"test_user", "stranger"}, {"test_passwd", "wrong"}, {"replication_passwd", "wrong"}};
  EXPECT_EQ(rig.call("n1", "monitor", from_file).code, 0);
  EXPECT_EQ(rig.call("n1", "validate-all", from_file).code, 0);

  ASSERT_EQ(::chmod(file.c_str(), 0640), 0);
  for (const auto& [action, code] : {std::pair{"validate-all", 4}, std::pair{"monitor", 190}}) {
    const Answer open = rig.call("n1", action, from_file);
    EXPECT_EQ(open.code, code) << action;
    EXPECT_NE(open.err.find("chmod 600"), std::string::npos) << open.err;
  }
  ASSERT_EQ(::chmod(file.c_str(), 0600), 0);
  std::ofstream(file, std::ios::app) << "password=" << control_password << "\n";
  const Answer twice = rig.call("n1", "validate-all", from_file);
  EXPECT_EQ(twice.code, 2);
  EXPECT_NE(twice.err.find("line 7"), std::string::npos) << twice.err;
  EXPECT_FALSE(tells(twice.err + rig.log("n1")));
  EXPECT_EQ(rig.call("n1", "stop", from_file).code, 0);
}

std::string packet(char number, const std::string& body) {
  return std::string{static_cast<char>(body.size()), '\0', '\0', number} + body;
}

/// Greets like MariaDB, then requests another authentication method. Returns everything that the client sent.
std::string heard_by_impostor(const Fd& listener, const std::string& plugin) {
  const std::string greeting = std::string("\x0a") + "10.11.6-MariaDB" + std::string(1, '\0') + std::string(4, '\1') +
                               "abcdefgh" + std::string(1, '\0') + "\xff\xf7\x21\x02" + std::string(1, '\0') +
                               "\xff\x81\x15" + std::string(10, '\0') + "abcdefghijkl" + std::string(1, '\0') +
                               "mysql_native_password" + std::string(1, '\0');
  const Fd client(::accept4(listener.get(), nullptr, nullptr, SOCK_CLOEXEC));
  std::string heard;
  std::array<char, 4096> part;
  for (const std::string& say : {packet(0, greeting), packet(2, "\xfe" + plugin + std::string(1, '\0') + "salt")}) {
    ::send(client.get(), say.data(), say.size(), MSG_NOSIGNAL);
    const ssize_t size = ::recv(client.get(), part.data(), part.size(), 0);
    if (size <= 0) break;
    heard.append(part.data(), static_cast<std::size_t>(size));
  }
  return heard;
}

/// An attacker who takes over the peer's address for a moment.
struct Impostor {
  Impostor() {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof address;
    EXPECT_EQ(::bind(listener.get(), reinterpret_cast<const sockaddr*>(&address), size), 0);
    EXPECT_EQ(::listen(listener.get(), 1), 0);
    EXPECT_EQ(::getsockname(listener.get(), reinterpret_cast<sockaddr*>(&address), &size), 0);
    endpoint.port = ntohs(address.sin_port);
  }

  /// Returns what the agent's connection sends.
  std::string heard_from_client(const std::string& plugin) const {
    std::string heard;
    std::thread listening([&] { heard = heard_by_impostor(listener, plugin); });
    EXPECT_FALSE(sql::Connection::open(endpoint, {.user = "repl", .password = replication_password}, Deadline::in(5s)));
    listening.join();
    return heard;
  }

  Fd listener{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  sql::Endpoint endpoint{.socket = {}, .host = "127.0.0.1", .port = 0, .tls = {}};
};

TEST(MysqlSecrets, are_not_sent_to_servers_that_request_cleartext_passwords) {
  const Impostor impostor;
  for (const bool old : {true, false}) {
    old_client_library = old;
    for (const char* const plugin : {"mysql_clear_password", "dialog", "caching_sha2_password"}) {
      const std::string heard = impostor.heard_from_client(plugin);
      EXPECT_NE(heard.find("repl"), std::string::npos) << "the client did not come as far as its login";
      EXPECT_FALSE(tells(heard)) << plugin << (old ? ", with an old library" : "");
    }
  }
}

TEST(MysqlDangers, no_link_leads_to_another_users_server) {
  if (::geteuid() != 0) GTEST_SKIP() << "only root can give a link to another user";
  std::string folder = testing::TempDir() + "sockets-XXXXXX";
  ASSERT_NE(::mkdtemp(folder.data()), nullptr);
  const std::string real = folder + "/real", link = folder + "/link";
  const Fd listener(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
  real.copy(address.sun_path, sizeof address.sun_path - 1);
  ASSERT_EQ(::bind(listener.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
  ASSERT_EQ(::listen(listener.get(), 9), 0);
  std::filesystem::create_symlink(real, link);
  const auto attempt = [](const std::string& path) {  // the listener never greets
    const sql::Endpoint endpoint{.socket = path, .host = {}, .tls = {}, .server_user = 4242};
    return sql::Connection::open(endpoint, {"root", ""}, Deadline::in(50ms)).error().code;
  };
  EXPECT_EQ(attempt(link), Errc::timeout);
  for (const std::string& each : {link, real}) ASSERT_EQ(::lchown(each.c_str(), 4242, 4242), 0);
  EXPECT_EQ(attempt(link), Errc::not_connected);
  EXPECT_EQ(attempt(real), Errc::timeout) << "as with socket activation";
  ASSERT_EQ(::listen(listener.get(), 0), 0);
  EXPECT_NE(attempt(real), Errc::not_connected) << "a server with a full backlog is not absent";
  std::filesystem::remove_all(folder);
}

TEST(MysqlDangers, no_link_leads_to_a_container_with_the_same_path) {
  if (::geteuid() != 0) GTEST_SKIP() << "only root can mount";
  std::string folder = testing::TempDir() + "sockets-XXXXXX";
  ASSERT_NE(::mkdtemp(folder.data()), nullptr);
  const std::string own = folder + "/own", volume = folder + "/volume", path = own + "/socket";
  for (const std::string& each : {own, volume}) std::filesystem::create_directory(each);
  const auto address = socket_address(path);
  const pid_t container = ::fork();
  if (container == 0) {
    const int listener = ::socket(AF_UNIX, SOCK_STREAM, 0);
    if (::unshare(CLONE_NEWNS) == 0 && ::mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0 &&
        ::mount(volume.c_str(), own.c_str(), nullptr, MS_BIND, nullptr) == 0 &&
        ::bind(listener, reinterpret_cast<const sockaddr*>(&*address), sizeof *address) == 0 &&
        ::listen(listener, 9) == 0)
      ::raise(SIGSTOP);
    ::_exit(1);
  }
  int status = 0;
  ASSERT_TRUE(::waitpid(container, &status, WUNTRACED) == container && WIFSTOPPED(status));
  const auto attempt = [&] {  // the listener never greets
    const sql::Endpoint endpoint{.socket = path, .host = {}, .tls = {}, .server_user = 4242};
    return sql::Connection::open(endpoint, {"root", ""}, Deadline::in(50ms)).error().code;
  };
  std::filesystem::create_symlink(volume + "/socket", path);
  EXPECT_EQ(attempt(), Errc::timeout) << "by root's link";
  EXPECT_EQ(::lchown(path.c_str(), 4242, 4242), 0);
  EXPECT_EQ(attempt(), Errc::not_connected);
  ::kill(container, SIGKILL);
  ::waitpid(container, nullptr, 0);
  std::filesystem::remove_all(folder);
}

TEST(MysqlDangers, only_the_servers_user_gets_a_login) {
  if (::geteuid() != 0) GTEST_SKIP() << "only root can listen as another user";
  constexpr uid_t server = 4242, stranger = 4243;
  std::string folder = testing::TempDir() + "sockets-XXXXXX";
  ASSERT_NE(::mkdtemp(folder.data()), nullptr);
  ASSERT_EQ(::chmod(folder.c_str(), 01777), 0);
  const auto attempt = [&](uid_t listening, const std::string& name, std::optional<uid_t> expected) {
    const Fd listener(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
    const std::string path = folder + "/" + name;
    const auto address = socket_address(path);
    ::unlink(path.c_str());
    EXPECT_EQ(::bind(listener.get(), reinterpret_cast<const sockaddr*>(&*address), sizeof *address), 0);
    EXPECT_EQ(::lchown(path.c_str(), listening, listening), 0);
    if (const auto rights = agents::Rights::of({.user = listening, .group = listening, .groups = {}}))
      ::listen(listener.get(), 9);
    const auto opened = sql::Connection::open({.socket = path, .host = {}, .tls = {}, .server_user = expected},
                                              {"root", "secret"}, Deadline::in(50ms));
    EXPECT_NE(opened.error().code, expected ? Errc::permission : Errc::not_connected) << "whether it may be the server";
    return opened.error().code == Errc::timeout;  // the listener never greets
  };
  EXPECT_TRUE(attempt(server, "socket", server));
  EXPECT_FALSE(attempt(stranger, "socket", server));
  EXPECT_FALSE(attempt(stranger, "socket", std::nullopt));
  std::filesystem::create_directory(folder + "/own");
  std::filesystem::create_symlink("own", folder + "/link");
  ASSERT_EQ(::chown((folder + "/own").c_str(), stranger, stranger), 0);
  EXPECT_FALSE(attempt(stranger, "own/socket", server));
  EXPECT_TRUE(attempt(stranger, "own/socket", std::nullopt));
  EXPECT_TRUE(attempt(stranger, "link/socket", std::nullopt));
  ASSERT_EQ(::lchown((folder + "/link").c_str(), server, server), 0);
  EXPECT_FALSE(attempt(stranger, "link/socket", std::nullopt));
  std::filesystem::remove_all(folder);
}

TEST(MysqlDangers, a_containers_server_is_ours_only_with_our_datadir) {
  if (::geteuid() != 0) GTEST_SKIP() << "only root can make namespaces";
  constexpr std::string_view volume = "mount -t tmpfs none $0; cd $0; exec sleep 600", shared = "cd $0; exec sleep 600";
  constexpr std::string_view image =
      "mount -t tmpfs none $0; mkdir -p $0$0; for d in /usr /bin /lib*; do mkdir $0$d; mount -R $d $0$d; done; "
      "cd $0; mkdir old; /sbin/pivot_root . old; cd $0; exec sleep 600";
  for (const auto& [namespaces, script, is_ours] :
       {std::tuple("-mpf", volume, false), {"-mnf", volume, false}, {"-mf", image, false}, {"-mpnf", shared, true}}) {
    std::string data = testing::TempDir() + "datadir-XXXXXX";
    ASSERT_NE(::mkdtemp(data.data()), nullptr);
    const Fd null(::open("/dev/null", O_WRONLY | O_CLOEXEC));
    const auto container = ServerProcess::spawn(
        {"/usr/bin/unshare", namespaces, "--kill-child", "/bin/sh", "-c", std::string(script), data}, null, {});
    ASSERT_TRUE(container);
    const Deadline deadline = Deadline::in(1min);
    const auto has_begun = [&] {
      const auto child = read_file(fmt::format("/proc/{0}/task/{0}/children", container->pid()));
      const auto name = child ? read_file(fmt::format("/proc/{}/comm", child->substr(0, child->find(' ')))) : child;
      return name && *name == "sleep\n";
    };
    while (!has_begun() && pause_for(10ms, deadline.at())) {
    }
    EXPECT_TRUE(has_begun());
    EXPECT_EQ(ServerProcess::find({.binary = "/bin/sleep", .datadir = data, .pid_file = data + "/pid", .user = "root"})
                  .has_value(),
              is_ours)
        << namespaces;
    EXPECT_TRUE(container->signal(SIGKILL) && container->ended_by(deadline));
    std::filesystem::remove_all(data);
  }
}

TEST(MysqlDangers, no_linked_datadir_makes_another_users_server_ours) {
  if (::geteuid() != 0) GTEST_SKIP() << "only root can run a program as another user";
  const auto own = user_by_name("nobody");
  ASSERT_TRUE(own);
  for (const uid_t other : {0U, 4243U, own->user}) {
    std::string folder = testing::TempDir() + "datadirs-XXXXXX";
    ASSERT_NE(::mkdtemp(folder.data()), nullptr);
    const std::string data = folder + "/data", link = folder + "/link";
    std::filesystem::create_directory(data);
    std::filesystem::create_symlink(data, link);
    ASSERT_EQ(::chown(data.c_str(), other, other), 0);
    ASSERT_EQ(::chmod(folder.c_str(), 0755), 0);
    ServerContext context;
    context.user = {.user = other, .group = other, .groups = {}};
    const Fd null(::open("/dev/null", O_WRONLY | O_CLOEXEC));
    const auto running = ServerProcess::spawn({"/bin/sh", "-c", "cd " + data + " && exec sleep 600"}, null, context);
    ASSERT_TRUE(running);
    const ServerPlace place{.binary = "/bin/sleep", .datadir = link, .pid_file = folder + "/pid", .user = "nobody"};
    const Deadline deadline = Deadline::in(1min);
    while (!ServerProcess::find(place) && pause_for(10ms, deadline.at())) {
    }
    EXPECT_TRUE(ServerProcess::find(place)) << "by root's link, of user " << other;
    EXPECT_EQ(::lchown(link.c_str(), own->user, own->group), 0);
    EXPECT_EQ(ServerProcess::find(place).has_value(), other == own->user) << other;
    EXPECT_TRUE(running->signal(SIGKILL) && running->ended_by(deadline));
    std::filesystem::remove_all(folder);
  }
}

TEST(MysqlSecrets, are_not_sent_without_the_required_tls) {
  Impostor impostor;
  impostor.endpoint.tls = {.required = true, .ca = "/etc/hostname", .cert = {}, .key = {}, .verifies_host = true};
  EXPECT_EQ(impostor.heard_from_client("mysql_native_password"), "");
  for (const std::string ca : {"", "/etc/hostname"}) {
    impostor.endpoint.tls = {.required = true, .ca = ca, .cert = {}, .key = {}};
    EXPECT_EQ(impostor.heard_from_client("caching_sha2_password"), "");
  }
}

TEST(MysqlDangers, are_told_at_start_and_validation) {
  Rig rig({"n1"});
  ASSERT_EQ(rig.call("n1", "start").code, 0);
  EXPECT_EQ(rig.sql("n1", "SELECT @@binlog_format"), "ROW");
  EXPECT_EQ(rig.log("n1").find("warning"), std::string::npos) << "nothing to warn of yet";
  const std::string before = rig.log("n1");
  ASSERT_EQ(rig.sql("n1", "CREATE TABLE d.old(k INT) ENGINE=MyISAM"), "");
  ASSERT_EQ(rig.sql("n1", "CREATE USER boss@'%'"), "");
  ASSERT_EQ(rig.sql("n1", "GRANT ALL ON *.* TO boss@'%'"), "");
  rig.end_background("n1");  // the helper would set it back
  ASSERT_EQ(rig.sql("n1", "SET GLOBAL binlog_format='MIXED'"), "");
  EXPECT_EQ(rig.call("n1", "validate-all").code, 0);
  const std::string log = rig.log("n1").substr(before.size());
  EXPECT_NE(log.find("d.old (MyISAM)"), std::string::npos) << log;
  EXPECT_NE(log.find("'boss'@'%'"), std::string::npos) << log;
  EXPECT_NE(log.find("MIXED"), std::string::npos) << log;
  EXPECT_EQ(log.find("'app'@"), std::string::npos) << "rights on one database are harmless";
}

}  // namespace
}  // namespace systole::mysql
