// SPDX-License-Identifier: GPL-2.0-or-later
// Tests that a thread of root can temporarily take a user's rights, while the other threads keep theirs.
#include "agents/kit/rights.hpp"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <signal.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <filesystem>
#include <thread>

#include "common/base/handles.hpp"
#include "common/os/launch.hpp"

namespace systole::agents {
namespace {

class RightsTest : public ::testing::Test {
 protected:
  void SetUp() override {
    if (::geteuid() != 0) GTEST_SKIP() << "needs root, to have rights that can be given up";
    ASSERT_NE(::mkdtemp(folder_.data()), nullptr);
  }
  void TearDown() override { std::filesystem::remove_all(folder_); }
  bool can_write() const {
    const Fd file(::open((folder_ + "/file").c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
    return static_cast<bool>(file);
  }
  std::string folder_ = "/tmp/systole-rights-XXXXXX";  // only root can access it
};

TEST_F(RightsTest, are_the_users_until_the_end_of_the_scope) {
  const gid_t group = ::getegid();
  const int groups = ::getgroups(0, nullptr);
  const auto nobody = user_by_name("nobody");
  ASSERT_TRUE(nobody);
  {
    const auto rights = Rights::of(*nobody);
    ASSERT_TRUE(rights) << rights.error().what;
    EXPECT_FALSE(can_write());
    bool other_thread = true;
    // A new thread has the rights of the thread that starts it. Existing threads keep their own.
    std::thread([&] { other_thread = can_write(); }).join();
    EXPECT_FALSE(other_thread);
    const auto again = Rights::of(*nobody);
    EXPECT_TRUE(again) << "a scope within another one changes nothing";
  }
  EXPECT_TRUE(can_write());
  EXPECT_EQ(::getegid(), group);
  EXPECT_EQ(::getgroups(0, nullptr), groups);
}

/// Otherwise, an agent would continue after crmd has crashed.
TEST_F(RightsTest, keep_the_signal_for_the_parents_death) {
  const auto nobody = user_by_name("nobody");
  ASSERT_TRUE(nobody);
  ::prctl(PR_SET_PDEATHSIG, SIGUSR1);
  { ASSERT_TRUE(Rights::of(*nobody)); }
  int signal = 0;
  ::prctl(PR_GET_PDEATHSIG, &signal);
  ::prctl(PR_SET_PDEATHSIG, 0);
  EXPECT_EQ(signal, SIGUSR1);
}

}  // namespace
}  // namespace systole::agents
