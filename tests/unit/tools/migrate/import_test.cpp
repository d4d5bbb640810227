// SPDX-License-Identifier: GPL-2.0-or-later
// Tests an import into a cluster whose databases write into the CIB at the same time.

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "common/os/process.hpp"
#include "tests/unit/common/client/fake_daemon.hpp"
#include "tools/migrate/import.hpp"

namespace systole::tools::test {
namespace {

namespace fs = std::filesystem;

/// This daemon simulates another client that changes the CIB after each query.
class BusyDaemon : public FakeDaemon {
 public:
  Result<wire::ipc::Reply> ask(const wire::ipc::Request& request) override {
    auto reply = FakeDaemon::ask(request);
    if (std::holds_alternative<wire::ipc::QueryCib>(request) && changes > 0)
      change("<crm_config><cluster_property_set id=\"b\"><nvpair id=\"n\" name=\"n\" value=\"" +
                 std::to_string(changes--) + "\"/></cluster_property_set></crm_config>",
             "crm_config");
    return reply;
  }
  int changes = 0;
};

class ImportTest : public testing::Test {
 protected:
  ImportTest() {
    fs::create_directories(folder_);
    write("ha.cf", "deadtime 10\nucast eth0 192.0.2.1\nucast eth0 192.0.2.2\nnode " + host_name() + " other\n");
    write("haresources", host_name() + " 192.0.2.9/24/eth0\n");
    write("cluster.conf", "");
    options_.folder = folder_;
    options_.paths.config = folder_ / "cluster.conf";
    options_.addresses = {host_name() + "=192.0.2.1", "other=192.0.2.2"};
    options_.yes = true;
    context_.daemon = &daemon_;
  }
  ~ImportTest() override { fs::remove_all(folder_); }

  void write(const std::string& name, const std::string& text) { std::ofstream(folder_ / name) << text; }

  const fs::path folder_ = fs::temp_directory_path() / ("systole-import-" + std::to_string(::getpid()));
  BusyDaemon daemon_;
  ImportOptions options_;
  ToolContext context_;
};

TEST_F(ImportTest, merges_again_what_changed_in_the_meantime) {
  daemon_.changes = 3;
  EXPECT_EQ(import_heartbeat(context_, options_), 0) << context_.out << context_.err;
  EXPECT_NE(daemon_.document.find("ip-192.0.2.9"), std::string::npos);
  EXPECT_NE(daemon_.document.find("value=\"1\""), std::string::npos) << "the others' last change is still there";
}

TEST_F(ImportTest, adds_storage_to_an_unfenced_cluster_only_on_request) {
  daemon_.change(R"(<crm_config><cluster_property_set id="b"><nvpair id="s" name="stonith-enabled" value="false"/>)"
                 "</cluster_property_set></crm_config>",
                 "crm_config");
  fs::create_directory(folder_ / "resource.d");
  write("resource.d/drbddisk", "#!/bin/sh\n# status\n");
  fs::permissions(folder_ / "resource.d/drbddisk", fs::perms::owner_all);
  write("haresources", host_name() + " drbddisk::r0\n");
  EXPECT_EQ(import_heartbeat(context_, options_), 78) << context_.out << context_.err;
  EXPECT_NE(context_.err.find("--without-fencing"), std::string::npos) << context_.err;
  EXPECT_EQ(daemon_.document.find("drbddisk"), std::string::npos);
  options_.without_fencing = true;
  EXPECT_EQ(import_heartbeat(context_, options_), 0) << context_.err;
  EXPECT_NE(daemon_.document.find("drbddisk"), std::string::npos);
}

TEST_F(ImportTest, keeps_an_ipv6_address_when_it_is_repeated) {
  write("haresources", host_name() + " IPaddr2::2001:db8:0:0:0:0:0:5/64/eth0\n");
  for (int i = 0; i < 2; ++i) {
    EXPECT_EQ(import_heartbeat(context_, options_), 0) << context_.out << context_.err;
    EXPECT_TRUE(daemon_.document.contains("2001:db8:0:0:0:0:0:5")) << context_.out;
  }
}

TEST_F(ImportTest, creates_no_cluster_if_it_cannot_find_the_address) {
  fs::remove(folder_ / "cluster.conf");
  write("haresources", host_name() + " IPaddr2::2001:db8:0:0:0:0:0:5/64/eth0\n");
  options_.yes = false;
  EXPECT_EQ(import_heartbeat(context_, options_), 78) << context_.out << context_.err;
  EXPECT_TRUE(context_.err.contains("ip address add")) << context_.err;
}

TEST_F(ImportTest, fails_if_the_cib_keeps_changing) {
  daemon_.changes = 1000;
  EXPECT_NE(import_heartbeat(context_, options_), 0);
  EXPECT_EQ(daemon_.document.find("ip-192.0.2.9"), std::string::npos);
}

}  // namespace
}  // namespace systole::tools::test
