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
#include "agents/mysql/record/state_file.hpp"
#include "agents/mysql/server/settings.hpp"

namespace systole::mysql {

inline StateFile state_file(const agents::Call& call) {
  return {call.paths(), call.meta().resource()};
}
/// Returns the pid file of a background process, such as "helper" or "rejoin".
inline std::string pid_file_of(const agents::Call& call, const std::string& process) {
  return state_file(call).beside(process + ".pid");
}
/// Changes the state file, and only logs an error.
void change_state(agents::Call& call, const std::function<void(State&)>& change);

/// Keeps only the capabilities that a background process and its jobs need, and only logs an error.
void drop_capabilities(agents::Call& call, const Settings& settings);

Result<void> launch_helper(agents::Call& call, const Settings& settings);
/// Like launch_helper(), but only logs an error, because the monitor launches the helper again.
void bring_helper_back(agents::Call& call, const Settings& settings);
Result<void> end_helper(const agents::Call& call);

}  // namespace systole::mysql
