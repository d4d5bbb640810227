// SPDX-License-Identifier: GPL-2.0-or-later
// The replication account: where its password comes from, and what it may do.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "agents/mysql/protocol/admin_request.hpp"
#include "agents/mysql/server/dialect.hpp"

namespace systole::mysql {

/// Returns the password in the round's file, or else one for each of the cluster's keys, the current one first. `crmd`:
/// the key is Systole's, and not Corosync's.
Result<std::vector<std::string>> possible_passwords(const std::string& resource, const PasswordRound& round, bool crmd,
                                                    Product product);

/// Returns the statements that give the account, written as 'user'@'host', the privileges that it needs.
std::vector<std::string> replication_rights(std::string_view account, const Dialect& dialect);

/// The table with the AccountState. Code that sets the account's password in another way must drop it.
inline constexpr std::string_view password_table = "systole.password";

}  // namespace systole::mysql
