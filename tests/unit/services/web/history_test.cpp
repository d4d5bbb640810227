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

TEST(MetricHistory, keeps_each_15_minute_maximum_for_seven_days) {
  MetricHistory history(MetricHistory::week);
  const int quarters = 8 * 24 * 4;
  for (int i = 0; i < quarters; ++i)
    for (const std::int64_t us : {1000, 3000, 2000})
      history.add(with_round_trip(us), {}, i * MetricHistory::week.step_ms + us);
  const auto series = Json::parse(history.text())["series"];
  ASSERT_EQ(series.size(), 1U);
  EXPECT_EQ(series[0]["name"], "n1 to n2, link 0: round trip");
  ASSERT_EQ(series[0]["points"].size(), 7U * 24 * 4);
  EXPECT_EQ(series[0]["points"].back(), (Json{(quarters - 1) * MetricHistory::week.step_ms, 3.0}));
}

TEST(MetricHistory, has_no_point_for_an_unknown_value) {
  health::Situation now;
  now.cluster.leader = "n1";
  now.databases["db"].reports["n2"].kind = mysql::Report::Kind::replica;  // that does not stream
  MetricHistory history(MetricHistory::hour);
  history.add(now, {{{"db", "n1"}, {.writes_per_s = 7}}, {{"db", "n2"}, {.disk = DiskSpace{25, 100}}}}, 12'000);
  EXPECT_EQ(Json::parse(history.text())["series"], Json::parse(R"([
    {"name": "db on n2: disk used", "unit": "%", "points": [[10000, 75]]},
    {"name": "db: writes", "unit": "/s", "points": [[10000, 7]]}])"));
}

TEST(MetricHistory, survives_a_restart_and_a_damaged_file) {
  MetricHistory history(MetricHistory::week);
  history.add(with_round_trip(1000), {}, MetricHistory::week.step_ms);
  EXPECT_EQ(MetricHistory(MetricHistory::week, history.saved()).text(), history.text());
  EXPECT_EQ(MetricHistory(MetricHistory::week, history.saved().substr(1)).text(),
            MetricHistory(MetricHistory::week).text());
}

}  // namespace
}  // namespace systole::web
