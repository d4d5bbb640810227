// SPDX-License-Identifier: GPL-2.0-or-later
// What the agent does about a new release of MariaDB. The distribution's service would run mariadb-upgrade, but the
// cluster does not use that service. So a start upgrades the system tables, which takes seconds. The users' tables can
// take hours, and are left to the job `upgrade`, or for a single server to the action of that name.
#pragma once

#include <optional>

#include "agents/kit/agent.hpp"
#include "agents/mysql/protocol/server_version.hpp"
#include "agents/mysql/server/sampler.hpp"
#include "agents/mysql/server/settings.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql {

/// Compares the installed program with the data, before the server starts. Returns the version of the system tables if
/// they are of an older series. Errc::refused: the program is older than the data.
Result<std::optional<Version>> outdated_system_tables(const Settings& settings, Log& log, Deadline deadline);

/// Upgrades the system tables of the running server from that version. A failure is only logged: the server works with
/// the old tables, as far as it does not need their new columns, and the status names them.
void upgrade_system_tables(agents::Call& call, const Settings& settings, const Version& from, Deadline deadline);

/// Rebuilds the tables that the running server's series cannot use as they are. Does nothing if that was done.
Result<void> upgrade_all_tables(agents::Call& call, const Settings& settings, Deadline deadline);

/// Finds out for the resident helper what it publishes about the server's release.
class ReleaseWatch {
 public:
  /// Both must outlive this object.
  ReleaseWatch(const Settings& settings, Sampler& sampler) : settings_(settings), sampler_(sampler) {}
  /// Checks again about once a second, but not while commits wait so long that the helper may have to release them.
  const Release& sample(const ServerProcess& process, const ServerView& seen);

 private:
  void check_new_program();

  const Settings& settings_;
  Sampler& sampler_;
  Release release_;
  Time next_check_{}, next_question_{};
  std::optional<std::pair<ino_t, std::time_t>> asked_;  // the file whose version is in release_
};

/// Returns why the versions do not allow this node to get a copy from the primary on `donor`; "" if none is known to be
/// in the way. The donor names its series again before it sends any data.
std::string why_versions_forbid_copy(agents::Call& call, const Settings& settings, const std::string& self,
                                     const std::string& donor, const sql::Endpoint& primary);

}  // namespace systole::mysql
