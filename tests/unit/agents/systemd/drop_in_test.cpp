// SPDX-License-Identifier: GPL-2.0-or-later
// Tests the files that let only the cluster start a systemd unit.
#include "agents/systemd/unit.hpp"

#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "common/base/names.hpp"
#include "common/base/time.hpp"

namespace systole::agents::systemd {
namespace {

class DropInFiles : public testing::Test {
 protected:
  DropInFiles()
      : folder(std::filesystem::temp_directory_path() / ("systole-drop-in-" + std::to_string(::getpid()))),
        drop_in("mysql.service", folder) {}
  ~DropInFiles() override { std::filesystem::remove_all(folder); }
  bool has(std::string_view name) const { return std::filesystem::exists(folder / name); }

  std::filesystem::path folder;
  DropIn drop_in;
};

TEST_F(DropInFiles, disable_restarts_by_systemd_and_permit_the_clusters_start) {
  ASSERT_TRUE(drop_in.write("mariadb.service"));
  EXPECT_TRUE(drop_in.is_there());
  EXPECT_NE(drop_in.text().find("\n[Service]\n"), std::string::npos);
  EXPECT_NE(drop_in.text().find("\nRestart=no\n"), std::string::npos);
  EXPECT_NE(drop_in.text().find("\nAssertPathExists=" + (folder / unit_permit).string() + "\n"), std::string::npos);
  std::string real_name;
  std::ifstream(folder / unit_permit) >> real_name;
  EXPECT_EQ(real_name, "mariadb.service");
}

TEST_F(DropInFiles, renew_a_permit_that_was_taken_back) {
  ASSERT_TRUE(drop_in.write("mariadb.service"));
  EXPECT_FALSE(drop_in.is_taken_back());
  std::filesystem::rename(folder / unit_permit, folder / unit_permit_taken_back);
  EXPECT_TRUE(drop_in.is_taken_back());
  ASSERT_TRUE(drop_in.write("mariadb.service"));
  EXPECT_TRUE(has(unit_permit));
  EXPECT_FALSE(has(unit_permit_taken_back));
}

TEST_F(DropInFiles, go_with_the_stop_and_leave_those_of_others) {
  ASSERT_TRUE(drop_in.write("mysql.service"));
  std::ofstream(folder / "10-mine.conf") << "[Unit]\n";
  EXPECT_TRUE(drop_in.remove().value());
  EXPECT_TRUE(has("10-mine.conf"));
  EXPECT_FALSE(drop_in.remove().value()) << "there was nothing";
  std::filesystem::remove(folder / "10-mine.conf");
  EXPECT_FALSE(drop_in.remove().value());
  EXPECT_FALSE(std::filesystem::exists(folder));
}

TEST(DropInOfASocket, has_no_section_for_services) {
  EXPECT_EQ(DropIn("a.socket", "/x").text().find("[Service]"), std::string::npos);
}

}  // namespace
}  // namespace systole::agents::systemd
