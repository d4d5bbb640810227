// SPDX-License-Identifier: GPL-2.0-or-later
// A BackupReport as JSON, for the state file and between processes.
#pragma once

#include <nlohmann/json.hpp>

#include "agents/mysql/protocol/backups.hpp"

namespace systole::mysql {

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(TimeSpan, from_s, to_s)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(BackupReport, folder, spans, backup_s, proven_s, restore_s, room_bytes,
                                                is_due, gap, archive_fault, backup_fault, damage)

}  // namespace systole::mysql
