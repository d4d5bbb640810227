// SPDX-License-Identifier: GPL-2.0-or-later
// How the agent of an address learns what the sessions of a MySQL or MariaDB server on this machine are doing, so that
// it can drain them (ADR 72). The server's helper answers at a socket, and only while a drain is worth its time.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "agents/kit/values.hpp"
#include "common/base/result.hpp"

namespace systole::agents {

/// In ascending order of the harm that closing the session would do.
enum class SessionState : std::uint8_t {
  dispensable,     // it belongs to the cluster or to a replica, and its owner reconnects
  idle,            // it has no transaction and no lock
  committing,      // it is idle after its present statement
  in_transaction,  // it waits for its client, and may have a transaction or a lock
  running,
};

/// By the client's port, because a server may know a client's host only by its name. If several hosts use the same
/// port, the highest state counts.
using SessionStates = std::map<std::uint16_t, SessionState>;

/// Returns the path of the socket for the resource whose server listens at this TCP port.
std::string session_socket(const Paths& paths, unsigned port, std::string_view resource);

struct SessionSource {
  std::uint16_t port = 0;  // of the server
  std::string socket;
};
/// Returns the servers that have run on this machine since it booted.
Result<std::vector<SessionSource>> session_sources(const Paths& paths);

/// nullopt: the helper has not answered by the deadline, or offers no drain.
std::optional<SessionStates> ask_for_sessions(const SessionSource& source, Time deadline);

}  // namespace systole::agents
