// SPDX-License-Identifier: GPL-2.0-or-later
// Starts processes that outlive the action that starts them, such as a helper that runs as long as its resource, or
// work that takes longer than an action may. This is the only way to start one. The process has its own Call, without
// the things that applied only to the starting action: deadline, notifications and interval.
#pragma once

#include <functional>
#include <string>

#include "agents/kit/agent.hpp"
#include "common/os/child.hpp"

namespace systole::agents {

/// Reports whether the process that pid_file names was launched under another cluster manager than the one that called
/// this action. It can neither ask nor tell this one anything, and must be launched again.
bool has_other_manager(const Call& call, const std::string& pid_file);

/// Returns false only if it is certain that pid_file names no running process.
bool may_be_running(const std::string& pid_file);

/// Runs `work` in a detached child with its own session, /dev/null as stdin, stdout and stderr (the manager would wait
/// for an open pipe), no other descriptors, and default umask and priority. The child exits with the result of `work`;
/// `task` is the action of its Call. pid_file names the process and the cluster manager, and exists before this returns
/// (see find_background and end_background).
Result<ProcessId> launch_resident(const Call& starter, const std::string& task, const std::string& pid_file,
                                  const std::function<int(Call&)>& work);

}  // namespace systole::agents
