// SPDX-License-Identifier: GPL-2.0-or-later
// Simulated clusters for the tests of crm_simulate.
#pragma once

#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "tests/conformance/crm_simulate/show.hpp"
#include "tests/conformance/crm_simulate/world.hpp"
#include "tests/unit/services/control/cibs.hpp"

namespace systole::tools::test {

inline World world_of(const std::string& text) {
  auto world = World::of(text, 1'000'000);
  EXPECT_TRUE(world) << world.error().what;
  return std::move(*world);
}

inline std::string status_of(const World& world) {
  return show_status(scheduler::snapshot_of(world.view()));
}

}  // namespace systole::tools::test
