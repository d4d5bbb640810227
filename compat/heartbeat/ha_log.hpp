// SPDX-License-Identifier: GPL-2.0-or-later
// Writes what happens in the cluster as Heartbeat would, for programs that watch /var/log/ha-log.
#pragma once

#include <ctime>
#include <map>
#include <string>
#include <vector>

#include "common/client/tool.hpp"
#include "health/status.hpp"

namespace systole::tools {

/// What the log is about, as this node sees it.
struct HaClusterState {
  std::string self;
  std::map<std::string, bool> nodes, links;      // whether they are up; links: "db2:eth0"
  std::map<std::string, std::string> resources;  // {top resource: the node on which it runs; "": none}
  bool operator==(const HaClusterState&) const = default;
};
/// `links` are the names of the links, by number.
HaClusterState cluster_state_of(const health::StatusView& view, const std::vector<std::string>& links);

/// Returns the lines for the difference, without a line feed. `now` is the local time.
std::vector<std::string> ha_log_lines(const HaClusterState& before, const HaClusterState& after, const std::tm& now,
                                      int process);

/// Prints these lines until it is killed. Looks once a second.
int ha_log(ToolContext& here);

}  // namespace systole::tools
