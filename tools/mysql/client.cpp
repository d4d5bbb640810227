// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/mysql/client.hpp"

#include <fmt/format.h>

#include "common/base/text.hpp"
#include "common/os/clock.hpp"
#include "common/os/subprocess.hpp"

namespace systole::tools {
namespace {

/// The text looks like "ERROR 1045 (28000) at line 1: Access denied …".
Errc code_of(std::string_view said) {
  constexpr std::string_view mark = "ERROR ";
  const std::size_t at = said.find(mark);
  if (at == std::string_view::npos) return Errc::io;
  const std::string_view rest = said.substr(at + mark.size());
  switch (parse_int<int>(rest.substr(0, rest.find(' '))).value_or(0)) {
    case 1044:
    case 1045:
    case 1130:
    case 1227:
    case 1698:
      return Errc::permission;
    case 2002:
    case 2003:
    case 2005:
    case 2006:
    case 2013:
      return Errc::not_connected;
    default:
      return Errc::invalid;
  }
}

/// `mariadb --batch` escapes tabs, line feeds, zero bytes and backslashes in a cell.
std::string plain(std::string_view cell) {
  std::string text;
  for (std::size_t i = 0; i < cell.size(); ++i) {
    if (cell[i] != '\\' || i + 1 == cell.size()) {
      text += cell[i];
      continue;
    }
    const char code = cell[++i];
    text += code == 't' ? '\t' : code == 'n' ? '\n' : code == '0' ? '\0' : code;
  }
  return text;
}

}  // namespace

std::string sql_literal(std::string_view text) {
  std::string literal = "'";
  for (const char c : text) {
    if (c == '\'' || c == '\\') literal += c;
    literal += c;
  }
  return literal + "'";
}

Result<Rows> MysqlClient::ask(std::string_view statements, Duration timeout) const {
  const std::string where = login_.socket.empty() ? fmt::format("{}:{}", login_.host, login_.port) : login_.socket;
  auto program = mysql::ClientProgram::prepare(login_);
  if (program) program->command.argv.emplace_back("--skip-column-names");
  const auto ran = program ? run_child(program->command, boot_time() + timeout, statements) : program.error();
  if (!ran) return Error{ran.error().code, fmt::format("asking the server at {}: {}", where, ran.error().what)};
  if (ran->code != 0)
    return Error{code_of(ran->err),
                 fmt::format("asking the server at {} as '{}': {}", where, login_.user, trim(ran->err))};
  Rows rows;
  for (const std::string& line : split(ran->out, '\n')) {
    if (line.empty()) continue;
    std::vector<std::string>& cells = rows.emplace_back();
    for (const std::string& cell : split(line, '\t')) cells.push_back(plain(cell));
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
