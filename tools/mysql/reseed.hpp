// SPDX-License-Identifier: GPL-2.0-or-later
// `systole mysql reseed` replaces a replica's database by a new copy of the primary's.
#pragma once

#include <string>

#include "common/os/child.hpp"
#include "tools/mysql/commands.hpp"

namespace systole::tools {

/// Explains what happens if a replica without a known fault gets a new copy. Error: it must not be replaced now.
Result<std::string> meaning_of_reseed(const MysqlView& view);

int reseed(ToolContext& here, const MysqlView& view, const MysqlOptions& options, const Environment& env);

}  // namespace systole::tools
