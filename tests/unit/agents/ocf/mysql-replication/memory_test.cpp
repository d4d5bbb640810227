// SPDX-License-Identifier: GPL-2.0-or-later
// Tests the memory that a monitor leaves in a file for the next one, including damaged files.
#include "agents/ocf/mysql-replication/memory.hpp"

#include <gtest/gtest.h>

namespace systole::mysql_replication {
namespace {

constexpr std::int64_t remembered_at = 1'000'000;

TEST(Memory, is_the_same_after_its_way_through_a_file) {
  Memory memory;
  memory.readers = {.value = 3, .changed_ms = 10, .marked_ms = 20, .mark_lag_ms = 5000, .asked_ms = 30};
  memory.late = true;
  memory.late_changed_ms = 40;
  memory.fresh_ms = 50;
  memory.offset_us = -1234;
  memory.errant = "9-2-1";
  memory.flips = 3;
  memory.reported_score = "-INFINITY";
  memory.reason = "it = so";
  EXPECT_EQ(to_text(parse_memory(to_text(memory), remembered_at)), to_text(memory));
  EXPECT_EQ(parse_memory(to_text(memory), remembered_at).reason, "it = so");
}

TEST(Memory, is_empty_for_invalid_text) {
  for (const char* const text :
       {"", "\n\n", "readable", "=1", "readable=x\nlate=2\nchanged=", "\xff\xfe=1", "readable=1000000", "readable=-7"})
    EXPECT_EQ(to_text(parse_memory(text, remembered_at)), to_text(Memory{})) << text;
}

TEST(Memory, discards_timestamps_from_another_boot) {
  const Memory memory =
      parse_memory("changed=2000000\nfresh=99999999999999999\ntold=1000001\nmarked=-5\n", remembered_at);
  EXPECT_EQ(memory.readers.changed_ms, -1);
  EXPECT_EQ(memory.fresh_ms, -1);
  EXPECT_EQ(memory.reported_ms, -1);
  EXPECT_EQ(memory.readers.marked_ms, -1);
}

TEST(Memory, writes_one_line_per_value_whatever_a_server_says) {
  Memory memory;
  memory.reason = "a\nreadable=7\r\n" + std::string(9000, 'x');
  const Memory back = parse_memory(to_text(memory), remembered_at);
  EXPECT_EQ(back.readers.value, -1);
  EXPECT_EQ(back.reason.size(), 2000U);
}

}  // namespace
}  // namespace systole::mysql_replication
