// SPDX-License-Identifier: GPL-2.0-or-later
// `systole mysql upgrade` takes a database through a new release of the server or of the system; see upgrade_plan.hpp.
#pragma once

#include "tools/mysql/commands.hpp"

namespace systole::tools {

int mysql_upgrade(ToolContext& context, const MysqlOptions& options, const ViewReader& read_view);

}  // namespace systole::tools
