// SPDX-License-Identifier: GPL-2.0-or-later
#include "health/following.hpp"

#include <gtest/gtest.h>

#include "tests/unit/health/shop.hpp"

namespace systole::tools {
namespace {

struct RemoteCopyVerdict : testing::Test {
  health::StatusView view() {
    shop.record("n2");
    mysql::Report report = mysql::parse_report(shop.daemon.attributes[{"n1", "db-report"}]).value();
    report.checks.following = to_string(std::vector{copy});
    shop.notify("n1", to_string(report));
    return shop.view();
  }

  test::Shop shop;
  mysql::FollowReport copy{"far", true, mysql::FollowStage::following, test::Shop::noon_s};
};

TEST_F(RemoteCopyVerdict, a_short_break_is_only_shown) {
  copy.fault = "a|b; \"c\" ~ lacks: %41";
  EXPECT_EQ(view().health(), health::Health::well);
  EXPECT_EQ(view().following.at(0).report, copy);
}

TEST_F(RemoteCopyVerdict, a_silent_or_unknown_copy_is_a_problem) {
  copy.as_of_s -= 300;
  EXPECT_EQ(view().health(), health::Health::problems);
  copy = {"far", true, std::nullopt, test::Shop::noon_s};
  EXPECT_EQ(view().health(), health::Health::problems);
}

TEST_F(RemoteCopyVerdict, a_server_that_it_would_refuse_is_a_problem) {
  copy.unknown_node = "n2";
  EXPECT_EQ(view().health(), health::Health::problems);
  EXPECT_TRUE(view().following.at(0).finding->text.contains("systole node add --remote far"));
}

TEST_F(RemoteCopyVerdict, its_takeover_is_an_outage_here) {
  copy.stage = mysql::FollowStage::open;
  EXPECT_EQ(view().health(), health::Health::out_of_service);
}

}  // namespace
}  // namespace systole::tools
