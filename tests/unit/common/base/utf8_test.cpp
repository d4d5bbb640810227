// SPDX-License-Identifier: GPL-2.0-or-later
// Tests where texts from outside are cut.
#include "common/base/text.hpp"

#include <gtest/gtest.h>

#include <string>

namespace systole {
namespace {

TEST(Utf8Prefix, cuts_between_characters) {
  EXPECT_EQ(utf8_prefix("abc", 3), "abc");
  EXPECT_EQ(utf8_prefix("abc", 2), "ab");
  EXPECT_EQ(utf8_prefix("aäb", 2), "a");
  EXPECT_EQ(utf8_prefix("aäb", 3), "aä");
  EXPECT_EQ(utf8_prefix("a\U0001F600b", 4), "a");
  EXPECT_EQ(utf8_prefix("ä", 1), "");
  EXPECT_EQ(utf8_prefix("", 5), "");
}

TEST(Utf8Prefix, of_an_invalid_text_is_never_much_shorter) {
  const std::string broken(100, '\x80');
  EXPECT_EQ(utf8_prefix(broken, 50).size(), 50U);
}

}  // namespace
}  // namespace systole
