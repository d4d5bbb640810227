// SPDX-License-Identifier: GPL-2.0-or-later
// Every tool is a function: it gets words and a connection to the daemon, and returns text and an exit code. Tests call
// it with a fake connection.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>
#include "common/base/exit_codes.hpp"
#include "common/client/daemon_link.hpp"

namespace systole {

struct ToolContext {
  std::vector<std::string> words;  // the arguments, without the program's name
  std::function<std::optional<std::string>(std::string_view name)> environment;
  DaemonLink* daemon = nullptr;
  std::string out, err;  // what the tool prints when it exits
};

using Program = int (*)(ToolContext& context);

/// Returns a variable of this process's environment.
std::optional<std::string> own_environment(std::string_view name);

/// Runs a tool with the real arguments, environment and daemon; for main().
int run_main(Program program, int argc, char** argv);

/// The same as a template, for programs that contain several tools.
template <Program program>
int run_as(int argc, char** argv) {
  return run_main(program, argc, argv);
}

/// Prints "TOOL: …" to `err` and returns the exit code of the error.
int fail(ToolContext& context, std::string_view tool, const Error& error);
/// Asks the daemon to change the CIB and returns the exit code. A failure or refusal is printed as by fail().
int change_cib(ToolContext& context, std::string_view tool, cib::Change request);
int usage(ToolContext& context, std::string_view tool, std::string_view problem);

/// Returns the node that an agent means if it names none (OCF_RESKEY_CRM_meta_on_node); "" is the local one.
std::string node_of_environment(const ToolContext& context);

/// Prints immediately: `out` for output that a script may read, `err` for messages.
struct Console {
  std::function<void(std::string_view)> out, err;
};

/// Prints "systole: …" to `err` and returns the exit code of the error.
int fail(const Console& console, const Error& error);

// Some commands of `systole` are programs of their own, because they need libraries that the others do not.

/// Replaces this process by the program, which is in lib/systole. Returns an exit code only if that fails. `tool` is
/// the command's name for the message.
int become_program(ToolContext& context, std::string_view tool, const std::string& program,
                   std::vector<std::string> words);

/// Returns whether this machine was booted with systemd; see sd_booted(3).
bool systemd_runs();

/// Returns the command that starts crmd: its systemd unit, or the init script if systemd is not running. A witness has
/// its own unit with fewer privileges.
std::string start_command(bool witness = false, const std::string& config = "");

}  // namespace systole
