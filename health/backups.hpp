// SPDX-License-Identifier: GPL-2.0-or-later
// What the backups of all nodes can restore together, and what is wrong with them. It needs only the nodes' reports.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "agents/mysql/protocol/failover_readiness.hpp"
#include "health/finding.hpp"

namespace systole::health {

struct BackupView {
  std::string resource;
  mysql::BackupReport all = {};                    // the setting, the united spans, and the newest times
  std::map<std::string, std::uint64_t> room = {};  // in bytes, by node
};

/// Returns nullopt if the administrator wants no backups, or if no helper reports.
std::optional<BackupView> judge_backups(const std::string& resource, const mysql::DatabaseFacts& facts,
                                        std::int64_t now_s, Findings& findings);
/// The first line says what can be restored.
std::vector<std::string> backup_lines(const BackupView& view);
Json backups_json(const BackupView& view);

}  // namespace systole::health
