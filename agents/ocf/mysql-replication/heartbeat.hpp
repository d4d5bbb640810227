// SPDX-License-Identifier: GPL-2.0-or-later
// The heartbeat's writer: a resident process on every node, from start to stop. It writes only if the server is
// writable and has no source.
//
// The writer must be harmless. A commit may wait for a replica forever. It must not be killed, because KILL QUERY would
// acknowledge it, and connections must not pile up and use up those of the clients. So the writer only closes its own
// connection, and writes again once the server has ended that session.
//
// A row written on a replica would be an errant transaction. So the statement itself checks read_only, while it holds
// the lock that a change of read_only waits for. The session uses the row format, because otherwise even a statement
// that changes no row would be logged.
#pragma once

#include "agents/ocf/mysql-replication/settings.hpp"

namespace systole::mysql_replication {

/// Restarts the writer if it runs already.
Result<void> launch_heartbeat(agents::Call& call, const Settings& settings);
Result<void> end_heartbeat(const Settings& settings);
bool heartbeat_lives(const Settings& settings);

}  // namespace systole::mysql_replication
