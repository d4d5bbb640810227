// SPDX-License-Identifier: GPL-2.0-or-later
// The part of systole-web that keeps root's rights, and does as little as possible: for each user who logs in, it
// starts a process that is called a worker. The server, which strangers can reach, has no rights at all, and talks to
// the workers over sockets.
#pragma once

#include <functional>

#include "common/base/handles.hpp"
#include "common/base/result.hpp"

namespace systole::web {

enum class WorkerKind : char {
  user = 'u',     // lets a user log in, and then works as that user
  metrics = 'm',  // answers without a login, and shows nothing but numbers and names
  checks = 'c',   // queries the database as root for health checks; it parses nothing that strangers send
};
inline constexpr unsigned workers_max = 48;

/// Runs until the other end of the socket is closed, or `continues`, which is called every second, returns false.
/// `serve` runs in a new process, which then exits.
void run_supervisor(const Fd& server, const std::function<void(WorkerKind, Fd socket)>& serve,
                    const std::function<bool()>& continues);

/// Asks the supervisor for a new worker. Returns the socket to it. Errc::refused: there are too many.
Result<Fd> open_worker(int supervisor, WorkerKind kind);

}  // namespace systole::web
