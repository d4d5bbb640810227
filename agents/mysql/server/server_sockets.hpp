// SPDX-License-Identifier: GPL-2.0-or-later
// Reaches the sockets of a running server from outside, for what SQL cannot do. This needs CAP_SYS_PTRACE.
#pragma once

#include <sys/types.h>

#include <vector>

#include "common/base/handles.hpp"
#include "common/base/result.hpp"

namespace systole::mysql {

/// Returns the numbers of the process's descriptors that are sockets.
Result<std::vector<int>> sockets_of(pid_t server);

/// Returns a duplicate, or no descriptor and sets errno; EBADF: it was closed meanwhile. Close the duplicate at once,
/// because it would keep a port open after the server's end.
Fd borrow_socket(pid_t server, int number);

/// Ends the server's TCP connections to a port, including those that it is still making. Errors are ignored.
void end_connections_to(pid_t server, unsigned port);

/// Makes room in a server whose every connection is taken, so that the agent cannot log in to end one. Ends the
/// connections at `port` that have carried the fewest bytes, idle ones first: most likely a stranger's or a pool's
/// latest, which have nothing to lose. Log in at once, because they will. Errc::not_found: the clients do not use that
/// port.
Result<void> end_least_used_connections(pid_t server, unsigned port, unsigned count);

}  // namespace systole::mysql
