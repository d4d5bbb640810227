// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/server/account_change.hpp"

#include <fmt/format.h>

#include "agents/mysql/server/account.hpp"
#include "common/base/text.hpp"

namespace systole::mysql {
namespace {

/// Returns the statements after which the account accepts exactly these passwords, the newest one last.
Result<std::vector<std::string>> accepting(LocalServer& server, const std::string& account,
                                           const std::vector<std::string>& passwords, bool keeps_old,
                                           Deadline deadline) {
  const std::string alter = "ALTER USER " + account;
  if (server.dialect().is_mysql()) {
    std::vector statements{fmt::format("{} IDENTIFIED BY {}", alter, server.quoted(passwords.front()))};
    if (passwords.size() > 1)
      statements.push_back(
          fmt::format("{} IDENTIFIED BY {} RETAIN CURRENT PASSWORD", alter, server.quoted(passwords.back())));
    if (!keeps_old) statements.push_back(alter + " DISCARD OLD PASSWORD");
    return statements;
  }
  std::vector<std::string> methods;
  for (const std::string& password : passwords) {
    const auto hash = server.ask(fmt::format("SELECT PASSWORD({})", server.quoted(password)), deadline);
    if (!hash) return hash.error();
    if (hash->value().empty()) return Error{Errc::invalid, "the server returned no hash for the password"};
    methods.push_back("mysql_native_password USING " + server.quoted(hash->value()));
  }
  return std::vector{fmt::format("{} IDENTIFIED VIA {}", alter, join(methods, " OR "))};
}

}  // namespace

Result<AccountState> read_account_state(LocalServer& server, Deadline deadline) {
  const auto row = server.ask(fmt::format("SELECT round, keeps_old FROM {} WHERE id = 1", password_table), deadline);
  if (!row) return row.error().is_missing_table() ? Result<AccountState>(AccountState{}) : Error(row.error());
  const auto round = parse_password_round(row->text(0, "round"));
  if (!round) return Error{Errc::corrupt, fmt::format("the table {} is damaged: drop it", password_table)};
  return AccountState{.round = *round, .keeps_old = row->text(0, "keeps_old") == "1"};
}

Result<void> change_account(LocalServer& server, const Settings& settings, const AccountChange& change,
                            Deadline deadline) {
  const std::string user = server.quoted(settings.replication.user);
  const auto found = server.ask(
      fmt::format("SELECT Host FROM {} WHERE User = {}", server.dialect()[Phrase::accounts], user), deadline);
  if (!found) return found.error();
  std::vector<std::string> accounts, statements, passwords{change.password};
  for (std::size_t row = 0; row < found->rows.size(); ++row)
    accounts.push_back(user + "@" + server.quoted(found->text(row, "Host")));
  if (accounts.empty() && change.state.keeps_old && change.hosts.empty())
    return Error{
        Errc::not_found,
        fmt::format(
            "the account is missing, and the network of the other nodes is unknown: run CREATE USER {}@'NETWORK'",
            user)};
  if (accounts.empty() && change.state.keeps_old)  // until its next statement, it has a password that no client has
    statements.push_back(
        fmt::format("CREATE USER {} {}{}", accounts.emplace_back(user + "@" + server.quoted(change.hosts)),
                    server.dialect().is_mysql() ? "IDENTIFIED BY RANDOM PASSWORD"
                                                : "IDENTIFIED VIA mysql_native_password USING 'invalid'",
                    change.requires_tls ? " REQUIRE SSL" : ""));
  if (change.state.keeps_old && settings.replication.password != change.password)
    passwords.insert(passwords.begin(), settings.replication.password);

  for (const std::string& account : accounts) {
    const auto altering = accepting(server, account, passwords, change.state.keeps_old, deadline);
    if (!altering) return altering.error();
    if (change.state.keeps_old)
      statements.push_back(fmt::format("ALTER USER {} {}", account, server.dialect()[Phrase::lasting_password]));
    statements.insert(statements.end(), altering->begin(), altering->end());
    if (change.state.keeps_old)
      for (std::string& each : replication_rights(account, server.dialect())) statements.push_back(std::move(each));
  }
  statements.push_back(
      fmt::format("CREATE TABLE IF NOT EXISTS {} (id INT PRIMARY KEY, round TEXT, keeps_old BOOL) ENGINE=InnoDB "
                  "COMMENT='Which password the replication account has'",
                  password_table));
  statements.push_back(fmt::format("REPLACE INTO {} VALUES (1, {}, {})", password_table,
                                   server.quoted(to_string(change.state.round)), change.state.keeps_old));
  for (const std::string& statement : statements)
    if (const auto done = server.run(statement, deadline); !done) return done;
  return {};
}

}  // namespace systole::mysql
