// SPDX-License-Identifier: GPL-2.0-or-later
#include "services/web/metrics.hpp"

#include <fmt/format.h>

#include <map>
#include <vector>

#include "common/base/text.hpp"
#include "health/outages.hpp"
#include "health/status.hpp"
#include "services/web/load.hpp"

namespace systole::web {
namespace {

struct Label {
  std::string_view name;
  std::string value;
};
using Labels = std::vector<Label>;

std::string label_value(std::string_view value) {
  std::string text = "\"";
  for (const char c : value) {
    if (c == '\\' || c == '"' || c == '\n') text += '\\';
    text += c == '\n' ? 'n' : c;
  }
  return text + '"';
}

/// Gauges in Prometheus's text format, in which the values of one gauge follow each other.
class Gauges {
 public:
  void set(const std::string& name, std::string_view help, double value, const Labels& labels = {}) {
    std::string& text = texts_[name];
    if (text.empty()) text = fmt::format("# HELP {0} {1}\n# TYPE {0} gauge\n", name, help);
    text += name;
    for (const Label& label : labels)
      text += fmt::format("{}{}={}", &label == labels.data() ? '{' : ',', label.name, label_value(label.value));
    text += fmt::format("{} {}\n", labels.empty() ? "" : "}", value);
  }
  std::string text() const {
    std::string all;
    for (const auto& [name, text] : texts_) all += text;
    return all + "# EOF\n";
  }

 private:
  std::map<std::string, std::string> texts_;  // by the gauge's name
};

/// Those of ha_cluster_exporter.
void add_cluster(const health::StatusView& view, Gauges& to) {
  for (const health::NodeView& node : view.nodes) {
    const auto state = [&](bool is, const char* status) {
      if (is)
        to.set("ha_cluster_pacemaker_nodes",
               "The status of each node in the cluster; 1 means the node is in that status", 1,
               {{"node", node.info.name}, {"type", "member"}, {"status", status}});
    };
    state(node.info.up, "online");
    state(node.standby, "standby");
    state(node.maintenance, "maintenance");
    state(node.unclean, "unclean");
    state(node.info.name == view.cluster.leader, "dc");
  }
  to.set("ha_cluster_corosync_quorate", "Whether the cluster is quorate", view.cluster.quorate ? 1 : 0);
}

void add_resources(const health::StatusView& view, Gauges& to) {
  for (const health::ResourceView& resource : view.resources)
    for (const health::InstanceView& instance : resource.instances) {
      to.set("ha_cluster_pacemaker_resources",
             "The status of each resource in the cluster; 1 means the resource is in that status", 1,
             {{"node", instance.node},
              {"resource", resource.id},
              {"role", lower(instance.role)},
              {"managed", resource.managed ? "true" : "false"},
              {"status", instance.failed ? "failed" : "active"},
              {"agent", resource.agent},
              {"group", resource.kind == "group" ? resource.parent : ""},
              {"clone", resource.kind == "clone" || resource.kind == "promotable" ? resource.parent : ""}});
      to.set("ha_cluster_pacemaker_fail_count", "The fail count of each resource on each node",
             instance.fail_count == "INFINITY" ? 1'000'000 : parse_int<int>(instance.fail_count).value_or(0),
             {{"node", instance.node}, {"resource", resource.id}});
    }
}

void add_databases(const health::Situation& situation, Gauges& to) {
  using Kind = mysql::Report::Kind;
  for (const auto& [resource, facts] : situation.databases)
    for (const auto& [node, report] : facts.reports) {
      const Labels labels{{"resource", resource}, {"node", node}};
      to.set("systole_database_primary", "1: the database on this node is the primary", report.kind == Kind::primary,
             labels);
      to.set("systole_database_in_sync", "1: this replica has every acknowledged write", facts.record.in_sync == node,
             labels);
      if (const auto lag = known_lag_s(report))
        to.set("systole_database_lag_seconds", "How far this replica is behind; absent if that is unknown",
               static_cast<double>(*lag), labels);
      if (report.kind == Kind::primary)
        to.set("systole_database_writes_wait", "1: commits wait for a replica that does not acknowledge them",
               report.stalled, labels);
    }
}

void add_backups(const health::BackupView& view, Gauges& to) {
  const mysql::BackupReport& all = view.all;
  if (all.folder.empty()) return;
  const auto set = [&](const std::string& name, std::string_view help, auto value) {
    to.set("systole_backup_" + name, help, static_cast<double>(value), {{"resource", view.resource}});
  };
  const auto spans = all.spans.empty() ? std::vector<mysql::TimeSpan>(1) : all.spans;
  set("restorable_from_timestamp_seconds", "The first moment that can be restored; 0: none", spans.front().from_s);
  set("restorable_to_timestamp_seconds", "The last moment that can be restored; 0: none", spans.back().to_s);
  set("gaps", "How many periods between those moments cannot be restored", spans.size() - 1);
  set("proven_timestamp_seconds", "When a test restore last succeeded; 0: never", all.proven_s);
  set("restore_seconds", "How long that restore took", all.restore_s);
  for (const auto& [node, bytes] : view.room)
    to.set("systole_backup_room_bytes", "The room that is left for backups", static_cast<double>(bytes),
           {{"resource", view.resource}, {"node", node}});
}

void add_links(const wire::ipc::ClusterInfo& cluster, Gauges& to) {
  for (const wire::ipc::NodeInfo& node : cluster.nodes)
    for (std::size_t i = 0; i < node.links.size(); ++i) {
      const wire::ipc::LinkInfo& link = node.links[i];
      const Labels labels{{"peer", node.name}, {"link", std::to_string(i)}};
      to.set("systole_link_up", "1: the link to this node works", link.state == "up", labels);
      if (link.round_trip)
        to.set("systole_link_round_trip_seconds", "The average round-trip time of the latest packets",
               static_cast<double>(link.round_trip->average_us) / 1e6, labels);
      if (link.expected > 0)
        to.set("systole_link_loss_ratio", "The part of the latest packets that was lost",
               static_cast<double>(link.lost) / link.expected, labels);
    }
}

/// How long each service was missing when it failed for the last time.
void add_outages(const std::vector<wire::ChronicleEntry>& entries, Gauges& to) {
  std::map<std::string, health::Outage> last;
  for (const health::Outage& each : health::outages_of(entries))
    if (each.to_ms) last[each.resource] = each;
  for (const auto& [resource, outage] : last) {
    to.set("systole_last_outage_seconds", "How long the resource was out of service when it last failed",
           static_cast<double>(*outage.to_ms - outage.from_ms) / 1000, {{"resource", resource}});
    to.set("systole_last_outage_unwatched_seconds", "How much shorter that outage may have been",
           static_cast<double>(outage.unwatched_ms) / 1000, {{"resource", resource}});
  }
}

}  // namespace

const char* metrics_type(std::string_view accepts) {
  return accepts.contains("application/openmetrics-text") ? "application/openmetrics-text; version=1.0.0; charset=utf-8"
                                                          : "text/plain; version=0.0.4; charset=utf-8";
}

std::string metrics_text(const health::Situation& situation, const std::vector<wire::ChronicleEntry>& entries) {
  const health::StatusView view = health::make_status(situation);
  Gauges all;
  all.set("systole_health", "0: well, 1: problems, 2: redundancy is lost, 3: a service is missing, -1: unknown",
          view.health() == health::Health::unknown ? -1 : static_cast<double>(view.health()));
  all.set("systole_lease_seconds", "How long resources may run on this node if its lease is not renewed",
          static_cast<double>(situation.cluster.lease_ms) / 1000);
  add_cluster(view, all);
  if (!view.knows_only_itself()) {  // otherwise the roles may have changed long ago
    add_resources(view, all);
    add_databases(situation, all);
  }
  for (const auto& [resource, facts] : situation.databases) {
    const auto found = std::ranges::find(view.databases, resource, &health::DatabaseView::resource);
    all.set("systole_database_copies", "Usable copies with every acknowledged write; 0 without a working primary",
            found == view.databases.end() ? 0 : static_cast<double>(found->copies.size()), {{"resource", resource}});
  }
  for (const health::CertificateView& each : health::certificates_in(situation))
    all.set("systole_certificate_expiry_timestamp_seconds",
            "When a TLS certificate expires; without a resource: that of the web page",
            static_cast<double>(each.expires_s), {{"resource", each.resource}, {"node", each.node}});
  for (const health::BackupView& each : view.backups) add_backups(each, all);
  for (const health::FollowView& each : view.following)
    all.set("systole_copy_timestamp_seconds",
            "Up to when a remote copy, or this copy of a source, has every write; 0: none",
            static_cast<double>(each.report.as_of_s), {{"resource", each.resource}, {"name", each.report.name}});
  add_links(situation.cluster, all);
  add_outages(entries, all);
  return all.text();
}

}  // namespace systole::web
