// SPDX-License-Identifier: GPL-2.0-or-later
// Tests the file from which a restarted guardian learns which resources are active.
#include "guardian/process/lease_file.hpp"

#include <gtest/gtest.h>
#include <stdlib.h>
#include <sys/stat.h>

#include <filesystem>
#include <fstream>

namespace systole::guardian {
namespace {

const ActiveResource vip{"vip", {"10.0.0.5"}, "", {}, {}};
const ActiveResource db{"db", {}, "/sys/fs/cgroup/systole-n1/db", {4711}, {"/run/mysqld/mysqld.pid"}};

struct StateFileTest : testing::Test {
  StateFileTest() {
    std::string pattern = testing::TempDir() + "systole-held-XXXXXX";
    folder = ::mkdtemp(pattern.data());
  }
  ~StateFileTest() override { std::filesystem::remove_all(folder); }

  std::string folder;
  std::string path() const { return folder + "/held"; }
};

TEST_F(StateFileTest, what_was_saved_is_found_by_the_next_guardian) {
  const StateFile file(path());
  ASSERT_TRUE(file.save({vip}));
  ASSERT_TRUE(file.save({vip, db}));
  EXPECT_EQ(StateFile(path()).load().value(), (std::vector{vip, db}));
  struct stat about {};
  ASSERT_EQ(::stat(path().c_str(), &about), 0);
  EXPECT_EQ(about.st_mode & 0777, 0600u);
}

TEST_F(StateFileTest, no_file_is_equivalent_to_no_active_resources) {
  const StateFile file(path());
  EXPECT_TRUE(file.load().value().empty());
  ASSERT_TRUE(file.save({vip}));
  ASSERT_TRUE(file.save({}));
  EXPECT_TRUE(std::filesystem::is_empty(folder));
}

TEST_F(StateFileTest, a_damaged_file_is_refused) {
  for (const char* const bytes : {"", "hold 0\nresource a", "done\n"}) {
    std::ofstream(path()) << bytes;
    EXPECT_FALSE(StateFile(path()).load()) << bytes;
  }
}

TEST_F(StateFileTest, a_missing_directory_is_named_in_the_error) {
  const auto saved = StateFile(folder + "/nowhere/held").save({vip});
  ASSERT_FALSE(saved);
  EXPECT_NE(saved.error().what.find("/nowhere/held"), std::string::npos);
}

}  // namespace
}  // namespace systole::guardian
