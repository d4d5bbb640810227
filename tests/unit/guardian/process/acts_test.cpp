// SPDX-License-Identifier: GPL-2.0-or-later
// Tests which addresses and processes a teardown removes, and which ones it must spare.
#include <gtest/gtest.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <functional>

#include "guardian/process/processes.hpp"
#include "guardian/process/teardown.hpp"
#include "guardian/process/watchdog.hpp"

namespace systole::guardian {
namespace {

TEST(Addresses, both_families_are_read_with_and_without_a_prefix) {
  EXPECT_TRUE(parse_active_ip("10.0.0.5"));
  EXPECT_EQ(parse_active_ip("10.0.0.5/24"), parse_active_ip("10.0.0.5"));
  EXPECT_EQ(parse_active_ip("fd00:0:0::5/64"), parse_active_ip("fd00::5"));
  EXPECT_NE(parse_active_ip("10.0.0.5"), parse_active_ip("10.0.0.6"));
}

TEST(Addresses, malformed_loopback_and_unspecified_addresses_are_refused) {
  for (const char* const text : {"", "vip", "10.0.0", "10.0.0.5x", "127.0.0.1", "127.1.2.3/8", "::1", "0.0.0.0", "::"})
    EXPECT_FALSE(parse_active_ip(text)) << text;
}

TEST(Addresses, an_address_that_the_kernel_does_not_have_is_gone) {
  auto addresses = Addresses::open();
  ASSERT_TRUE(addresses);
  const auto dropped = addresses->drop({*parse_active_ip("198.51.100.77"), *parse_active_ip("2001:db8::77")});
  ASSERT_TRUE(dropped) << dropped.error().what;
  EXPECT_EQ(*dropped, 0u);
}

TEST(Watchdog, a_device_of_another_kind_is_not_relied_on) {
  Log log;
  EXPECT_FALSE(Watchdog("/dev/null", std::chrono::seconds(5), log).is_confirmed());
}

struct ProcessesTest : testing::Test {
  ProcessesTest() {
    std::string pattern = testing::TempDir() + "systole-acts-XXXXXX";
    folder = ::mkdtemp(pattern.data());
  }
  ~ProcessesTest() override {
    if (child > 0) {
      ::kill(child, SIGKILL);
      ::waitpid(child, nullptr, 0);
    }
    std::filesystem::remove_all(folder);
  }
  /// Starts a sleeping child in its own process group.
  void begin_child() {
    child = ::fork();
    if (child == 0) {
      ::setpgid(0, 0);
      ::execlp("sleep", "sleep", "60", nullptr);
      ::_exit(1);
    }
    ::setpgid(child, child);
  }
  std::string pid_file(const std::string& text) const {
    std::ofstream(folder + "/pid") << text;
    return folder + "/pid";
  }

  std::string folder;
  pid_t child = 0;
};

TEST_F(ProcessesTest, a_pid_file_gives_a_valid_pid_or_zero) {
  EXPECT_EQ(read_pid_file(pid_file("4711\n")).value(), 4711);
  EXPECT_EQ(read_pid_file(pid_file("  4711 \nmore\n")).value(), 4711);
  for (const char* const text : {"", "\n", "1", "0", "-5", "-1", "4711 4712", "abc", "99999999999999999999"})
    EXPECT_EQ(read_pid_file(pid_file(text)).value(), 0) << text;
  EXPECT_EQ(read_pid_file(folder + "/not-there").value(), 0);
  EXPECT_EQ(read_pid_file(folder).value(), 0);
  ASSERT_EQ(::mkfifo((folder + "/fifo").c_str(), 0600), 0);
  EXPECT_EQ(read_pid_file(folder + "/fifo").value(), 0) << "and it did not wait for a writer";
}

TEST_F(ProcessesTest, a_killed_process_counts_as_gone_before_it_is_reaped) {
  begin_child();
  const Processes processes({"db", {}, "", {child}, {pid_file(std::to_string(child))}}, {::getpid()});
  EXPECT_NE(processes.left(), "");
  processes.kill();
  const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(5);
  while (!processes.left().empty() && std::chrono::steady_clock::now() < end) ::usleep(1'000);
  EXPECT_EQ(processes.left(), "");
  EXPECT_EQ(::kill(child, 0), 0) << "it is a zombie still";
}

/// Returns what is left according to `look`, while this process can open only so many more files.
std::string left_with_room_for(int files, const std::function<std::string()>& look) {
  rlimit before{};
  ::getrlimit(RLIMIT_NOFILE, &before);
  const int lowest = ::dup(STDERR_FILENO);
  ::close(lowest);
  const rlimit few{static_cast<rlim_t>(lowest + files), before.rlim_max};
  ::setrlimit(RLIMIT_NOFILE, &few);
  std::string left = look();
  ::setrlimit(RLIMIT_NOFILE, &before);
  return left;
}

TEST_F(ProcessesTest, what_cannot_be_checked_is_left) {
  begin_child();
  const std::string file = pid_file(std::to_string(child));
  const ActiveResource by_file{"db", {}, "", {}, {file}};
  const Processes group({"db", {}, "", {child}, {}}, {}), process(by_file, {});
  EXPECT_NE(left_with_room_for(1, [&] { return group.left(); }), "") << "/proc can be listed, but not read";
  EXPECT_NE(left_with_room_for(0, [&] { return process.left(); }).find("process " + std::to_string(child)),
            std::string::npos);
  EXPECT_NE(left_with_room_for(0, [&] { return Processes(by_file, {}).left(); }), "");
  EXPECT_NE(left_with_room_for(0,
                               [] {
                                 return Processes({.resource = "web",
                                                   .addresses = {},
                                                   .cgroup = {},
                                                   .groups = {},
                                                   .pid_files = {},
                                                   .unit = "systole-none.service"},
                                                  {})
                                     .left();
                               }),
            "");
  EXPECT_NE(Processes({"db", {}, folder, {}, {}}, {}).left(), "") << "it is not a cgroup";
}

TEST_F(ProcessesTest, spared_processes_and_their_groups_are_not_killed) {
  begin_child();
  const Processes processes({"db", {}, "", {child, ::getpgid(0), 0, 1, -1}, {pid_file(std::to_string(child))}},
                            {::getpid(), child});
  processes.kill();
  EXPECT_EQ(::waitpid(child, nullptr, WNOHANG), 0);
  EXPECT_EQ(processes.left(), "");
}

TEST_F(ProcessesTest, invalid_teardown_targets_are_named) {
  EXPECT_EQ(complaint_about({"vip", {"10.0.0.5", "fd00::5"}, "", {4711}, {"/run/x.pid"}}), "");
  EXPECT_NE(complaint_about({"vip", {"ten"}, "", {}, {}}).find("'ten'"), std::string::npos);
  EXPECT_NE(complaint_about({"db", {}, "", {1}, {}}).find("process group"), std::string::npos);
  EXPECT_NE(complaint_about({"db", {}, folder, {}, {}}).find("cgroup"), std::string::npos);
  EXPECT_EQ(complaint_about({"db", {}, folder + "/not-there", {}, {}}), "") << "empty, and removed since";
}

}  // namespace
}  // namespace systole::guardian
