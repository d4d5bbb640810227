// SPDX-License-Identifier: GPL-2.0-or-later
// The decisions of `systole mysql upgrade` (ADR 54). One request puts the installed packages of all nodes to use. The
// command's other steps concern only its own machine, which is in standby while the administrator replaces packages
// there, so that no agent runs while libraries are missing. Pure.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "agents/mysql/policy/overview.hpp"

namespace systole::mysql {

struct UpgradeFacts {
  Overview view;
  bool begin = false;                     // --begin
  std::set<std::string> standby = {};     // among the nodes of the database
  std::optional<Version> installed = {};  // on this node
  std::string obstacle = {};              // why that program must not be started now; "": it may
};

enum class UpgradeStep {
  switch_over,
  enter_standby,
  leave_standby,  // and wait until the server runs
  request,        // upgrade_request(), with the facts of that moment
};

struct UpgradePlan {
  std::vector<UpgradeStep> steps = {};
  bool awaits_packages = false;  // the administrator replaces them after the steps
};

/// The error says why the upgrade cannot proceed now, and what to do instead.
Result<UpgradePlan> plan_upgrade(const UpgradeFacts& facts);
/// Returns the request that restarts the servers whose programs were replaced, and no others.
AdminRequest upgrade_request(const UpgradeFacts& facts);
/// Says what the administrator does next, once the steps of the plan are complete.
std::string after_upgrade_steps(const UpgradeFacts& facts, const UpgradePlan& plan);

}  // namespace systole::mysql
