// SPDX-License-Identifier: GPL-2.0-or-later
// The part of systole-web that keeps root's rights, and does as little as possible: for each user who logs in, it
// starts a process that is called a desk. The server, which strangers can reach, has no rights at all, and talks to the
// desks over sockets.
#pragma once

#include <functional>

#include "common/base/handles.hpp"
#include "common/base/result.hpp"

namespace systole::web {

enum class DeskKind : char {
  user = 'u',     // lets a user log in, and then works as that user
  metrics = 'm',  // answers without a login, and shows nothing but numbers and names
  checks = 'c',   // queries the database as root for health checks; it parses nothing that strangers send
};
inline constexpr unsigned desks_max = 48;

/// Runs until the other end of the socket is closed, or `continues`, which is called every second, returns false.
/// `serve` runs in a new process, which then exits.
void run_gate(const Fd& server, const std::function<void(DeskKind, Fd socket)>& serve,
              const std::function<bool()>& continues);

/// Asks the gate for a new desk. Returns the socket to it. Errc::refused: there are too many.
Result<Fd> open_desk(int gate, DeskKind kind);

}  // namespace systole::web
