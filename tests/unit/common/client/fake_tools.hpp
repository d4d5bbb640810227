// SPDX-License-Identifier: GPL-2.0-or-later
// A machine without crmd, whose cluster tools are shell scripts of the test.
#pragma once

#include <gtest/gtest.h>
#include <stdlib.h>

#include <filesystem>
#include <fstream>
#include <string>

namespace systole::tools::test {

/// `folder` is crmd's run directory, and the first directory in PATH.
class FakeTools {
 public:
  FakeTools() {
    EXPECT_NE(::mkdtemp(folder.data()), nullptr);
    ::setenv("SYSTOLE_RUNDIR", folder.c_str(), 1);
    ::setenv("PATH", (folder + ":" + path_).c_str(), 1);
  }
  ~FakeTools() {
    ::setenv("PATH", path_.c_str(), 1);
    ::unsetenv("SYSTOLE_RUNDIR");
    std::filesystem::remove_all(folder);
  }
  FakeTools(const FakeTools&) = delete;
  FakeTools& operator=(const FakeTools&) = delete;

  void install(const std::string& name, const std::string& script) const {
    std::ofstream(folder + "/" + name) << "#!/bin/sh\n" << script << "\n";
    std::filesystem::permissions(folder + "/" + name, std::filesystem::perms::owner_all);
  }

  std::string folder = testing::TempDir() + "systole-tools-XXXXXX";

 private:
  const std::string path_ = ::getenv("PATH") == nullptr ? "/usr/bin:/bin" : ::getenv("PATH");
};

}  // namespace systole::tools::test
