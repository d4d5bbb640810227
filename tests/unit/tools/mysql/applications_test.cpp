// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/mysql/applications.hpp"

#include <gtest/gtest.h>

#include "tests/golden/facts.hpp"

namespace systole::tools {
namespace {

TEST(ApplicationsToChange, include_those_that_are_not_connected_now) {
  const Rows accounts{{"shop", "%"}, {"blog\x1b", "localhost"}, {"root", "localhost"}};
  const std::string text =
      applications_text("192.0.2.100", accounts, Rows{{"shop", "192.0.2.7:4711"}, {"root", "localhost"}}, {"root"});
  EXPECT_TRUE(tests::has_facts(text, {"192.0.2.100", "shop", "192.0.2.7", "blog?"}));
  EXPECT_EQ(text.find("root"), std::string::npos);
}

TEST(ApplicationsToChange, are_left_out_only_if_there_are_none) {
  EXPECT_EQ(applications_text("192.0.2.100", Rows{}, {}, {"root"}), "");
  EXPECT_TRUE(tests::has_facts(applications_text("192.0.2.100", Error{Errc::io, "gone"}, {}, {}), {"gone"}));
}

}  // namespace
}  // namespace systole::tools
