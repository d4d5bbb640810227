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
       {"", "\n\n", "[]", "{", R"({"late":2})", "\xff\xfe=1", R"({"readers":{"value":1000000}})",
        R"({"readers":{"value":-7}})", R"({"offset_us":1e300})", R"({"offset_us":9223372036854775807})"})
    EXPECT_EQ(to_text(parse_memory(text, remembered_at)), to_text(Memory{})) << text;
}

TEST(Memory, discards_timestamps_from_another_boot) {
  const Memory memory = parse_memory(to_text({.readers = {.changed_ms = 2'000'000, .marked_ms = -5},
                                              .late = true,
                                              .fresh_ms = INT64_MAX,
                                              .reported_ms = 1'000'001}),
                                     remembered_at);
  EXPECT_TRUE(memory.late);
  EXPECT_EQ(memory.readers.changed_ms, -1);
  EXPECT_EQ(memory.fresh_ms, -1);
  EXPECT_EQ(memory.reported_ms, -1);
  EXPECT_EQ(memory.readers.marked_ms, -1);
}

TEST(Memory, stays_valid_and_short_whatever_a_server_says) {
  Memory memory;
  memory.reason = "a\",\n\"readers\":{\"value\":7}\r\n" + std::string(9000, 'x');
  const Memory back = parse_memory(to_text(memory), remembered_at);
  EXPECT_EQ(back.readers.value, -1);
  EXPECT_EQ(back.reason.size(), 2000U);
}

}  // namespace
}  // namespace systole::mysql_replication
