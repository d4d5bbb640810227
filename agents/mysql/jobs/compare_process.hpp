// SPDX-License-Identifier: GPL-2.0-or-later
// The process that compares a replica with its primary (see comparison.hpp). It changes no data.
#pragma once

#include <functional>
#include <string>

#include "agents/kit/agent.hpp"
#include "agents/mysql/policy/comparison.hpp"
#include "agents/mysql/server/manifest.hpp"
#include "agents/mysql/server/server.hpp"
#include "agents/mysql/server/settings.hpp"

namespace systole::mysql {

/// The state of the comparison. It is kept in the datadir, so that a new copy of the database is compared from the
/// beginning. `systole mysql status` reads it from the state file.
class ComparedMark : public ManifestEntry {
 public:
  explicit ComparedMark(const Settings& settings) : ManifestEntry(settings, "compared") {}
  /// Returns an empty state if there is none.
  Result<ComparisonState> state() const;
  /// The comparison must not be running.
  Result<void> add_unproven(const TableSet& tables) const;
};

struct ComparisonRole {
  /// A primary only completes its DataEvidence with what it has applied before its promotion, and with the tables
  /// that it cannot open.
  bool is_primary = false;
  /// What the primary reports of that DataEvidence. It applies to the database that it was compared with, too.
  std::string unproven = {};
  bool operator==(const ComparisonRole&) const = default;
};
/// Starts the process unless it is running with this role.
Result<void> handle_comparison(agents::Call& call, const Settings& settings, const ComparisonRole& role,
                               bool is_new_role);

/// Calls `follow`, and has all statements read that the server applies from then on.
Result<History> with_log_cursor(LocalServer& server, const Settings& settings, Deadline deadline,
                                const std::function<Result<History>()>& follow);

}  // namespace systole::mysql
