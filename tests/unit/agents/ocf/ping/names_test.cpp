// SPDX-License-Identifier: GPL-2.0-or-later
// Tests how the output of getent is read.

#include <gtest/gtest.h>

#include "agents/kit/agent.hpp"
#include "agents/ocf/ping/asker.hpp"
#include "common/os/clock.hpp"

namespace systole::agents::ping {
namespace {

TEST(Names, take_the_first_address_of_getent) {
  EXPECT_EQ(first_address("192.0.2.7      STREAM router\n192.0.2.7 DGRAM\n"), net::parse_address("192.0.2.7"));
  EXPECT_EQ(first_address("fe80::1%eth0 STREAM router\n"), net::parse_address("fe80::1%eth0"));
  EXPECT_FALSE(first_address(""));
  EXPECT_FALSE(first_address("\n192.0.2.7"));
  EXPECT_FALSE(first_address("nonsense"));
}

TEST(Names, leave_addresses_alone) {
  const Environment nothing;
  const auto all = addresses_of({"192.0.2.7", "::1"}, IpFamily::v6, nothing, boot_time());
  ASSERT_EQ(all.size(), 2U);
  EXPECT_EQ(*all[0], *net::parse_address("192.0.2.7"));
  EXPECT_EQ(*all[1], *net::parse_address("::1"));
}

}  // namespace
}  // namespace systole::agents::ping
