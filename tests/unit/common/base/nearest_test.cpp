// SPDX-License-Identifier: GPL-2.0-or-later
// The similarity of names, by which error messages suggest the right one.
#include "common/base/text.hpp"

#include <gtest/gtest.h>

namespace systole {
namespace {

TEST(Nearest, counts_letters_and_swaps_and_forgives_case) {
  EXPECT_EQ(distance("nic", "nci"), 1U);
  EXPECT_EQ(distance("", "abc"), 3U);
  EXPECT_EQ(distance("IP", "ip"), 0U);
  EXPECT_EQ(distance("kitten", "sitting"), 3U);
  EXPECT_EQ(nearest("cidr_mask", {"ip", "cidr_netmask", "nic"}), "cidr_netmask");
  EXPECT_EQ(nearest("cidr", {"ip", "cidr_netmask", "nic"}), "cidr_netmask");
  EXPECT_EQ(nearest("zzz", {"ip", "nic"}), "");
}

}  // namespace
}  // namespace systole
