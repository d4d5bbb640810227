// SPDX-License-Identifier: GPL-2.0-or-later
// The statements with which a server of either product asks another one, and follows it.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>
#include "agents/mysql/binlog/relay_log.hpp"
#include "agents/mysql/protocol/follow.hpp"
#include "agents/mysql/protocol/ports.hpp"
#include "agents/mysql/server/archive_folder.hpp"
#include "agents/mysql/server/server.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql {

constexpr Duration poll_pause = 5ms;  // between two checks of what a replica has applied

struct PrimaryAddress {
  std::string host = {};
  unsigned port = 3306;
};

/// Returns where the receiver connects in order to reach the primary. It is called while the receiver is stopped.
using Route = std::function<Result<PrimaryAddress>(const PrimaryAddress&)>;

/// Asks the other server over TCP, as replication_user.
Result<PeerHistory> ask_peer(const Settings& settings, const PrimaryAddress& peer, Deadline deadline);

/// The same, but Errc::not_connected if that server is read-only.
Result<PeerHistory> ask_primary(const Settings& settings, const PrimaryAddress& primary, Deadline deadline);

/// Marks the database as incomplete, and returns errc::diverged.
Error needs_copy(const Settings& settings, const std::string& why);

/// Returns the GTID position that corresponds to `place` in the other server's binary log.
/// Errc::not_found: that server does not have this place.
Result<GtidList> ask_position_at(const Settings& settings, const PrimaryAddress& peer, const Coordinates& place,
                                 Deadline deadline);

/// Log files that are mapped into memory for reading.
struct MappedLogs {
  std::vector<std::shared_ptr<void>> maps;
  std::vector<LogFile> files;  // oldest first; their bytes are in `maps`
};
/// Returns the paths that the index file lists, oldest first. `index_path` may be relative to the datadir.
Result<std::vector<std::string>> indexed_logs(const std::string& index_path, const Settings& settings);
/// Maps the `newest` of indexed_logs().
Result<MappedLogs> map_logs(const std::string& index_path, const Settings& settings, std::size_t newest = SIZE_MAX);
/// Errc::not_found: the server has none.
Result<MappedLogs> map_relay_logs(const Variables& variables, const Settings& settings);
Result<MappedLogs> map_binary_logs(LocalServer& server, const Settings& settings, Deadline deadline,
                                   std::size_t newest = SIZE_MAX);
/// Removes the replication connections that have a name, which the agent's has not, and the default one if
/// `includes_default`. Their appliers would ignore read_only.
Result<void> remove_foreign_channels(LocalServer& server, bool includes_default, Deadline deadline, Log& log);
/// Returns the statements that stop and remove one.
std::vector<std::string> channel_removal(LocalServer& server, const std::string& name);

/// Has the server list up to `count` events of one file. `log` is BINLOG or RELAYLOG.
Result<std::vector<ListedEvent>> listed_events(sql::Connection& server, std::string_view log, const Coordinates& from,
                                               std::size_t count, Deadline deadline);

/// Returns the name of a table that the server wants rebuilt or repaired, with the reason; "" if there is none. `types`
/// is an SQL list of values of TABLE_TYPE.
Result<std::string> find_outdated_table(LocalServer& server, std::string_view types, Deadline deadline);

/// The primary to follow, the way to it, and where received transactions that it does not have are saved.
struct Upstream {
  PrimaryAddress primary;
  Route route;
  ArchivePlace archives;
};
/// See follow_primary().
Result<History> follow(LocalServer& server, const Settings& settings, const Upstream& upstream,
                       const MayAcknowledge& acknowledges, Deadline deadline, Log& log);

/// Saves the transactions in the relay log that the primary does not have in an archive, and returns its folder;
/// nullopt if there are none.
Result<std::optional<std::string>> keep_received(LocalServer& server, const Settings& settings, const PeerHistory& peer,
                                                 const std::string& primary, const ArchivePlace& archives,
                                                 Deadline deadline, Fate fate = Fate::dropped);

/// Returns the statement CHANGE MASTER TO, or its equivalent on this server, with the replication account. `position`
/// is the part that says where to begin. `via` leads to the primary.
std::string change_primary(LocalServer& server, const Settings& settings, const PrimaryAddress& primary,
                           std::string_view position, const PrimaryAddress& via);

/// Waits until the receiver runs and `position` is applied here. Returns false if the deadline passes or the histories
/// differ.
bool caught_up(LocalServer& server, const History& position, Deadline deadline);

// An opened replica accepts writes although it was not promoted, usually because of SET GLOBAL read_only=0.
// What clients write there never reaches the primary. Unlike a replaced primary, such a server need not be killed: no
// commit waits for an acknowledgement there, so it can be closed without releasing one.

/// Makes a writable server read-only again if it has a primary. A promoted server has none, because its promotion
/// removes the replication settings before it allows writes. Returns whether the server was an opened replica. Clients
/// whose statements would delay this are disconnected.
Result<bool> close_opened_replica(LocalServer& server, const Settings& settings, Deadline deadline);

/// Adds the server's id to ReadOnlyIds if it is read-only.
Result<void> note_read_only_id(LocalServer& server, const Settings& settings, Deadline deadline);

}  // namespace systole::mysql
