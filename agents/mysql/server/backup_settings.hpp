// SPDX-License-Identifier: GPL-2.0-or-later
// Checks the parameters backup_KEY. The agent accepts any value for them, because a wrong one must not stop the server.
#pragma once

#include <array>
#include <string>
#include <vector>

#include "agents/mysql/protocol/backups.hpp"
#include "agents/mysql/server/settings.hpp"

namespace systole::mysql {

inline constexpr std::array backup_keys{"to", "at", "keep"};

BackupSettings backup_settings_from(const agents::Values& values);
/// Adds backup_to as it was given, and an invalid parameter as a fault.
BackupReport with_parameters(BackupReport report, const agents::Values& values);
/// Also examines the directory on this machine. It need not exist.
/// Errc::refused: with its configured `options`, the server encrypts its binary log, or has one of MySQL's keyrings.
Result<void> check_backup_setting(const Settings& settings, const std::vector<std::string>& options,
                                  const std::string& key, const std::string& value);
/// Only examines the directory, which is enough to read the backups in it.
Result<void> check_backup_folder(const Settings& settings, const std::string& value);

}  // namespace systole::mysql
