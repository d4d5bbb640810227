// SPDX-License-Identifier: GPL-2.0-or-later
// Which release of MariaDB a datadir was made for, and which one is installed. No running server is needed.
#pragma once

#include <optional>

#include "agents/mysql/protocol/server_version.hpp"
#include "agents/mysql/server/settings.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql {

/// A value is absent if the datadir does not tell, like that of MySQL 8.
struct DataVersion {
  /// The server that last defined the system tables. mariadb-upgrade defines them again.
  std::optional<Version> system_tables = {};
  /// The last completed run of mariadb-upgrade; 0.0.0 if none has completed. A copy lacks the file with this version,
  /// and then that of the system tables counts. While upgrade_mark() is set, its version counts.
  std::optional<Version> checked = {};

  bool needs_upgrade_for(const Version& server) const { return checked && checked->series() < server.series(); }
  /// Returns why a server of this version must not open the data, with advice; "" if it may.
  std::string why_too_new_for(const Version& server) const;
};
Result<DataVersion> read_data_version(const Settings& settings);

/// Replaces the version that mariadb-upgrade has noted, by a file of the server's user.
Result<void> note_checked_version(const Settings& settings, const Version& version);

/// Asks the server's program. Errc::not_found: it is not installed. Errc::invalid: it is not MariaDB.
Result<Version> installed_version(const Settings& settings, Deadline deadline);

/// Returns whether dpkg or rpm has its lock, so that programs or libraries may be missing.
Result<bool> is_package_manager_running();

}  // namespace systole::mysql
