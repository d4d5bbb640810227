// SPDX-License-Identifier: GPL-2.0-or-later
// The accounts of a source: how a follower gets them, and how a cutover shuts them out.
#pragma once

#include "agents/mysql/follower_sql/dialogue.hpp"
#include "agents/mysql/server/settings.hpp"

namespace systole::mysql {

/// Each list can be repeated. None concerns the accounts that every server has for itself, such as root@localhost.
struct AccountSteps {
  ReplaySteps removal = {};   // the text of each changes with its account
  ReplaySteps creation = {};  // after the removal; with only what reading needs
  ReplaySteps opening = {};   // all privileges
};
AccountSteps account_steps(Dialogue& source, const Settings& settings);
/// Old servers do not quote the columns in SHOW GRANTS. With a comment, a name could rewrite the rest of its line.
bool has_comment_in_column(std::string_view line);
/// Splits a line of SHOW GRANTS that names columns into one for each. A privilege outlasts its column, and would make
/// the whole line fail.
std::vector<std::string> grants_by_column(const std::string& line);
/// Returns the part of a line of SHOW GRANTS that grants this one privilege, or a role; "": there is none.
std::string reading_grant(const std::string& line, const std::string& kept = "SELECT");

/// Returns a random password that the usual policies accept.
Result<std::string> new_password();
/// Creates or resets the account with which a follower reads this server. It cannot see triggers and events.
void provide_reader(Dialogue& source, const Version& version, const sql::Account& account, bool requires_tls);

/// Spares the calling connection, and those whose state has lasted for less than `least`. It does not wait.
void end_sessions_of(Dialogue& server, const std::string& user, Duration least = {});
/// Ends the sessions of all clients, and waits until they are gone. On a server of a cluster, local administrators
/// stay.
void end_client_sessions(Dialogue& server, const Settings& settings, bool is_cluster);

/// What a cutover changes on one server. That is closed after the first script and end_client_sessions(). The locks of
/// its accounts also outlast a restart.
struct Closure {
  std::vector<std::string> accounts = {};  // USER@HOST
  std::vector<std::string> variables = {};

  /// Whatever the lists contain, these change only the locks of accounts, and the variables that plan_closure() knows.
  std::string closing() const;
  std::string reopening() const;
};
Closure plan_closure(Dialogue& server, const Settings& settings, bool is_cluster);
/// For a server outside a cluster. It also ends the sessions that may have inherited the closure.
void reopen_server(Dialogue& server, const Closure& closure, const Settings& settings);

}  // namespace systole::mysql
