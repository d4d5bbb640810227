// SPDX-License-Identifier: GPL-2.0-or-later
// A node n1 in a cluster of fake tools in PATH, which give prepared answers and record their arguments.
#pragma once

#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <string>

#include "agents/kit/agent.hpp"
#include "agents/mysql/store/cluster_manager.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"

namespace systole::mysql {

class InTheCluster : public ::testing::Test {
 protected:
  void SetUp() override {
    folder_ = ::testing::TempDir() + "systole-record-" + std::to_string(::getpid());
    std::filesystem::create_directories(folder_);
    env_ = {{"PATH", folder_ + ":/usr/bin:/bin"},
            {"OCF_RESKEY_CRM_meta_on_node", "n1"},
            {"HA_RSCTMP", folder_ + "/run"},
            {"SYSTOLE_STATEDIR", folder_ + "/kept"},
            {"LOG", folder_ + "/calls"}};
    for (const char* const tool : {"crm_attribute", "attrd_updater", "crm_node", "cibadmin"}) fake(tool, "");
  }
  void TearDown() override { std::filesystem::remove_all(folder_); }

  void fake(const std::string& tool, const std::string& then) {
    const std::string path = folder_ + "/" + tool;
    ASSERT_TRUE(write_file(path, "#!/bin/sh\necho " + tool + " \"$@\" >>$LOG\n" + then + "\n", false, 0755));
    ASSERT_EQ(::chmod(path.c_str(), 0755), 0);
  }
  std::string calls() const { return read_file(folder_ + "/calls").value(); }
  ClusterManager shared() { return {env_, log_, "db"}; }
  static Time soon() { return boot_time() + 10s; }

  std::string folder_;
  Environment env_;
  Log log_;
};

}  // namespace systole::mysql
