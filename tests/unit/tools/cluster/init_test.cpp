// SPDX-License-Identifier: GPL-2.0-or-later
// Tests init, invite and join when the other side or the disk fails at the worst moment. The test plays the other side
// on the loopback interface. Also tests keygen, which makes the key file that they pass on.
#include "tools/cluster/init.hpp"

#include <gtest/gtest.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include <filesystem>
#include <fstream>
#include <future>
#include <mutex>
#include <sstream>

#include "common/config/key_file.hpp"
#include "common/invite/conversation.hpp"
#include "common/os/clock.hpp"
#include "common/os/staged_files.hpp"
#include "services/control/commands.hpp"
#include "tests/golden/facts.hpp"
#include "tools/cluster/standing_invitation.hpp"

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
      if (const std::string text = all(); text.find("\n\n", text.find("| systole join ")) != std::string::npos)
        return text.substr(text.find('/', text.find("echo ")) + 1, 34);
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

const net::Address loopback = *net::parse_address("127.0.0.1");
const invite::Application request{
    .program = SYSTOLE_VERSION, .name = "n2", .addresses = {"127.0.0.2"}, .files_only = true};

/// A new cluster whose first node waits for a guest.
struct Waiting {
  Folder folder;
  Ear ear;
  net::Address at = net::own_address(net::listen_on(loopback).value().get());
  std::future<int> code;
  std::string before;

  explicit Waiting(Duration timeout = 60s) {
    Ear quiet;
    EXPECT_EQ(init(quiet.console(), one_node(folder)), 0) << quiet.all();
    before = content(folder / "cluster.conf");
    InviteOptions options;
    options.paths = one_node(folder).paths;
    options.paths.run_directory = folder.path();
    options.node = "n1";
    options.port = at.port;
    options.timeout = timeout;
    options.proof_timeout = 60s;
    code = std::async(std::launch::async, [this, options] { return invite(ear.console(), options); });
  }
  invite::Conversation connect() const {
    const auto key = invite::key_of(invite::parse_token(ear.token()).value());
    return invite::Conversation(net::TlsChannel::connect(at, key, Deadline::in(60s)).value());
  }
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
  EXPECT_TRUE(has_facts(host.connect().ask<invite::Offer>(request).value().cluster_conf, {"name: n2"}));
  EXPECT_EQ(host.code.get(), 124) << "it keeps waiting";
  EXPECT_EQ(content(host.folder / "cluster.conf"), host.before);
  EXPECT_EQ(host.folder.files(), 3u);
}

TEST(Invite, a_guest_leaving_after_commit_stays_listed_with_recovery_advice) {
  Waiting host;
  {
    invite::Conversation guest = host.connect();
    ASSERT_TRUE(guest.ask<invite::Offer>(request));
    ASSERT_TRUE(guest.ask<invite::Committed>(invite::Prepared{}));
  }
  EXPECT_EQ(host.code.get(), 0);
  EXPECT_TRUE(host.ear.heard("systole invite --again n2")) << host.ear.all();
  EXPECT_NE(content(host.folder / "cluster.conf").find("name: n2"), std::string::npos);
  EXPECT_EQ(mode_of(host.folder / "cluster.conf"), 0644u);
}

TEST(Invite, concurrent_edits_of_cluster_conf_are_not_lost) {
  Waiting host(2s);
  invite::Conversation guest = host.connect();
  ASSERT_TRUE(guest.ask<invite::Offer>(request));
  std::ofstream(host.folder / "cluster.conf", std::ios::app) << "# mine\n";
  EXPECT_TRUE(
      has_facts(guest.ask<invite::Committed>(invite::Prepared{}).error().what, {"cluster.conf", "'systole join'"}));
  EXPECT_EQ(host.code.get(), 124);
  EXPECT_EQ(content(host.folder / "cluster.conf"), host.before + "# mine\n");
}

TEST(Invite, wrong_tokens_and_unexpected_messages_do_not_end_it) {
  Waiting host;
  EXPECT_EQ(host.connect().ask<invite::Committed>(invite::Prepared{}).error().code, Errc::refused);
  invite::Application witness = request, starting = request;
  witness.is_witness = true;
  starting.files_only = false;
  for (const auto& other : {witness, starting})
    EXPECT_EQ(host.connect().ask<invite::Offer>(other).error().code, Errc::refused);
  for (int i = 0; i < 5; ++i)
    EXPECT_EQ(net::TlsChannel::connect(host.at, invite::key_of({9}), Deadline::in(60s)).error().code, Errc::permission);
  invite::Conversation guest = host.connect();
  ASSERT_TRUE(guest.ask<invite::Offer>(request));
  ASSERT_TRUE(guest.ask<invite::Committed>(invite::Prepared{}));
  ASSERT_TRUE(guest.send(invite::Arrived{}));
  EXPECT_EQ(host.code.get(), 0);
}

TEST(Invite, another_version_of_the_programs_is_refused) {
  Waiting host(2s);
  const auto offer = host.connect().ask<invite::Offer>(invite::Application{"0.0.9", "n2", {"127.0.0.2"}});
  EXPECT_TRUE(has_facts(offer.error().what, {"'n2'", "0.0.9", SYSTOLE_VERSION}));
  EXPECT_EQ(host.code.get(), 124);
}

/// A machine that joins a cluster. The test plays the host.
struct Joining {
  Folder folder;
  Ear ear;
  Fd listener = net::listen_on(loopback).value();
  invite::Token token{7};
  std::future<int> code;

  Joining() {
    JoinOptions options;
    options.paths.config = folder / "cluster.conf";
    options.paths.state_directory = folder / "state";
    options.token = to_text(net::own_address(listener.get())) + "/" + invite::to_text(token);
    options.files_only = true;
    options.name = "n2";
    code = std::async(std::launch::async, [this, options] { return fetch_files(ear.console(), options, false); });
  }
  invite::Conversation accept() const {
    invite::Conversation host(net::TlsAcceptor(listener, invite::key_of(token), 60s).accept(Deadline::in(60s)).value());
    EXPECT_EQ(host.receive<invite::Application>().value().name, "n2");
    return host;
  }
  std::string conf(const std::string& name) const {
    return "totem {\ncluster_name: shop\nkey_file: " + folder / "authkey" +
           "\n}\nnodelist {\nnode {\nnodeid: 1\nname: " + name + "\nring0_addr: 127.0.0.1\n}\n}\n";
  }
};

const std::string a_key = std::string(64, 'a') + "\n";

TEST(Join, a_host_leaving_before_commit_changes_nothing_here) {
  Joining guest;
  EXPECT_TRUE(guest.accept().ask<invite::Prepared>(invite::Offer{"n1", guest.conf("n2"), a_key, "<cib/>"}));
  EXPECT_EQ(guest.code.get(), 102) << guest.ear.all();
  EXPECT_TRUE(guest.ear.heard("systole invite --again n2")) << guest.ear.all();
  EXPECT_EQ(guest.folder.files(), 0u);
}

TEST(Join, files_that_do_not_fit_are_refused_and_leave_nothing) {
  for (const bool bad_key : {false, true}) {
    Joining guest;
    const invite::Offer offer{"n1", guest.conf(bad_key ? "n2" : "another"), bad_key ? "none\n" : a_key, ""};
    EXPECT_TRUE(
        has_facts(guest.accept().ask<invite::Prepared>(offer).error().what, {bad_key ? "authkey" : "does not list"}));
    EXPECT_NE(guest.code.get(), 0);
    EXPECT_EQ(guest.folder.files(), 0u);
  }
}

TEST(Join, a_file_created_concurrently_is_not_replaced) {
  Joining guest;
  invite::Conversation host = guest.accept();
  ASSERT_TRUE(host.ask<invite::Prepared>(invite::Offer{"n1", guest.conf("n2"), a_key, ""}));
  std::ofstream(guest.folder / "cluster.conf") << "mine";
  ASSERT_TRUE(host.send(invite::Committed{}));
  EXPECT_EQ(guest.code.get(), 108);
  EXPECT_TRUE(guest.ear.heard("systole invite --again n2")) << guest.ear.all();
  EXPECT_EQ(content(guest.folder / "cluster.conf"), "mine");
  EXPECT_EQ(guest.folder.files(), 1u);
}

TEST(Keygen, replaces_a_temporary_file_from_before_a_power_loss) {
  const Folder folder;
  ToolContext context;
  EXPECT_EQ(keygen(context, folder / "authkey", KeyStep::first), 0) << context.err;
  std::ofstream(folder / "authkey." + std::to_string(::getpid()) + ".new") << "half";
  EXPECT_EQ(keygen(context, folder / "authkey", KeyStep::add), 0) << context.err;
  EXPECT_EQ(folder.files(), 1u);
}

TEST(Keygen, appends_a_key_and_keeps_the_file_mode) {
  const Folder folder;
  ToolContext context;
  const std::string path = folder / "authkey";
  EXPECT_NE(keygen(context, path, KeyStep::add), 0) << "there is nothing to add to";
  EXPECT_EQ(keygen(context, path, KeyStep::first), 0) << context.err;
  const auto one = config::read_key_file(path).value();
  EXPECT_EQ(keygen(context, path, KeyStep::add), 0) << context.err;
  const auto two = config::read_key_file(path).value();
  ASSERT_EQ(two.size(), 2u);
  EXPECT_EQ(two[0], one[0]);
  EXPECT_NE(two[1], one[0]);
  EXPECT_EQ(mode_of(path), 0400u);
  EXPECT_EQ(folder.files(), 1u);
}

}  // namespace
}  // namespace systole::tools
