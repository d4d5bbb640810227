// SPDX-License-Identifier: GPL-2.0-or-later
// Tests which program runs, depending on the name by which the file is called.
#include "common/multicall/multicall.hpp"

#include <gtest/gtest.h>
#include <unistd.h>

#include <array>
#include <filesystem>
#include <string>
#include <vector>

namespace systole {
namespace {

constexpr std::array<Applet, 2> applets{
    {{"IPaddr", [](int argc, char**) { return 100 + argc; }}, {"ping", [](int argc, char**) { return 200 + argc; }}}};

int called(std::vector<std::string> words) {
  std::vector<char*> argv;
  for (std::string& word : words) argv.push_back(word.data());
  return run_applet(applets, static_cast<int>(argv.size()), argv.data());
}

class Links : public ::testing::Test {
 protected:
  void SetUp() override {
    std::filesystem::create_directories(folder + "/custom");
    std::filesystem::create_directories(folder + "/systole");
    std::filesystem::create_symlink("../program", folder + "/systole/IPaddr");
  }
  void TearDown() override { std::filesystem::remove_all(folder); }
  const std::string folder = ::testing::TempDir() + "systole-multicall-" + std::to_string(::getpid());
};

TEST(Multicall, dispatches_on_the_basename_of_the_command) {
  EXPECT_EQ(called({"/usr/lib/ocf/resource.d/systole/ping", "monitor"}), 202);
  EXPECT_EQ(called({"IPaddr"}), 101);
}

TEST(Multicall, under_its_own_name_takes_the_first_argument) {
  EXPECT_EQ(called({"/usr/lib/systole/systole-agents", "ping", "monitor"}), 202);
}

TEST(Multicall, an_unknown_name_is_a_usage_error) {
  EXPECT_EQ(called({"/usr/lib/systole/systole-agents"}), 64);
  EXPECT_EQ(called({"/usr/lib/systole/systole-agents", "Ping"}), 64);
  EXPECT_EQ(called({}), 64);
}

TEST_F(Links, are_followed_to_a_name_that_it_knows) {
  std::filesystem::create_symlink("../systole/IPaddr", folder + "/custom/MyAddress");
  EXPECT_EQ(called({folder + "/custom/MyAddress", "monitor"}), 102);
}

TEST_F(Links, the_targets_name_wins_over_the_links_name) {
  std::filesystem::create_symlink(folder + "/systole/IPaddr", folder + "/custom/ping");
  EXPECT_EQ(called({folder + "/custom/ping", "monitor"}), 102);
}

TEST_F(Links, the_links_name_wins_over_the_executables_own_name) {
  std::filesystem::create_symlink("ping", folder + "/IPaddr");
  EXPECT_EQ(called({folder + "/IPaddr", "monitor"}), 102);
}

TEST_F(Links, in_a_circle_lead_nowhere) {
  std::filesystem::create_symlink("b", folder + "/custom/a");
  std::filesystem::create_symlink("a", folder + "/custom/b");
  EXPECT_EQ(called({folder + "/custom/a"}), 64);
}

}  // namespace
}  // namespace systole
