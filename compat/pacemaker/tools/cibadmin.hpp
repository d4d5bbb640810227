// SPDX-License-Identifier: GPL-2.0-or-later
// The program cibadmin. It is separate from the tools that agents use because it needs libxml2.
#pragma once

#include "common/client/tool.hpp"

namespace systole::tools {

int cibadmin(ToolContext& here);

}  // namespace systole::tools
