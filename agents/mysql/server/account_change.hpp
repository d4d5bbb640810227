// SPDX-License-Identifier: GPL-2.0-or-later
// The statements that change the replication account's password on a primary.
#pragma once

#include <string>

#include "agents/mysql/policy/password.hpp"
#include "agents/mysql/server/server.hpp"

namespace systole::mysql {

Result<AccountState> read_account_state(LocalServer& server, Deadline deadline);

struct AccountChange {
  AccountState state;
  std::string password;       // of that round; the old one is in the Settings
  std::string hosts = {};     // for an account that must be created again; "": unknown
  bool requires_tls = false;  // the same
};
/// Can be repeated. The logs get only hashes of the passwords.
Result<void> change_account(LocalServer& server, const Settings& settings, const AccountChange& change,
                            Deadline deadline);

}  // namespace systole::mysql
