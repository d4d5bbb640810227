// SPDX-License-Identifier: GPL-2.0-or-later
// Tests that an agent that hangs ends itself before the manager's timeout.

#include <gtest/gtest.h>

#include "agents/kit/agent.hpp"
#include "common/os/clock.hpp"

namespace systole::agents {
namespace {

TEST(OvertimeDeathTest, gives_its_reason_and_ends_the_process) {
  const auto hang = [] {
    end_process_after(20ms, "ocf-exit-reason:it hung\n", 1);
    pause_for(10s, never);
  };
  EXPECT_EXIT(hang(), ::testing::ExitedWithCode(1), "^ocf-exit-reason:it hung\n$");
}

TEST(OvertimeDeathTest, counts_from_the_latest_call) {
  const auto hang = [] {
    end_process_after(10s, "first\n", 1);
    end_process_after(20ms, "", 0);
    pause_for(10s, never);
  };
  EXPECT_EXIT(hang(), ::testing::ExitedWithCode(0), "^$");
}

const About hanging_agent{.name = "Hanging",
                          .version = "1",
                          .brief = "h",
                          .about = "h",
                          .params = {},
                          .actions = {{.name = "monitor", .timeout = "400ms"},
                                      {.name = "watch", .timeout = "400ms"},
                                      {.name = "validate-all", .timeout = "400ms"}}};

struct Hanging final : Agent {
  const About& about() const override { return hanging_agent; }
  OcfCode validate(Call&) override { return OcfCode::ok; }
  OcfCode start(Call&) override { return OcfCode::ok; }
  OcfCode stop(Call&) override { return OcfCode::ok; }
  OcfCode monitor(Call&) override { return hang(); }
  OcfCode extra(Call&) override { return hang(); }
  static OcfCode hang() {
    pause_for(700ms, never);
    return OcfCode::ok;
  }
};

int run(const char* action) {
  Hanging agent;
  const std::array<const char*, 2> argv{"Hanging", action};
  return run_agent(2, argv.data(), agent);
}

TEST(OvertimeDeathTest, comes_before_the_managers_timeout) {
  EXPECT_EXIT(std::_Exit(run("monitor")), ::testing::ExitedWithCode(1), "ocf-exit-reason:monitor .*[0-9]+ms");
}

TEST(OvertimeDeathTest, does_not_come_once_the_verb_is_done) {
  const auto end_slowly = [] {
    const int code = run("validate-all");
    pause_for(700ms, never);
    std::_Exit(code);
  };
  EXPECT_EXIT(end_slowly(), ::testing::ExitedWithCode(0), "^$");
}

TEST(OvertimeDeathTest, does_not_apply_to_watch) {
  EXPECT_EXIT(std::_Exit(run("watch")), ::testing::ExitedWithCode(0), "^$");
}

}  // namespace
}  // namespace systole::agents
