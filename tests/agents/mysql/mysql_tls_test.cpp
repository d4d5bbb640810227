// SPDX-License-Identifier: GPL-2.0-or-later
// What an eavesdropper between two servers can learn, and what an impostor can that answers in the primary's place.
#include <arpa/inet.h>
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include <array>
#include <filesystem>
#include <list>

#include "agents/mysql/server/credentials.hpp"
#include "agents/mysql/server/proxy_route.hpp"
#include "agents/mysql/server/sampler.hpp"
#include "common/os/child.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"
#include "tests/agents/mysql/rig.hpp"

namespace systole::mysql {
namespace {

const std::string secret_row = "4111111111", login = "repl";

sockaddr_in address_of(const std::string& host, unsigned port) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(static_cast<std::uint16_t>(port));
  EXPECT_EQ(::inet_pton(AF_INET, host.c_str(), &address.sin_addr), 1);
  return address;
}

/// Forwards connections to a server and records everything that passes.
class Listener {
 public:
  Listener(std::string host, unsigned port) : host_(std::move(host)), port_(port) {
    const int yes = 1;
    ::setsockopt(socket_.get(), SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
    const sockaddr_in here = address_of(host_, port_);
    EXPECT_EQ(::bind(socket_.get(), reinterpret_cast<const sockaddr*>(&here), sizeof here), 0);
    EXPECT_EQ(::listen(socket_.get(), 8), 0);
    accepting_ = std::jthread([this](const std::stop_token& stop) { accept_all(stop); });
  }

  const std::string& host() const { return host_; }
  /// Forwards new connections to this server, closes the open ones, and clears the record.
  void lead_to(const std::string& server) {
    const std::lock_guard lock(mutex_);
    server_ = server;
    ++generation_;
    heard_.clear();
  }
  std::string heard() {
    const std::lock_guard lock(mutex_);
    return heard_;
  }
  bool hears(const std::string& text) { return heard().find(text) != std::string::npos; }

 private:
  void accept_all(const std::stop_token& stop) {
    std::list<std::jthread> connections;
    while (!stop.stop_requested()) {
      pollfd wait{socket_.get(), POLLIN, 0};
      if (::poll(&wait, 1, 20) <= 0) continue;
      connections.emplace_back([this, client = Fd(::accept4(socket_.get(), nullptr, nullptr, SOCK_CLOEXEC))](
                                   const std::stop_token& end) { pass_on(client, end); });
    }
  }

  void pass_on(const Fd& client, const std::stop_token& stop) {
    std::unique_lock lock(mutex_);
    const int generation = generation_;
    const sockaddr_in there = address_of(server_, port_);
    lock.unlock();
    const Fd server(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
    if (::connect(server.get(), reinterpret_cast<const sockaddr*>(&there), sizeof there) != 0) return;
    std::array<char, 16384> part;
    while (!stop.stop_requested()) {
      std::array<pollfd, 2> wait{pollfd{client.get(), POLLIN, 0}, pollfd{server.get(), POLLIN, 0}};
      ::poll(wait.data(), wait.size(), 20);
      for (const std::size_t from : {0U, 1U}) {
        if (wait[from].revents == 0) continue;
        const ssize_t size = ::recv(wait[from].fd, part.data(), part.size(), 0);
        if (size <= 0) return;
        lock.lock();
        if (generation == generation_) heard_.append(part.data(), static_cast<std::size_t>(size));
        lock.unlock();
        ::send(wait[1 - from].fd, part.data(), static_cast<std::size_t>(size), MSG_NOSIGNAL);
      }
      lock.lock();
      if (generation != generation_) return;
      lock.unlock();
    }
  }

  std::string host_;
  unsigned port_;
  Fd socket_{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  std::mutex mutex_;
  std::string server_, heard_;
  int generation_ = 0;
  std::jthread accepting_;
};

/// The other nodes reach n1 through a listener.
class MysqlTls : public ::testing::Test {
 protected:
  MysqlTls() {
    wire.lead_to(rig.address("n1"));
    rig.set_attribute("n1", "db_mysql_master_IP", wire.host());
  }
  ~MysqlTls() override { ::umask(umask_before); }
  bool follows() {
    return eventually([&] { return rig.slave("n2", "Slave_IO_Running") == "Yes"; });
  }
  void start(const std::string& node, const std::string& options = {}) {
    const Answer answer = rig.call(node, "start", {{"additional_parameters", options}});
    ASSERT_EQ(answer.code, 0) << answer.err;
  }
  /// Promotes n1 and makes n2 replicate from it.
  void promote() {
    ASSERT_EQ(rig.call("n1", "promote", Rig::promotion("n1", "n1 n2")).code, 0);
    ASSERT_EQ(rig.call("n2", "notify", Rig::after_promotion("n1", "n1 n2")).code, 0);
    ASSERT_TRUE(follows()) << rig.slave("n2", "Last_IO_Error");
    ASSERT_TRUE(rig.has_in_sync("n2"));
  }
  void replicate_secret() {
    ASSERT_EQ(rig.sql("n1", "CREATE TABLE d.cards(no CHAR(20) PRIMARY KEY)"), "");
    ASSERT_EQ(rig.sql("n1", "INSERT INTO d.cards VALUES ('" + secret_row + "')"), "");
    ASSERT_TRUE(eventually([&] { return rig.sql("n2", "SELECT no FROM d.cards") == secret_row; }));
  }
  Rig rig{{"n1", "n2", "n3"}};
  Listener wire{"127.0.250.7", rig.port()};
  mode_t umask_before = ::umask(026);  // as under Pacemaker
};

TEST_F(MysqlTls, pins_a_certificate_at_any_address_and_keeps_deadlines) {
  start("n1");
  start("n2");
  ASSERT_NO_FATAL_FAILURE(promote());
  const Environment env = rig.environment("n2", "start");
  const Settings settings = settings_of(agents::Call(about_mysql(), env, "start", boot_time()));
  sql::Endpoint endpoint = settings.peer(wire.host(), rig.port());
  endpoint.tls.is_pinned = true;
  endpoint.host = rig.address("n2");
  EXPECT_FALSE(sql::Connection::open(endpoint, settings.replication, Deadline::in(30s))) << "it is another server";
  endpoint.host = rig.address("n1");  // the certificate names only the listener's address
  auto connection = sql::Connection::open(endpoint, settings.replication, Deadline::in(30s));
  ASSERT_TRUE(connection) << connection.error().what;
  EXPECT_TRUE(connection->query("SELECT SLEEP(0.1)", Deadline(never)));
  const Deadline generous = Deadline::in(30s);
  const auto late = connection->query("SELECT SLEEP(40)", Deadline::in(200ms));
  ASSERT_FALSE(late);
  EXPECT_EQ(late.error().code, Errc::timeout);
  EXPECT_FALSE(generous.over());
}

TEST_F(MysqlTls, hides_rows_and_logins_between_the_servers) {
  start("n1");
  start("n2");
  ASSERT_NO_FATAL_FAILURE(promote());
  ASSERT_NO_FATAL_FAILURE(replicate_secret());
  EXPECT_TRUE(wire.hears("mysql_native_password")) << "nothing went through the listener";
  EXPECT_FALSE(wire.hears(secret_row));
  EXPECT_FALSE(wire.hears(login));
}

TEST_F(MysqlTls, is_left_to_an_administrator_who_switched_it_off) {
  start("n1", "--skip-ssl");
  start("n2");
  ASSERT_NO_FATAL_FAILURE(promote());
  ASSERT_NO_FATAL_FAILURE(replicate_secret());
  EXPECT_TRUE(wire.hears(secret_row));
}

TEST_F(MysqlTls, keeps_the_login_from_a_server_in_the_primarys_place) {
  start("n1");
  start("n2");
  ASSERT_NO_FATAL_FAILURE(promote());
  for (const char* const options : {"", "--skip-ssl"}) {  // with another certificate, and with none
    ASSERT_NO_FATAL_FAILURE(start("n3", options));
    wire.lead_to(rig.address("n3"));
    EXPECT_TRUE(eventually([&] { return rig.slave("n2", "Last_IO_Error").find("SSL") != std::string::npos; }))
        << rig.slave("n2", "Last_IO_Error");
    const std::size_t before = rig.log("n2").size();
    const char* const refusal = *options == '\0' ? "error 2026" : "does not offer TLS";
    rig.call("n2", "notify", Rig::after_promotion("n1", "n1 n2"));
    EXPECT_TRUE(eventually([&] { return rig.log("n2").find(refusal, before) != std::string::npos; })) << rig.log("n2");
    EXPECT_TRUE(wire.hears("mysql_native_password")) << "no client contacted the wrong server";
    EXPECT_FALSE(wire.hears(login));
    rig.kill_server("n3");
  }
  wire.lead_to(rig.address("n1"));
  EXPECT_TRUE(follows()) << rig.slave("n2", "Last_IO_Error");
}

TEST_F(MysqlTls, hides_the_login_from_an_impostor_after_a_reboot) {
  start("n1");
  start("n2");
  ASSERT_NO_FATAL_FAILURE(promote());
  start("n3", "--skip-ssl");
  const std::string folder = rig.folder("n2");
  for (const bool knew_primary : {true, false}) {
    rig.kill_server("n2");
    std::filesystem::remove_all(folder + "/state");
    if (!knew_primary) std::filesystem::remove_all(folder + "/kept");
    rig.set_attribute("n1", "db-certificate", "");
    wire.lead_to(rig.address("n3"));
    start("n2");
    rig.call("n2", "notify", Rig::after_promotion("n1", "n1 n2"));
    rig.call("n2", "monitor");
    EXPECT_FALSE(wire.hears(login)) << knew_primary;
  }
}

TEST_F(MysqlTls, comes_to_a_running_pair_one_node_after_the_other) {
  start("n1", "--skip-ssl");  // as an earlier version of the agent starts it
  start("n2");
  ASSERT_NO_FATAL_FAILURE(promote());
  rig.kill_server("n1");
  start("n1");
  ASSERT_EQ(rig.call("n1", "promote", Rig::promotion("n1", "n1 n2")).code, 0);
  EXPECT_TRUE(follows()) << "the replica reconnects as it did before: " << rig.slave("n2", "Last_IO_Error");
  ASSERT_EQ(rig.sql("n1", "ALTER USER repl@'127.%' REQUIRE SSL"), "");
  wire.lead_to(rig.address("n1"));
  EXPECT_TRUE(eventually([&] { return rig.slave("n2", "Last_IO_Errno") == "1045"; }));
  // The monitor recurs, as in a cluster: a single one may see the connection that was cut instead of the refused login.
  EXPECT_TRUE(eventually([&] {
    EXPECT_EQ(rig.call("n2", "monitor").code, 0);
    return rig.slave("n2", "Master_SSL_Allowed") == "Yes";
  }));
  EXPECT_TRUE(follows()) << rig.slave("n2", "Last_IO_Error");
}

TEST_F(MysqlTls, never_keeps_a_server_from_starting) {
  ASSERT_EQ(::mkdir((rig.folder("n1") + "/state").c_str(), 0700), 0);  // the server's user cannot enter it
  start("n1");
  EXPECT_NE(rig.log("n1").find("certificate"), std::string::npos) << rig.log("n1");
  start("n2");
  ASSERT_NO_FATAL_FAILURE(promote());
}

TEST_F(MysqlTls, uses_the_administrators_certificate) {
  start("n3");  // the certificate of any other server will do
  const std::string file = rig.folder("n3") + "/state/systole-mysql-db.tls/server";
  start("n1", fmt::format("--ssl-cert={0} --ssl-key={0}", file));
  start("n2");
  ASSERT_NO_FATAL_FAILURE(promote());
  ASSERT_NO_FATAL_FAILURE(replicate_secret());
  EXPECT_FALSE(wire.hears(secret_row));
  const Environment env = rig.environment("n1", "monitor");
  const Settings settings = settings_of(agents::Call(about_mysql(), env, "monitor", boot_time()));
  EXPECT_EQ(Sampler(settings).certificate_end(30s).value(), 253'402'300'799) << "the end of the year 9999";
}

TEST_F(MysqlTls, makes_a_key_that_the_configured_ciphers_allow) {
  for (const std::string key : {"ECDSA", "RSA"}) {
    const std::string cipher = "ECDHE-" + key + "-AES128-GCM-SHA256";
    start("n1", "--tls-version=TLSv1.2 --ssl-cipher=" + cipher);
    const sql::Endpoint endpoint{.socket = {},
                                 .host = rig.address("n1"),
                                 .port = rig.port(),
                                 .tls = {.required = true, .ca = {}, .cert = {}, .key = {}}};
    const Environment env = rig.environment("n2", "start");
    const Settings settings = settings_of(agents::Call(about_mysql(), env, "start", boot_time()));
    const auto connection = sql::Connection::open(endpoint, settings.replication, Deadline::in(30s));
    EXPECT_TRUE(connection) << cipher << ": " << connection.error().what;
    ASSERT_EQ(rig.call("n1", "stop").code, 0);
  }
  const Environment env = rig.environment("n1", "start");
  const std::string file = settings_of(agents::Call(about_mysql(), env, "start", boot_time())).peers.own_file();
  const std::string with_rsa = read_file(file).value();
  start("n1", "");  // as with ciphers that the agent does not see before the start
  EXPECT_EQ(read_file(file).value(), with_rsa);
}

TEST_F(MysqlTls, gets_a_new_certificate_with_a_new_address) {
  start("n1");
  start("n2");
  ASSERT_NO_FATAL_FAILURE(promote());
  const std::string before = rig.attribute("n1", "db-certificate"), written = rig.sql("n1", "SELECT @@gtid_binlog_pos");
  rig.set_attribute("n1", "db_mysql_master_IP", rig.address("n1"));
  EXPECT_EQ(rig.call("n1", "monitor", {{"CRM_meta_interval", "0"}}).code, 8);
  EXPECT_NE(rig.attribute("n1", "db-certificate"), before);
  EXPECT_EQ(rig.sql("n1", "SELECT @@gtid_binlog_pos"), written) << "a replica would have an errant transaction";
  ASSERT_EQ(rig.call("n2", "notify", Rig::after_promotion("n1", "n1 n2")).code, 0);
  EXPECT_TRUE(eventually([&] { return rig.slave("n2", "Master_Host") == proxy_host; }));
  ASSERT_TRUE(follows()) << rig.slave("n2", "Last_IO_Error");
  EXPECT_EQ(rig.slave("n2", "Master_SSL_Verify_Server_Cert"), "Yes");
}

}  // namespace
}  // namespace systole::mysql
