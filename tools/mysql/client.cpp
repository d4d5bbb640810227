// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/mysql/client.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include "agents/mysql/copy/login_relay.hpp"
#include "common/os/clock.hpp"
#include "common/os/process.hpp"

namespace systole::tools {

namespace {

/// The server's user decides where the path leads. The relay connects only to that user's processes.
Result<sql::Connection> log_in(const Login& login, std::optional<mysql::LoginRelay>& relay, Deadline deadline) {
  sql::Endpoint endpoint = login.endpoint();
  if (!endpoint.socket.empty() && ::geteuid() == 0) {
    const auto user = user_by_name(login.server_user);
    auto opened = user ? mysql::LoginRelay::for_one_session(endpoint.socket, *user) : user.error();
    if (!opened)
      return Error{opened.error().code,
                   fmt::format("asking the server at {}: {}", endpoint.socket, opened.error().what)};
    endpoint.socket = relay.emplace(std::move(*opened)).socket();
  }
  auto connection = sql::Connection::open(endpoint, {.user = login.user, .password = login.password}, deadline);
  if (!connection) {
    Error error = connection.error();
    if (const std::size_t at = error.what.find(endpoint.socket); relay && at != std::string::npos)
      error.what.replace(at, endpoint.socket.size(), login.socket);
    return error;
  }
  return connection;
}

}  // namespace

sql::Reply MysqlClient::reply(std::string_view statements, Duration timeout) const {
  const Deadline deadline = Deadline::in(timeout), last_login = deadline.within(std::min<Duration>(2s, timeout / 2));
  std::optional<mysql::LoginRelay> relay;
  auto connection = log_in(login_, relay, deadline);
  // Each client that a full server refuses takes the reserved connection for a moment.
  while (!connection && connection.error().code == sql::no_free_connection && pause_for(50ms, last_login.at()))
    connection = log_in(login_, relay, deadline);
  if (!connection) return connection.error();
  const auto named = connection->query("SET NAMES utf8mb4", deadline);
  return named ? connection->script(std::string(statements), deadline) : named;
}

Result<Rows> MysqlClient::ask(std::string_view statements, Duration timeout) const {
  const auto table = reply(statements, timeout);
  if (!table) return Error(table.error());
  Rows rows;
  for (const auto& row : table->rows) {
    std::vector<std::string>& cells = rows.emplace_back();
    for (const auto& cell : row) cells.push_back(cell.value_or("NULL"));
  }
  return rows;
}

Result<std::string> MysqlClient::value(std::string_view statement, Duration timeout) const {
  const auto rows = ask(statement, timeout);
  if (!rows) return rows.error();
  return rows->empty() ? std::string() : rows->front().front();
}

Result<void> MysqlClient::run(std::string_view statements, Duration timeout) const {
  const auto rows = ask(statements, timeout);
  if (!rows) return rows.error();
  return {};
}

}  // namespace systole::tools
