// SPDX-License-Identifier: GPL-2.0-or-later
// Collects and evaluates the data. The scheduler's own functions derive from the history where resources run.
#include "health/status.hpp"
#include <fmt/format.h>
#include <algorithm>
#include <ctime>
#include "agents/mysql/policy/requests.hpp"
#include "cib/model/agent_ban.hpp"
#include "cib/model/lasting.hpp"
#include "cib/model/options.hpp"
#include "common/base/exit_codes.hpp"
#include "common/base/limits.hpp"
#include "common/base/names.hpp"
#include "common/base/text.hpp"
#include "common/base/time.hpp"
#include "common/config/cluster_conf.hpp"
#include "common/os/local_time.hpp"
#include "common/wire/under_way.hpp"
#include "crmd/scheduler/scheduler.hpp"
#include "health/database.hpp"
#include "health/failures.hpp"
#include "health/rollout.hpp"
#include "health/sent_keys.hpp"

namespace systole::health {
namespace {

namespace ipc = wire::ipc;

int number_of(const std::vector<cib::AttributeSet>& meta, std::string_view name, int otherwise) {
  const auto text = cib::value_of(meta, name);
  return text ? parse_int<int>(*text).value_or(otherwise) : otherwise;
}

bool is_wanted(const std::vector<cib::AttributeSet>& meta) {
  const auto role = cib::value_of(meta, "target-role");
  return !role || lower(*role) != "stopped";
}

std::string agent_of(const cib::Primitive& primitive) {
  return primitive.provider.empty() ? fmt::format("{}:{}", primitive.standard, primitive.type)
                                    : fmt::format("{}:{}:{}", primitive.standard, primitive.provider, primitive.type);
}

/// Collects the resources of the configuration. Where they run is added later.
class Lister {
 public:
  explicit Lister(int node_count) : node_count_(node_count) {}

  void operator()(const cib::Primitive& primitive) { add(primitive, ""); }
  void operator()(const cib::Group& group) {
    const bool wanted = is_wanted(group.meta);
    for (const cib::Primitive& member : group.members) {
      ResourceView& view = add(member, group.id.value);
      view.wanted = view.wanted && wanted;
    }
  }
  void operator()(const cib::Clone& clone) {
    const bool promotable = cib::is_promotable(clone);
    const bool wanted = is_wanted(clone.meta);
    const auto take = [&](const cib::Primitive& primitive, const std::string& parent) {
      ResourceView& view = add(primitive, parent);
      view.kind = promotable ? "promotable" : "clone";
      view.wanted = view.wanted && wanted;
      view.instances_wanted = std::min(number_of(clone.meta, "clone-max", node_count_), node_count_);
      if (promotable) view.promoted_wanted = promoted_max(clone);
    };
    if (const auto* const primitive = std::get_if<cib::Primitive>(&clone.child))
      take(*primitive, clone.id.value);
    else
      for (const cib::Primitive& member : std::get<cib::Group>(clone.child).members) take(member, clone.id.value);
  }

  std::vector<ResourceView> found;

 private:
  static int promoted_max(const cib::Clone& clone) {
    const int wanted = number_of(clone.meta, "promoted-max", number_of(clone.meta, "master-max", 1));
    const auto role = cib::value_of(clone.meta, "target-role");
    const bool only_unpromoted = role && cib::modern_role(*role) == "Unpromoted";
    return only_unpromoted ? 0 : wanted;
  }
  ResourceView& add(const cib::Primitive& primitive, const std::string& parent) {
    ResourceView view;
    view.id = primitive.id.value;
    view.agent = agent_of(primitive);
    view.parent = parent;
    view.kind = parent.empty() ? "primitive" : "group";
    view.wanted = is_wanted(primitive.meta);
    return found.emplace_back(std::move(view));
  }

  int node_count_;
};

void fill_instances(std::vector<ResourceView>& resources, const scheduler::View& view) {
  for (const scheduler::Active& active : scheduler::observe_active(view)) {
    const std::string id = active.resource.value.substr(0, active.resource.value.find(':'));
    const auto resource = std::ranges::find(resources, id, &ResourceView::id);
    if (resource == resources.end()) continue;
    const auto state = view.status->nodes.find(active.node);
    InstanceView instance;
    instance.node = active.node.value;
    instance.role = scheduler::to_words(active.role);
    instance.failed = active.failed;
    instance.pending = active.pending;
    instance.failure = active.failure;
    if (state != view.status->nodes.end())
      instance.fail_count = to_string(cib::counted_failures(state->second, active.resource));
    resource->managed = resource->managed && active.managed;
    const bool runs = active.role != scheduler::Role::stopped;
    resource->instances_running += runs && !active.failed ? 1 : 0;
    resource->promoted_running += active.role == scheduler::Role::promoted && !active.failed ? 1 : 0;
    if (runs || active.failed || active.pending || (instance.fail_count != "0" && !instance.fail_count.empty()))
      resource->instances.push_back(std::move(instance));
  }
  for (ResourceView& resource : resources) std::ranges::sort(resource.instances, {}, &InstanceView::node);
}

/// A database first applies all writes that it has received, which takes long after a long ALTER TABLE.
Finding not_promoted(const Situation& situation, const std::string& id) {
  const std::string node = wire::node_under_way(situation.cluster.under_way, "promote", id);
  if (const auto database = situation.databases.find(id); node.empty() && database != situation.databases.end()) {
    if (const std::string restoring = mysql::node_that_restores(database->second, situation.now_s); !restoring.empty())
      return {Kind::not_promoted,
              restoring,
              id,
              fmt::format("{} is closed while {} restores it from a backup", id, restoring),
              {mysql::how_to_watch_progress(restoring)}};
    for (const std::string& holder : mysql::holders(database->second))
      if (const auto report = database->second.reports.find(holder);
          report != database->second.reports.end() && !report->second.progress.empty())
        return {Kind::not_promoted,
                holder,
                id,
                fmt::format("{} has no primary yet, because {} {}", id, holder, report->second.progress),
                {mysql::how_to_watch_progress(holder)}};
  }
  return {
      Kind::not_promoted, node, id,
      node.empty() ? fmt::format("{} has no primary", id) : fmt::format("{} is becoming the primary on {}", id, node)};
}

/// Returns a member that has yet to say whether it runs the resource, as after an election or a restart of its crmd; ""
/// if there is none. A leader that is idle, or that starts the resource, waits for no such report.
std::string unreported_on(const Situation& situation, const std::string& id) {
  const ipc::ClusterInfo& cluster = situation.cluster;
  if (cluster.settled || !wire::node_under_way(cluster.under_way, "start", id).empty() ||
      !wire::node_under_way(cluster.under_way, "promote", id).empty())
    return {};
  const auto is_about_it = [&](const auto& each) {
    return each.first.value.substr(0, each.first.value.find(':')) == id;
  };
  for (const ipc::NodeInfo& node : cluster.nodes) {
    const auto state = situation.status.nodes.find(NodeName{node.name});
    const bool has_state = state != situation.status.nodes.end();
    if (node.witness || !node.stores || !(node.up || (has_state && state->second.member))) continue;
    if (!has_state || !state->second.online || std::ranges::none_of(state->second.history, is_about_it))
      return node.name;
  }
  return {};
}

/// Returns, by primitive, why the nodes that could run resources do not get it. A failure has a finding of its own.
std::map<std::string, std::vector<std::string>> reasons_to_stay_stopped(const Situation& situation,
                                                                        const StatusView& view) {
  std::map<std::string, std::vector<std::string>> all;
  const auto is_missing = [](const ResourceView& each) { return each.wanted && each.instances_running == 0; };
  // Otherwise the leader may have failed to decide, and so would we.
  if (!situation.cluster.settled || std::ranges::none_of(view.resources, is_missing)) return all;
  for (const scheduler::Decision& decision : scheduler::schedule_in_full(view_of(situation)).decisions) {
    if (!decision.node.empty()) continue;
    std::vector<std::string>& reasons = all[decision.resource.value.substr(0, decision.resource.value.find(':'))];
    for (const auto& [name, why] : decision.elsewhere) {
      const auto is_fit = [&name = name](const NodeView& node) {
        return node.info.name == name.value && node.info.joined && !node.info.witness && !node.standby;
      };
      if (std::ranges::any_of(view.nodes, is_fit) && !has(reasons, why)) reasons.push_back(why);
    }
  }
  for (const Failure& failure : failures_in(situation.configuration, situation.status, situation.now_s))
    all.erase(failure.resource);
  return all;
}

void judge_resource(const Situation& situation, ResourceView& resource, const std::vector<std::string>& reasons,
                    Findings& findings) {
  if (!resource.wanted) return;
  const std::string& id = resource.id;
  const int running = resource.instances_running;
  const bool works = running > 0 && resource.promoted_running >= std::min(resource.promoted_wanted, 1);
  if (resource.agent.starts_with("stonith:")) {
    if (running == 0 && !findings.has(Health::no_redundancy) && situation.cluster.settled)
      findings.add({Kind::fence_device_failed,
                    "",
                    id,
                    fmt::format("the fencing device {} does not work", id),
                    {"'systole fence test' says why"}});
  } else if (running == 0 && has(situation.new_resources, id)) {
    findings.add({Kind::unreported, "", id, fmt::format("{} is new, and has not started yet", id), {}, true});
  } else if (const std::string node = works ? "" : unreported_on(situation, id); !node.empty()) {
    resource.is_unknown = true;
    findings.add(
        {Kind::unreported, node, id, fmt::format("{} has not reported yet whether it runs {}", node, id), {}, true});
  } else if (running == 0) {
    findings.add({Kind::stopped, "", id, fmt::format("{} runs nowhere", id)});
    if (!reasons.empty()) findings.advise(fmt::format("{} starts when this has changed: {}", id, join(reasons, "; ")));
  } else if (!works) {
    findings.add(not_promoted(situation, id));
  } else if (running < resource.instances_wanted) {
    findings.add({Kind::instances_missing, "", id,
                  fmt::format("{} runs on {} of {} nodes", id, running, resource.instances_wanted)});
  }
}

/// Says which node must return if no node that is online has every acknowledged write.
void explain_missing_primary(const std::string& id, const mysql::DatabaseFacts& facts, StatusView& view) {
  const auto resource = std::ranges::find(view.resources, id, &ResourceView::id);
  if (resource == view.resources.end() || !resource->wanted || resource->promoted_wanted == 0 ||
      resource->promoted_running > 0 || resource->is_unknown)
    return;
  const std::vector<std::string> complete = mysql::holders(facts);
  const auto is_online = [&](const ipc::NodeInfo& node) { return node.up && std::ranges::count(complete, node.name); };
  if (std::ranges::any_of(view.cluster.nodes, is_online)) return;
  const auto restored = mysql::obstacle_by_mark(facts);
  if (restored)
    view.findings.add({Kind::data_offline, "", id, fmt::format("{}: {}", id, restored->why), {restored->advice}});
  if (restored || complete.empty()) return;
  const std::string names = join(complete, " and ");
  view.findings.add(
      {Kind::data_offline,
       complete.front(),
       id,
       fmt::format("only {} {} every acknowledged write of {}", names, complete.size() == 1 ? "has" : "have", id),
       {fmt::format("if {} cannot return, 'systole mysql status' says how to continue without it", names)}});
  // The leader resigns by itself only where that is known to be harmless.
  if (has({"witness", "majority"}, view.cluster.mode) && !view.cluster.leader.empty())
    view.findings.advise(
        fmt::format("if only the link between {0} and {1} has failed, 'systemctl stop systole' on {1} lets {0} serve",
                    complete.front(), view.cluster.leader));
}

/// The CIB says only that a promotion once succeeded. Without monitors, it even shows a server that has ended.
void judge_promoted(const std::string& id, const mysql::DatabaseFacts& facts, StatusView& view) {
  const auto resource = std::ranges::find(view.resources, id, &ResourceView::id);
  if (resource == view.resources.end() || resource->promoted_running == 0) return;
  const std::string& primary = facts.record.primary;
  const auto reported = facts.reports.find(primary);
  if (reported == facts.reports.end()) {
    view.findings.add({Kind::unreported,
                       primary,
                       id,
                       fmt::format("{}: {} has not reported whether it accepts writes", id, primary),
                       {},
                       !has(facts.outdated, primary)});
    return;
  }
  const auto kind = reported->second.kind;
  if (kind == mysql::Report::Kind::primary) return;
  if (!resource->managed && kind == mysql::Report::Kind::down)
    view.findings.add(
        {Kind::server_ended, primary, id,
         fmt::format("the server of {} on {} has ended, and the cluster does not restart it now", id, primary)});
  else
    view.findings.add({Kind::primary_unconfirmed,
                       primary,
                       id,
                       fmt::format("{}: {} has not confirmed that it accepts writes", id, primary),
                       {},
                       true});
}

bool is_read_only_copy(const mysql::DatabaseFacts& facts) {
  return std::ranges::any_of(follow_views("", facts, 0), [](const FollowView& each) {
    return !each.report.is_remote && each.report.stage && each.report.stage < mysql::FollowStage::opening;
  });
}

/// `endings`: what would stop if its node failed now.
void count_copies(const Situation& situation, const std::vector<Ending>& endings, StatusView& view) {
  for (const auto& [id, facts] : situation.databases) {
    const std::string &primary = facts.record.primary, &in_sync = facts.record.in_sync;
    const auto reported = facts.reports.find(primary);
    const auto resource = std::ranges::find(view.resources, id, &ResourceView::id);
    if (reported == facts.reports.end() || reported->second.kind != mysql::Report::Kind::primary ||
        resource == view.resources.end() || resource->promoted_running == 0)
      continue;
    DatabaseView database{.resource = id, .primary = primary, .copies = {primary}, .summary = {}, .risk = {}};
    const bool has_second = !in_sync.empty() && !mysql::obstacle_to_takeover(facts, id, in_sync);
    if (has_second) database.copies.push_back(in_sync);
    // since_s is when the record last changed. That is not the time to show if its replica has failed since then, or if
    // the report is about another record.
    const mysql::Report& report = reported->second;
    const bool is_current = report.epoch == facts.record.epoch && report.sequence == facts.record.sequence;
    if (is_current && (has_second || in_sync.empty())) database.since_s = report.metrics.since_s;
    database.summary = fmt::format("{} ({}){}", has_second ? "2 usable copies" : "only 1 usable copy",
                                   join(database.copies, ", "), since_words(database.since_s, situation.now_s));
    const auto is_needed = [&](const Ending& ending) {
      return ending.resource == database.resource || std::ranges::any_of(view.addresses, [&](const AddressView& each) {
               return each.database == database.resource && each.resource == ending.resource;
             });
    };
    const bool stops =
        !resource->managed || cannot_be_fenced(situation, primary) || std::ranges::any_of(endings, is_needed);
    database.risk = fmt::format("if {} fails now, {}", primary,
                                !has_second ? "the service stops, and newer writes exist only on its disk"
                                : stops     ? "the service stops, but no acknowledged write is lost"
                                            : in_sync + " takes over with every acknowledged write");
    if (!has_second && is_read_only_copy(facts))
      database.risk = fmt::format("if {} fails now, only this copy stops", primary);
    if (has_second && !mysql::uncovered_tables(facts).empty()) database.risk += " (InnoDB tables only)";
    if (has_second && !stops) database.failover_s = facts.reports.at(in_sync).failover_s;
    if (database.failover_s > 0) {
      const FailoverDelay delay = delay_by_others(situation, id, primary);
      database.risk += fmt::format(", in about {} s", database.failover_s);
      database.failover_s += static_cast<unsigned>(delay.longest / 1s);
      if (!delay.operations.empty())
        database.risk += fmt::format(", or in up to {} s if it must wait for {}", database.failover_s,
                                     join(delay.operations, " and "));
    }
    database.versions = mysql::versions_in_words(mysql::releases_of(facts));
    const auto durability = mysql::durability_of(facts);
    if (durability) database.durability = to_string(*durability);
    if (has_second && durability > mysql::Durability::lossless) database.risk += "; a cut of all links can lose writes";
    database.serves_all = mysql::is_known_to_serve(facts);
    database.clients = mysql::known_clients(facts);
    view.databases.push_back(std::move(database));
  }
}

/// Adds databases that cannot work, and resources that would stop if their node failed. Returns these.
std::vector<Ending> judge_continuity(const Situation& situation, StatusView& view) {
  for (const auto& [resource, facts] : situation.databases) {
    explain_missing_primary(resource, facts, view);
    judge_promoted(resource, facts, view);
    judge_database(resource, expects_rollout(situation.configuration, resource) ? without_minor_updates(facts) : facts,
                   view.findings);
  }
  std::vector<Ending> endings = without_takeover(situation);
  count_copies(situation, endings, view);
  for (const Ending& ending : endings) {
    if (ending.nodes_missing && view.findings.has(Health::no_redundancy))
      continue;  // the offline nodes are listed already
    view.findings.add({Kind::no_failover, "", ending.resource,
                       fmt::format("{} cannot fail over: {}", ending.resource, ending.why), ending.advice,
                       ending.heals});
  }
  return endings;
}

Finding failed_disk(const ipc::NodeInfo& node) {
  return {Kind::disk_failed,
          node.name,
          "",
          fmt::format("{} cannot write to its disk (is it full, or hanging?){}", node.name,
                      node.witness  ? ", so it has no vote"
                      : node.joined ? ", so it could not take over"
                                    : " and runs nothing until it can"),
          {fmt::format("on {}, see 'df -h /var/lib/systole' and 'journalctl -u systole*'", node.name)}};
}

/// Names the port for an offline node that was never heard, or that is heard but does not hear this node.
void suspect_firewall(const ipc::NodeInfo& node, Findings& findings) {
  const auto is_suspect = [](const ipc::LinkInfo& link) { return !link.ever_heard || link.state == "up"; };
  if (node.up || std::ranges::none_of(node.links, is_suspect)) return;
  findings.advise(
      fmt::format("if systole runs on the other machines, check that UDP port {} (or the port in cluster.conf) "
                  "passes between them in both directions",
                  config::default_port));
}

void judge_cut_off(const ipc::ClusterInfo& cluster, Findings& findings) {
  const std::string &self = cluster.self, silent = silent_nodes(cluster);
  const auto own = std::ranges::find(cluster.nodes, self, &ipc::NodeInfo::name);
  if (cluster.configuration == Stamp{}) {  // it never had one: it has not been in the cluster
    findings.add(
        {silent.empty() ? Kind::leaderless : Kind::cut_off,
         self,
         "",
         fmt::format("{} is not in the cluster yet, and runs nothing", self),
         {"start systole on all nodes",
          fmt::format(
              "if {0} is new to a running cluster, copy its cluster.conf to the other nodes, and restart systole "
              "there, one node after the other",
              self),
          "if they know it already, check the network between them"}});
  } else {
    const bool stores = own == cluster.nodes.end() || own->stores;
    findings.add(
        {silent.empty() && stores ? Kind::leaderless : Kind::cut_off, self, "",
         fmt::format("{}, and runs nothing", silent.empty() ? fmt::format("{} knows no leader", self) : silent)});
    for (const ipc::NodeInfo& node : cluster.nodes)
      if (node.up && !node.stores) findings.add(failed_disk(node));
    for (const ipc::NodeInfo& node : cluster.nodes)
      if (node.up && node.stores && stores && node.name != self)
        findings.advise(
            fmt::format("{0} is heard. If it knows no leader either, see 'journalctl -u systole*' there, and "
                        "whether /var/lib/systole can be written",
                        node.name));
    if (silent.empty()) return;
    if (cluster.mode == "fencing")
      findings.advise("only if the other node's power is off: 'systole confirm-lost NODE' lets this one start");
    findings.advise("run 'systole status' on the other nodes: they may serve the clients");
    findings.advise(
        fmt::format("if they do, repair the network of {0}, and it rejoins by itself. If not, clients have no service "
                    "until one of them is on, runs systole, and has a working network to {0}",
                    self));
  }
  for (const ipc::NodeInfo& node : cluster.nodes) suspect_firewall(node, findings);
}

/// A node joins within seconds after its links are up, and hears all others within a few keepalives.
constexpr std::int64_t join_takes_ms = 15'000, hearing_all_takes_ms = 5'000;

/// Whether the node was heard again a moment ago. Its other links may follow.
bool is_new_here(const ipc::NodeInfo& node) {
  return node.up && !node.links.empty() && std::ranges::none_of(node.links, [](const ipc::LinkInfo& link) {
           return link.state == "up" && link.lasts_ms >= hearing_all_takes_ms;
         });
}

/// Whether this node was alone a moment ago, because it started or its network was down. It cannot judge the others
/// yet.
bool is_just_connected(const ipc::ClusterInfo& cluster) {
  const auto is_heard = [](const ipc::NodeInfo& node) { return node.up && !node.links.empty(); };
  return std::ranges::any_of(cluster.nodes, is_heard) &&
         std::ranges::all_of(cluster.nodes, [&](const auto& node) { return !is_heard(node) || is_new_here(node); });
}

/// Whether this node's crmd has started a moment ago, so that it cannot have heard the others yet.
bool has_just_started(const ipc::ClusterInfo& cluster) {
  const auto is_new = [](const ipc::LinkInfo& link) {
    return !link.ever_heard && link.silent_ms < hearing_all_takes_ms;
  };
  return std::ranges::any_of(cluster.nodes, [&](const auto& node) { return std::ranges::any_of(node.links, is_new); });
}

void judge_node(const Situation& situation, const NodeView& node, StatusView& view) {
  const std::string& name = node.info.name;
  Findings& findings = view.findings;
  if (node.awaited) {
    findings.add({Kind::node_not_heard_yet,
                  name,
                  "",
                  fmt::format("{} does not hear {} yet", view.cluster.self, name),
                  {},
                  true});
  } else if (!node.info.up) {
    findings.add(
        {Kind::node_offline,
         name,
         "",
         fmt::format("node {} is offline", name),
         {fmt::format("check {}: it must be on and respond (if it hangs, reset it), run {}, and have a working network",
                      name, node.info.witness ? "systole-witness" : "systole")}});
    suspect_firewall(node.info, findings);
    if (node.unclean)
      findings.advise(fmt::format(
          "{0} is not fenced yet. If that fails, switch it off, then run 'systole confirm-lost {0}'", name));
  } else if (!node.info.stores) {
    findings.add(failed_disk(node.info));
  } else if (!node.info.joined && !node.info.witness && !view.cluster.leader.empty()) {
    findings.add({Kind::node_not_joined, name, "", fmt::format("node {} has not joined", name), {}, true});
    if (std::ranges::any_of(node.info.links, [](const ipc::LinkInfo& link) { return link.lasts_ms > join_takes_ms; }))
      findings.advise(
          fmt::format("on {}, run 'systole link status': it may not reach {}, the leader", name, view.cluster.leader));
  } else if (node.standby) {
    findings.add({Kind::node_in_standby,
                  name,
                  "",
                  fmt::format("node {} is in standby", name),
                  {how_to_end_standby(situation, name)}});
  } else if (node.maintenance && !view.maintenance) {
    findings.add({Kind::maintenance,
                  name,
                  "",
                  fmt::format("node {} is in maintenance", name),
                  {fmt::format("to end it: crm_attribute --node {} --name maintenance --delete", name)}});
  }
  for (const auto& [other, unheard] : situation.unheard)
    if (node.info.up && other != view.cluster.self && has(words(unheard), name))
      findings.add({Kind::link_dead,
                    name,
                    "",
                    fmt::format("{} does not hear {}", other, name),
                    {is_new_here(node.info) ? "" : fmt::format("on {}, run 'systole link status'", other)},
                    is_new_here(node.info)});
  for (std::size_t i = 0; node.info.up && i < node.info.links.size(); ++i) {
    if (node.info.links[i].state != "dead") continue;
    if (!findings
             .add(
                 {Kind::link_dead, name, "", fmt::format("link {} to {} is dead", i, name), {}, is_new_here(node.info)})
             .heals)
      findings.advise(
          fmt::format("check the cable, switch and firewall of link {} between {} and {}", i, view.cluster.self, name));
  }
}

/// Warns if one more loss would stop everything. An administrator might restart the wrong node now.
void judge_quorum(const ipc::ClusterInfo& cluster, Findings& findings) {
  if ((cluster.mode != "majority" && cluster.mode != "witness") || !cluster.quorate ||
      findings.has(Health::out_of_service))
    return;
  std::vector<std::string> voters;
  for (const ipc::NodeInfo& node : cluster.nodes)
    if (node.up && node.stores) voters.push_back(node.name);
  const auto votes = std::ssize(voters);
  if (votes == std::ssize(cluster.nodes) || 2 * (votes - 1) > std::ssize(cluster.nodes)) return;
  if (findings.advice().empty()) return;  // the missing node may be back in a moment
  findings.advise(fmt::format("until then, keep {} running and connected: without one of them, everything stops",
                              join(voters, " and ")));
}

/// Until there is a leader for the first time, running resources keep running, but are in no history. In mode fencing,
/// a node that is alone and does not lead is waiting, too: it lost the other one before it was up to date.
bool is_starting(const Situation& situation) {
  const ipc::ClusterInfo& cluster = situation.cluster;
  if (cluster.mode == "fencing" && cluster.leader.empty() && !silent_nodes(cluster).empty()) return true;
  return situation.cluster.leader.empty() && !situation.configuration.resources.empty() &&
         std::ranges::all_of(situation.status.nodes, [](const auto& node) { return node.second.history.empty(); });
}

Finding waiting_for_leader(const ipc::ClusterInfo& cluster) {
  const auto is_long_heard = [](const ipc::NodeInfo& node) {  // this node has no links
    return node.links.empty() || std::ranges::any_of(node.links, [](const ipc::LinkInfo& link) {
             return link.state == "up" && link.lasts_ms >= join_takes_ms;
           });
  };
  std::vector<std::string> others;
  for (const ipc::NodeInfo& node : cluster.nodes)
    if (!node.up && node.name != cluster.self) others.push_back(node.name);
  if (cluster.mode == "fencing" && !others.empty())
    return {Kind::starting,
            cluster.self,
            "",
            fmt::format("{} waits until it hears {}", cluster.self, others.front()),
            {fmt::format("start {0} or repair the network. {0} may be serving clients, so make sure that its power is "
                         "off before you run 'systole confirm-lost {0}'",
                         others.front())}};
  if (others.empty() && cluster.nodes.size() > 1 && std::ranges::all_of(cluster.nodes, is_long_heard))
    return {Kind::leaderless,
            cluster.self,
            "",
            fmt::format("{} hears all nodes, but knows no leader, so nothing is started", cluster.self),
            {"a node that cannot write to its disk has no vote: see 'systole status' and 'df -h /var/lib/systole' on "
             "each"}};
  return {Kind::starting, cluster.self, "",
          fmt::format("{} {}. What runs already keeps running", cluster.self,
                      others.empty() ? "waits for a leader"
                                     : fmt::format("waits for {} for some seconds", join(others, " and ")))};
}

/// Removes the local node's instances. Its lease has expired, so that it has stopped them, but the last reports still
/// show them as running.
void forget_own_instances(StatusView& view) {
  for (ResourceView& resource : view.resources)
    std::erase_if(resource.instances, [&](const InstanceView& each) { return each.node == view.cluster.self; });
}

/// Omits the failures that one of the `endings` names as its reason.
void add_failures(const Situation& situation, const std::vector<Ending>& endings, StatusView& view) {
  for (const Failure& failure : failures_in(situation.configuration, situation.status, situation.now_s)) {
    const auto stands_by = [&](const NodeView& node) { return node.standby && node.info.name == failure.node; };
    const auto names_it = [&](const Ending& ending) {
      return ending.resource == failure.resource && has(ending.failed_on, failure.node);
    };
    if ((failure.operation != "stop" && std::ranges::any_of(view.nodes, stands_by)) ||
        std::ranges::any_of(endings, names_it))
      continue;
    const Recovery recovery = recovery_of(situation, failure);
    view.findings.add({recovery.ignored ? Kind::failure_ignored : Kind::operation_failed, failure.node,
                       failure.resource, recovery.text, recovery.advice});
  }
}

/// Omits what an agent has reported about a replica if judge_continuity() explains its present state.
void add_complaints(const Situation& situation, Findings& findings) {
  for (const Complaint& each : complaints_in(situation.status, situation.now_s)) {
    const auto database = situation.databases.find(each.resource);
    const bool explained =
        database != situation.databases.end() && database->second.record.primary != each.node &&
        (each.cause == Cause::not_joined || (database->second.reports.contains(each.node) &&
                                             mysql::obstacle_to_takeover(database->second, each.resource, each.node)));
    if (!explained) findings.add({Kind::agent_warning, each.node, each.resource, each.text});
  }
}

/// Adds the certificates that expire soon.
void judge_certificates(const Situation& now, Findings& findings) {
  for (const CertificateView& each : certificates_in(now)) {
    if (each.expires_s > now.now_s + limits::certificate_warning_s) continue;
    const bool of_page = each.resource.empty();
    findings.add(
        {Kind::certificate_expires, each.node, each.resource,
         fmt::format("the TLS certificate of {} on {} {} on {}: {}", of_page ? "the web page" : each.resource,
                     each.node, each.expires_s < now.now_s ? "expired" : "expires",
                     local_time(each.expires_s, "%Y-%m-%d"),
                     of_page ? fmt::format("replace {} there", web_certificate_file)
                             : "replace the file that ssl_cert names, then run 'FLUSH LOCAL SSL' there (MySQL: "
                               "'ALTER INSTANCE RELOAD TLS')")});
  }
}

void judge_mode(const Situation& now, Findings& findings) {
  if (std::ranges::count(now.cluster.nodes, false, &wire::ipc::NodeInfo::witness) == 1)
    for (const auto& [id, facts] : now.databases)
      if (!is_read_only_copy(facts))
        findings.add({Kind::database_warning, "", id,
                      fmt::format("{} has no second server: 'systole node add' prints the command for one", id)});
  const auto accepted = cib::property(now.configuration, cib::split_brain_accepted);
  if ((now.cluster.mode != "none" && now.cluster.mode != "ping") || parse_bool(accepted.value_or("")).value_or(true))
    return;
  findings.add(
      {Kind::split_brain_possible, "", "",
       fmt::format("if the network between the nodes fails, both can become active, and the writes of one are "
                   "lost. Add a witness ('systole node add'), or accept that: systole config set {}=true --yes",
                   cib::split_brain_accepted)});
}

/// The cluster takes nothing over until the lost node is fenced, whichever that is.
void judge_fencing(const Situation& now, StatusView& view) {
  if (view.resources.empty() || std::ranges::count(now.cluster.nodes, false, &ipc::NodeInfo::witness) < 2) return;
  for (const ipc::NodeInfo& node : now.cluster.nodes)
    if (!node.witness && cannot_be_fenced(now, node.name))
      view.findings.add({Kind::fence_device_failed,
                         node.name,
                         "",
                         fmt::format("no working device can fence {}", node.name),
                         {"'systole fence test' checks the devices, and 'systole fence add' adds one"}});
}

/// A promotion and an address do not prove that clients can write. The canary's first result does.
void await_canaries(const Situation& now, Findings& findings) {
  for (const auto& [id, facts] : now.databases)
    for (const auto& [node, report] : facts.reports)
      if (report.kind != mysql::Report::Kind::down && report.canary.state == mysql::CanaryReport::State::pending)
        findings.add({Kind::unreported,
                      node,
                      id,
                      fmt::format("{}: {} has not found out yet whether clients can write", id, node),
                      {},
                      true});
}

/// Only a leader notes that a node's resources have stopped, also if the node has returned since.
void doubt_other_nodes(StatusView& view) {
  constexpr std::int64_t election_ms = 10'000;
  const auto is_gone = [](const ipc::NodeInfo& node) {
    return !node.up && std::ranges::all_of(node.links, [](const ipc::LinkInfo& link) {
      const std::int64_t deadtime_ms = link.silent_ms - link.lasts_ms;
      return link.lasts_ms > election_ms + 2 * deadtime_ms;
    });
  };
  const auto votes =
      std::ranges::count_if(view.cluster.nodes, [&](auto& node) { return node.stores && !is_gone(node); });
  if (2 * votes <= std::ssize(view.cluster.nodes))
    view.findings.add(
        {Kind::unreported, "", "", "too few nodes can vote for a leader, so what is shown may have stopped"});
  for (const ipc::NodeInfo& node : view.cluster.nodes) {
    const auto is_there = [&](const ResourceView& resource) {
      return std::ranges::contains(resource.instances, node.name, &InstanceView::node);
    };
    if (is_gone(node) && std::ranges::any_of(view.resources, is_there))
      view.findings.add(
          {Kind::unreported,
           node.name,
           "",
           fmt::format("what is shown on {} has probably stopped, and nothing takes over without a leader", node.name),
           {"a node that cannot write to its disk has no vote: see 'df -h /var/lib/systole' on each"}});
  }
}

/// For a node that knows what the others do.
void judge_cluster(const Situation& situation, StatusView& view) {
  Findings& findings = view.findings;
  if (view.cluster.leader.empty())  // the lease is still valid, so that all resources continue
    findings.add({Kind::election, "", "", "the nodes are electing a leader", {}, true});
  else if (!view.cluster.quorate)
    findings.add({Kind::no_quorum, "", "", "no quorum"});
  if (view.cluster.leader.empty()) doubt_other_nodes(view);
  if (view.maintenance)
    findings.add({Kind::maintenance,
                  "",
                  "",
                  "the cluster is in maintenance, so nothing is monitored or restarted",
                  {std::string(how_to_end_maintenance)}});
  if (lacks_fencing(situation)) findings.add({Kind::fencing_disabled, "", "", "fencing is not enabled"});
  for (const NodeView& node : view.nodes) judge_node(situation, node, view);
  auto reasons = reasons_to_stay_stopped(situation, view);
  for (ResourceView& resource : view.resources) judge_resource(situation, resource, reasons[resource.id], findings);
  const std::vector<Ending> endings = judge_continuity(situation, view);
  judge_quorum(view.cluster, findings);
  if (findings.exit_code() == 0 && view.cluster.settled) judge_fencing(situation, view);
  if (findings.exit_code() == 0 && !view.databases.empty()) await_canaries(situation, findings);
  add_failures(situation, endings, view);
  add_complaints(situation, findings);
  for (const auto& [resource, facts] : situation.databases) {
    if (const auto backups = judge_backups(resource, facts, situation.now_s, findings))
      view.backups.push_back(*backups);
    for (const FollowView& copy : follow_views(resource, facts, situation.now_s))
      if (view.following.emplace_back(copy).finding) findings.add(*copy.finding);
  }
  judge_certificates(situation, findings);
  judge_mode(situation, findings);
  judge_rollout(situation, view);
  judge_sent_keys(situation.configuration, situation.now_s, findings);
  for (const auto& [node, value] : situation.web)
    if (!parse_int<std::int64_t>(value))
      findings.add({Kind::web_failed, node, "", fmt::format("the web page cannot start on {}: {}", node, value)});
  for (const auto& [node, value] : situation.undelivered)
    findings.add({Kind::alert_undelivered,
                  node,
                  "",
                  fmt::format("{} cannot send an alert to {}", node, value),
                  {fmt::format("The alert is tried again each minute. Test on {}: systole alert test", node)}});
}

/// Returns a sentence for each constraint that `systole move` or crm_resource has left, unless it expires.
std::vector<std::string> permanent_moves(const cib::Configuration& configuration) {
  std::vector<std::string> moves;
  for (const cib::Location& each : configuration.locations) {
    const bool prefers = each.id.starts_with("cli-prefer-");
    if ((!prefers && !each.id.starts_with("cli-ban-")) || each.node.value.empty()) continue;
    moves.push_back(fmt::format("{} {} {}. To forget it: systole move {} --clear", each.resource.value,
                                prefers ? "is kept on" : "is kept away from", each.node.value, each.resource.value));
  }
  return moves;
}

/// Returns the resources with a parameter `ip` that must run where another resource is promoted.
std::vector<AddressView> clients_addresses(const cib::Configuration& configuration, const StatusView& view) {
  std::vector<AddressView> all;
  const auto is_named = [](const ResourceView& resource, const ResourceId& id) {
    return resource.id == id.value || resource.parent == id.value;
  };
  for (const cib::Colocation& each : configuration.colocations) {
    const auto database =
        std::ranges::find_if(view.resources, [&](const auto& one) { return is_named(one, each.with); });
    if (database == view.resources.end() || each.score != Score::infinity() ||
        cib::modern_role(each.with_role) != "Promoted")
      continue;
    for (const ResourceView& resource : view.resources) {
      const cib::Primitive* const primitive = cib::find_primitive(configuration, ResourceId{resource.id});
      if (!is_named(resource, each.resource) || primitive == nullptr) continue;
      const auto ip = cib::value_of(primitive->instance, "ip");
      if (!ip) continue;
      all.push_back({ip->substr(0, ip->find('/')), resource.id, database->id});
      for (const InstanceView& instance : resource.instances)
        if (instance.role == "Started" && !instance.failed) all.back().node = instance.node;
    }
  }
  return all;
}

bool is_expelled(const ipc::ClusterInfo& cluster) {
  const auto self = std::ranges::find(cluster.nodes, cluster.self, &ipc::NodeInfo::name);
  return self != cluster.nodes.end() && !self->stores && !self->witness && cluster.lease_ms == 0 &&
         cluster.leader != cluster.self;
}

/// The leader tells such a node nothing, so what it knows about the others is old.
void judge_expelled(const ipc::ClusterInfo& cluster, Findings& findings) {
  Finding disk = failed_disk({.name = cluster.self, .links = {}});
  disk.kind = Kind::cut_off;
  disk.advice.push_back(fmt::format("run 'systole status' on {} to see the rest of the cluster", cluster.leader));
  findings.add(std::move(disk));
}

}  // namespace

StatusView make_status(const Situation& situation) {
  StatusView view;
  const ipc::ClusterInfo& cluster = situation.cluster;
  const scheduler::View seen = view_of(situation);
  Lister lister(static_cast<int>(std::ranges::count(cluster.nodes, false, &ipc::NodeInfo::witness)));
  for (const cib::Resource& resource : situation.configuration.resources) std::visit(lister, resource);
  view.resources = std::move(lister.found);
  for (ResourceView& each : view.resources)
    for (const cib::Location& location : situation.configuration.locations)
      if (location.resource.value == (each.parent.empty() ? each.id : each.parent) &&
          location.id == cib::removal_ban(location.resource))
        each.wanted = false;
  fill_instances(view.resources, seen);
  const auto fitness = scheduler::observe_nodes(seen);
  for (const ipc::NodeInfo& info : cluster.nodes) {
    NodeView node{.info = info, .awaited = !info.up && is_just_connected(cluster)};
    for (const scheduler::NodeFitness& fit : fitness)
      if (fit.node.value == info.name) {
        node.standby = fit.standby;
        node.maintenance = fit.maintenance;
        node.unclean = fit.unclean;
      }
    view.nodes.push_back(std::move(node));
  }
  view.cluster = cluster;
  const auto maintenance = cib::value_of(situation.configuration.cluster_properties, "maintenance-mode");
  view.maintenance = maintenance && parse_bool(*maintenance).value_or(false);
  view.unsupported = situation.configuration.unsupported;
  view.addresses = clients_addresses(situation.configuration, view);
  view.moves = permanent_moves(situation.configuration);
  const bool runs_nothing = cluster.leader.empty() && cluster.lease_ms == 0;
  // In the modes none and fencing, a node has a lease without a leader.
  const bool is_outside = runs_nothing || (cluster.leader.empty() && cluster.configuration == Stamp{});
  if (runs_nothing) forget_own_instances(view);
  for (const std::string& each : cluster.problems) view.findings.add({Kind::manager_problem, "", "", each});
  // This node is joining, cut off, waiting for the first leader, or a member. Only a member can judge the other nodes.
  const bool has_quorum_or_lease = cluster.quorate || !runs_nothing;
  if (is_outside && (has_just_started(cluster) || (has_quorum_or_lease && is_just_connected(cluster))))
    view.findings.add({Kind::joining, cluster.self, "",
                       fmt::format("{} is joining the cluster, and knows no leader yet", cluster.self)});
  else if (is_outside)
    judge_cut_off(cluster, view.findings);
  else if (is_expelled(cluster))
    judge_expelled(cluster, view.findings);
  else if (is_starting(situation))
    view.findings.add(waiting_for_leader(cluster));
  else
    judge_cluster(situation, view);
  for (Finding& each : degraded_links(cluster)) view.findings.add(std::move(each));
  for (AddressView& each : view.addresses)
    if (view.knows_only_itself()) each.node.clear();
  return view;
}

std::vector<Finding> degraded_links(const ipc::ClusterInfo& cluster) {
  std::vector<Finding> all;
  for (const ipc::NodeInfo& node : cluster.nodes)
    for (std::size_t i = 0; i < node.links.size(); ++i)
      if (const ipc::LinkInfo& link = node.links[i]; !link.problem.empty())
        all.push_back({Kind::link_degraded, node.name, "",
                       fmt::format("link {} to {} ({}): {}", i, node.name, link.address, link.problem)});
  return all;
}

std::string silent_nodes(const ipc::ClusterInfo& cluster) {
  std::vector<std::string> silent;
  for (const ipc::NodeInfo& node : cluster.nodes)
    if (!node.up) silent.push_back(node.name);
  return silent.empty() ? "" : fmt::format("{} does not hear {}", cluster.self, join(silent, " and "));
}

std::string unread_nodes(const config::ClusterConf& file, const ipc::ClusterInfo& cluster) {
  std::vector<std::string> added;
  for (const config::NodeConf& node : file.nodes)
    if (std::ranges::find(cluster.nodes, node.name, &ipc::NodeInfo::name) == cluster.nodes.end())
      added.push_back(node.name);
  if (added.empty()) return {};
  return fmt::format(
      "{} was added to cluster.conf, but is not in the cluster yet: copy the file to all nodes, then run 'systemctl "
      "restart systole' and 'systole wait' on one node after the other",
      join(added, " and "));
}

std::vector<CertificateView> certificates_in(const Situation& now) {
  std::vector<CertificateView> all;
  for (const auto& [resource, facts] : now.databases)
    for (const auto& [node, report] : facts.reports) all.push_back({node, resource, report.metrics.expires_s});
  for (const auto& [node, value] : now.web) all.push_back({node, "", parse_int<std::int64_t>(value).value_or(0)});
  std::erase_if(all, [](const CertificateView& each) { return each.expires_s <= 0; });
  return all;
}

}  // namespace systole::health
