// SPDX-License-Identifier: GPL-2.0-or-later
// Quotes the names of databases, tables, columns and accounts for MySQL and MariaDB.
#pragma once

#include <string>
#include <string_view>

namespace systole {

/// Returns the name in backticks. A backtick in the name is doubled.
inline std::string sql_identifier(std::string_view name) {
  std::string quoted = "`";
  for (const char c : name) quoted += c == '`' ? std::string("``") : std::string(1, c);
  return quoted + "`";
}

}  // namespace systole
