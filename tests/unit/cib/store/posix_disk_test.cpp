// SPDX-License-Identifier: GPL-2.0-or-later
// Tests the store on a real file system, in a temporary folder.
#include "cib/store/posix_disk.hpp"

#include <gtest/gtest.h>
#include <sys/stat.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "cib/store/store.hpp"

namespace systole::cib {
namespace {

class OnDisk : public testing::Test {
 protected:
  OnDisk() {
    std::string pattern = testing::TempDir() + "/systole-store-XXXXXX";
    path_ = ::mkdtemp(pattern.data());
  }
  ~OnDisk() override { std::filesystem::remove_all(path_); }
  PosixDisk disk() const {
    auto opened = PosixDisk::open(path_ + "/cib");
    EXPECT_TRUE(opened) << opened.error().what;
    return std::move(*opened);
  }
  std::string path_;
};

Stamped stamped(std::uint64_t index) {
  return {{{1, NodeId{1}}, index}, "<cib epoch=\"" + std::to_string(index) + "\"/>\n"};
}

TEST_F(OnDisk, a_store_survives_the_process_that_wrote_it) {
  {
    PosixDisk first = disk();
    Store store(first, 2);
    for (std::uint64_t i = 1; i <= 5; ++i) ASSERT_TRUE(store.save(stamped(i)));
    ASSERT_TRUE(store.save_vote({4, NodeId{2}}));
  }
  PosixDisk second = disk();
  Store store(second);
  const auto loaded = store.load("when");
  ASSERT_TRUE(loaded) << loaded.error().what;
  EXPECT_EQ(loaded->newest, stamped(5));
  EXPECT_EQ(*store.load_vote(), (Vote{4, NodeId{2}}));
  auto names = *second.list();
  std::ranges::sort(names);
  EXPECT_EQ(names, (std::vector<std::string>{"cib-3.xml", "cib-4.xml", "cib.xml", "term"}));
}

TEST_F(OnDisk, files_are_for_their_owner_only) {
  PosixDisk here = disk();
  ASSERT_TRUE(here.write_atomically("cib.xml", "x"));
  struct stat facts {};
  ASSERT_EQ(::stat((path_ + "/cib/cib.xml").c_str(), &facts), 0);
  EXPECT_EQ(facts.st_mode & 07777U, 0600U);
}

TEST_F(OnDisk, a_write_does_not_follow_a_planted_symlink) {
  PosixDisk here = disk();
  std::ofstream(path_ + "/victim") << "precious";
  std::filesystem::create_symlink(path_ + "/victim", path_ + "/cib/.cib.xml.new");
  ASSERT_TRUE(here.write_atomically("cib.xml", "new"));
  EXPECT_EQ(*here.read("cib.xml"), "new");
  std::string victim;
  std::ifstream(path_ + "/victim") >> victim;
  EXPECT_EQ(victim, "precious");
}

TEST_F(OnDisk, a_check_writes_only_seldom_or_in_doubt) {
  PosixDisk here = disk();
  Store store(here);
  ASSERT_TRUE(store.save(stamped(1)));
  const std::string file = path_ + "/cib/cib.xml";
  const auto check_writes = [&] {
    EXPECT_TRUE(here.keep_as("cib.xml", "before") && store.save(stamped(1)));
    return std::filesystem::hard_link_count(file) == 1;
  };
  int writes = 0;
  for (int check = 0; check < 40; ++check) writes += check_writes() ? 1 : 0;
  EXPECT_EQ(writes, 2);
  std::ofstream(file) << "damaged";
  EXPECT_TRUE(check_writes());
  std::filesystem::remove_all(path_ + "/cib");
  EXPECT_FALSE(store.save(stamped(1)));
}

TEST_F(OnDisk, a_missing_file_is_named_in_the_error) {
  const auto bytes = disk().read("cib.xml");
  ASSERT_FALSE(bytes);
  EXPECT_EQ(bytes.error().code, Errc::not_found);
  EXPECT_EQ(bytes.error().what, "opening " + path_ + "/cib/cib.xml: No such file or directory");
}

TEST_F(OnDisk, an_unusable_directory_is_named_in_the_error) {
  std::ofstream(path_ + "/file") << "x";
  const auto opened = PosixDisk::open(path_ + "/file");
  ASSERT_FALSE(opened);
  EXPECT_NE(opened.error().what.find(path_ + "/file"), std::string::npos);
  EXPECT_FALSE(PosixDisk::open(path_ + "/no/such/parent"));
}

TEST_F(OnDisk, a_failed_rename_leaves_everything_as_it_was) {
  PosixDisk here = disk();
  ASSERT_TRUE(here.write_atomically("a", "1"));
  EXPECT_FALSE(here.rename("b", "a"));
  EXPECT_EQ(*here.read("a"), "1");
  EXPECT_TRUE(here.remove("nothing"));
}

}  // namespace
}  // namespace systole::cib
