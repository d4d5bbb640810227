// SPDX-License-Identifier: GPL-2.0-or-later
// Parses the names of OCF agents, and finds the agents on this machine. If only the type is given, the first provider
// that has it counts: systole, then those of resource-agents and Pacemaker, then the others in alphabetical order.
#pragma once

#include <string>
#include <string_view>
#include <vector>
#include "agents/kit/values.hpp"
#include "common/base/result.hpp"
#include "common/os/process.hpp"

namespace systole::lsb {

/// The name of an agent as IPaddr, systole:IPaddr, ocf:systole:IPaddr or a path.
struct AgentName {
  std::string provider;  // "": not given
  std::string type;      // for a path: its last part
  std::string path;      // "": must be looked up
  bool operator==(const AgentName&) const = default;
};

/// Errc::invalid: another form, another class than ocf, or parts that are not file names.
Result<AgentName> parse_agent_name(std::string_view text);

/// An agent that exists on this machine.
struct FoundAgent {
  std::string root;      // the OCF_ROOT that contains it; for other paths, that of the machine
  std::string provider;  // for a path outside any resource.d, the name of its directory
  std::string type;
  std::string program;     // absolute path
  std::string id() const;  // "ocf:systole:IPaddr"
  bool operator==(const FoundAgent&) const = default;
};

/// Returns the directories that may contain resource.d: only OCF_ROOT of the environment if it is set; otherwise
/// /usr/lib/ocf and the lib/ocf beside our own programs, without duplicates.
std::vector<std::string> ocf_roots(const Environment& env);

/// Sorts the providers into the order in which a type without a provider is looked up.
std::vector<std::string> in_provider_order(std::vector<std::string> providers);

/// Returns all executable files in resource.d of the roots, by provider. Of two with one name, the first root's counts.
std::vector<FoundAgent> agents_of(const std::vector<std::string>& roots);

/// Errc::not_found says what was looked for and where, and suggests the most similar name.
Result<FoundAgent> find_agent(const AgentName& name, const std::vector<std::string>& roots);

// Finds out under which name a program was called. Pure.

/// Returns the last part of argv[0]; for a link of a run level, /etc/rc2.d/S20vip, without letter and number.
std::string service_of_link(std::string_view argv0);

}  // namespace systole::lsb
