// SPDX-License-Identifier: GPL-2.0-or-later
// Gives a running server the variables that a start would give it (ADR 77).
#pragma once

#include "agents/mysql/lifecycle/cluster.hpp"
#include "agents/mysql/server/sampler.hpp"

namespace systole::mysql {

/// Sets the variables that were added to the parameter, changed or removed. Any that cannot be set leaves
/// Cluster::has_old_parameters() true, which leads to a restart; the error says why.
Result<void> apply_variables(agents::Call& call, const Settings& settings, Cluster& cluster, Sampler& sampler);

}  // namespace systole::mysql
