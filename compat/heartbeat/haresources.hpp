// SPDX-License-Identifier: GPL-2.0-or-later
// Reads haresources as Heartbeat 3.0.6 does. Pure functions.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "agents/lsb/positional.hpp"

namespace systole::tools {

/// One word of haresources, such as "Filesystem::/dev/drbd0::/mnt::ext4". A bare address is IPaddr.
struct HaResource {
  std::string script;
  std::vector<std::string> arguments;
};

bool is_database(const HaResource& resource);
bool is_address(const HaResource& resource);
/// Returns the agent and the parameters that the arguments stand for. Error invalid: the script does not take them.
Result<lsb::ResourceCall> call_of(const HaResource& resource);
/// Returns the address without its netmask and interface; "" if there is none.
std::string ip_of(const HaResource& resource);

/// One logical line: resources that run on the same node, in the order in which they start.
struct HaGroup {
  int line = 0;
  std::string node;  // the preferred one
  std::vector<HaResource> resources;
};

struct HaResources {
  std::vector<HaGroup> groups;
  std::vector<std::string> faults;  // "haresources:2: what is wrong"
};
/// `nodes` are those of ha.cf. Their names are compared without regard to case.
HaResources parse_haresources(std::string_view text, const std::vector<std::string>& nodes);

}  // namespace systole::tools
