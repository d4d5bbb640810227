// SPDX-License-Identifier: GPL-2.0-or-later
// `systole mysql status` for a database with durability available. It has neither a primary record nor helpers, so all
// that is known about it is what its monitors publish for the cluster manager.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "agents/kit/values.hpp"
#include "common/base/result.hpp"
#include "tools/program.hpp"

namespace systole::tools {

/// Returns the ids of all resources of ocf:systole:mysql in clones.
Result<std::vector<std::string>> configured_databases();

/// Shows the status and returns its exit code: 0 with a primary and a replica that follows it, 1 with a primary alone,
/// and otherwise 2. Returns nullopt unless the resource is configured to keep no record.
std::optional<int> show_unrecorded(ToolContext& here, const std::string& resource, const agents::Environment& env);

}  // namespace systole::tools
