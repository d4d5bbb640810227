// SPDX-License-Identifier: GPL-2.0-or-later
// Tests lock files: one process at a time holds the lock, and only the file's owner can block it. One process is enough
// for these tests, because flock(2) treats two open files of one process like those of two processes.
#include "common/base/lock_file.hpp"

#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

namespace systole {
namespace {

struct LockFiles : testing::Test {
  LockFiles() {
    std::string pattern = testing::TempDir() + "systole-lock-XXXXXX";
    folder = ::mkdtemp(pattern.data());
    path = folder + "/crmd.pid";
  }
  ~LockFiles() override { std::filesystem::remove_all(folder); }

  unsigned mode() const {
    struct stat about {};
    return ::stat(path.c_str(), &about) == 0 ? about.st_mode & 0777 : 0;
  }

  std::string folder, path;
};

TEST_F(LockFiles, has_one_holder_at_a_time) {
  {
    const auto first = LockFile::take(path);
    ASSERT_TRUE(first);
    EXPECT_FALSE(first->held_before());
    const auto second = LockFile::take(path);
    ASSERT_FALSE(second);
    EXPECT_EQ(second.error().code, Errc::exists);
    EXPECT_NE(second.error().what.find("pid " + std::to_string(::getpid())), std::string::npos) << second.error().what;
  }
  EXPECT_TRUE(LockFile::take(path));
  EXPECT_FALSE(std::filesystem::exists(path)) << "it outlives its holder";
}

TEST_F(LockFiles, can_be_opened_by_its_owner_alone) {
  const mode_t before = ::umask(0);
  const auto lock = LockFile::take(path);
  ::umask(before);
  ASSERT_TRUE(lock);
  EXPECT_EQ(mode(), 0600u);
}

TEST_F(LockFiles, know_that_this_process_held_them_before_an_exec) {
  std::ofstream(path) << ::getpid() << '\n';
  EXPECT_TRUE(LockFile::take(path)->held_before());
}

}  // namespace
}  // namespace systole
