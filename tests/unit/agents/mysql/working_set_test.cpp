// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/policy/working_set.hpp"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "common/base/text.hpp"

namespace systole::mysql {
namespace {

std::string page_list(int space, int first, int count, int step = 1) {
  std::string text;
  for (int i = count - 1; i >= 0; --i) text += fmt::format("{},{}\n", space, first + i * step);
  return text;
}

TEST(WorkingSet, lists_the_largest_run_first) {
  EXPECT_EQ(working_set_of(page_list(5, 0, 4) + page_list(6, 1000, 300) + page_list(6, 0, 3), {{5, 55}, {6, 66}}),
            "66:1000:300 55:0:4 66:0:3");
}

TEST(WorkingSet, bridges_gaps_while_half_of_a_run_is_cached) {
  EXPECT_EQ(working_set_of(page_list(5, 0, 100, 2), {{5, 55}}), "55:0:199");
  EXPECT_EQ(working_set_of(page_list(5, 0, 3, 10), {{5, 55}}), "55:0:1 55:10:1 55:20:1");
  EXPECT_EQ(working_set_of(page_list(5, 0, 1000) + "5,1500\n", {{5, 55}}), "55:0:1000 55:1500:1");
}

TEST(WorkingSet, stays_small_however_scattered_the_pages_are) {
  EXPECT_EQ(words(working_set_of(page_list(5, 0, 50'000, 1000), {{5, 55}})).size(), 200U);
}

TEST(WorkingSet, skips_invalid_lines_and_unknown_tablespaces) {
  EXPECT_EQ(working_set_of("5,1\n\nx\n5,\n5,-1\n5,4294967296\n7,1\n5,1\n5,2\n5,3", {{5, 55}}), "55:1:2");
}

TEST(WorkingSet, is_loaded_by_the_ids_of_this_server) {
  EXPECT_EQ(pages_of("66:10:2 77:0:9 55:0:1", {{1, 55}, {2, 66}}, 100), "2,10\n2,11\n1,0\n");
}

TEST(WorkingSet, is_cut_to_the_size_of_the_pool) {
  EXPECT_EQ(pages_of("55:0:4000000000 55:7:1", {{1, 55}}, 2), "1,0\n1,1\n");
}

TEST(WorkingSet, skips_invalid_words) {
  EXPECT_EQ(pages_of("55 55:1 55:x:1 55:1:-1 55:4294967295:2 55:1:1:1 55:3:1", {{1, 55}}, 100), "1,3\n");
}

}  // namespace
}  // namespace systole::mysql
