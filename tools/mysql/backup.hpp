// SPDX-License-Identifier: GPL-2.0-or-later
// `systole mysql backup` and `restore` (ADR 66). backup_store.hpp has the files, backup_logs.hpp the archive of
// transactions, and backup_server.hpp the servers that run on a backup.
#pragma once

#include "common/log/log.hpp"
#include "tools/mysql/commands.hpp"

namespace systole::tools {

int mysql_backup(const BackupOptions& options, const MysqlView& view);
int mysql_restore(const MysqlOptions& options, const std::string& resource, const ViewReader& read_view, Log& log);

}  // namespace systole::tools
