// SPDX-License-Identifier: GPL-2.0-or-later
// `systole fence` sets up fencing devices, tests them, and fences a node by hand.
#pragma once

#include <string>
#include <vector>

#include "common/client/tool.hpp"

namespace systole::tools {

struct FenceOptions {
  std::string verb;  // add, test, enable, reboot, off or on
  std::string node, agent;
  std::vector<std::string> parameters;  // NAME=VALUE, for the agent
  bool yes = false;
};
/// A device may take minutes to answer, so `context.daemon` must be patient.
int fence_command(ToolContext& context, const FenceOptions& options);

}  // namespace systole::tools
