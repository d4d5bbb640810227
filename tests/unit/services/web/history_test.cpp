// SPDX-License-Identifier: GPL-2.0-or-later
// Tests what the plots show.
#include "services/web/history.hpp"

#include <gtest/gtest.h>

#include "common/client/json.hpp"

namespace systole::web {
namespace {

health::Situation with_round_trip(std::int64_t us) {
  health::Situation now;
  now.cluster.self = "n1";
  now.cluster.nodes = {{2, "n2", true, true, false, {{"up", 10}}}};
  now.cluster.nodes[0].links[0].round_trip = wire::ipc::RoundTripInfo{us, us, us};
  return now;
}

TEST(History, keeps_each_15_minute_maximum_for_seven_days) {
  History history;
  const int quarters = 8 * 24 * 4;
  for (int i = 0; i < quarters; ++i)
    for (const std::int64_t us : {1000, 3000, 2000}) history.add(with_round_trip(us), i * History::step_ms + us);
  const auto series = Json::parse(history.text())["series"];
  ASSERT_EQ(series.size(), 1U);
  EXPECT_EQ(series[0]["name"], "n1 to n2, link 0: round trip");
  ASSERT_EQ(series[0]["points"].size(), History::points_max);
  EXPECT_EQ(series[0]["points"].back(), (Json{(quarters - 1) * History::step_ms, 3.0}));
}

TEST(History, survives_a_restart_and_a_damaged_file) {
  History history;
  history.add(with_round_trip(1000), History::step_ms);
  EXPECT_EQ(History(history.saved()).text(), history.text());
  EXPECT_EQ(History(history.saved().substr(1)).text(), History().text());
}

}  // namespace
}  // namespace systole::web
