// SPDX-License-Identifier: GPL-2.0-or-later
// What the commands of source.hpp share.
#pragma once

#include "agents/mysql/follower_sql/tables.hpp"
#include "tools/mysql/own_server.hpp"

namespace systole::tools {

struct OwnPrimary {
  const OwnServer& server;
  mysql::Dialogue& session;
  mysql::SourceTables tables{session};
};
/// Errc::refused: another node has the primary.
Result<int> on_primary(const std::string& resource, const std::function<Result<int>(OwnPrimary&)>& work);
/// Prints an error.
int conclude_command(const Result<int>& result);

/// "" stands for a parameter that is not set.
Result<std::string> parameter_of(const std::string& resource, const std::string& name);
Result<void> set_parameter(const std::string& resource, const std::string& name, const std::string& value);

/// Asks on the terminal, or reads one line of standard input.
std::string ask_password(const std::string& user, const std::string& host);
/// Converts HOST, HOST:PORT or [ADDRESS]:PORT to the form of SourceAccess::hosts.
Result<std::vector<std::string>> with_ports(const std::vector<std::string>& hosts, unsigned usual = 3306);
/// In seconds; "" is 0.
Result<std::int64_t> parse_delay(const std::string& text);

}  // namespace systole::tools
