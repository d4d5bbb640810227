// SPDX-License-Identifier: GPL-2.0-or-later
// The resident helper is a process beside the server. The operation start launches it, stop ends it, and monitor
// launches it again if it is missing. An operation that changes the server's role ends the helper first and launches a
// new one afterwards, so that they never work at the same time. The helper can be killed at any moment, see
// sync_coordinator.hpp.
#pragma once

#include <string>

#include <string_view>
#include "agents/kit/agent.hpp"
#include "agents/mysql/controller/ports.hpp"
#include "agents/mysql/record/helper_state.hpp"
#include "agents/mysql/server/settings.hpp"

namespace systole::mysql {

/// `kind` is the end of the file's name, such as "pid" or "state".
std::string helper_file(const agents::Call& call, std::string_view kind);

Result<void> launch_helper(agents::Call& call, const Settings& settings);
/// Like launch_helper(), but only logs an error, because the monitor launches the helper again.
void bring_helper_back(agents::Call& call, const Settings& settings);
Result<void> end_helper(const agents::Call& call);

}  // namespace systole::mysql
