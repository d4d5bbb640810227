// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/server/account_change.hpp"

#include <fmt/format.h>

#include "agents/mysql/server/account.hpp"
#include "common/base/text.hpp"

namespace systole::mysql {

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
  std::vector<std::string> hosts, statements, passwords{change.password};
  for (std::size_t row = 0; row < found->rows.size(); ++row) hosts.push_back(found->text(row, "Host"));
  const bool creates = hosts.empty() && change.state.keeps_old;
  if (creates && change.hosts.empty())
    return Error{
        Errc::not_found,
        fmt::format(
            "the account is missing, and the network of the other nodes is unknown: run CREATE USER {}@'NETWORK'",
            user)};
  if (creates) {
    hosts.push_back(change.hosts);
    // A dump may have left the account in the server's memory, or its rights in other tables.
    statements = {"FLUSH PRIVILEGES", fmt::format("DROP USER IF EXISTS {}@{}", user, server.quoted(change.hosts))};
  }
  if (change.state.keeps_old && settings.replication.password != change.password)
    passwords.insert(passwords.begin(), settings.replication.password);

  const RowReader read_row = [&](const std::string& query) -> Result<std::vector<std::string>> {
    const auto table = server.ask(query, deadline);
    if (!table) return Error(table.error());
    std::vector<std::string> cells;
    for (const std::string& column : table->columns) cells.push_back(table->text(0, column));
    return cells;
  };
  const Dialect& dialect = server.dialect();
  for (const std::string& host : hosts) {
    const WantedAccount account{settings.replication.user, host, passwords, creates, creates && change.requires_tls};
    auto altering = password_statements(account, dialect, read_row);
    if (!altering) return altering.error();
    if (change.state.keeps_old) {
      altering->insert(creates ? altering->end() : altering->begin(),
                       fmt::format("ALTER USER {} {}", account.name(), dialect[Phrase::lasting_password]));
      for (std::string& each : replication_rights(account.name(), dialect)) altering->push_back(std::move(each));
    } else if (dialect.is_mysql()) {
      altering->push_back(fmt::format("ALTER USER {} DISCARD OLD PASSWORD", account.name()));
    }
    statements.insert(statements.end(), altering->begin(), altering->end());
  }
  // A node with an old password may have blocked the account, by max_password_errors.
  if (!dialect.is_mysql()) statements.emplace_back("FLUSH LOCAL PRIVILEGES");
  // A restore drops the table without logging that. Its archive must still apply to the backup, which has the table.
  const auto row = server.ask(fmt::format("SELECT round, keeps_old FROM {} WHERE id = 1", password_table), deadline);
  if (!row && row.error().is_missing_table())
    statements.push_back(fmt::format("DROP TABLE IF EXISTS {}", password_table));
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
