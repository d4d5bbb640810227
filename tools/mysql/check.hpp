// SPDX-License-Identifier: GPL-2.0-or-later
// `systole mysql check` names what will slow down a failover or cost data, and prints the statements that cure it.
#pragma once

#include <string>
#include <vector>

#include "agents/mysql/server/checks.hpp"
#include "tools/mysql/commands.hpp"
#include "tools/mysql/own_server.hpp"

namespace systole::tools {

/// `client` may also lead to another server of the same database.
mysql::CheckedServer checked_server(const OwnServer& server, const MysqlClient& client);
/// Runs the checks on this node's server, through the client program.
std::vector<mysql::Finding> check_own_server(const OwnServer& server, mysql::Checks which);

/// Returns the sentence, and the statements on lines of their own.
std::string finding_text(const mysql::Finding& finding);
std::string findings_text(const std::vector<mysql::Finding>& findings);
std::string findings_json(const std::vector<mysql::Finding>& findings);
/// Returns 3 if a check could not be made, else 1 if a finding is serious, else 0.
int findings_code(const std::vector<mysql::Finding>& findings);

/// Without a database in the cluster, this checks the server that `create` would take.
int mysql_check(ToolContext& context, const Result<std::string>& resource, const MysqlOptions& options);

}  // namespace systole::tools
