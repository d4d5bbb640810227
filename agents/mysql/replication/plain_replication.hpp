// SPDX-License-Identifier: GPL-2.0-or-later
// Following a primary without MariaDB's GTIDs: on MySQL by its GTID sets, and on both products by file and position.
// replication.hpp does the same with MariaDB's GTIDs.
//
// Here a start of the threads keeps the relay log, so that received transactions can be applied after a restart. But
// with file and position nothing tells which transactions a server has; see coordinates.hpp.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "agents/mysql/replication/replication.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql {

/// How the position in the primary's history is expressed.
enum class PositionKind { mariadb_gtid, mysql_gtid, file };
/// Returns the kind that the parameter replicate_by and the server allow. Error invalid: they contradict each other.
Result<PositionKind> position_kind_of(const Settings& settings, const Server& server, const Variables& variables);

/// The same, with the variables that the server has now.
Result<PositionKind> track_now(Server& server, const Settings& settings, Deadline deadline);

/// Stops receiving and applies everything received. Error: that was not complete by the deadline; nothing is lost.
Result<void> drain_plain(Server& server, const Settings& settings, PositionKind track, Deadline deadline);

/// Like follow() in replication.hpp. Error refused: this server can never follow, and the text says what helps. After
/// any other error, try again later.
Result<void> follow_plain(Server& server, const Settings& settings, PositionKind track, const ClusterFacts& cluster,
                          const PrimaryAddress& primary, Deadline deadline, Log& log);

/// Waits until the receiver runs and everything received is applied. Returns false if the deadline passes or the
/// histories differ.
bool caught_up_plain(Server& server, PositionKind track, Deadline deadline);

/// Returns what this server has received, in the form that is published before a promotion: a GTID set, or
/// host|file|position.
Result<std::string> progress_here(Server& server, PositionKind track, const ClusterFacts& cluster, Deadline deadline);
/// Returns the node that has more than `own`; "" if there is none. Error refused: two nodes each have transactions that
/// the other one lacks.
Result<std::string> who_has_more(PositionKind track, const std::string& own,
                                 const std::vector<std::pair<std::string, std::string>>& others);
/// Returns what another server has not applied yet of this server's log; "" if it has everything. Without GTIDs,
/// replication_user needs the privilege to see the other server's replication status. Error refused: the other server
/// has no free connection.
Result<std::string> backlog_of(Server& server, const Settings& settings, PositionKind track,
                               const ClusterFacts& cluster, const PrimaryAddress& peer, Deadline deadline);

/// Returns MySQL's gtid_executed of another server, asked as replication_user.
Result<GtidSet> executed_by(const Settings& settings, const PrimaryAddress& peer, Deadline deadline);

/// Returns the position at which this server takes over. It must be published after everything is applied and before
/// the server becomes writable. If this server was the last one to publish a position, that one stays valid. Error
/// refused: this server does not follow the last primary, and file and position do not show whether it has all
/// of its data.
Result<Takeover> takeover_here(Server& server, const ClusterFacts& cluster, Deadline deadline);

}  // namespace systole::mysql
