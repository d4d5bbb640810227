// SPDX-License-Identifier: GPL-2.0-or-later
// Commands for the cluster manager. crmd's and Pacemaker's tools have the same names, so that `cibadmin` and others
// work with both.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "common/base/result.hpp"
#include "common/base/time.hpp"
#include "tools/program.hpp"

namespace systole::tools {

/// Adds our own tools to PATH: first if crmd is running, and otherwise last.
void put_own_tools_into_path();

/// Returns the tool's output. An exit code other than 0 is an error with its messages, and not_found for "no such
/// object".
Result<std::string> run_tool(const std::vector<std::string>& argv, Duration limit = 20s);

/// Adds elements to a section of the configuration. Those that exist already get the given attributes and content.
Result<void> add_to_cib(const std::string& section, const std::string& xml);

/// Runs a command of `systole` in this process, such as move_resource(). An exit code above `code_max` is an error with
/// its messages.
Result<void> run_command(const std::function<int(ToolContext& here)>& command, int code_max = 0);

/// Waits until the cluster manager has completed all actions.
Result<void> wait_until_idle(bool crmd, Duration limit);

/// Returns whether Systole's own cluster manager is running here.
bool crmd_answers();

}  // namespace systole::tools
