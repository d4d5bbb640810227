// SPDX-License-Identifier: GPL-2.0-or-later
// How far a database's remote copies are, or the database itself if it follows a source (ADR 88).
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "agents/mysql/protocol/failover_readiness.hpp"
#include "agents/mysql/protocol/source_report.hpp"
#include "health/finding.hpp"

namespace systole::health {

struct FollowView {
  std::string resource;
  mysql::FollowReport report;
  std::string summary;
  std::optional<Finding> finding = {};
};

/// Returns nothing while no primary reports.
std::vector<FollowView> follow_views(const std::string& resource, const mysql::DatabaseFacts& facts,
                                     std::int64_t now_s);

}  // namespace systole::health
