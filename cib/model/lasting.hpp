// SPDX-License-Identifier: GPL-2.0-or-later
// Which resources outlast a teardown. The guardian drops addresses and kills processes, which ends a web server, but
// not a mount, a route or a virtual machine. An agent that is not known to need nothing else counts as lasting.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "cib/model/configuration.hpp"

namespace systole::cib {

/// The meta attribute by which an administrator overrides the list of known agents, in either direction.
inline constexpr const char* guardian_can_stop = "guardian-can-stop";

/// Returns whether an agent with this name only adds an IP address to an interface.
inline bool is_address(std::string_view type) {
  return type == "IPaddr" || type == "IPaddr2" || type == "IPv6addr";
}

/// Returns whether an address agent with these parameters uses another address than `ip`, or another network namespace.
/// The guardian does not find it then.
bool hides_its_address(const Pairs& parameters);

/// A resource that only its agent or a reset can stop.
struct Lasting {
  ResourceId id;
  int instances_max = 1;
  int promoted_max = 0;  // 0: it is not promotable
  bool moves = true;     // false: each node has an instance of its own, so nothing is taken over
};
std::vector<Lasting> lasting_resources(const Configuration& configuration);

/// Names an attribute of an absent node in the scheduler's input: the resource may still be active there. The value is
/// the highest role that it may have, "Started" or "Promoted".
std::string unstopped_attribute(const ResourceId& resource);

/// Returns the id of the location constraint by which `systole remove` stops a resource before it deletes it.
std::string removal_ban(const ResourceId& resource);

/// Returns the timeout of the stop operation for each primitive that has one configured.
std::map<ResourceId, Duration> stop_timeouts(const Configuration& configuration);

}  // namespace systole::cib
