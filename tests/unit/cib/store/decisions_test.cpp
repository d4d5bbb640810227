// SPDX-License-Identifier: GPL-2.0-or-later
// Tests the series of saved decisions: its numbering, its maximum length, and what remains after a failed write.
#include "cib/store/decisions.hpp"

#include <gtest/gtest.h>

#include "common/bzip2/bzip2.hpp"
#include "tests/fakes/fake_disk.hpp"

namespace systole::cib {
namespace {

using fakes::FakeDisk;

std::string content(FakeDisk& disk, const std::string& name) {
  const auto bytes = disk.read(name);
  if (!bytes) return bytes.error().what;
  const auto text = bzip2::decompress(*bytes, 1 << 20);
  return text ? *text : text.error().what;
}

std::size_t count(FakeDisk& disk) {
  return disk.list()->size() - (disk.has("pe-input.last") ? 1 : 0);
}

TEST(Decisions, are_numbered_from_0_and_continue_after_a_restart) {
  FakeDisk disk;
  EXPECT_EQ(*Decisions(disk).save("<cib a=''/>", 10), "pe-input-0.bz2");
  Decisions later(disk);
  EXPECT_EQ(*later.save("<cib b=''/>", 10), "pe-input-1.bz2");
  EXPECT_EQ(*later.save("<cib c=''/>", 10), "pe-input-2.bz2");
  EXPECT_EQ(content(disk, "pe-input-0.bz2"), "<cib a=''/>");
  EXPECT_EQ(content(disk, "pe-input-2.bz2"), "<cib c=''/>");
}

TEST(Decisions, are_bounded_the_oldest_is_overwritten) {
  FakeDisk disk;
  Decisions decisions(disk);
  for (int i = 0; i < 7; ++i) ASSERT_TRUE(decisions.save(std::to_string(i), 3));
  EXPECT_EQ(count(disk), 3U);
  EXPECT_EQ(content(disk, "pe-input-0.bz2"), "6");
  EXPECT_EQ(content(disk, "pe-input-1.bz2"), "4");
  EXPECT_EQ(content(disk, "pe-input-2.bz2"), "5");
}

TEST(Decisions, are_deleted_when_the_limit_is_lowered) {
  FakeDisk disk;
  Decisions decisions(disk);
  for (int i = 0; i < 7; ++i) ASSERT_TRUE(decisions.save(std::to_string(i), -1));
  EXPECT_EQ(count(disk), 7U);
  ASSERT_TRUE(decisions.save("7", 3));
  EXPECT_EQ(count(disk), 3U);
  EXPECT_EQ(*decisions.save("8", 0), "");
  EXPECT_EQ(count(disk), 0U);
}

TEST(Decisions, with_an_unreadable_number_restart) {
  for (const char* number : {"", "x", "-4", "99999999999999999999"}) {
    FakeDisk disk;
    ASSERT_TRUE(disk.write_atomically("pe-input.last", number));
    EXPECT_EQ(*Decisions(disk).save("<cib/>", 10), "pe-input-0.bz2") << number;
  }
}

TEST(Decisions, a_failed_write_is_reported_and_spares_earlier_files) {
  for (std::uint64_t step = 0; step < 2; ++step) {
    FakeDisk disk;
    Decisions decisions(disk);
    ASSERT_TRUE(decisions.save("first", 10));
    disk.forget_faults();
    disk.fail_at = step;
    EXPECT_EQ(decisions.save("second", 10).error().code, Errc::io) << step;
    disk.forget_faults();
    ASSERT_TRUE(decisions.save("third", 10));
    EXPECT_EQ(content(disk, "pe-input-0.bz2"), "first") << step;
  }
  FakeDisk disk;
  disk.full = true;
  EXPECT_NE(Decisions(disk).save("<cib/>", 10).error().what.find("No space left"), std::string::npos);
}

}  // namespace
}  // namespace systole::cib
