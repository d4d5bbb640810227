// SPDX-License-Identifier: GPL-2.0-or-later
// The only way to copy a running server's database. A joiner and a backup differ in how they reach that server.
#pragma once

#include <functional>
#include <string>

#include "agents/mysql/protocol/facts.hpp"
#include "agents/mysql/server/settings.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql {

/// Where a copy of MariaDB was made. A clone of MySQL knows that itself, and both lists are empty.
struct CopyPosition {
  GtidList position = {};
  GtidList state = {};  // also tells which server wrote the older transactions; see state_up_to()
};

struct CopyTransport {
  /// MySQL: has a server clone the database to this folder. Only its parent exists, and may be used for other files.
  std::function<Result<void>(const std::string& folder)> clone;
  /// MariaDB: writes the files of mariadb-backup to this empty folder.
  std::function<Result<void>(const std::string& folder)> back_up;
  /// MariaDB: asks the copied server which position belongs to this place in its binary log.
  std::function<Result<CopyPosition>(const Coordinates& place)> locate;
};

/// Creates the workspace with a copy in database_in(workspace), on which a server can start. After an error, the
/// workspace is removed.
Result<CopyPosition> make_copy(const Settings& settings, const std::string& workspace, const CopyTransport& transport,
                               Deadline deadline);

}  // namespace systole::mysql
