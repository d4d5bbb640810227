// SPDX-License-Identifier: GPL-2.0-or-later
// Tests the messages and exit codes of cibadmin, with a daemon and with CIB_file.

#include <gtest/gtest.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/resource.h>

#include <filesystem>
#include <fstream>
#include <sstream>

#include "common/client/cib_file.hpp"
#include "compat/pacemaker/tools/arguments.hpp"
#include "tests/unit/common/client/fake_daemon.hpp"

namespace systole::tools {
namespace {

using test::FakeDaemon;
using test::Ran;
using test::run;

constexpr const char* vip = R"(<primitive id="vip" class="ocf" provider="systole" type="IPaddr"/>)";

TEST(Cibadmin, an_element_is_created_queried_and_deleted) {
  FakeDaemon daemon;
  EXPECT_EQ(run(cibadmin, daemon, {"-C", "-o", "resources", "-X", vip}).code, 0);
  const Ran query = run(cibadmin, daemon, {"-Q", "--xpath", "//primitive"});
  EXPECT_EQ(query.code, 0);
  EXPECT_NE(query.out.find("type=\"IPaddr\""), std::string::npos);
  EXPECT_EQ(run(cibadmin, daemon, {"-Q", "-e", "--xpath", "//primitive"}).out,
            "/cib/configuration/resources/primitive[@id='vip']\n");
  EXPECT_EQ(run(cibadmin, daemon, {"-D", "-o", "resources", "-X", vip}).code, 0);
  EXPECT_EQ(run(cibadmin, daemon, {"-D", "-o", "resources", "-X", vip}).code, 0)
      << "what is not there is deleted well enough";
}

TEST(Cibadmin, pacemakers_codes_and_words_come_first_and_ours_after) {
  FakeDaemon daemon;
  run(cibadmin, daemon, {"-C", "-o", "resources", "-X", vip});
  const Ran twice = run(cibadmin, daemon, {"-C", "-o", "resources", "-X", vip});
  EXPECT_EQ(twice.code, 108);
  EXPECT_TRUE(twice.err.starts_with("Call failed: File exists\n")) << twice.err;
  EXPECT_EQ(run(cibadmin, daemon, {"-M", "-o", "resources", "-X", R"(<primitive id="no"/>)"}).code, 105);
  EXPECT_EQ(run(cibadmin, daemon, {"-Q", "-A", "//nothing"}).code, 105);
  const Ran wrong = run(cibadmin, daemon, {"-C", "-o", "resources", "-X", R"(<primitive id="x"/>)"});
  EXPECT_EQ(wrong.code, 78);
  EXPECT_TRUE(wrong.err.starts_with("Call failed: Update does not conform to the configured schema\n")) << wrong.err;
  EXPECT_EQ(run(cibadmin, daemon, {"-E"}).code, 107);
  EXPECT_EQ(run(cibadmin, daemon, {"-d", "--xpath", "//node"}).code, 107);
}

TEST(Cibadmin, broken_xml_is_refused_with_its_line_and_changes_nothing) {
  FakeDaemon daemon;
  const std::string before = daemon.document;
  const Ran broken = run(cibadmin, daemon, {"-R", "-X", "<cib><configuration>"});
  EXPECT_EQ(broken.code, 65);
  EXPECT_NE(broken.err.find("line"), std::string::npos) << broken.err;
  EXPECT_EQ(daemon.document, before);
}

TEST(Cibadmin, an_invalid_command_line_never_contacts_the_daemon) {
  FakeDaemon daemon;
  EXPECT_EQ(run(cibadmin, daemon, {}).code, 64);
  EXPECT_EQ(run(cibadmin, daemon, {"-C", "-o", "resources"}).code, 64);
  EXPECT_EQ(run(cibadmin, daemon, {"-Q", "what"}).code, 64);
  EXPECT_EQ(run(cibadmin, daemon, {"-C", "-x", "/nonexistent"}).code, 66);
  EXPECT_TRUE(daemon.asked.empty());
}

struct CibFileTest : testing::Test {
  CibFileTest() {
    std::string pattern = testing::TempDir() + "h6-cib-XXXXXX";
    folder = ::mkdtemp(pattern.data());
    path = folder + "/cib.xml";
    std::ofstream(path) << cib::empty_document("shop");
  }
  ~CibFileTest() override { std::filesystem::remove_all(folder); }
  Ran with_file(std::vector<std::string> words, Program program = cibadmin) {
    return run(program, daemon, std::move(words), {{"CIB_file", path}});
  }
  std::string content() const {
    std::stringstream text;
    text << std::ifstream(path).rdbuf();
    return text.str();
  }

  FakeDaemon daemon;
  std::string folder, path;
};

TEST_F(CibFileTest, changes_go_to_the_file_and_never_to_the_daemon) {
  EXPECT_EQ(with_file({"-C", "-o", "resources", "-X", vip}).code, 0);
  EXPECT_EQ(with_file({"-Q", "-A", "//primitive"}).code, 0);
  EXPECT_NE(with_file({"-Q"}).out.find("epoch=\"1\""), std::string::npos);
  EXPECT_TRUE(daemon.asked.empty());
  EXPECT_EQ(std::distance(std::filesystem::directory_iterator(folder), {}), 1) << "a temporary file was left behind";
}

TEST_F(CibFileTest, a_caller_that_keeps_the_file_open_sees_the_change) {
  std::ifstream open(path);
  std::filesystem::create_symlink(path, path + ".link");
  path += ".link";
  EXPECT_EQ(with_file({"-C", "-o", "resources", "-X", vip}).code, 0);
  std::stringstream seen;
  seen << open.rdbuf();
  EXPECT_NE(seen.str().find("IPaddr"), std::string::npos) << seen.str();
  EXPECT_TRUE(std::filesystem::is_symlink(path));
}

TEST_F(CibFileTest, a_full_disk_leaves_the_file_as_it_was) {
  const std::string before = content();
  ::signal(SIGXFSZ, SIG_IGN);
  rlimit old{};
  ::getrlimit(RLIMIT_FSIZE, &old);
  rlimit full = old;
  full.rlim_cur = before.size() + 10;
  ::setrlimit(RLIMIT_FSIZE, &full);
  const Ran ran = with_file({"-C", "-o", "resources", "-X", vip});
  ::setrlimit(RLIMIT_FSIZE, &old);
  EXPECT_EQ(ran.code, 74) << ran.err;
  EXPECT_EQ(content(), before);
}

TEST_F(CibFileTest, attributes_are_kept_in_the_file_as_pacemaker_keeps_them) {
  constexpr auto attribute = on_cib_file<crm_attribute>;
  with_file({"-C", "-o", "nodes", "-X", R"(<node id="1" uname="n1"/>)"});
  EXPECT_EQ(with_file({"-N", "n1", "-n", "standby", "-v", "on"}, attribute).code, 0);
  EXPECT_NE(content().find(R"(<nvpair id="nodes-1-standby" name="standby" value="on"/>)"), std::string::npos);
  EXPECT_EQ(with_file({"-N", "n1", "-l", "reboot", "-n", "ready", "-v", "1"}, attribute).code, 0);
  EXPECT_EQ(with_file({"-N", "n1", "--promotion=db", "-v", "5"}, attribute).code, 0);
  EXPECT_NE(content().find(R"(<nvpair id="status-1-master-db" name="master-db" value="5"/>)"), std::string::npos)
      << content();
  EXPECT_EQ(with_file({"-N", "n1", "-l", "reboot", "-n", "ready", "-G", "-q"}, attribute).out, "1\n");
  EXPECT_EQ(with_file({"-N", "n1", "-l", "reboot", "-n", "ready", "-D"}, attribute).code, 0);
  EXPECT_EQ(with_file({"-N", "n1", "-l", "reboot", "-n", "ready", "-G"}, attribute).code, 105);
  EXPECT_EQ(with_file({"-n", "standby", "-l", "forever", "-v", "on"}, attribute).code, 102) << "which node is local?";
  EXPECT_TRUE(daemon.asked.empty());
}

/// SocketLink itself refuses these requests, so that no tool can forget to do it.
TEST(Sandbox, the_running_cluster_is_out_of_reach_from_a_sandbox) {
  const std::string nowhere = testing::TempDir();
  const auto ask = [&](const wire::ipc::Request& request) { return SocketLink(nowhere).ask(request).error(); };
  const std::vector<wire::ipc::Request> requests{
      wire::ipc::QueryCib{}, wire::ipc::ChangeCib{},   wire::ipc::SetAttribute{},  wire::ipc::Cleanup{},
      wire::ipc::Reload{},   wire::ipc::ConfirmLost{}, wire::ipc::QueryAttribute{}};
  for (const char* const name : {"CIB_file", "CIB_shadow"}) {
    ::setenv(name, "try", 1);
    for (const auto& request : requests) EXPECT_NE(ask(request).what.find(name), std::string::npos);
    EXPECT_EQ(ask(wire::ipc::QueryCluster{}).what.find(name), std::string::npos) << "crm_node tells of live nodes";
    ::unsetenv(name);
  }
  EXPECT_EQ(ask(wire::ipc::QueryCib{}).what.find("CIB_"), std::string::npos);
}

TEST_F(CibFileTest, a_file_that_is_not_there_is_named) {
  path += "-not";
  const Ran ran = with_file({"-Q"});
  EXPECT_EQ(ran.code, 66);
  EXPECT_NE(ran.err.find(path), std::string::npos) << ran.err;
}

}  // namespace
}  // namespace systole::tools
