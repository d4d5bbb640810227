// SPDX-License-Identifier: GPL-2.0-or-later
// The marks and SELinux labels in a datadir. Without SELinux, root can store any text as a label.
#include "agents/mysql/server/owner.hpp"

#include <gtest/gtest.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <array>
#include <filesystem>
#include <fstream>

#include "agents/mysql/server/manifest.hpp"

namespace systole::mysql {
namespace {

std::string label_at(const std::string& path) {
  std::array<char, 100> label{};
  ::getxattr(path.c_str(), "security.selinux", label.data(), label.size() - 1);
  return label.data();
}

TEST(Labels, a_copy_gets_the_datadirs_label_but_links_do_not) {
  namespace fs = std::filesystem;
  const std::string top = testing::TempDir() + "systole-labels-" + std::to_string(::getpid());
  const std::string label = "system_u:object_r:mysqld_db_t:s0";
  fs::remove_all(top);
  for (const char* const folder : {"/data", "/copy/shop", "/outside"}) fs::create_directories(top + folder);
  for (const char* const file : {"/copy/shop/t.ibd", "/outside/file", "/outside/of-root"}) std::ofstream{top + file};
  if (::geteuid() != 0 || ::setxattr((top + "/data").c_str(), "security.selinux", label.data(), label.size(), 0) != 0)
    GTEST_SKIP() << "setting a label needs root, and a file system with the attribute security.selinux";
  fs::create_directory_symlink(top + "/outside", top + "/copy/link");
  fs::create_hard_link(top + "/outside/of-root", top + "/copy/hard");
  for (const char* const own : {"/copy", "/copy/shop", "/copy/shop/t.ibd", "/copy/link", "/outside", "/outside/file"})
    ASSERT_EQ(::lchown((top + own).c_str(), Owner("nobody").user().value().user, 1234), 0);

  static_cast<void>(copy_label(top + "/data", top + "/outside", Owner("daemon")));  // it fails only under SELinux
  ASSERT_TRUE(copy_label(top + "/data", top + "/copy", Owner("nobody")));
  for (const char* const own : {"/copy", "/copy/shop", "/copy/shop/t.ibd"})
    EXPECT_EQ(label_at(top + own), label) << own;
  for (const char* const other : {"/outside", "/outside/file", "/outside/of-root"})
    EXPECT_NE(label_at(top + other), label) << other;
  fs::remove_all(top);
}

TEST(IncompleteMark, a_failed_write_is_reported) {
  Settings settings;
  settings.user = "root";
  settings.datadir = "/proc/self/no-datadir";
  EXPECT_FALSE(IncompleteMark(settings).set_once("a gap"));
  EXPECT_TRUE(IncompleteMark(settings).note("a gap").starts_with("a gap (cannot mark the database as incomplete: "));
  EXPECT_EQ(IncompleteMark(settings).note(""), "");
}

}  // namespace
}  // namespace systole::mysql
