// SPDX-License-Identifier: GPL-2.0-or-later
// Runs alert agents that were written for Pacemaker: one call for each event, with what happened in the environment.
// Every user who may edit the alerts chooses these programs, so they run as a user without rights in the cluster. Only
// root can change the user: a process of its own, the runner, stays root and does nothing else.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "cib/xml/alerts.hpp"
#include "common/base/exit_codes.hpp"
#include "common/os/process.hpp"
#include "common/wire/chronicle_entry.hpp"

namespace systole::alerts {

/// An event that concerns a program.
struct Occasion {
  wire::ChronicleEntry entry;
  std::uint32_t node_id = 0;   // of the entry's node
  std::uint64_t sequence = 0;  // counts the events of this node
  /// A changed node attribute; then `entry` has only the time and the node. A deleted attribute has an empty value.
  std::string attribute = {}, value = {};
};

/// Returns the environment for the recipient; nullopt if the alert does not want this kind of event. Pure.
std::optional<Environment> alert_environment(const Occasion& occasion, const cib::Alert& alert,
                                             const cib::Recipient& recipient);

/// Sends the calls to the runner, and does not wait for them. `runner` is a socket of the type SOCK_SEQPACKET.
Result<void> queue_programs(int runner, const std::vector<Occasion>& occasions, const std::vector<cib::Alert>& alerts);

/// The runner: makes the calls that arrive on the socket one after the other, until it is closed.
void run_queued_programs(int socket, const std::function<void(const std::string&)>& log);

}  // namespace systole::alerts
