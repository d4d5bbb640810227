// SPDX-License-Identifier: GPL-2.0-or-later
// Finds what crash recovery may have undone although the binary log contains it: CREATE TABLE … SELECT, and the steps
// of XA transactions. If the server is killed after writing one of them to the log and before committing it, the next
// start undoes it but keeps the GTID. The replicas have it, and the positions do not show the difference.
#pragma once

#include <map>
#include <set>
#include <span>

#include "agents/mysql/binlog/errant.hpp"

namespace systole::mysql {

/// Returns the tables that were created together with rows since the last clean shutdown, and that no later statement
/// mentions. `logs` are the last ones before a start, oldest first.
Result<std::set<TableName>> created_with_rows(std::span<const LogFile> logs);

/// Returns the XA transactions since the last clean shutdown, and for each whether the logs leave it prepared.
Result<std::map<Xid, bool>> logged_xa(std::span<const LogFile> logs);

}  // namespace systole::mysql
