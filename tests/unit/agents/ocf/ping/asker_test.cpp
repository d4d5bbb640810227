// SPDX-License-Identifier: GPL-2.0-or-later
// Tests pings on the loopback interface. They need root.
#include "agents/ocf/ping/asker.hpp"

#include <gtest/gtest.h>
#include "common/base/exit_codes.hpp"

namespace systole::agents::ping {
namespace {

TEST(PingAsker, a_reply_counts_even_if_it_is_read_late) {
  const Manner manner{.attempts = 3, .wait = Duration{}, .options = {}};
  const auto answers = ask({*net::parse_address("127.0.0.1")}, manner);
  if (!answers && answers.error().code == Errc::permission) GTEST_SKIP() << "needs root";
  ASSERT_TRUE(answers) << answers.error().what;
  EXPECT_TRUE(answers->front().came) << answers->front().why;
}

}  // namespace
}  // namespace systole::agents::ping
