// SPDX-License-Identifier: GPL-2.0-or-later
// Copies one table of a restored database to this node's server, under a new name. Names have the form SCHEMA.TABLE,
// where each part may be in backticks.
#pragma once

#include <string>

#include "agents/mysql/backup/side_server.hpp"

namespace systole::mysql {

/// Finds what copy_table() would refuse, without a side server. Errc::refused: this node is not the primary.
Result<void> check_table_copy(const Settings& settings, const std::string& table, const std::string& copy);
/// Returns a clause about the new table, which gets its name when it is complete. Errc::exists: the name is taken.
/// Ctrl-C ends it (InterruptMark). The next call removes what a crash has left.
Result<std::string> copy_table(SideServer& side, const Settings& settings, const std::string& table,
                               const std::string& copy);

}  // namespace systole::mysql
