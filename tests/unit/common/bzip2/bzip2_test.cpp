// SPDX-License-Identifier: GPL-2.0-or-later
// Tests compression and decompression, including files that are damaged, cut short or too large when decompressed.
#include "common/bzip2/bzip2.hpp"

#include <gtest/gtest.h>

namespace systole::bzip2 {
namespace {

constexpr std::size_t much = 16 << 20;

TEST(Bzip2, gives_back_what_it_was_given) {
  for (const std::size_t size : {0U, 1U, 65'536U, 1'000'000U}) {
    std::string text;
    for (std::size_t i = 0; i < size; ++i) text += static_cast<char>('a' + i * i % 23);
    const std::string bytes = *compress(text);
    EXPECT_TRUE(is_compressed(bytes));
    EXPECT_EQ(*decompress(bytes, much), text) << size;
  }
}

TEST(Bzip2, reports_truncated_or_damaged_input_as_corrupt) {
  const std::string bytes = *compress(std::string(10'000, 'x') + "end");
  for (std::size_t size = 0; size < bytes.size(); ++size)
    EXPECT_EQ(decompress(bytes.substr(0, size), much).error().code, Errc::corrupt) << size;
  std::string damaged = bytes;
  damaged[damaged.size() / 2] = static_cast<char>(damaged[damaged.size() / 2] ^ 1);
  EXPECT_EQ(decompress(damaged, much).error().code, Errc::corrupt);
  EXPECT_EQ(decompress("<cib/>", much).error().code, Errc::corrupt);
}

TEST(Bzip2, stops_at_the_limit_however_much_a_small_file_holds) {
  const std::string bytes = *compress(std::string(8 << 20, ' '));
  ASSERT_LT(bytes.size(), 1'000U);
  EXPECT_EQ(decompress(bytes, 1 << 20).error().code, Errc::too_big);
}

}  // namespace
}  // namespace systole::bzip2
