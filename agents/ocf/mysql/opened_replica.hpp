// SPDX-License-Identifier: GPL-2.0-or-later
// An opened replica accepts writes although it was not promoted, usually because of SET GLOBAL read_only=0.
// What clients write there never reaches the primary. Unlike a replaced primary, such a server need not be killed: no
// commit waits for an acknowledgement there, so it can be closed without releasing one.
#pragma once

#include "agents/mysql/replication/server.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql {

/// Makes a writable server read-only again if it has a primary. A promoted server has none, because its promotion
/// removes the replication settings before it allows writes. Returns whether the server was an opened replica. Clients
/// whose statements would delay this are disconnected.
Result<bool> close_opened_replica(Server& server, const Settings& settings, Deadline deadline);

/// What the log and the status say about it.
inline constexpr std::string_view opened_replica_closed =
    "this replica was writable (read_only=0), and is read-only again: the primary would never get what clients write "
    "here";

}  // namespace systole::mysql
