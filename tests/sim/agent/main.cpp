// SPDX-License-Identifier: GPL-2.0-or-later
// sim_agent: the whole agent on simulated machines.
#include "tests/sim/agent/world.hpp"
#include "tests/sim/database/simulation.hpp"

namespace {

constexpr const char* rare_branches[] = {
    "job: start",
    "job: donor",
    "job: removal",
    "job: upgrade",
    "job replaced",
    "drain from files",
    "relay log wiped",
    "errant transactions rolled back",
    "new copy",
    "table compared",
    "lock of a client ended",
    "request done",
    "old password dropped",
    "failover when all was well",
    "broken promise in a pair whose links were cut",
};

}  // namespace

int main(int argc, char** argv) {
  using namespace systole::sim_database;
  return simulate(argc, argv, {"sim_agent", run_in<AgentWorld>, rare_branches, false});
}
