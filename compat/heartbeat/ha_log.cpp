// SPDX-License-Identifier: GPL-2.0-or-later
// Writes what happens in the cluster as Heartbeat would, for programs that watch /var/log/ha-log.

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <unistd.h>

#include <cstdio>
#include <thread>

#include <ctime>
#include <map>
#include <string>
#include <vector>
#include "common/client/tool.hpp"
#include "compat/heartbeat/commands.hpp"
#include "health/status.hpp"
#include "services/control/commands.hpp"

namespace systole::tools {
namespace {

template <class Map>
typename Map::mapped_type value_in(const Map& map, const std::string& key) {
  const auto found = map.find(key);
  return found == map.end() ? typename Map::mapped_type{} : found->second;
}

/// What the log is about, as this node sees it.
struct HaClusterState {
  std::string self;
  std::map<std::string, bool> nodes, links;      // whether they are up; links: "db2:eth0"
  std::map<std::string, std::string> resources;  // {top resource: the node on which it runs; "": none}
};

/// `links` are the names of the links, by number.
HaClusterState cluster_state_of(const health::StatusView& view, const std::vector<std::string>& links) {
  HaClusterState cluster_state{.self = view.cluster.self, .nodes = {}, .links = {}, .resources = {}};
  for (const health::NodeView& node : view.nodes) {
    cluster_state.nodes[node.info.name] = node.info.joined;
    for (std::size_t i = 0; i < links.size() && i < node.info.links.size(); ++i)
      cluster_state.links[fmt::format("{}:{}", node.info.name, links[i])] = node.info.links[i].state != "dead";
  }
  for (const health::ResourceView& resource : view.resources) {
    if (resource.kind == "clone") continue;
    std::string& place = cluster_state.resources[resource.parent.empty() ? resource.id : resource.parent];
    for (const health::InstanceView& instance : resource.instances)
      if (instance.role == "Started" || instance.role == "Promoted") place = instance.node;
  }
  return cluster_state;
}

/// Returns the lines for the difference, without a line feed. `now` is the local time.
std::vector<std::string> ha_log_lines(const HaClusterState& before, const HaClusterState& after, const std::tm& now,
                                      int process) {
  std::vector<std::string> lines;
  const auto daemon = [&](const std::string& text) {
    lines.push_back(fmt::format("{:%b %d %H:%M:%S} {} heartbeat: [{}]: {}", now, after.self, process, text));
  };
  const auto manager = [&](const std::string& text) {
    lines.push_back(fmt::format("{:%Y/%m/%d_%H:%M:%S}  ResourceManager(default)[{}]:    info: {}", now, process, text));
  };
  for (const auto& [node, up] : after.nodes)
    if (up != value_in(before.nodes, node))
      daemon(up ? fmt::format("info: Status update for node {}: status active", node)
                : fmt::format("WARN: node {}: is dead", node));
  for (const auto& [link, up] : after.links)
    if (up != value_in(before.links, link)) daemon(fmt::format("info: Link {} {}.", link, up ? "up" : "dead"));
  for (const auto& [resource, node] : after.resources) {
    const std::string last = value_in(before.resources, resource);
    if (last == node) continue;
    if (last == after.self) manager(fmt::format("Releasing resource group: {}", resource));
    if (node != after.self) continue;
    manager(fmt::format("Acquiring resource group: {}", resource));
    if (!last.empty() && !value_in(after.nodes, last))
      daemon(fmt::format("info: mach_down takeover complete for node {}.", last));
  }
  return lines;
}

}  // namespace

int ha_log(ToolContext& context) {
  HaClusterState before;
  while (true) {
    if (const auto view = control::gather_status(*context.daemon)) {
      HaClusterState cluster_state = cluster_state_of(*view, names_of_links(view->cluster));
      const std::time_t seconds = std::time(nullptr);
      std::tm now{};
      ::localtime_r(&seconds, &now);
      for (const std::string& line : ha_log_lines(before, cluster_state, now, ::getpid())) fmt::print("{}\n", line);
      std::fflush(stdout);
      before = std::move(cluster_state);
    }
    std::this_thread::sleep_for(1s);
  }
}

}  // namespace systole::tools
