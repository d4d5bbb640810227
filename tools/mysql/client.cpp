// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/mysql/client.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include "agents/mysql/copy/login_relay.hpp"
#include "common/os/clock.hpp"
#include "common/os/process.hpp"

namespace systole::tools {

sql::Reply MysqlClient::reply(std::string_view statements, Duration timeout) const {
  sql::Endpoint endpoint = login_.endpoint();
  // The server's user decides where the path leads. The relay connects only to that user's processes.
  std::optional<mysql::LoginRelay> relay;
  if (!endpoint.socket.empty() && ::geteuid() == 0) {
    const auto user = user_by_name(login_.server_user);
    auto opened = user ? mysql::LoginRelay::for_one_session(endpoint.socket, *user) : user.error();
    if (!opened)
      return Error{opened.error().code,
                   fmt::format("asking the server at {}: {}", endpoint.socket, opened.error().what)};
    endpoint.socket = relay.emplace(std::move(*opened)).socket();
  }
  const Deadline deadline = Deadline::in(timeout);
  auto connection = sql::Connection::open(endpoint, {.user = login_.user, .password = login_.password}, deadline);
  if (!connection) {
    Error error = connection.error();
    if (const std::size_t at = error.what.find(endpoint.socket); relay && at != std::string::npos)
      error.what.replace(at, endpoint.socket.size(), login_.socket);
    return error;
  }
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
