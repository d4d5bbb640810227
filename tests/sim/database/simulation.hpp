// SPDX-License-Identifier: GPL-2.0-or-later
// The command line of a simulator of databases.
#pragma once

#include <functional>
#include <span>
#include <string>

#include "tests/sim/database/world.hpp"

namespace systole::sim_database {

using Trace = std::function<void(const std::string&)>;

struct Simulator {
  const char* name;
  RunResult (*run)(const Plan& plan, Trace trace);
  /// Branches that a run of all modes must have taken. Each name is a part of the name of one or more counters.
  std::span<const char* const> rare_branches;
  bool has_mysql = true;
};

template <class SomeWorld>
RunResult run_in(const Plan& plan, Trace trace) {
  return SomeWorld(plan, std::move(trace)).run();
}

/// Runs one cluster for each seed. For a failure it prints the seed, the command that replays it, and for the first one
/// also the end of its log. Returns the exit code: 0: success; 1: an invariant was violated, or a rare branch was never
/// taken; 2: usage error.
int simulate(int argc, char** argv, const Simulator& simulator);

}  // namespace systole::sim_database
