// SPDX-License-Identifier: GPL-2.0-or-later
// Tests what a helper tells people about its server.
#include "agents/mysql/policy/event_reporter.hpp"

#include "tests/golden/facts.hpp"

namespace systole::mysql {
namespace {

struct NewsTest : testing::Test {
  std::vector<std::string> during(Duration time) {
    std::vector<std::string> all;
    for (const Time end = now + time; now < end; now += 100ms)
      for (const EventReporter::Event& event : reporter.step(now, seen)) all.push_back(event.text);
    return all;
  }
  EventReporter reporter{Time{}, {}};
  EventReporter::Seen seen{.server = {.answers = true}};
  Time now{};
};

TEST_F(NewsTest, tells_a_flickering_problem_once) {
  seen.fault = Fault{Fault::Kind::applier, "error 1062"};
  EXPECT_TRUE(tests::each_has_facts(during(10s), {{"1062"}}));
  const auto fault = std::exchange(seen.fault, std::nullopt);
  EXPECT_TRUE(during(1s).empty());
  seen.fault = fault;
  EXPECT_TRUE(during(1s).empty());
  seen = {};
  EXPECT_TRUE(during(1min).empty()) << "a server that does not answer is not repaired";
  seen.server.answers = true;
  EXPECT_TRUE(tests::each_has_facts(during(1min), {{"11.9 s"}}));
}

TEST_F(NewsTest, a_new_helper_continues_the_open_problems) {
  seen.server.at_max_connections = seen.server.disk_nearly_full = true;
  EXPECT_EQ(during(10s).size(), 2U);
  reporter = EventReporter(now, reporter.open_problems());
  seen.server = {.answers = true};
  EXPECT_TRUE(during(10s).empty()) << "it may not have found them yet";
  seen.server.disk_nearly_full = true;
  EXPECT_TRUE(tests::each_has_facts(during(40s), {{"nearly full"}, {"accepts clients again"}}));
  seen.server.disk_nearly_full = false;
  EXPECT_TRUE(tests::each_has_facts(during(4s), {{"disk space", "59.9 s"}}));
  EXPECT_TRUE(reporter.open_problems().empty());
}

TEST_F(NewsTest, tells_that_statements_wait_for_a_table) {
  seen.server.writable = true;
  during(1s);
  seen.server.blocked = true;
  EXPECT_TRUE(tests::each_has_facts(during(10s), {{"waiting for a table"}}));
}

TEST_F(NewsTest, tells_how_long_commits_waited_when_it_is_over) {
  seen.server.writable = true;
  seen.in_sync = "n2";
  EXPECT_TRUE(tests::each_has_facts(during(1s), {{"n2"}}));
  seen.server.longest_wait = 500ms;
  EXPECT_TRUE(during(500ms).empty());
  seen.in_sync = "";
  seen.server.longest_wait = 1300ms;
  EXPECT_TRUE(during(800ms).empty());
  seen.server.longest_wait = {};
  EXPECT_TRUE(tests::each_has_facts(during(1s), {{"1.3 s"}, {"no replica"}}));
}

}  // namespace
}  // namespace systole::mysql
