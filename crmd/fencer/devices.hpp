// SPDX-License-Identifier: GPL-2.0-or-later
// The fencing devices of a configuration: which of them fence a node, in which order, and with which options. The
// parameters pcmk_* and the topology are those of Pacemaker Explained, "Fencing". Pure.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "cib/model/configuration.hpp"
#include "common/base/dice.hpp"
#include "common/base/time.hpp"

namespace systole::fencer {

struct Device {
  std::string id, agent;
  cib::Pairs parameters = {};
  std::set<std::string> banned_on = {};  // nodes that must not use it
  bool unfences = false;                 // provides=unfencing
  Duration default_timeout = 60s;        // stonith-timeout

  /// Returns the action of the agent that tells whether the device controls a node: list or status; "" if the
  /// configuration says it.
  std::string check() const;
  /// Returns false if the configuration says that the device does not control the node.
  bool may_fence(const std::string& node) const;
  /// Returns whether the output of the action list names the node.
  bool lists(const std::string& output, const std::string& node) const;
  /// Returns the options for the agent. `node` is empty for monitor and list.
  cib::Pairs options_for(const std::string& node) const;
  /// Returns how long to wait before the node is fenced: pcmk_delay_base, up to pcmk_delay_max.
  Duration delay_for(const std::string& node, Dice& dice) const;
  /// pcmk_ACTION_action, pcmk_ACTION_timeout and pcmk_ACTION_retries, with their defaults.
  std::string command_for(const std::string& action) const;
  Duration timeout_of(const std::string& action) const;
  int attempts_of(const std::string& action) const;
};

/// Returns the cluster option stonith-enabled.
bool is_enabled(const cib::Configuration& configuration);
/// Returns the cluster option stonith-watchdog-timeout; 0: a watchdog does not count as a device.
Duration watchdog_wait(const cib::Configuration& configuration);

/// Returns the resources of class stonith, except those with target-role=Stopped. A device need not be started to be
/// used.
std::vector<Device> devices_in(const cib::Configuration& configuration);

/// Devices that must all succeed.
using Level = std::vector<Device>;
/// Returns the levels in the order in which they are tried. Without a topology for the node, each device that may fence
/// it is a level. A level with a device that is missing or cannot fence the node is left out.
std::vector<Level> levels_for(const cib::Configuration& configuration, const std::string& node);

/// Returns whether the delays of their first devices keep two nodes from fencing each other at the same moment: they
/// are different or random. The agent's own option `delay` counts, too.
bool delays_differ(const cib::Configuration& configuration, const std::string& node, const std::string& other);
/// Returns the longest of these delays.
Duration longest_delay(const cib::Configuration& configuration, const std::string& node, const std::string& other);

}  // namespace systole::fencer
