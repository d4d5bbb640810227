// SPDX-License-Identifier: GPL-2.0-or-later
// Commands for whichever cluster manager runs here. They go to crmd if it listens, and otherwise to Pacemaker's tools.
// Errc::not_found means "no such object". After Errc::timeout, a change may still take effect.
#pragma once

#include <functional>
#include <string>
#include <vector>
#include "common/base/result.hpp"
#include "common/base/time.hpp"
#include "common/client/tool.hpp"

namespace systole {

/// Adds our own tools to PATH: first if crmd is running, and otherwise last.
void put_own_tools_into_path();

/// Returns the tool's output. An exit code other than 0 is an error with its messages. Here Errc::not_found
/// may also mean that the tool is not installed.
Result<std::string> run_tool(const std::vector<std::string>& argv, Duration limit = 20s);

/// Returns the matching elements as `cibadmin --query` prints them. Errc::not_found: there are none.
Result<std::string> query_cib(const std::string& xpath);
/// Deletes all matching elements.
Result<void> delete_from_cib(const std::string& xpath);
/// Gives existing elements of the configuration the attributes and content that they have in `xml`.
Result<void> modify_cib(const std::string& xml);
Result<std::string> own_node_name();
/// Adds elements to a section of the configuration. Those that exist already get the given attributes and content.
Result<void> add_to_cib(const std::string& section, const std::string& xml);

/// Runs a command of `systole` in this process, such as move_resource(). An exit code above `code_max` is an error with
/// its messages.
Result<void> run_command(const std::function<int(ToolContext& context)>& command, int code_max = 0);

/// Returns whether Systole's own cluster manager is running here.
bool crmd_answers();

/// Returns the directory of our own crm_attribute etc.; "" if there is none next to this program.
std::string own_tools_folder();

}  // namespace systole
