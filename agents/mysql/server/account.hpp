// SPDX-License-Identifier: GPL-2.0-or-later
// The replication account: where its password comes from, and what it may do.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "agents/mysql/protocol/admin_request.hpp"
#include "agents/mysql/sql/dialect.hpp"
#include "agents/mysql/sql/literal.hpp"

namespace systole::mysql {

/// Returns the password in the round's file, or else one for each of the cluster's keys, the current one first. `crmd`:
/// the key is Systole's, and not Corosync's.
Result<std::vector<std::string>> possible_passwords(const std::string& resource, const PasswordRound& round, bool crmd,
                                                    Product product);

/// Returns the hash of mysql_native_password. An audit log would show the argument of the server's PASSWORD().
std::string native_password_hash(std::string_view password);
/// Returns the hash of caching_sha2_password, which is SHA-crypt with 5,000 rounds. The server needs 20 bytes of salt.
std::string sha2_password_hash(std::string_view password, std::string_view salt);

struct WantedAccount {
  std::string user, host;
  std::vector<std::string> passwords;  // one or two, the newest one last
  bool may_be_missing = false;
  bool requires_tls = false;  // false leaves the account's requirement as it is

  /// Returns 'user'@'host'.
  std::string name() const { return sql_literal(user) + "@" + sql_literal(host); }
};
/// Returns the first row of a query's answer.
using RowReader = std::function<Result<std::vector<std::string>>(const std::string& query)>;
/// Returns repeatable statements after which the account accepts these passwords; MySQL also keeps a retained one. They
/// contain only hashes, so no log shows a password, and no policy for people's passwords refuses one (ADR 78).
Result<std::vector<std::string>> password_statements(const WantedAccount& account, const Dialect& dialect,
                                                     const RowReader& read_row);

/// Returns the statements that give the account, written as 'user'@'host', the privileges that it needs.
std::vector<std::string> replication_rights(std::string_view account, const Dialect& dialect);

/// Returns a repeatable script that creates the account or resets it, with its privileges.
Result<std::string> account_script(const WantedAccount& account, const Dialect& dialect, const RowReader& read_row);

/// The table with the AccountState. Code that sets the account's password in another way must drop it.
inline constexpr std::string_view password_table = "systole.password";

}  // namespace systole::mysql
