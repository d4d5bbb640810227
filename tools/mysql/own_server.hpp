// SPDX-License-Identifier: GPL-2.0-or-later
// The installed database server, as ocf:systole:mysql would find it: program, configuration and paths.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "agents/mysql/failover/release.hpp"
#include "agents/mysql/server/process.hpp"
#include "agents/mysql/server/settings.hpp"
#include "tools/mysql/client.hpp"

namespace systole::tools {

struct OwnServer {
  mysql::Settings settings;
  std::vector<std::string> options = {};       // from its configuration
  std::string version = {};                    // for messages, such as "MariaDB 10.11.6"
  std::optional<mysql::Version> mariadb = {};  // absent if it is not MariaDB
  std::string include_folder = {};             // where drop-in files are read; "" if nowhere
  std::vector<std::string> faults = {};
  bool layout_known = false;      // its configuration could be read; otherwise `settings` has default paths
  std::optional<pid_t> pid = {};  // set if it is running
  bool names_needed = true;       // accounts contain host names; false only after a check
};
/// `credentials` is the agent's file with the account, and may be missing. `parameters` are those of the resource, as
/// the agent's environment has them.
OwnServer check_server(const std::string& credentials, const Environment& parameters = {});

/// The agent's own account.
Login control_login(const OwnServer& server);

/// For mysql::PrivateServer: checks whether the server on a socket accepts this login.
std::function<Result<void>(const std::string&)> answers_to(Login login);

/// Kills a server on this datadir that a killed run has left.
Result<void> end_left_server(const OwnServer& server);

}  // namespace systole::tools
