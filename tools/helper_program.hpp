// SPDX-License-Identifier: GPL-2.0-or-later
// Some commands of `systole` are programs of their own, because they need libraries that the others do not.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "tools/program.hpp"

namespace systole::tools {

/// Replaces this process by the program, which is in lib/systole. Returns an exit code only if that fails. `tool` is
/// the command's name for the message.
int become_program(ToolContext& here, std::string_view tool, const std::string& program,
                   std::vector<std::string> words);

}  // namespace systole::tools
