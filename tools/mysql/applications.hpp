// SPDX-License-Identifier: GPL-2.0-or-later
// The list of applications that must be changed to the cluster's address, with which the setup ends.
#pragma once

#include <string>

#include "tools/mysql/client.hpp"
#include "tools/mysql/own_server.hpp"

namespace systole::tools {

/// Returns the user and the host of each session. Call this before the server is restarted.
Result<Rows> connected_clients(const OwnServer& server);
/// Returns the user and the host pattern of each account that can log in. An application need not be connected now.
Result<Rows> login_accounts(const OwnServer& server);

/// `own_users` are left out, except for root if it is connected from another machine.
std::string applications_text(const std::string& address, const Result<Rows>& accounts, const Rows& connected,
                              const std::vector<std::string>& own_users);

}  // namespace systole::tools
