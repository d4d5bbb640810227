// SPDX-License-Identifier: GPL-2.0-or-later
// How `systole mysql` files requests: through the tools that both cluster managers have.
#pragma once

#include <string>

#include "agents/mysql/policy/filed_request.hpp"
#include "tools/mysql/commands.hpp"

namespace systole::tools {

/// Errc::exists: another request is under way.
Result<mysql::FiledRequest> file_request(const MysqlView& view, mysql::AdminRequest request);
/// Files the request, and waits for its end or for that stage. Ctrl-C withdraws it.
Result<void> carry_out(const MysqlView& view, mysql::AdminRequest request,
                       mysql::AdminRequest::Stage until = mysql::AdminRequest::Stage::done);

/// Errc::exists: a request for one of the databases is under way.
Result<void> check_no_database_request();

/// Files a restart or an upgrade, shows its steps, and waits for its end. Ctrl-C or a failed start withdraws it.
Result<void> restart_in_turn(const MysqlView& view, mysql::AdminRequest wanted, const ViewReader& read_view);

/// Errc::refused: the cluster, the database or one of its nodes is in maintenance.
Result<void> check_no_maintenance(const MysqlView& view);

}  // namespace systole::tools
