// SPDX-License-Identifier: GPL-2.0-or-later
// Requests privileges from the kernel for the daemon, and removes them from its children.
#pragma once

#include <string>
#include "common/base/result.hpp"
#include "common/log/log.hpp"
#include "common/os/exec_context.hpp"

namespace systole::io {

/// Requests real-time scheduling, locked memory, more descriptors and protection from the OOM killer, and logs in one
/// line what was granted. None of it is required, but all of it helps to send heartbeats on time. Returns true if
/// real-time scheduling was granted, so that timers are never late by more than a moment.
bool ask_for_privileges(Log& log);
/// Asks only for real-time scheduling, and returns whether it was granted.
bool ask_for_realtime();

/// Permanently drops all capabilities except those in privileges.cpp. Call this before there are other threads. Agents
/// have all capabilities again, because root executes them. Only an error is logged.
void drop_capabilities(Log& log);

/// Returns what undoes the OOM score and the descriptor limit of ask_for_privileges() in a child.
const ExecContext& context_for_agents();

// Creates the run directory (default /run/systole), which has the lock and the socket, and the state directory.

/// Creates a directory with this mode, and its missing parents. An existing directory is not changed.
Result<void> make_directory(const std::string& path, unsigned mode);

}  // namespace systole::io
