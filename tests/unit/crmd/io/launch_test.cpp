// SPDX-License-Identifier: GPL-2.0-or-later
// Tests both ways to start a child process, and the conditions in which the child finds itself.
#include "common/os/launch.hpp"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <string>
#include <vector>

#include "common/os/process.hpp"
#include "crmd/io/cgroups.hpp"

namespace systole::io {
namespace {

using Way = Launched (*)(const Launch&);

class Launches : public testing::TestWithParam<Way> {
 protected:
  void SetUp() override {
    int ends[2];
    ASSERT_EQ(::pipe2(ends, O_CLOEXEC), 0);
    read_ = Fd(ends[0]);
    write_ = Fd(ends[1]);
  }

  Launched start(const char* program, const char* script, int cgroup = -1) {
    std::vector<std::string> arguments{program, "-c", script}, environment{"A=b"};
    Launched launched = GetParam()({.program = program,
                                    .arguments = c_strings(arguments).data(),
                                    .environment = c_strings(environment).data(),
                                    .standard = {null_.get(), write_.get(), null_.get()},
                                    .cgroup = cgroup});
    write_.reset();  // so that the reader notices when the child closes its end
    if (const int error = why_not_executed(launched); error != 0 && launched.error == 0) {
      launched.error = error;
      ::waitpid(launched.pid, nullptr, 0);
    }
    return launched;
  }
  std::string all() {
    std::string text;
    char part[512];
    for (ssize_t n = 0; (n = ::read(read_.get(), part, sizeof part)) > 0;) text.append(part, static_cast<size_t>(n));
    return text;
  }

  Fd null_{::open("/dev/null", O_RDWR | O_CLOEXEC)};
  Fd read_, write_;
};

TEST_P(Launches, get_their_own_group_and_environment_and_inherit_no_descriptors) {
  const Fd ours(::fcntl(null_.get(), F_DUPFD, 57));  // like one that a library opened without close-on-exec
  ASSERT_EQ(ours.get(), 57);
  const Launched launched =
      start("/bin/sh", "echo $A $$ $(cut -d' ' -f5 /proc/$$/stat); [ -e /proc/$$/fd/57 ] && echo open");
  ASSERT_EQ(launched.error, 0);
  const std::string pid = std::to_string(launched.pid);
  EXPECT_EQ(all(), "b " + pid + " " + pid + "\n");
  pollfd ended{launched.handle.get(), POLLIN, 0};
  EXPECT_EQ(::poll(&ended, 1, 10'000), 1);
  int status = 1;
  EXPECT_EQ(::waitpid(launched.pid, &status, 0), launched.pid);
}

TEST_P(Launches, that_fail_report_errno_and_leave_no_child) {
  EXPECT_EQ(start("/nowhere/agent", "").error, ENOENT);
  write_ = Fd(::dup(null_.get()));
  EXPECT_EQ(start("/etc/passwd", "").error, EACCES);
  EXPECT_EQ(::waitpid(-1, nullptr, WNOHANG), -1);
  EXPECT_EQ(errno, ECHILD);
}

TEST_P(Launches, happen_in_the_cgroup) {
  auto cgroups = Cgroups::open("launch-test-" + std::to_string(::getpid()));
  if (!cgroups) GTEST_SKIP() << cgroups.error().what;
  const auto path = cgroups->make("vip");
  ASSERT_TRUE(path);
  const Fd door = Cgroups::open_folder(*path);
  ASSERT_TRUE(door);
  const Launched launched = start("/bin/sh", "cat /proc/self/cgroup", door.get());
  ASSERT_EQ(launched.error, 0);
  const std::string where = all(), name = path->substr(path->find("/systole-"));
  EXPECT_NE(where.find("0::"), std::string::npos);
  EXPECT_NE(where.find(name + "\n"), std::string::npos) << where;
  ::waitpid(launched.pid, nullptr, 0);
  cgroups->remove_empty();
}

// Linux 6.18 kills every process that starts in a cgroup if that cgroup's cgroup.kill was ever written to.
TEST_P(Launches, happen_in_a_cgroup_where_all_was_killed_before) {
  auto cgroups = Cgroups::open("launch-test-" + std::to_string(::getpid()));
  if (!cgroups) GTEST_SKIP() << cgroups.error().what;
  const auto before = cgroups->make("vip");
  ASSERT_TRUE(before);
  const Fd kill(::open((*before + "/cgroup.kill").c_str(), O_WRONLY | O_CLOEXEC));
  if (!kill) GTEST_SKIP() << "this kernel has no cgroup.kill";
  ASSERT_EQ(::write(kill.get(), "1", 1), 1);
  const auto path = cgroups->make("vip");
  ASSERT_TRUE(path);
  const Fd door = Cgroups::open_folder(*path);
  const Launched launched = start("/bin/sh", "echo lives", door.get());
  ASSERT_EQ(launched.error, 0);
  EXPECT_EQ(all(), "lives\n");
  ::waitpid(launched.pid, nullptr, 0);
  cgroups->remove_empty();
}

INSTANTIATE_TEST_SUITE_P(Both, Launches, testing::Values(&launch, &launch_by_fork));

}  // namespace
}  // namespace systole::io
