// SPDX-License-Identifier: GPL-2.0-or-later
// `systole mysql upgrade` takes the nodes of a database through a new release of MariaDB or of the system, one after
// the other: the replicas first, then the primary after a switchover. A node is in standby while the administrator
// replaces its packages, so that no agent runs there while libraries are missing.
//
// The command keeps no state. Each run derives its steps from the versions, the roles and the standby of the nodes, so
// it can be interrupted, repeated, and run on any node. Only the beginning needs an option, because a cluster before an
// upgrade looks like one after it.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "agents/mysql/server/data_version.hpp"
#include "tools/mysql/commands.hpp"

namespace systole::tools {

struct UpgradeFacts {
  MysqlView view;
  bool begin = false;                            // --begin
  std::set<std::string> standby = {};            // among the nodes of the database
  std::optional<mysql::Version> installed = {};  // on this node
  mysql::DataVersion data = {};                  // of this node
  std::string packages_busy = {};                // why this node's packages are not complete now; "": they are
};

enum class UpgradeStep {
  switch_over,
  enter_standby,
  leave_standby,  // and wait until the server runs
  catch_up,
  upgrade_tables,
};

struct UpgradePlan {
  std::vector<UpgradeStep> steps = {};  // on this node
  bool awaits_packages = false;         // the administrator replaces them after the steps
};

/// The error says why this node cannot proceed now, and what to do instead. A pure function.
Result<UpgradePlan> plan_upgrade(const UpgradeFacts& facts);
/// Says what the administrator does next, once the steps of the plan are complete. A pure function.
std::string after_upgrade_steps(const UpgradeFacts& facts, const UpgradePlan& plan);

int mysql_upgrade(ToolContext& here, const MysqlOptions& options, const ViewReader& read_view);

}  // namespace systole::tools
