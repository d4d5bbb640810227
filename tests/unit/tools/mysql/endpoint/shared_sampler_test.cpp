// SPDX-License-Identifier: GPL-2.0-or-later
// Tests that many simultaneous health checks query the database only once.
#include "tools/mysql/endpoint/shared_sampler.hpp"
#include "common/clock/clock.hpp"

#include <gtest/gtest.h>

#include <atomic>
#include <future>

namespace systole::endpoint {
namespace {

class SharedSamplerTest : public testing::Test {
 protected:
  void run_until(const std::function<bool()>& done, Duration limit = 5s) {
    const Deadline deadline = Deadline::in(limit);
    while (!done() && !deadline.over()) {
      context_.restart();  // it stops whenever it has nothing to wait for, even during a query
      context_.run_one_for(std::chrono::milliseconds(10));
    }
    EXPECT_TRUE(done());
  }
  boost::asio::io_context context_{1};
};

TEST_F(SharedSamplerTest, a_thousand_concurrent_checks_share_one_sample) {
  SharedSampler look(
      context_, {.fresh = 10s}, [] { return Seen{.node = "n1", .writable = true}; }, [](const Seen&) {});
  unsigned heard = 0;
  for (int i = 0; i < 1000; ++i) look.ask([&](const Seen& seen) { heard += seen.writable ? 1 : 0; });
  run_until([&] { return heard == 1000; });
  look.ask([&](const Seen&) { ++heard; });
  EXPECT_EQ(heard, 1001U) << "what is fresh is told at once";
  EXPECT_EQ(look.looks(), 1U);
}

TEST_F(SharedSamplerTest, a_stale_sample_is_refreshed) {
  std::atomic<int> count = 0;
  SharedSampler look(
      context_, {.fresh = 0ms}, [&] { return Seen{.node = std::to_string(++count)}; }, [](const Seen&) {});
  std::string heard;
  look.ask([&](const Seen& seen) { heard = seen.node; });
  run_until([&] { return heard == "1"; });
  look.ask([&](const Seen& seen) { heard = seen.node; });
  run_until([&] { return heard == "2"; });
}

TEST_F(SharedSamplerTest, a_hanging_sample_times_out_and_no_second_one_starts) {
  std::promise<void> go_on;
  const std::shared_future<void> may_go_on = go_on.get_future().share();
  SharedSampler look(
      context_, {.fresh = 100ms, .patience = 50ms},
      [may_go_on] {
        may_go_on.wait();
        return Seen{.writable = true};
      },
      [](const Seen&) {});
  for (int round = 0; round < 2; ++round) {
    std::vector<Seen> heard;
    const Time begin = boot_time();
    for (int i = 0; i < 3; ++i) look.ask([&](const Seen& seen) { heard.push_back(seen); });
    run_until([&] { return heard.size() == 3; });
    EXPECT_LT(boot_time() - begin, 2s);
    EXPECT_GE(boot_time() - begin, 50ms);
    EXPECT_FALSE(heard.front().silence.empty());
    EXPECT_FALSE(heard.front().writable);
  }
  EXPECT_EQ(look.looks(), 1U);
  bool writable = false;
  look.ask([&](const Seen& seen) { writable = seen.writable; });
  go_on.set_value();
  run_until([&] { return writable; });
}

TEST_F(SharedSamplerTest, each_outcome_is_told_once) {
  int told = 0, heard = 0;
  SharedSampler look(
      context_, {.fresh = 10s}, [] { return Seen{.silence = "no"}; },
      [&](const Seen& seen) { told += seen.silence == "no"; });
  for (int i = 0; i < 10; ++i) look.ask([&](const Seen&) { ++heard; });
  run_until([&] { return heard == 10; });
  EXPECT_EQ(told, 1);
}

}  // namespace
}  // namespace systole::endpoint
