// SPDX-License-Identifier: GPL-2.0-or-later
// Tests that a full disk is noticed although the server does not report it, and that free space is noticed again.
#include "agents/mysql/workers/disk_check.hpp"
#include "common/os/clock.hpp"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <filesystem>
#include <fstream>

namespace systole::mysql {
namespace {

/// A file system of 256 KiB in a mount namespace of its own.
struct SmallDisk : testing::Test {
  void SetUp() override {
    if (::geteuid() != 0) GTEST_SKIP() << "only root can mount a small disk";
    std::string pattern = testing::TempDir() + "disk-XXXXXX";
    folder = ::mkdtemp(pattern.data());
    ASSERT_EQ(::unshare(CLONE_NEWNS), 0);
    ASSERT_EQ(::mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr), 0);
    ASSERT_EQ(::mount("none", folder.c_str(), "tmpfs", 0, "size=256k"), 0);
  }
  void TearDown() override {
    if (folder.empty()) return;
    ::umount2(folder.c_str(), MNT_DETACH);
    std::filesystem::remove_all(folder);
  }
  void fill() const {
    const int fd = ::open((folder + "/big").c_str(), O_WRONLY | O_CREAT, 0600);
    const std::string piece(4096, 'x');
    while (::write(fd, piece.data(), piece.size()) > 0) continue;
    ::close(fd);
  }
  /// Waits for the next answer of the check. The clock jumps, so that the test need not wait for the check's interval.
  void check(DiskCheck& disk) {
    now += 20s;
    disk.step(now);
    for (int i = 0; i < 500; ++i) {
      ::usleep(10'000);
      disk.step(now);
      if (disk.has_answer()) return;
    }
  }

  std::string folder;
  Time now = boot_time();
};

TEST_F(SmallDisk, is_full_and_has_room_again) {
  DiskCheck sound(folder, std::nullopt);
  check(sound);
  EXPECT_TRUE(sound.has_answer());
  EXPECT_FALSE(sound.fault());
  fill();
  DiskCheck disk(folder, std::nullopt);
  check(disk);
  ASSERT_TRUE(disk.fault());
  EXPECT_EQ(disk.fault()->text, folder + ": No space left on device");
  EXPECT_TRUE(disk.failing_since());
  std::filesystem::remove(folder + "/big");
  for (int i = 0; i < 500 && disk.fault(); ++i) {
    now += 2s;
    disk.step(now);
    ::usleep(10'000);
  }
  EXPECT_FALSE(disk.fault());
  EXPECT_FALSE(disk.failing_since());
  EXPECT_TRUE(std::filesystem::is_empty(folder)) << "it leaves nothing behind";
}

TEST_F(SmallDisk, is_noticed_half_a_second_after_it_became_full) {
  ASSERT_EQ(::mount(nullptr, folder.c_str(), nullptr, MS_REMOUNT, "size=32m"), 0);
  DiskCheck disk(folder, std::nullopt);
  check(disk);
  ASSERT_FALSE(disk.fault());
  fill();
  now += 500ms;
  for (int i = 0; i < 500 && !disk.fault(); ++i) {
    disk.step(now);
    ::usleep(10'000);
  }
  EXPECT_TRUE(disk.fault());
}

TEST_F(SmallDisk, is_nearly_full) {
  const auto is_scarce_beside = [this](std::size_t bytes) {
    std::filesystem::resize_file(folder + "/big", 0);
    const int fd = ::open((folder + "/big").c_str(), O_WRONLY, 0600);
    EXPECT_EQ(::posix_fallocate(fd, 0, static_cast<off_t>(bytes)), 0);
    ::close(fd);
    DiskCheck disk(folder, std::nullopt);
    check(disk);
    EXPECT_FALSE(disk.fault()) << disk.fault()->text;
    return disk.is_scarce();
  };
  ASSERT_EQ(::mount(nullptr, folder.c_str(), nullptr, MS_REMOUNT, "size=4m"), 0);
  ::close(::open((folder + "/big").c_str(), O_WRONLY | O_CREAT, 0600));
  EXPECT_FALSE(is_scarce_beside(3 << 20));
  EXPECT_TRUE(is_scarce_beside((4 << 20) - (100 << 10)));
}

TEST_F(SmallDisk, with_an_inaccessible_folder_is_not_a_failed_disk) {
  std::filesystem::permissions(folder, std::filesystem::perms::owner_all);
  DiskCheck disk(folder, user_by_name("nobody").value());
  check(disk);
  ASSERT_TRUE(disk.fault());
  EXPECT_EQ(disk.fault()->kind, Fault::Kind::folder);
  EXPECT_FALSE(disk.failing_since());
}

TEST_F(SmallDisk, is_not_judged_by_a_killed_or_frozen_test) {
  const std::string file = folder + "/.systole-write-test";
  for (const int signal : {SIGKILL, SIGSTOP}) {
    ASSERT_EQ(::mkfifo(file.c_str(), 0600), 0);  // the test waits there for the signal
    DiskCheck disk(folder, std::nullopt);
    const Time begin = boot_time();
    disk.step(begin);
    pid_t child = 0;
    std::ifstream children("/proc/thread-self/children");
    for (pid_t each = 0; children >> each;) child = each;  // the newest
    ASSERT_GT(child, 0);
    ASSERT_EQ(::kill(child, signal), 0);
    siginfo_t ended{};
    ASSERT_EQ(::waitid(P_PID, static_cast<id_t>(child), &ended, WEXITED | WSTOPPED | WNOWAIT), 0);
    disk.step(begin + 1min);
    EXPECT_FALSE(disk.has_answer()) << signal;
    ASSERT_EQ(::unlink(file.c_str()), 0);
    while (!disk.has_answer()) disk.step(begin + 2min);
    EXPECT_FALSE(disk.fault()) << signal;
  }
}

TEST_F(SmallDisk, of_the_binary_logs_is_stamped_only_on_request) {
  const std::string log = folder + "/logs/bin";
  std::filesystem::create_directory(folder + "/logs");
  ASSERT_TRUE(check_disk_answers(folder, std::nullopt, boot_time() + 1min, log));
  EXPECT_FALSE(std::filesystem::exists(log + ".stamp"));
  DiskCheck disk(folder, std::nullopt);
  disk.stamp_log(log);
  check(disk);
  EXPECT_TRUE(std::filesystem::exists(log + ".stamp"));
}

TEST_F(SmallDisk, reports_a_stamp_that_cannot_be_renewed) {
  std::filesystem::create_directories(folder + "/logs/bin.stamp");
  DiskCheck disk(folder, std::nullopt);
  disk.stamp_log(folder + "/logs/bin");
  check(disk);
  ASSERT_TRUE(disk.fault());
  EXPECT_EQ(disk.fault()->kind, Fault::Kind::folder);
  EXPECT_FALSE(disk.failing_since()) << "that must not cause a failover";
}

TEST_F(SmallDisk, of_the_binary_logs_counts_as_well) {
  fill();
  DiskCheck disk("/tmp", std::nullopt);
  disk.add_log(folder + "/bin");
  check(disk);
  ASSERT_TRUE(disk.fault());
  EXPECT_EQ(disk.fault()->text, folder + ": No space left on device");
}

}  // namespace
}  // namespace systole::mysql
