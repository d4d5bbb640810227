// SPDX-License-Identifier: GPL-2.0-or-later
// Reads the output of `mariadb-binlog --flashback` as the statements that undo a tail. Only BINLOG statements count:
// first the log's format, then each reversed row change, the last one first. The boundaries of transactions are left
// out, because everything is undone in one. Pure.
#pragma once

#include <istream>
#include <optional>
#include <string>

#include "common/base/result.hpp"

namespace systole::mysql {

/// Returns the next BINLOG statement without its delimiter; nullopt at the end. Errors: corrupt: the text ends within a
/// statement, or contains something other than base64; invalid: a row change is too large for one statement.
Result<std::optional<std::string>> next_undo_statement(std::istream& text);

}  // namespace systole::mysql
