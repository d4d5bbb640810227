// SPDX-License-Identifier: GPL-2.0-or-later
// Tests the folders that the daemon creates.
#include "crmd/io/privileges.hpp"

#include "tests/unit/crmd/io/scratch.hpp"

namespace systole::io {
namespace {

using RunDirectory = test::Scratch;

TEST_F(RunDirectory, creates_missing_directories_and_names_a_conflicting_file) {
  EXPECT_TRUE(make_directory(folder + "/a/b", 0750));
  EXPECT_TRUE(std::filesystem::is_directory(folder + "/a/b"));
  write("file", "", 0644);
  const auto made = make_directory(folder + "/file", 0750);
  ASSERT_FALSE(made);
  EXPECT_NE(made.error().what.find(folder + "/file"), std::string::npos);
}

}  // namespace
}  // namespace systole::io
