// SPDX-License-Identifier: GPL-2.0-or-later
// Runs SQL statements for a command, each call in a new session.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "agents/mysql/server/account.hpp"
#include "agents/mysql/sql/connection.hpp"

namespace systole::tools {

using mysql::sql_literal;

struct Login {
  std::string socket = {};  // if set, replaces host and port
  std::string host = {};
  unsigned port = 3306;
  std::string user = "root", password = {};
  std::string server_user = "mysql";  // of the operating system
  sql::Tls tls = {};
  mysql::Product product = {};

  sql::Endpoint endpoint() const {
    return {.socket = socket, .host = host, .port = port, .tls = tls, .product = product};
  }
};

using Rows = std::vector<std::vector<std::string>>;

class MysqlClient {
 public:
  explicit MysqlClient(Login login) : login_(std::move(login)) {}

  /// Returns the rows of all statements, with "NULL" for NULL. The errors are those of sql::Connection.
  Result<Rows> ask(std::string_view statements, Duration timeout) const;
  /// The same, with the server's number of an error.
  sql::Reply reply(std::string_view statements, Duration timeout) const;
  /// Returns the first column of the first row, or "".
  Result<std::string> value(std::string_view statement, Duration timeout) const;
  Result<void> run(std::string_view statements, Duration timeout) const;
  bool is_local() const { return !login_.socket.empty(); }

 private:
  Login login_;
};

}  // namespace systole::tools
