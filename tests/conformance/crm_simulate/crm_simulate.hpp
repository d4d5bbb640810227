// SPDX-License-Identifier: GPL-2.0-or-later
// crm_simulate shows what the scheduler would do with a CIB, with the options and output of Pacemaker's tool.
#pragma once

#include "common/client/tool.hpp"

namespace systole::tools {

int crm_simulate(ToolContext& context);

}  // namespace systole::tools
