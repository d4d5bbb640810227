// SPDX-License-Identifier: GPL-2.0-or-later
// `systole mysql backup` and `restore` (ADR 66). The work is done in agents/mysql/backup.
#pragma once

#include "agents/mysql/backup/backups.hpp"
#include "common/log/log.hpp"
#include "tools/mysql/commands.hpp"
#include "tools/mysql/own_server.hpp"

namespace systole::tools {

Result<mysql::Backups> open_backups(const OwnServer& server, const BackupOptions& options, const std::string& resource,
                                    mysql::Backups::Use use);
/// Archives the newest transactions, and prints the plan. For `reads_data`, see Backups::plan().
Result<mysql::RestorePlan> show_plan(const mysql::Backups& backups, const BackupOptions& options,
                                     const std::string& resource, bool reads_data);

int mysql_backup(const BackupOptions& options, const std::string& resource);
/// `restore --list`, `--beside` and `--table`, which replace nothing.
int inspect_backups(const BackupOptions& options, const std::string& resource);
int mysql_restore(const MysqlOptions& options, const std::string& resource, const ViewReader& read_view, Log& log);

}  // namespace systole::tools
