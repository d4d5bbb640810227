// SPDX-License-Identifier: GPL-2.0-or-later
// Asks the daemon for everything that make_status() judges; see status.hpp.
#include <algorithm>
#include <ctime>

#include "cib/xml/cib_xml.hpp"
#include "common/base/exit_codes.hpp"
#include "common/base/printable.hpp"
#include "common/base/time_zone.hpp"
#include "tools/status.hpp"
#include "tools/web_commands.hpp"

namespace systole::tools {
namespace {

namespace ipc = wire::ipc;

/// Returns, by node, the values of a private attribute.
Result<std::map<std::string, std::string>> told(DaemonLink& daemon, const std::string& attribute) {
  ipc::QueryAttribute query;
  query.name = attribute;
  query.all_nodes = true;
  const auto reply = daemon.ask(query);
  if (!reply) return reply.error();
  std::map<std::string, std::string> values;
  if (reply->exit_code == exit_code::no_such) return values;
  if (reply->exit_code != 0) return refusal(*reply);
  for (const ipc::AttributeValue& each : reply->attributes) values[each.node] = without_controls(each.value);
  return values;
}

}  // namespace

Result<Situation> gather_situation(DaemonLink& daemon) {
  auto cluster = daemon.ask(ipc::QueryCluster{});
  if (!cluster) return cluster.error();
  if (!cluster->cluster) return refusal(*cluster);
  const auto cib = daemon.ask(ipc::QueryCib{});
  if (!cib) return cib.error();
  if (cib->exit_code != 0) return refusal(*cib);
  auto whole = cib::parse_whole(cib->text);
  if (!whole) return whole.error();
  const std::int64_t now = std::time(nullptr);
  if (auto timed = cib::at_time(whole->configuration, {now, utc_offset(now)}))
    whole->configuration = std::move(timed->configuration);
  Situation situation{.cluster = std::move(*cluster->cluster),
                      .configuration = std::move(whole->configuration),
                      .status = std::move(whole->status),
                      .databases = {},
                      .now_s = now};
  // The scheduler counts what ran on a lost node as active until the node is fenced. For clients, it is gone.
  for (auto& [name, node] : situation.status.nodes)
    if (!node.online) node.history.clear();
  situation.databases = recorded_databases(situation.configuration);
  for (auto& [resource, facts] : situation.databases) {
    const auto notices = told(daemon, mysql::notice_attribute(resource));
    const auto troubles = told(daemon, mysql::trouble_attribute(resource));
    const auto figures = told(daemon, mysql::figures_attribute(resource));
    if (!figures) return figures.error();
    for (const auto& [node, text] : *figures) facts.figures[node] = mysql::parse_figures(text);
    if (!notices) return notices.error();
    if (!troubles) return troubles.error();
    for (const auto& [node, text] : *notices)
      if (const auto notice = mysql::parse_notice(text)) facts.notices[node] = *notice;
    for (const auto& [node, text] : *troubles)
      if (const auto trouble = mysql::parse_trouble(text)) facts.troubles[node] = *trouble;
  }
  if (std::ranges::count(situation.configuration.cluster_properties, web_properties, &cib::AttributeSet::id) > 0)
    if (auto web = told(daemon, web_attribute)) situation.web = std::move(*web);
  return situation;
}

}  // namespace systole::tools
