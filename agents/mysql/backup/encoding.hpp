// SPDX-License-Identifier: GPL-2.0-or-later
// The fields of the manifests, and of what the owner of the backups tells its parent process.
#pragma once

#include <nlohmann/json.hpp>

#include "agents/mysql/backup/plan.hpp"
#include "agents/mysql/store/backup_json.hpp"

namespace systole::mysql {

inline void to_json(nlohmann::json& json, const History& history) {
  json = to_string(history);
}
/// Throws, like the generated functions.
inline void from_json(const nlohmann::json& json, History& history) {
  history = parse_history(json.get<std::string>()).value();
}
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(Backup, path, series, time_s, state, first_log, bytes, digest, emptied,
                                                tested_s, restore_s, failure, replayed_to_s, only_memory, began_earlier)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(Timeline, path, rewinds, span, state, last_log, cause, untimed, host, file, offset)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(RestorePlan, backup, skipped, transactions, log_bytes, state, last, left_out, notes)

}  // namespace systole::mysql
