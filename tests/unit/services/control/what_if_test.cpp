// SPDX-License-Identifier: GPL-2.0-or-later
// Tests `systole simulate`, and the prediction that `systole grow` makes with the same simulation.
#include "services/control/what_if.hpp"

#include <gtest/gtest.h>
#include <unistd.h>

#include <fstream>

#include "common/bzip2/bzip2.hpp"
#include "compat/pacemaker/grow/hand_over.hpp"
#include "tests/golden/facts.hpp"
#include "tests/unit/services/control/cibs.hpp"

namespace systole::tools {
namespace {

using namespace control;
using test::cib, test::monitored, test::started;
using tests::has_facts;

std::string simulated(const std::string& content, std::vector<Step> steps = {}) {
  const std::string file = testing::TempDir() + "what_if." + std::to_string(::getpid());
  std::ofstream(file) << content;
  ToolContext context;
  what_if(context, {.cib_file = file, .steps = std::move(steps)});
  ::unlink(file.c_str());
  return context.out + context.err;
}

TEST(Simulate, repeats_a_stored_decision) {
  EXPECT_TRUE(
      has_facts(simulated(bzip2::compress(cib(monitored("a"))).value()), {"start a on n1", "a: Started on n1"}));
}

TEST(Simulate, applies_events_one_after_the_other) {
  const std::string said =
      simulated(cib(monitored("a"), started("a")), {{Step::What::resource_fails, "a"}, {Step::What::node_dies, "n1"}});
  EXPECT_TRUE(has_facts(said, {"stop a on n1", "start a on n2", "a: Started on n2"}));
}

TEST(Simulate, refuses_an_unknown_node) {
  EXPECT_TRUE(has_facts(simulated(cib(""), {{Step::What::node_dies, "n3"}}), {"'n3'", "n1 n2"}));
}

TEST(Grow, predicts_what_runs_and_what_would_change) {
  EXPECT_EQ(*predict_for_crmd(cib(monitored("a"), started("a")), 0), (Prediction{"  a: Started on n1\n", ""}));
  const auto stopped = predict_for_crmd(cib(monitored("a")), 0);
  EXPECT_EQ(stopped->runs, "");
  EXPECT_TRUE(has_facts(stopped->changes, {"start a on n1"}));
}

}  // namespace
}  // namespace systole::tools
