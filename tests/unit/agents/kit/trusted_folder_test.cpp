// SPDX-License-Identifier: GPL-2.0-or-later
// Tests how untrusted folders are recognized: root must not follow a path that another user can redirect.
#include "agents/kit/rights.hpp"
#include "common/os/launch.hpp"

#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>

namespace systole::agents {
namespace {

namespace fs = std::filesystem;

struct TrustedFolder : testing::Test {
  void SetUp() override {
    if (::geteuid() != 0) GTEST_SKIP() << "needs root";
    std::string pattern = "/tmp/systole-trusted-XXXXXX";
    root = ::mkdtemp(pattern.data());
    fs::create_directories(root + "/mine/sub");
    fs::create_directories(root + "/theirs/sub");
    ASSERT_EQ(::chown((root + "/theirs").c_str(), user.user, user.group), 0);
    for (const char* const folder : {"", "/mine", "/mine/sub", "/theirs/sub"})
      ASSERT_EQ(::chmod((root + folder).c_str(), 0755), 0);
  }
  void TearDown() override { fs::remove_all(root); }
  Errc code(const std::string& path) const {
    const auto folder = open_trusted_folder(root + path, user);
    return folder ? Errc{} : folder.error().code;
  }
  std::string root;
  const ProcessUser user{.user = 65534, .group = 65534, .groups = {}};
};

TEST_F(TrustedFolder, is_one_that_only_root_can_redirect) {
  EXPECT_EQ(code("/mine/sub"), Errc{});
  EXPECT_EQ(code("/mine/none"), Errc::not_found);
  EXPECT_EQ(code("/theirs"), Errc::permission);
  EXPECT_EQ(code("/theirs/sub"), Errc::permission);
}

TEST_F(TrustedFolder, is_followed_through_links_of_root_only) {
  fs::create_directory_symlink("mine/sub", root + "/link");
  EXPECT_EQ(code("/link"), Errc{});
  fs::create_directory_symlink(root + "/mine/sub", root + "/theirs/link");
  EXPECT_EQ(code("/theirs/link"), Errc::permission);
  fs::create_directory_symlink(root + "/theirs/sub", root + "/away");
  EXPECT_EQ(code("/away"), Errc::permission);
  fs::create_directory_symlink("loop", root + "/loop");
  EXPECT_NE(code("/loop"), Errc{});
}

}  // namespace
}  // namespace systole::agents
