// SPDX-License-Identifier: GPL-2.0-or-later
// Continues the archive of transactions. It reads the primary's binary log over the network and follows GTIDs, so it
// depends neither on this node's server nor on its role. It runs as the owner of the backups.
#pragma once

#include <functional>

#include "agents/mysql/backup/store.hpp"
#include "agents/mysql/protocol/facts.hpp"
#include "agents/mysql/protocol/record.hpp"
#include "agents/mysql/sql/connection.hpp"

namespace systole::mysql {

/// The binary log of a running server, without the transactions that still wait for a replica.
struct ServerLog {
  std::string host = {};
  std::uint64_t epoch = 0;              // of the primary record in its data; 0: it has none
  History state = {}, purged = {};      // MariaDB's state may be ahead of the files
  std::vector<Coordinates> files = {};  // with their ends, oldest first
  TimeSpan asked = {};
  /// Whether it proves that nothing more had been committed by then. A read-only server may be a restored snapshot.
  bool is_current = true;
  /// Returns the state at the end of the files.
  std::function<Result<History>()> committed = {};
  /// See sql::Connection::read_log().
  std::function<Result<void>(const Coordinates&, const std::function<bool(std::string_view)>&)> read = {};
};
using Connector = std::function<Result<sql::Connection>()>;
Result<ServerLog> ask_server_log(const std::string& host, const Connector& connect);

using LogSource = std::function<Result<ServerLog>()>;
/// Appends what the primary has committed, and asks the other servers for what is no longer in its log. If none has
/// that, or the database has another history now, a new timeline begins if it may. Returns the present one.
Result<Timeline> continue_archive(const std::string& folder, const Record& record, const LogSource& primary,
                                  const std::vector<LogSource>& others, bool may_begin = true);

/// Sleeps until the next second has begun, also for time(). An archive that is continued then reaches that second.
void await_next_second();

/// Notes the server's position shortly before each full second, until that fails. MariaDB logs only when a statement
/// began, by a clock that any client can set. From these notes, each archived GTID event gets the time of its commit.
Error watch_commits(const std::string& folder, const Connector& connect);

}  // namespace systole::mysql
