// SPDX-License-Identifier: GPL-2.0-or-later
// Tests that decisions are fast even for a large cluster. The limits are generous, because debug builds with sanitizers
// must meet them, too. They detect work that grows with the square of the cluster's size, not small slowdowns.
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <time.h>

#include <chrono>

#include "tests/golden/scheduler/story.hpp"

namespace systole::scheduler::testing {
namespace {

std::string hundred_resources() {
  std::string text;
  for (int node = 1; node <= 10; ++node) text += fmt::format("node n{}\n", node);
  for (int i = 0; i < 70; ++i) text += fmt::format("primitive p{} ocf:heartbeat:Dummy op monitor interval=10s\n", i);
  for (int i = 0; i < 10; ++i) {
    text += fmt::format(
        "primitive g{0}a ocf:heartbeat:Dummy\nprimitive g{0}b ocf:heartbeat:Dummy\ngroup g{0} g{0}a g{0}b\n"
        "primitive c{0} ocf:heartbeat:Dummy op monitor interval=10s\nclone c{0}c c{0} meta interleave=true\n"
        "order o{0} c{0}c g{0}\ncolocation k{0} INFINITY g{0} c{0}c\n",
        i);
  }
  for (int i = 1; i < 70; ++i) text += fmt::format("order q{0} p{1} p{0}\ncolocation r{0} 100 p{0} p{1}\n", i, i - 1);
  return text;
}

/// The tests measure processor time, so that other programs have no influence.
Duration processor_time() {
  timespec spent{};
  ::clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &spent);
  return std::chrono::seconds(spent.tv_sec) + std::chrono::nanoseconds(spent.tv_nsec);
}

TEST(Speed, a_hundred_resources_on_ten_nodes_are_decided_at_once) {
  auto story = parse_story(hundred_resources());
  ASSERT_TRUE(story.has_value());
  const Duration before = processor_time();
  const Transition transition = schedule(story->view());
  const Duration took = processor_time() - before;
  RecordProperty("microseconds", int(std::chrono::duration_cast<std::chrono::microseconds>(took).count()));
  fmt::print("schedule: {} actions in {} us\n", transition.actions.size(),
             std::chrono::duration_cast<std::chrono::microseconds>(took).count());
  EXPECT_GT(transition.actions.size(), 1000U);
  EXPECT_LT(took, std::chrono::seconds(2));
}

/// The number of paths between resources that all depend on each other grows exponentially.
TEST(Speed, forty_resources_that_keep_apart_are_decided_at_once) {
  std::string text = "node n1\nnode n2\n", all;
  for (int i = 0; i < 40; ++i) {
    text += fmt::format("primitive p{} ocf:heartbeat:Dummy\n", i);
    all += fmt::format(" p{}", i);
  }
  const auto story = parse_story(text + "colocation-sets apart -100 set" + all + "\n");
  ASSERT_TRUE(story.has_value());
  EXPECT_EQ(schedule(story->view()).decisions.size(), 40u);
}

/// Quadratic work would take much longer than the limit.
TEST(Speed, thousands_of_constraints_on_two_resources_delay_nothing) {
  for (const char* const constraint :
       {"location l{} a n1 1\n", "location l{0} a n2 -{0}\n", "colocation c{} 1 a b\n", "colocation c{} INFINITY a b\n",
        "colocation c{} -INFINITY a b\n", "order o{} a b\n", "order o{} Optional a b\n"}) {
    std::string text =
        "node n1\nnode n2\nhistory n1 a start=0\nhistory n1 b start=0\n"
        "primitive a ocf:heartbeat:Dummy\nprimitive b ocf:heartbeat:Dummy\n";
    for (int i = 0; i < 30'000; ++i) text += fmt::format(fmt::runtime(constraint), i);
    const auto story = parse_story(text);
    ASSERT_TRUE(story.has_value());
    const Duration before = processor_time();
    EXPECT_EQ(schedule(story->view()).decisions.size(), 2u);
    const Duration took = processor_time() - before;
    fmt::print("schedule: {} ms for 30000 of {}", to_ms(took), constraint);
    EXPECT_LT(took, 2s) << constraint;
  }
}

}  // namespace
}  // namespace systole::scheduler::testing
