// SPDX-License-Identifier: GPL-2.0-or-later
// Quotes a text for SQL without a connection.
#pragma once

#include <string>
#include <string_view>

namespace systole::mysql {

/// Returns the text in quotes, for a session without NO_BACKSLASH_ESCAPES.
inline std::string sql_literal(std::string_view text) {
  std::string literal = "'";
  for (const char c : text) literal.append(c == '\'' || c == '\\' ? 2 : 1, c);
  return literal + "'";
}

}  // namespace systole::mysql
