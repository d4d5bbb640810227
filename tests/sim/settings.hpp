// SPDX-License-Identifier: GPL-2.0-or-later
// An administrator who changes the times and the key of a simulated cluster with the shipped SettingsRequest (ADR 65).
#pragma once

#include <functional>
#include <string>

#include "tests/sim/world.hpp"

namespace systole::sim {

/// Like World::run(). The plan's times are replaced by those of each node's cluster.conf.
Report run_with_settings(const Plan& plan, Factory factory, std::function<void(const std::string&)> trace);

}  // namespace systole::sim
