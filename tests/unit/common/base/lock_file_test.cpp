// SPDX-License-Identifier: GPL-2.0-or-later
// Tests lock files: one process at a time holds the lock, and only the file's owner can block it. One process is enough
// for these tests, because flock(2) treats two open files of one process like those of two processes.
#include "common/base/lock_file.hpp"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/file.h>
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

  /// Creates and opens the file as earlier releases did: readable for all users.
  Fd left_by_an_earlier_release(pid_t pid) const {
    std::ofstream(path) << pid << '\n';
    ::chmod(path.c_str(), 0644);
    return Fd(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  }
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

TEST_F(LockFiles, of_an_earlier_release_ignore_locks_of_unrelated_processes) {
  for (const pid_t named : {::getpid(), 0}) {  // this process, which keeps its pid through an exec, or none
    const Fd stranger = left_by_an_earlier_release(named);
    ASSERT_EQ(::flock(stranger.get(), LOCK_EX | LOCK_NB), 0);
    const auto lock = LockFile::take(path);
    ASSERT_TRUE(lock) << lock.error().what;
    EXPECT_EQ(lock->held_before(), named == ::getpid());
    EXPECT_EQ(mode(), 0600u);
    EXPECT_FALSE(LockFile::take(path)) << "the new file is not locked";
  }
}

TEST_F(LockFiles, of_an_earlier_release_count_while_their_process_lives) {
  const Fd daemon = left_by_an_earlier_release(::getppid());
  ASSERT_EQ(::flock(daemon.get(), LOCK_EX | LOCK_NB), 0);
  const auto lock = LockFile::take(path);
  ASSERT_FALSE(lock);
  EXPECT_EQ(lock.error().code, Errc::exists);
}

TEST_F(LockFiles, of_an_earlier_release_are_replaced_if_open_elsewhere) {
  const Fd stranger = left_by_an_earlier_release(0);
  const auto lock = LockFile::take(path);
  ASSERT_TRUE(lock);
  EXPECT_EQ(::flock(stranger.get(), LOCK_EX | LOCK_NB), 0) << "it is the file that is no longer there";
  EXPECT_FALSE(LockFile::take(path));
}

}  // namespace
}  // namespace systole
