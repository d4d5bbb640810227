// SPDX-License-Identifier: GPL-2.0-or-later
// Tests that patterns mean the same as in Pacemaker, which uses the C library, but never take long.
#include "common/pattern/pattern.hpp"

#include <gtest/gtest.h>
#include <regex.h>

#include <vector>

namespace systole {
namespace {

bool matches_in_libc(const std::string& pattern, const std::string& text) {
  regex_t expression;
  if (::regcomp(&expression, pattern.c_str(), REG_EXTENDED | REG_NOSUB) != 0) return false;
  const bool matches = ::regexec(&expression, text.c_str(), 0, nullptr, 0) == 0;
  ::regfree(&expression);
  return matches;
}

TEST(Pattern, means_what_the_c_library_takes_it_for) {
  const std::vector<std::string> texts = {"",      "db",   "db-1", "db-12",  "vip",  "vip_2",    "web.1",
                                          "web-a", "a\nb", "aaa",  "db1db2", "DB",   "x+y",      "fail-count",
                                          "a]b",   "a-b",  "node", "vip-db", "dbdb", "d\303\244"};
  for (const char* const pattern : {"db",
                                    "^db",
                                    "db$",
                                    "^db-[0-9]+$",
                                    "^(db|vip)",
                                    "vip|web",
                                    "^web\\.",
                                    "web.",
                                    "[[:alpha:]]+[[:digit:]]$",
                                    "[^a-z]",
                                    "^.{2}$",
                                    "^a{2,3}$",
                                    "^(db){2}$",
                                    "^d.*1$",
                                    "",
                                    "^$",
                                    "x\\+y",
                                    "a.b",
                                    "[]]",
                                    "[a-]b",
                                    "\\w-\\w",
                                    "\\bdb\\b",
                                    "^d?b?$",
                                    "(vip|db)(-|_)",
                                    "^[vd].*[^0-9]$",
                                    "^..$",
                                    "a|^$",
                                    "(a|b)*c?"})
    for (const std::string& text : texts)
      EXPECT_EQ(Pattern::parse(pattern)->matches(text), matches_in_libc(pattern, text)) << pattern << " in " << text;
}

TEST(Pattern, is_refused_if_invalid_or_too_costly) {
  for (const char* const pattern : {"(", "[a", "(a*)\\1", ".*{10,}{10,}{10,}{10,}{10,}", "((((a{99}){99}){99}){99})"}) {
    const auto parsed = Pattern::parse(pattern);
    ASSERT_FALSE(parsed) << pattern;
    EXPECT_EQ(parsed.error().code, Errc::invalid);
  }
}

/// The C library takes minutes for some of these patterns, and the last one overflows its stack.
TEST(Pattern, matches_in_linear_time) {
  const std::string name(1'000'000, 'a');
  for (const std::string pattern : {"(a*)*b", "(a|aa)+$b", "a*a*a*a*a*a*b", "(a|b)*a(a|b)(a|b)(a|b)(a|b)(a|b)c"})
    EXPECT_FALSE(Pattern::parse(pattern)->matches(name)) << pattern;
  EXPECT_TRUE(Pattern::parse(std::string(100'000, '(') + "a" + std::string(100'000, ')'))->matches(name));
}

}  // namespace
}  // namespace systole
