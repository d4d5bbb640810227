// SPDX-License-Identifier: GPL-2.0-or-later
// Tests init, invite and join when the other side or the disk fails at the worst moment. The test plays the other side
// on the loopback interface. Also tests keygen, which makes the key file that they pass on.
#include "tools/founding.hpp"

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include <filesystem>
#include <fstream>
#include <future>
#include <mutex>
#include <sstream>

#include "common/clock/clock.hpp"
#include "common/config/key_file.hpp"
#include "common/invite/guest.hpp"
#include "common/invite/host.hpp"
#include "tests/golden/facts.hpp"
#include "tools/commands.hpp"
#include "tools/staged_files.hpp"
#include "tools/tcp.hpp"

namespace systole::tools {
namespace {

using tests::has_facts;

namespace fs = std::filesystem;

/// A temporary folder that is deleted after the test.
class Folder {
 public:
  Folder() {
    std::string name = "/tmp/systole-founding-XXXXXX";
    path_ = ::mkdtemp(name.data());
  }
  ~Folder() { fs::remove_all(path_); }
  std::string operator/(const std::string& name) const { return path_ + "/" + name; }
  std::size_t files() const { return static_cast<std::size_t>(std::distance(fs::directory_iterator(path_), {})); }
  const std::string& path() const { return path_; }

 private:
  std::string path_;
};

std::string content(const std::string& path) {
  std::ostringstream text;
  text << std::ifstream(path).rdbuf();
  return text.str();
}

mode_t mode_of(const std::string& path) {
  struct stat about {};
  return ::stat(path.c_str(), &about) == 0 ? about.st_mode & 07777u : 0;
}

/// Collects the output of a command, even while it runs.
class Ear {
 public:
  Console console() {
    return {[this](std::string_view text) { add(text); }, [this](std::string_view text) { add(text); }};
  }
  std::string all() const {
    const std::lock_guard lock(mutex_);
    return said_;
  }
  bool heard(std::string_view what) const { return all().find(what) != std::string::npos; }
  /// Waits until the output has the command that a person copies, and returns the token in it.
  std::string token() const {
    for (int i = 0; i < 1'000; ++i, ::usleep(10'000))
      if (const std::string text = all(); heard("systole join ") && text.ends_with("\n\n"))
        return text.substr(text.find("echo ") + 5, 34);
    return "";
  }

 private:
  void add(std::string_view text) {
    const std::lock_guard lock(mutex_);
    said_ += text;
  }
  mutable std::mutex mutex_;
  std::string said_;
};

InitOptions one_node(const Folder& folder) {
  InitOptions options;
  options.paths.config = folder / "cluster.conf";
  options.paths.state_directory = folder / "state";
  options.founding.cluster_name = "shop";
  options.founding.node_name = "n1";
  options.founding.addresses = {"127.0.0.1"};
  return options;
}

Endpoint free_endpoint() {
  for (std::uint16_t port = 20'000;; ++port)
    if (Listener::open({"127.0.0.1", port})) return {"127.0.0.1", port};
}

/// Plays one side of the exchange until its next event.
template <class Side>
auto next_event(Side& side, Connection& connection) {
  for (;;) {
    const auto bytes = connection.receive(boot_time() + 10s);
    decltype(side.hear("").event) none;
    if (!bytes) return none;
    const auto heard = side.hear(*bytes);
    (void)connection.send(heard.reply, boot_time() + 10s);
    if (heard.event) return heard.event;
  }
}

invite::Random random_of(unsigned char byte) {
  invite::Random random{};
  random.fill(byte);
  return random;
}

Connection connect_from(const char* source, const Endpoint& to) {
  sockaddr_in own{}, other{};
  own.sin_family = other.sin_family = AF_INET;
  other.sin_port = htons(to.port);
  ::inet_pton(AF_INET, source, &own.sin_addr);
  ::inet_pton(AF_INET, to.address.c_str(), &other.sin_addr);
  Fd fd(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  EXPECT_EQ(::bind(fd.get(), reinterpret_cast<const sockaddr*>(&own), sizeof own), 0);
  EXPECT_EQ(::connect(fd.get(), reinterpret_cast<const sockaddr*>(&other), sizeof other), 0);
  return Connection(std::move(fd), to.address);
}

/// A new cluster whose first node waits for a guest.
struct Waiting {
  Folder folder;
  Ear ear;
  Endpoint at = free_endpoint();
  std::future<int> code;
  std::string before;

  explicit Waiting(Duration patience = 60s, Duration proof_patience = 3s) {
    Ear quiet;
    EXPECT_EQ(init(quiet.console(), one_node(folder)), 0) << quiet.all();
    before = content(folder / "cluster.conf");
    InviteOptions options;
    options.paths = one_node(folder).paths;
    options.paths.run_directory = folder.path();
    options.node = "n1";
    options.port = at.port;
    options.patience = patience;
    options.proof_patience = proof_patience;
    code = std::async(std::launch::async, [this, options] { return invite(ear.console(), options); });
  }
  invite::Guest guest() {
    return {invite::parse_token(ear.token()).value(), random_of(1), {SYSTOLE_VERSION, "n2", {"127.0.0.2"}}};
  }
  Connection connect() const { return Connection::open(at, boot_time() + 10s).value(); }
};

TEST(Init, makes_a_secret_key_and_files_that_all_may_read) {
  const Folder folder;
  Ear ear;
  EXPECT_EQ(init(ear.console(), one_node(folder)), 0) << ear.all();
  EXPECT_EQ(mode_of(folder / "authkey"), 0400u);
  EXPECT_EQ(mode_of(folder / "cluster.conf"), 0644u);
  EXPECT_NE(content(folder / "first-cib.xml").find(R"(name="stonith-enabled" value="false")"), std::string::npos);
  EXPECT_EQ(folder.files(), 3u);
  EXPECT_EQ(init(ear.console(), one_node(folder)), 108);
}

TEST(Init, what_cannot_be_leaves_nothing) {
  const Folder folder;
  Ear ear;
  InitOptions options = one_node(folder);
  options.founding.mode = "ping";
  EXPECT_NE(init(ear.console(), options), 0);
  EXPECT_TRUE(ear.heard("ping_target")) << ear.all();
  options = one_node(folder);
  options.founding.addresses.clear();
  EXPECT_NE(init(ear.console(), options), 0);
  EXPECT_TRUE(ear.heard("available: ")) << ear.all();
  EXPECT_EQ(folder.files(), 0u);
}

TEST(Invite, a_guest_leaving_before_prepare_does_not_change_cluster_conf) {
  Waiting host(2s);
  {
    invite::Guest guest = host.guest();
    Connection connection = host.connect();
    ASSERT_TRUE(connection.send(guest.hello(), boot_time() + 10s));
    const auto event = next_event(guest, connection);
    ASSERT_TRUE(event);
    EXPECT_EQ(event->what, invite::Guest::What::offered);
    EXPECT_NE(event->offer.cluster_conf.find("name: n2"), std::string::npos);
  }
  EXPECT_EQ(host.code.get(), 124) << "it keeps waiting";
  EXPECT_EQ(content(host.folder / "cluster.conf"), host.before);
  EXPECT_EQ(host.folder.files(), 3u);
}

TEST(Invite, a_guest_leaving_after_commit_stays_listed_with_recovery_advice) {
  Waiting host;
  {
    invite::Guest guest = host.guest();
    Connection connection = host.connect();
    ASSERT_TRUE(connection.send(guest.hello(), boot_time() + 10s));
    ASSERT_TRUE(next_event(guest, connection));
    ASSERT_TRUE(connection.send(guest.prepared(), boot_time() + 10s));
    EXPECT_EQ(next_event(guest, connection)->what, invite::Guest::What::committed);
  }
  EXPECT_EQ(host.code.get(), 0);
  EXPECT_TRUE(host.ear.heard("systole invite --again n2")) << host.ear.all();
  EXPECT_NE(content(host.folder / "cluster.conf").find("name: n2"), std::string::npos);
  EXPECT_EQ(mode_of(host.folder / "cluster.conf"), 0644u);
}

TEST(Invite, concurrent_edits_of_cluster_conf_are_not_lost) {
  Waiting host(2s);
  {
    invite::Guest guest = host.guest();
    Connection connection = host.connect();
    ASSERT_TRUE(connection.send(guest.hello(), boot_time() + 10s));
    ASSERT_TRUE(next_event(guest, connection));
    std::ofstream(host.folder / "cluster.conf", std::ios::app) << "# mine\n";
    ASSERT_TRUE(connection.send(guest.prepared(), boot_time() + 10s));
    const auto event = next_event(guest, connection);
    ASSERT_TRUE(event);
    EXPECT_TRUE(has_facts(event->why, {"cluster.conf", "'systole invite'"}));
  }
  EXPECT_EQ(host.code.get(), 124);
  EXPECT_EQ(content(host.folder / "cluster.conf"), host.before + "# mine\n");
}

/// Plays the rest of a successful exchange, after the guest has greeted the host.
void expect_to_join(Waiting& host, invite::Guest& guest, Connection& connection) {
  const auto offered = next_event(guest, connection);
  ASSERT_TRUE(offered);
  ASSERT_EQ(offered->what, invite::Guest::What::offered) << offered->why;
  ASSERT_TRUE(connection.send(guest.prepared(), boot_time() + 10s));
  const auto committed = next_event(guest, connection);
  ASSERT_TRUE(committed);
  ASSERT_EQ(committed->what, invite::Guest::What::committed) << committed->why;
  ASSERT_TRUE(connection.send(guest.arrived(), boot_time() + 10s));
  EXPECT_EQ(host.code.get(), 0);
}

TEST(Invite, silent_callers_do_not_keep_a_guest_waiting) {
  Waiting host(60s, 60s);
  invite::Guest guest = host.guest();
  std::vector<Connection> silent;
  for (int i = 0; i < 40; ++i) silent.push_back(host.connect());
  Connection connection = host.connect();
  ASSERT_TRUE(connection.send(guest.hello(), boot_time() + 10s));
  expect_to_join(host, guest, connection);
}

TEST(Invite, a_flood_from_one_address_replaces_only_its_own_callers) {
  Waiting host(60s, 60s);
  invite::Guest guest = host.guest();
  Connection slow = connect_from("127.0.0.2", host.at);
  ASSERT_TRUE(slow.send(guest.hello(), boot_time() + 10s));
  const auto greeting = slow.receive(boot_time() + 10s);
  ASSERT_TRUE(greeting);
  std::vector<Connection> flood;
  for (int i = 0; i < 300; ++i) flood.push_back(host.connect());
  // The host disconnected the first of them, so it has no room left. The slow guest still has its place.
  EXPECT_EQ(flood.front().receive(boot_time() + 10s).error().code, Errc::not_connected);
  ASSERT_TRUE(slow.send(guest.hear(*greeting).reply, boot_time() + 10s));
  expect_to_join(host, guest, slow);
}

TEST(Invite, wrong_tokens_do_not_end_it) {
  Waiting host;
  invite::Guest guest = host.guest();
  for (int i = 0; i < 5; ++i) {
    invite::Guest stranger(invite::Token{9}, random_of(1), {SYSTOLE_VERSION, "n2", {"127.0.0.2"}});
    Connection connection = host.connect();
    ASSERT_TRUE(connection.send(stranger.hello(), boot_time() + 10s));
    const auto event = next_event(stranger, connection);
    ASSERT_TRUE(event);
    EXPECT_NE(event->why.find("'systole invite'"), std::string::npos) << event->why;
  }
  Connection connection = host.connect();
  ASSERT_TRUE(connection.send(guest.hello(), boot_time() + 10s));
  expect_to_join(host, guest, connection);
}

TEST(Invite, another_version_of_the_programs_is_refused) {
  Waiting host(2s);
  invite::Guest guest(invite::parse_token(host.ear.token()).value(), random_of(1), {"0.0.9", "n2", {"127.0.0.2"}});
  Connection connection = host.connect();
  ASSERT_TRUE(connection.send(guest.hello(), boot_time() + 10s));
  const auto event = next_event(guest, connection);
  ASSERT_TRUE(event);
  EXPECT_TRUE(has_facts(event->why, {"'n2'", "0.0.9", "'n1'"}));
  EXPECT_EQ(host.code.get(), 124);
}

/// A machine that joins a cluster. The test plays the host.
struct Joining {
  Folder folder;
  Ear ear;
  Endpoint at = free_endpoint();
  Listener listener = Listener::open(at).value();
  invite::Token token{7};
  std::future<int> code;

  Joining() {
    JoinOptions options;
    options.paths.config = folder / "cluster.conf";
    options.paths.state_directory = folder / "state";
    options.host = text_of(at);
    options.token = invite::to_text(token);
    options.name = "n2";
    code = std::async(std::launch::async, [this, options] { return join_cluster(ear.console(), options); });
  }
  Connection accept() { return std::move(*listener.accept(boot_time() + 10s).value()); }
  std::string conf(const std::string& name) const {
    return "totem {\ncluster_name: shop\nkey_file: " + folder / "authkey" +
           "\n}\nnodelist {\nnode {\nnodeid: 1\nname: " + name + "\nring0_addr: 127.0.0.1\n}\n}\n";
  }
};

const std::string a_key = std::string(64, 'a') + "\n";

TEST(Join, a_host_leaving_before_commit_changes_nothing_here) {
  Joining guest;
  {
    invite::Host host(guest.token, random_of(2));
    Connection connection = guest.accept();
    EXPECT_EQ(next_event(host, connection)->request.name, "n2");
    ASSERT_TRUE(connection.send(host.offer({"n1", guest.conf("n2"), a_key, "<cib/>"}), boot_time() + 10s));
    EXPECT_EQ(next_event(host, connection)->what, invite::Host::What::prepared);
  }
  EXPECT_EQ(guest.code.get(), 102) << guest.ear.all();
  EXPECT_TRUE(guest.ear.heard("systole invite --again n2")) << guest.ear.all();
  EXPECT_EQ(guest.folder.files(), 0u);
}

TEST(Join, files_that_do_not_fit_are_refused_and_leave_nothing) {
  for (const bool bad_key : {false, true}) {
    Joining guest;
    invite::Host host(guest.token, random_of(2));
    Connection connection = guest.accept();
    ASSERT_TRUE(next_event(host, connection));
    const std::string conf = guest.conf(bad_key ? "n2" : "another");
    ASSERT_TRUE(connection.send(host.offer({"n1", conf, bad_key ? "none\n" : a_key, ""}), boot_time() + 10s));
    const auto event = next_event(host, connection);
    ASSERT_TRUE(event);
    EXPECT_EQ(event->what, invite::Host::What::failed);
    EXPECT_EQ(event->why.rfind("'n2' cannot join: ", 0), 0u) << event->why;
    EXPECT_NE(guest.code.get(), 0);
    EXPECT_EQ(guest.folder.files(), 0u);
  }
}

TEST(Join, a_file_created_concurrently_is_not_replaced) {
  Joining guest;
  invite::Host host(guest.token, random_of(2));
  Connection connection = guest.accept();
  ASSERT_TRUE(next_event(host, connection));
  ASSERT_TRUE(connection.send(host.offer({"n1", guest.conf("n2"), a_key, ""}), boot_time() + 10s));
  ASSERT_TRUE(next_event(host, connection));
  std::ofstream(guest.folder / "cluster.conf") << "mine";
  ASSERT_TRUE(connection.send(host.commit(), boot_time() + 10s));
  EXPECT_EQ(guest.code.get(), 108);
  EXPECT_TRUE(guest.ear.heard("systole invite --again n2")) << guest.ear.all();
  EXPECT_EQ(content(guest.folder / "cluster.conf"), "mine");
  EXPECT_EQ(guest.folder.files(), 1u);
}

TEST(Keygen, appends_a_key_and_keeps_the_file_mode) {
  const Folder folder;
  ToolContext here;
  const std::string path = folder / "authkey";
  EXPECT_NE(keygen(here, path, KeyStep::add), 0) << "there is nothing to add to";
  EXPECT_EQ(keygen(here, path, KeyStep::first), 0) << here.err;
  const auto one = config::read_key_file(path).value();
  EXPECT_EQ(keygen(here, path, KeyStep::add), 0) << here.err;
  const auto two = config::read_key_file(path).value();
  ASSERT_EQ(two.size(), 2u);
  EXPECT_EQ(two[0], one[0]);
  EXPECT_NE(two[1], one[0]);
  EXPECT_EQ(mode_of(path), 0400u);
  EXPECT_EQ(folder.files(), 1u);
}

TEST(Endpoint, is_read_with_and_without_a_port) {
  EXPECT_EQ(parse_endpoint("192.0.2.1:99", 5).value(), (Endpoint{"192.0.2.1", 99}));
  EXPECT_EQ(parse_endpoint("192.0.2.1", 5).value(), (Endpoint{"192.0.2.1", 5}));
  EXPECT_EQ(parse_endpoint("2001:db8::1", 5).value(), (Endpoint{"2001:db8::1", 5}));
  EXPECT_EQ(parse_endpoint("[2001:db8::1]:99", 5).value(), (Endpoint{"2001:db8::1", 99}));
  EXPECT_EQ(text_of({"2001:db8::1", 99}), "[2001:db8::1]:99");
  for (const char* const wrong :
       {"", "n1", "n1:5", "192.0.2.1:", "192.0.2.1:0", "192.0.2.1:65536", "[::1", "[::1]x", ":5"})
    EXPECT_FALSE(parse_endpoint(wrong, 5)) << wrong;
}

}  // namespace
}  // namespace systole::tools
