// SPDX-License-Identifier: GPL-2.0-or-later
// Every tool is a function: it gets words and a connection to the daemon, and returns text and an exit code. Tests call
// it with a fake connection.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/exit_codes.hpp"
#include "tools/daemon_link.hpp"

namespace systole::tools {

struct ToolContext {
  std::vector<std::string> words;  // the arguments, without the program's name
  std::function<std::optional<std::string>(std::string_view name)> environment;
  DaemonLink* daemon = nullptr;
  std::string out, err;  // what the tool prints when it exits
};

using Program = int (*)(ToolContext& here);

/// Returns a variable of this process's environment.
std::optional<std::string> own_environment(std::string_view name);

/// Runs a tool with the real arguments, environment and daemon; for main().
int run_program(Program program, int argc, char** argv);

/// The same as a template, for programs that contain several tools.
template <Program program>
int run_as(int argc, char** argv) {
  return run_program(program, argc, argv);
}

int crm_attribute(ToolContext& here);
int crm_master(ToolContext& here);
int attrd_updater(ToolContext& here);
int crm_node(ToolContext& here);

/// Prints "TOOL: …" to `err` and returns the exit code of the error.
int fail(ToolContext& here, std::string_view tool, const Error& error);
/// Asks the daemon to change the CIB and returns the exit code. A failure or refusal is printed as by fail().
int change_cib(ToolContext& here, std::string_view tool, cib::Request request);
int usage(ToolContext& here, std::string_view tool, std::string_view problem);

/// Returns the node that an agent means if it names none (OCF_RESKEY_CRM_meta_on_node); "" is the local one.
std::string node_of_environment(const ToolContext& here);

}  // namespace systole::tools
