// SPDX-License-Identifier: GPL-2.0-or-later
// How the tools run other programs: without a shell, and never past a deadline. Secrets go through a file descriptor
// (SecretText) or standard input, never through arguments or the environment, which others can read. The programs end
// with this process, even if it is killed.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "agents/kit/child.hpp"
#include "common/subprocess/subprocess.hpp"

namespace systole::tools {

using agents::Command;
using agents::SecretText;

/// Errors: not_found (no such program), timeout (killed at the deadline), but not an exit code other than 0.
Result<Finished> run_child(const Command& command, Time deadline, std::string_view input = {});
/// The same with this environment, from which passwords are removed, and with its PATH.
Result<Finished> run_child(const std::vector<std::string>& argv, const agents::Environment& env, Time deadline);

/// Calls `look` with the last line of output several times a second. Its error ends the program with all descendants,
/// and is returned.
Result<Finished> run_watched(const Command& command, const std::function<Result<void>(const std::string&)>& look);

}  // namespace systole::tools
