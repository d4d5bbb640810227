// SPDX-License-Identifier: GPL-2.0-or-later
// Finds tables that crash recovery may have removed although the binary log contains them. CREATE TABLE … SELECT is a
// single transaction in the log. If the server is killed after writing it there and before committing it, the next
// start removes the table but keeps the GTID. The replicas have the table, and the positions do not show the
// difference.
#pragma once

#include <set>
#include <span>

#include "agents/mysql/binlog/errant.hpp"

namespace systole::mysql {

/// Returns the tables that were created together with rows since the last clean shutdown, and that no later statement
/// mentions. `logs` are the last ones before a start, oldest first.
Result<std::set<TableName>> created_with_rows(std::span<const LogFile> logs);

}  // namespace systole::mysql
