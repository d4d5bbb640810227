// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/mysql/applications.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "agents/mysql/server/checks.hpp"
#include "agents/mysql/sql/process_list.hpp"
#include "common/base/text.hpp"
#include "tools/mysql/steps.hpp"

namespace systole::tools {

Result<Rows> connected_clients(const OwnServer& server) {
  return MysqlClient(control_login(server))
      .ask(fmt::format("SELECT USER, HOST FROM {} WHERE HOST <> '' AND COMMAND NOT IN ('Connect', 'Daemon')",
                       mysql::process_list),
           tool_timeout);
}

Result<Rows> login_accounts(const OwnServer& server) {
  return MysqlClient(control_login(server))
      .ask(fmt::format("SELECT User, Host FROM mysql.user WHERE User <> '' AND {}",
                       server.dialect[mysql::Phrase::can_log_in]),
           tool_timeout);
}

std::string applications_text(const std::string& address, const Result<Rows>& accounts, const Rows& connected,
                              const std::vector<std::string>& own_users) {
  constexpr std::size_t listed_max = 30;
  std::map<std::string, std::vector<std::string>> seen, allowed;  // hosts by user
  for (const auto& row : connected) {
    const std::string &user = row.at(0), host = mysql::client_name(row.at(1).substr(0, row.at(1).rfind(':')));
    const bool is_own = has(own_users, user) && (user != "root" || host == mysql::local_client);
    if (!is_own && !has(seen[user], host)) seen[user].push_back(host);
  }
  for (const auto& row : accounts ? *accounts : Rows{})
    if (!has(own_users, row.at(0)) && !seen.contains(row.at(0)))
      allowed[row.at(0)].push_back(mysql::client_name(row.at(1)));
  std::vector<std::string> lines;
  for (const auto& [user, hosts] : seen)
    lines.push_back(fmt::format("{:<20} was connected from {}", mysql::client_name(user), mysql::named(hosts)));
  for (const auto& [user, hosts] : allowed)
    lines.push_back(fmt::format("{:<20} can log in from {}", mysql::client_name(user), mysql::named(hosts)));
  if (const std::size_t count = lines.size(); count > listed_max) {
    lines.resize(listed_max);
    lines.push_back(fmt::format("and {} more", count - listed_max));
  }
  if (!accounts) lines.push_back("the accounts could not be listed: " + accounts.error().what);
  if (lines.empty()) return {};
  return fmt::format(
      "\nCHANGE YOUR APPLICATIONS before the first switchover: set their database host to {}.\n"
      "Through this machine's own address or localhost, they fail when the primary moves. They use these accounts:\n"
      "  {}\n"
      "An account that is limited to localhost must be allowed from the network. 'systole status' shows who is "
      "left.\n{}",
      address, join(lines, "\n  "),
      seen.empty() ? "" : "The server was read-only for a moment after its restart: check that they still run.\n");
}

}  // namespace systole::tools
