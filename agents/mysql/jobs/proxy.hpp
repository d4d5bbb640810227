// SPDX-License-Identifier: GPL-2.0-or-later
// The process between a replica's receiver and its primary. It passes on what the receiver sends only after it has
// flushed the relay log, so one flush serves a whole group of commits; the server itself would flush after each event.
// It does not read the stream, runs as the server's user, and ends with the server (ADR 63).
#pragma once

#include "agents/kit/agent.hpp"
#include "agents/mysql/server/replication.hpp"

namespace systole::mysql {

/// The Route of a replica: replaces its proxy by one that leads to the primary. If that is not possible, it returns the
/// primary's own address. Whether the relay log is flushed stays as it is in both cases.
Result<PrimaryAddress> route_to(const PrimaryAddress& primary, LocalServer& server, agents::Call& call,
                                const Settings& settings, Deadline deadline);

/// Ends the proxy and removes its route. No receiver may be using it.
Result<void> end_proxy(const agents::Call& call);

}  // namespace systole::mysql
