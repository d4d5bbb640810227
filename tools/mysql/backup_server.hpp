// SPDX-License-Identifier: GPL-2.0-or-later
// Private servers on the data of a backup. They run beside the node's own server, and must not touch its files.
#pragma once

#include <string>
#include <vector>

#include "agents/mysql/server/private_server.hpp"
#include "tools/mysql/backup_logs.hpp"
#include "tools/mysql/client.hpp"
#include "tools/mysql/own_server.hpp"

namespace systole::tools {

/// Returns this node's server, whose `faults` say why it can neither be backed up nor restored.
OwnServer server_for_backups(const std::string& resource);
/// Returns what a backup has in common with the servers that can use it, such as "MariaDB 10.11".
std::string product_series(const OwnServer& server);

struct SideServer {
  mysql::PrivateServer process;
  Login login;

  /// `purpose` is part of the name of its socket. The agent's account must be able to log in.
  static Result<SideServer> start(const OwnServer& server, const std::string& datadir, const std::string& purpose,
                                  const std::vector<std::string>& more_options = {});
  Result<void> stop() { return process.stop(30min); }
};

/// Creates the workspace `folder`, whose database has the backup and the planned transactions. Returns its server.
Result<SideServer> rebuild(const OwnServer& server, const RestorePlan& plan, const std::string& folder,
                           const std::string& purpose);

}  // namespace systole::tools
