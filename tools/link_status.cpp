// SPDX-License-Identifier: GPL-2.0-or-later
// See link_status.hpp. Names in the JSON output must not change; new ones may be added.
#include "tools/link_status.hpp"

#include <fmt/format.h>

#include <cmath>

namespace systole::tools {
namespace {

namespace ipc = wire::ipc;

double loss_percent(const ipc::LinkInfo& link) {
  return link.expected == 0 ? 0 : 100.0 * link.lost / link.expected;
}

std::string round_trip_text(const ipc::LinkInfo& link) {
  if (!link.round_trip) return "-";
  const auto ms = [](std::int64_t us) { return static_cast<double>(us) / 1000; };
  return fmt::format("{:.2f} / {:.2f} / {:.2f}", ms(link.round_trip->least_us), ms(link.round_trip->average_us),
                     ms(link.round_trip->most_us));
}

std::string age(std::int64_t ms) {
  return to_text(std::chrono::seconds(ms / 1000));
}

std::string line(std::string_view peer, std::size_t index, const ipc::LinkInfo& link) {
  const std::string loss = link.expected == 0 || link.state != "up" ? "-" : fmt::format("{:.1f} %", loss_percent(link));
  return fmt::format("{:<12} {:>4}  {:<22} {:<5} {:>10} {:>8}  {:>22} {:>5}\n", peer, index, link.address, link.state,
                     age(link.lasts_ms), loss, round_trip_text(link), link.flaps);
}

}  // namespace

std::string links_text(const ipc::ClusterInfo& cluster) {
  std::string text = fmt::format("{:<12} {:>4}  {:<22} {:<5} {:>10} {:>8}  {:>22} {:>5}\n", "Peer", "Link", "Address",
                                 "State", "for", "Loss", "Round trip (ms) *", "Flaps");
  for (const ipc::NodeInfo& node : cluster.nodes)
    for (std::size_t i = 0; i < node.links.size(); ++i) text += line(node.name, i, node.links[i]);
  text +=
      "* minimum / average / maximum of the last packets, which go out over the fastest link and return over this "
      "one\n";
  const std::vector<std::string> troubles = link_troubles(cluster);
  for (const std::string& trouble : troubles) text += trouble + "\n";
  return text + (troubles.empty() ? fmt::format("All links of {} work.\n", cluster.self) : "");
}

std::vector<std::string> link_troubles(const ipc::ClusterInfo& cluster) {
  std::vector<std::string> troubles;
  for (const ipc::NodeInfo& node : cluster.nodes)
    for (std::size_t i = 0; i < node.links.size(); ++i)
      if (const ipc::LinkInfo& link = node.links[i]; !link.trouble.empty())
        troubles.push_back(fmt::format("link {} to {} ({}): {}", i, node.name, link.address, link.trouble));
  return troubles;
}

Json link_json(const ipc::LinkInfo& link) {
  Json trip;
  if (link.round_trip)
    trip = {{"min_us", link.round_trip->least_us},
            {"avg_us", link.round_trip->average_us},
            {"max_us", link.round_trip->most_us}};
  return {{"address", link.address},
          {"state", link.state},
          {"silent_ms", link.silent_ms},
          {"state_ms", link.lasts_ms},
          {"ever_heard", link.ever_heard},
          {"lost", link.lost},
          {"expected", link.expected},
          {"loss_percent", std::round(loss_percent(link) * 10) / 10},
          {"round_trip", trip},
          {"flaps", link.flaps},
          {"carries_messages", link.carries},
          {"trouble", link.trouble}};
}

std::string links_json(const ipc::ClusterInfo& cluster) {
  Json peers = Json::array();
  for (const ipc::NodeInfo& node : cluster.nodes)
    if (node.name != cluster.self)
      peers.push_back({{"name", node.name}, {"up", node.up}, {"links", array(node.links, link_json)}});
  return printed({{"cluster", cluster.cluster}, {"self", cluster.self}, {"peers", peers}});
}

int link_status(ToolContext& here, bool json) {
  const auto reply = here.daemon->ask(ipc::QueryCluster{});
  if (!reply) return fail(here, "systole", reply.error());
  if (!reply->cluster) return fail(here, "systole", refusal(*reply));
  here.out += json ? links_json(*reply->cluster) : links_text(*reply->cluster);
  return link_troubles(*reply->cluster).empty() ? exit_code::ok : exit_code::error;
}

}  // namespace systole::tools
