// SPDX-License-Identifier: GPL-2.0-or-later
// Heartbeat's commands, for people and scripts that know them. Output and exit codes are those of Heartbeat 3.0.6. A
// resource is "local" to the node that its location constraint prefers, as haresources did.
#pragma once

#include <string>
#include <string_view>

#include "common/client/tool.hpp"
#include "health/status.hpp"

namespace systole::tools {

/// Shows nodes, links and resources. Each subcommand prints one word, or one line for each node.
int cl_status(ToolContext& context);
/// Moves resources to the other node: all, only local or only foreign ones.
int hb_standby(ToolContext& context);
/// Moves resources to this node.
int hb_takeover(ToolContext& context);
/// Prints the lines of Heartbeat's log until it is killed. Checks the cluster once a second.
int ha_log(ToolContext& context);

/// Heartbeat names links by their network interface.
std::vector<std::string> names_of_links(const wire::ipc::ClusterInfo& cluster);

/// Returns which resources the node holds: "none", "local", "foreign", "all", or "transition" while something changes.
/// If all is well, both nodes hold "local". A node that is alone holds "all".
std::string_view holding_of(const health::StatusView& view, const cib::Configuration& configuration,
                            std::string_view node);

}  // namespace systole::tools
