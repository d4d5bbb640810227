// SPDX-License-Identifier: GPL-2.0-or-later
// What all commands of `systole` have in common: help, short forms, suggestions and exit codes. It follows clig.dev.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "common/client/tool.hpp"

namespace CLI {
class App;
}

namespace systole::tools {

/// Returns the arguments after the program's name, with short forms such as `backup` and `help COMMAND` written out.
std::vector<std::string> expanded_arguments(int argc, char** argv);

/// Returns an exit code if it has printed help or an error, and no command is to be run.
std::optional<int> parse_command_line(CLI::App& app, std::vector<std::string> arguments);

/// Returns which of the codes in systole(8) stands for one of exit_codes.hpp. For a command that `judges` the cluster,
/// 1 is a verdict, so its failures mean "unknown".
int documented_exit_code(int code, bool judges = false);

/// Prints to this process's standard output and error.
Console own_console();

}  // namespace systole::tools
