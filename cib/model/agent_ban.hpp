// SPDX-License-Identifier: GPL-2.0-or-later
// A database's agent keeps its instance off a node with a fail count, for a takeover or a restart (ADR 59). It lifts
// that ban itself, and nothing need have failed.
#pragma once

#include <string>

#include "cib/model/status.hpp"

namespace systole::cib {

inline std::string agent_ban_name(const std::string& resource) {
  return "fail-count-" + resource + "#takeover_0";
}

/// Returns the fail count without that ban.
inline Score counted_failures(const NodeState& node, const ResourceId& resource) {
  const std::string ban = agent_ban_name(resource.value);
  if (!node.transient.contains(ban)) return fail_count(node, resource);
  NodeState without;
  without.transient = node.transient;
  without.transient.erase(ban);
  return fail_count(without, resource);
}

}  // namespace systole::cib
