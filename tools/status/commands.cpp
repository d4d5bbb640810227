// SPDX-License-Identifier: GPL-2.0-or-later
// Names in the JSON output must not change; new ones may be added.
#include "tools/status/commands.hpp"
#include <fmt/format.h>
#include <ctime>
#include "common/base/text.hpp"
#include "common/client/json.hpp"
#include "common/os/local_time.hpp"
#include "health/incidents.hpp"
#include "health/status.hpp"
#include "services/control/commands.hpp"

namespace systole::tools {
namespace {

namespace ipc = wire::ipc;
using wire::ChronicleEntry;
using wire::Happened;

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
  const std::string loss =
      link.expected == 0 || link.state != "up" ? "-" : fmt::format("{:.1f} %", health::loss_percent(link));
  return fmt::format("{:<12} {:>4}  {:<22} {:<5} {:>10} {:>8}  {:>22} {:>5}\n", peer, index, link.address, link.state,
                     age(link.lasts_ms), loss, round_trip_text(link), link.flaps);
}

std::string links_json(const ipc::ClusterInfo& cluster) {
  Json peers = Json::array();
  for (const ipc::NodeInfo& node : cluster.nodes)
    if (node.name != cluster.self)
      peers.push_back({{"name", node.name}, {"up", node.up}, {"links", array(node.links, health::link_json)}});
  return printed({{"cluster", cluster.cluster}, {"self", cluster.self}, {"peers", peers}});
}

std::string_view name_of(Happened what) {
  switch (what) {
    case Happened::started:
      return "started";
    case Happened::shuts_down:
      return "shuts-down";
    case Happened::lost:
      return "lost";
    case Happened::lease_over:
      return "lease-over";
    case Happened::leads:
      return "leads";
    case Happened::joined:
      return "joined";
    case Happened::expelled:
      return "expelled";
    case Happened::done:
      return "done";
    case Happened::failed:
      return "failed";
    case Happened::out_of_service:
      return "out-of-service";
    case Happened::in_service:
      return "in-service";
    case Happened::degraded:
      return "degraded";
    case Happened::recovered:
      return "recovered";
    case Happened::configured:
      return "configured";
    case Happened::problem:
      return "problem";
    case Happened::problem_over:
      return "problem-over";
    case Happened::reported:
      return "reported";
    case Happened::noted:
      return "noted";
    case Happened::warned:
      return "warned";
    case Happened::fenced:
      return "fenced";
  }
  return "unknown";
}

Json entry_json(const ChronicleEntry& entry) {
  return {{"time_ms", entry.at_ms},       {"by", entry.by},
          {"event", name_of(entry.what)}, {"node", entry.node},
          {"resource", entry.resource},   {"operation", entry.operation},
          {"reason", entry.why},          {"lasted_ms", entry.lasted_ms}};
}

}  // namespace

std::optional<std::int64_t> parse_since(const std::string& text, std::int64_t now_ms) {
  const std::time_t now = now_ms / 1000;
  std::tm day{};
  ::localtime_r(&now, &day);
  day.tm_hour = day.tm_min = day.tm_sec = 0;
  day.tm_isdst = -1;
  const auto at = [](std::tm parts) { return std::int64_t{::mktime(&parts)} * 1000; };
  if (text == "today") return at(day);
  if (text == "yesterday") {
    --day.tm_mday;
    return at(day);
  }
  for (const char* const form : {"%Y-%m-%d %H:%M:%S", "%Y-%m-%d %H:%M", "%Y-%m-%d", "%H:%M:%S", "%H:%M"}) {
    std::tm parts = day;
    const char* const end = ::strptime(text.c_str(), form, &parts);
    if (end != nullptr && *end == '\0') return at(parts);
  }
  if (const auto ago = parse_duration(text)) return now_ms - to_ms(*ago);
  return std::nullopt;
}

std::string invalid_since(const std::string& text) {
  return fmt::format("--since: '{}' is not a time. Examples: yesterday, 2h, 03:00, '2026-12-19 03:00'", text);
}

int events(ToolContext& context, const EventsOptions& options, std::int64_t now_ms) {
  const auto since = parse_since(options.since, now_ms);
  if (!since) return usage(context, "systole", invalid_since(options.since));
  wire::ipc::ChronicleReply chronicle;
  if (const auto read = control::update_chronicle(*context.daemon, chronicle); !read)
    return fail(context, "systole", read.error());
  if (options.json) {
    std::erase_if(chronicle.entries, [&](const ChronicleEntry& entry) { return entry.at_ms < *since; });
    context.out += printed(array(chronicle.entries, entry_json));
    return exit_code::ok;
  }
  const auto view = control::gather_status(*context.daemon);
  if (!view) return fail(context, "systole", view.error());
  std::vector<health::Incident> incidents = health::incidents_of(chronicle.entries);
  std::erase_if(incidents, [&](const health::Incident& incident) {
    return incident.lines.empty() || incident.lines.back().at_ms < *since;
  });
  for (const health::Incident& incident : incidents)
    context.out += health::incident_text(options.verbose ? incident : health::without_steps(incident)) + "\n";
  if (incidents.empty())
    context.out += fmt::format("Nothing has happened since {}.\n", local_time(*since / 1000, "%Y-%m-%d %H:%M"));
  context.out += fmt::format("{}Now: {}", incidents.empty() ? "\n" : "", health::verdict_with_problems(*view));
  return exit_code::ok;
}

std::string links_text(const ipc::ClusterInfo& cluster) {
  std::string text = fmt::format("{:<12} {:>4}  {:<22} {:<5} {:>10} {:>8}  {:>22} {:>5}\n", "Peer", "Link", "Address",
                                 "State", "for", "Loss", "Round trip (ms) *", "Flaps");
  for (const ipc::NodeInfo& node : cluster.nodes)
    for (std::size_t i = 0; i < node.links.size(); ++i) text += line(node.name, i, node.links[i]);
  text +=
      "* minimum / average / maximum of the last packets, which go out over the fastest link and return over this "
      "one\n";
  const std::vector<health::Finding> findings = health::degraded_links(cluster);
  for (const health::Finding& each : findings) text += each.text + "\n";
  return text + (findings.empty() ? fmt::format("All links of {} work.\n", cluster.self) : "");
}

int link_status(ToolContext& context, bool json) {
  const auto reply = context.daemon->ask(ipc::QueryCluster{});
  if (!reply) return fail(context, "systole", reply.error());
  if (!reply->cluster) return fail(context, "systole", refusal(*reply));
  context.out += json ? links_json(*reply->cluster) : links_text(*reply->cluster);
  return health::degraded_links(*reply->cluster).empty() ? exit_code::ok : exit_code::error;
}

}  // namespace systole::tools
