// SPDX-License-Identifier: GPL-2.0-or-later
// Tests that the page gets only values that were measured, and only while they are current.
#include "services/web/load.hpp"

#include <gtest/gtest.h>

#include "tests/unit/health/shop.hpp"

namespace systole::web {
namespace {

TEST(WriteMeter, needs_two_positions_of_one_history) {
  WriteMeter meter;
  EXPECT_EQ(meter.sample(Time{} + 5s, mysql::parse_history("0-1-100")), std::nullopt);
  EXPECT_EQ(meter.sample(Time{} + 10s, mysql::parse_history("0-1-140,1-1-10")), 10.0);
  EXPECT_EQ(meter.sample(Time{} + 15s, mysql::parse_history("0-1-140,1-1-10")), 0.0);
  EXPECT_EQ(meter.sample(Time{} + 20s, std::nullopt), std::nullopt);
  EXPECT_EQ(meter.sample(Time{} + 25s, mysql::parse_history("0-1-900")), std::nullopt);
  EXPECT_EQ(meter.sample(Time{} + 30s, mysql::parse_history("0-1-3")), std::nullopt) << "it was reset";
}

TEST(Loads, omit_old_and_invalid_values) {
  tools::test::Shop shop;
  shop.record("n2");
  auto now = control::gather_situation(shop.daemon);
  ASSERT_TRUE(now);
  now->now_s = 1000;
  const auto read = [&](const std::string& node, const std::string& text) {
    shop.daemon.attributes[{node, "systole-load-db"}] = text;
    return read_loads(shop.daemon, *now)[{"db", node}];
  };
  EXPECT_EQ(read("n1", R"({"at":995,"writes":2.5})").writes_per_s, 2.5);
  EXPECT_EQ(read("n2", R"({"at":995,"writes":2.5})").writes_per_s, std::nullopt) << "it is not the primary";
  EXPECT_TRUE(read("n2", R"({"at":995,"free":1,"size":2})").disk);
  for (const char* const text : {R"({"at":900,"writes":1,"free":1,"size":2})", R"({"at":995,"free":0,"size":0})",
                                 R"({"at":995,"writes":"x","free":3,"size":2})", R"({"at":"x"})", "[]", "?"}) {
    const Load load = read("n1", text);
    EXPECT_FALSE(load.writes_per_s || load.disk) << text;
  }
}

}  // namespace
}  // namespace systole::web
