// SPDX-License-Identifier: GPL-2.0-or-later
// Runs alert agents that were written for Pacemaker: one call for each event, with what happened in the environment.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "agents/kit/values.hpp"
#include "cib/xml/alerts.hpp"
#include "common/wire/chronicle_entry.hpp"

namespace systole::tools {

/// An event that concerns a program.
struct Occasion {
  wire::ChronicleEntry entry;
  std::uint32_t node_id = 0;   // of the entry's node
  std::uint64_t sequence = 0;  // counts the events of this node
  /// A changed node attribute; then `entry` has only the time and the node. A deleted attribute has an empty value.
  std::string attribute = {}, value = {};
};

/// Returns the environment for the recipient; nullopt if the alert does not want this kind of event. Pure.
std::optional<agents::Environment> alert_environment(const Occasion& occasion, const cib::Alert& alert,
                                                     const cib::Recipient& recipient);

/// Runs the programs of all alerts, one after the other, in a child of this process, so that the caller does not wait.
void run_programs(const std::vector<Occasion>& occasions, const std::vector<cib::Alert>& alerts);

}  // namespace systole::tools
