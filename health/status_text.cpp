// SPDX-License-Identifier: GPL-2.0-or-later
// Formats the result. The text fits into 80 columns in ordinary clusters. JSON names must not change; new ones may be
// added.
#include <fmt/format.h>
#include <algorithm>
#include <cmath>
#include <map>
#include "common/base/text.hpp"
#include "common/client/json.hpp"
#include "health/status.hpp"

namespace systole::health {
namespace {

namespace ipc = wire::ipc;

struct Paint {
  bool colours = false;
  std::string red(std::string_view text) const { return with("1;31", text); }
  std::string yellow(std::string_view text) const { return with("33", text); }
  std::string green(std::string_view text) const { return with("32", text); }
  std::string bold(std::string_view text) const { return with("1", text); }

 private:
  std::string with(std::string_view code, std::string_view text) const {
    return colours ? fmt::format("\033[{}m{}\033[0m", code, text) : std::string(text);
  }
};

std::string instance_words(const InstanceView& instance, const Paint& paint, bool verbose) {
  static const std::map<std::string_view, std::string_view> plain{
      {"Promoted", "primary on"}, {"Unpromoted", "replica on"}, {"Started", "running on"}, {"Stopped", "stopped on"}};
  const auto role = verbose ? plain.end() : plain.find(instance.role);
  std::string text = fmt::format("{} {}", role == plain.end() ? instance.role : role->second, instance.node);
  if (instance.failed) text = paint.red(fmt::format("FAILED on {}", instance.node));
  if (instance.pending) text += paint.yellow(" (under way)");
  if (!instance.failure.empty()) text += paint.yellow(fmt::format(" ({})", instance.failure));
  // The failure's own line explains INFINITY.
  if (const unsigned count = parse_int<unsigned>(instance.fail_count).value_or(0); count > 0)
    text +=
        paint.yellow(verbose ? fmt::format(" (fail count {})", count) : fmt::format(" ({})", plural(count, "failure")));
  return text;
}

/// The entries have the format of common/wire/under_way.hpp.
std::vector<std::string> in_plain_words(std::vector<std::string> actions) {
  for (std::string& each : actions) {
    const std::vector<std::string> all = words(each);
    if (all.size() > 3 && (all[0] == "promote" || all[0] == "demote"))
      each = fmt::format("make {} {} {}", all[1], all[0] == "promote" ? "the primary" : "a replica",
                         join({all.begin() + 2, all.end()}, " "));
  }
  return actions;
}

std::string list(std::string_view title, const std::vector<std::string>& lines) {
  if (lines.empty()) return "";
  std::string text = fmt::format("{}\n", title);
  for (const std::string& line : lines) text += fmt::format("  {}\n", line);
  return text;
}

/// Says what a counter of dropped packets means and what to do; "": nothing. `status --json` has all counters.
std::string_view dropped_words(std::string_view kind) {
  static const std::map<std::string_view, std::string_view> words{
      {"foreign_cluster", "from another cluster with the same key: give each cluster its own key"},
      {"unknown_node", "from a node that is not in cluster.conf, which must be the same everywhere"},
      {"old_session", ""},  // from before a reconnection
      {"replayed", ""},     // received twice
      {"same_node_id", "from a second machine with the same nodeid: change it in its cluster.conf"},
      {"malformed", "invalid: install the same version on all nodes"},
      {"truncated", ""},  // too short or too long, so not from a node
      {"oversized", ""},
      {"foreign_key", "encrypted with another key: if a node is offline, compare the keys"},
      {"tampered", ""},  // damaged or forged; `systole link status` shows whether packets are lost
      {"unreadable", "from another version: install the same version on all nodes"},
      {"dropped_by_kernel", ""},  // from other addresses, or too many at once
  };
  const auto found = words.find(kind);
  return found == words.end() ? kind : found->second;
}

std::string dropped(const ipc::ClusterInfo& cluster) {
  std::vector<std::string> kinds;
  for (const auto& [kind, count] : cluster.dropped_packets)
    if (count > 0 && !dropped_words(kind).empty()) kinds.push_back(fmt::format("{} {}", count, dropped_words(kind)));
  return list("Packets dropped since the daemon started (loss: systole link status)", kinds);
}

/// Links have a section of their own.
std::vector<std::string> problems(const StatusView& view, bool of_links) {
  std::vector<std::string> texts;
  for (const Finding& each : view.findings.of(Health::problems))
    if ((each.kind == Kind::link_degraded) == of_links) texts.push_back(each.text);
  return texts;
}

bool has_stranded_clients(const StatusView& view) {
  for (const DatabaseView& database : view.databases)
    for (const auto& [node, client] : database.clients.all)
      if (node != database.primary && client.has_wrong_address()) return true;
  return false;
}

// ---- JSON

Json node_json(const NodeView& node) {
  return {{"name", node.info.name},       {"id", node.info.id},
          {"up", node.info.up},           {"joined", node.info.joined},
          {"witness", node.info.witness}, {"stores", node.info.stores},
          {"standby", node.standby},      {"maintenance", node.maintenance},
          {"unclean", node.unclean},      {"links", array(node.info.links, link_json)}};
}

Json instance_json(const InstanceView& instance) {
  return {{"node", instance.node},       {"role", instance.role},       {"failed", instance.failed},
          {"pending", instance.pending}, {"failure", instance.failure}, {"fail_count", instance.fail_count}};
}

Json client_json(const mysql::ClientOnNode& each) {
  const mysql::Client& client = each.client;
  return {{"user", client.user},
          {"host", client.host},
          {"node", each.node},
          {"address", client.address},
          {"writes", client.use != mysql::Client::Use::connects},
          {"wrong_address", client.has_wrong_address()}};
}

Json following_json(const FollowView& view) {
  const mysql::FollowReport& copy = view.report;
  return {{"resource", view.resource}, {"name", copy.name},
          {"remote", copy.is_remote},  {"stage", copy.stage ? to_string(*copy.stage) : "unknown"},
          {"as_of_s", copy.as_of_s},   {"summary", view.summary}};
}

Json database_json(const DatabaseView& database) {
  return {{"resource", database.resource},
          {"primary", database.primary},
          {"copies", database.copies},
          {"since_s", database.since_s},
          {"durability", database.durability},
          {"risk", database.risk},
          {"failover_s", database.failover_s},
          {"clients", array(database.clients.all, client_json)},
          {"client_notes", database.clients.notes}};
}

Json address_json(const AddressView& each) {
  return {{"address", each.address}, {"resource", each.resource}, {"database", each.database}, {"node", each.node}};
}

Json resource_json(const ResourceView& resource) {
  return {{"id", resource.id},
          {"agent", resource.agent},
          {"parent", resource.parent},
          {"kind", resource.kind},
          {"managed", resource.managed},
          {"wanted", resource.wanted},
          {"instances_wanted", resource.instances_wanted},
          {"instances_running", resource.instances_running},
          {"promoted_wanted", resource.promoted_wanted},
          {"promoted_running", resource.promoted_running},
          {"instances", array(resource.instances, instance_json)}};
}

}  // namespace

std::string node_text(const StatusView& view, const NodeView& node, bool colours) {
  const Paint paint{colours};
  std::vector<std::string> words;
  if (node.awaited)
    words.push_back(paint.yellow("not heard yet"));
  else if (!node.info.up)
    words.push_back(paint.red("OFFLINE"));
  else if (!node.info.joined && !node.info.witness)
    words.push_back(paint.yellow("joining"));
  else
    words.push_back(paint.green("online"));
  if (node.standby) words.push_back(paint.yellow("standby"));
  if (node.maintenance) words.push_back(paint.yellow("maintenance"));
  if (node.unclean) words.push_back(paint.red("NOT FENCED YET"));
  if (node.info.witness) words.emplace_back("witness");
  if (node.info.name == view.cluster.leader) words.emplace_back("leader");
  for (std::size_t i = 0; i < node.info.links.size(); ++i) {
    const ipc::LinkInfo& link = node.info.links[i];
    if (link.state != "up")
      words.push_back(paint.yellow(
          fmt::format("link {} {} ({:.1f} s silent)", i, link.state, static_cast<double>(link.silent_ms) / 1000)));
  }
  return fmt::format("  {:<12} {}\n", node.info.name, join(words, ", "));
}

std::string resource_text(const StatusView& view, const ResourceView& resource, bool colours, bool verbose) {
  const Paint paint{colours};
  std::vector<std::string> where;
  for (const InstanceView& instance : resource.instances) where.push_back(instance_words(instance, paint, verbose));
  if (view.knows_only_itself() || resource.is_unknown)
    where = {"unknown"};
  else if (resource.instances_running == 0)
    where.insert(where.begin(), resource.wanted ? paint.red("STOPPED") : "stopped, as configured");
  std::string name = resource.id;
  if (verbose && !resource.parent.empty()) name += fmt::format(" ({})", resource.parent);
  return fmt::format("  {:<20} {}{}\n", name, join(where, ", "),
                     resource.managed ? "" : paint.yellow(" (not managed)"));
}

std::string verdict_text(const StatusView& view, bool colours) {
  const Paint paint{colours};
  std::string text;
  for (const Statement& each : statements_of(view)) {
    const std::string line = each.title + (each.reasons.empty() ? "" : ": " + join(each.reasons, "; "));
    text += (each.severity >= Health::no_redundancy                                             ? paint.red(line)
             : each.severity == Health::problems                                                ? paint.yellow(line)
             : view.health() == Health::well && view.cluster.settled && !view.resources.empty() ? paint.green(line)
                                                                                                : line) +
            "\n";
  }
  return view.exit_code() == 0 ? text : text + list("What to do", view.findings.advice());
}

bool lacks_only_links(const Findings& findings) {
  return std::ranges::all_of(findings.of(Health::no_redundancy),
                             [](const Finding& each) { return each.kind == Kind::link_dead; });
}

std::vector<Statement> statements_of(const StatusView& view) {
  const Findings& findings = view.findings;
  const bool settled = view.cluster.settled, needs_no_help = findings.advice().empty();
  std::vector<Statement> all;
  if (findings.has(Health::out_of_service))
    all.push_back({Health::out_of_service, "OUT OF SERVICE", findings.texts(Health::out_of_service)});
  if (findings.has(Health::unknown))
    all.push_back({Health::unknown,
                   findings.has(Kind::cut_off)                                   ? "CUT OFF"
                   : findings.has(Kind::starting) || findings.has(Kind::joining) ? "STARTING"
                                                                                 : "UNKNOWN",
                   findings.texts(Health::unknown)});
  if (const auto missing = findings.of(Health::no_redundancy); !missing.empty()) {
    const bool heals =
        needs_no_help && (std::ranges::all_of(missing, &Finding::heals) || (findings.healing() != nullptr && !settled));
    all.push_back({heals ? Health::problems : Health::no_redundancy,
                   heals                        ? "Redundancy is being restored"
                   : lacks_only_links(findings) ? "A LINK IS DOWN"
                                                : "REDUNDANCY IS GONE",
                   findings.texts(Health::no_redundancy)});
    if (!heals && all.size() == 1 && !view.cluster.leader.empty() && !has_stranded_clients(view) &&
        std::ranges::all_of(view.databases, &DatabaseView::serves_all))
      all.push_back({Health::well, "Clients are not affected now."});
  }
  if (!all.empty() && needs_no_help && !settled && !view.is_cut_off())
    all.push_back({Health::well, "The cluster is still working on this."});
  if (!all.empty()) return all;
  if (view.resources.empty() && settled)
    return {{Health::well, "No resource is configured. To add a database, run 'systole mysql create'."}};
  if (view.health() == Health::problems)
    return {{Health::problems, "All resources run as configured, but there are problems."}};
  return {{Health::well, settled ? "All is well." : "All resources run as configured; the cluster is still working."}};
}

std::string verdict_with_problems(const StatusView& view) {
  return verdict_text(view) + list("Problems", view.findings.texts(Health::problems));
}

std::string status_text(const StatusView& view, bool colours, bool verbose) {
  const Paint paint{colours};
  const ipc::ClusterInfo& cluster = view.cluster;
  const std::string leader =
      cluster.leader.empty() ? paint.red("none") : fmt::format("{} (term {})", cluster.leader, cluster.term.number);
  std::string text =
      fmt::format("Cluster {}, seen from {}; leader {}; quorum {}, mode {}\n", paint.bold(cluster.cluster),
                  cluster.self, leader, cluster.quorate ? "yes" : paint.red("NO"), cluster.mode);
  // In mode none, it is a warning.
  if (verbose || cluster.mode == "none") text += fmt::format("Mode {}: {}.\n", cluster.mode, cluster.guarantee);
  text += "\nNodes\n";
  for (const NodeView& node : view.nodes) text += node_text(view, node, colours);
  text += "\nResources\n";
  if (view.resources.empty()) text += "  none are configured\n";
  for (const ResourceView& resource : view.resources) text += resource_text(view, resource, colours, verbose);
  if (!view.addresses.empty()) text += "\nClients connect to\n";
  for (const AddressView& each : view.addresses)
    text += fmt::format("  {:<20} for {}{}\n", each.address, each.database,
                        !each.node.empty()                 ? ", now on " + each.node
                        : view.health() == Health::unknown ? ""
                                                           : ", now on no node");
  for (const DatabaseView& database : view.databases)
    text += list("\nClients of " + database.resource, mysql::client_lines(database.clients));
  if (!view.databases.empty()) text += "\nData\n";
  for (const DatabaseView& database : view.databases) {
    text += fmt::format("  {}: {}{}\n    {}\n", database.resource, database.summary,
                        database.durability.empty() ? "" : ", durability " + database.durability, database.risk);
    if (!database.versions.empty()) text += fmt::format("    {}\n", database.versions);
  }
  for (const FollowView& each : view.following) text += fmt::format("  {}\n", each.summary);
  for (const BackupView& each : view.backups)
    text += fmt::format("\nBackups of {}: {}\n", each.resource, join(backup_lines(each), "\n  "));
  text += "\n";
  text += list("Under way", verbose ? cluster.under_way : in_plain_words(cluster.under_way));
  text += list(paint.yellow("Problems"), problems(view, false));
  text += list(paint.yellow("Failures"), view.findings.texts(Health::well));
  text += list(paint.yellow("In the configuration, but not supported"), view.unsupported);
  text += list("Moves that apply until they are cleared", view.moves);
  text += list("Updates and reboots", view.updates);
  text += list(paint.yellow("Links (see: systole link status)"), problems(view, true));
  text += dropped(cluster);
  return text + verdict_text(view, colours);
}

std::string status_json(const StatusView& view) {
  const ipc::ClusterInfo& cluster = view.cluster;
  Json dropped = Json::object();
  for (const auto& [kind, count] : cluster.dropped_packets) dropped[kind] = count;
  return printed({{"cluster", cluster.cluster},
                  {"self", cluster.self},
                  {"mode", cluster.mode},
                  {"guarantee", cluster.guarantee},
                  {"lease_ms", cluster.lease_ms},
                  {"leader", cluster.leader},
                  {"term", {{"number", cluster.term.number}, {"node", cluster.term.node.value}}},
                  {"quorate", cluster.quorate},
                  {"settled", cluster.settled},
                  {"nodes", array(view.nodes, node_json)},
                  {"resources", array(view.resources, resource_json)},
                  {"databases", array(view.databases, database_json)},
                  {"addresses", array(view.addresses, address_json)},
                  {"backups", array(view.backups, backups_json)},
                  {"following", array(view.following, following_json)},
                  {"maintenance", view.maintenance},
                  {"health", to_words(view.health())},
                  {"under_way", cluster.under_way},
                  {"findings", array(view.findings.all(), to_json)},
                  {"problems", problems(view, false)},
                  {"unsupported", view.unsupported},
                  {"moves", view.moves},
                  {"updates", view.updates},
                  {"dropped_packets", dropped},
                  {"outages", view.findings.texts(Health::out_of_service)},
                  {"missing", view.findings.texts(Health::no_redundancy)},
                  {"advice", view.findings.advice()},
                  {"failures", view.findings.texts(Health::well)},
                  {"cut_off", view.is_cut_off()},
                  {"exit_code", view.exit_code()},
                  {"version", cluster.daemon_version}});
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
          {"problem", link.problem}};
}

double loss_percent(const ipc::LinkInfo& link) {
  return link.expected == 0 ? 0 : 100.0 * link.lost / link.expected;
}

}  // namespace systole::health
