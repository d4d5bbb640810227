// SPDX-License-Identifier: GPL-2.0-or-later
// `systole link status` shows each link to each peer, as crmd on the local node measures it.
#pragma once

#include <string>

#include "common/wire/ipc.hpp"
#include "tools/json.hpp"
#include "tools/program.hpp"

namespace systole::tools {

std::string links_text(const wire::ipc::ClusterInfo& cluster);
std::string links_json(const wire::ipc::ClusterInfo& cluster);
/// All commands print links in this format.
Json link_json(const wire::ipc::LinkInfo& link);
/// Returns a line for each link with a problem: "link 0 to n2 (192.0.2.2): loses 12 % of the packets".
std::vector<std::string> link_troubles(const wire::ipc::ClusterInfo& cluster);

/// Returns exit code 1 if a link has a problem.
int link_status(ToolContext& here, bool json);

}  // namespace systole::tools
