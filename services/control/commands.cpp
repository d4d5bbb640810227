// SPDX-License-Identifier: GPL-2.0-or-later
#include "services/control/commands.hpp"
#include <fmt/format.h>
#include <unistd.h>
#include <algorithm>
#include <ctime>
#include <filesystem>
#include "cib/xml/cib_xml.hpp"
#include "cib/xml/resource_xml.hpp"
#include "common/base/exit_codes.hpp"
#include "common/base/ip.hpp"
#include "common/base/names.hpp"
#include "common/base/text.hpp"
#include "common/base/time.hpp"
#include "common/client/manager.hpp"
#include "common/client/stored_attribute.hpp"
#include "common/config/cluster_conf.hpp"
#include "common/os/child.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"
#include "common/os/interrupt.hpp"
#include "common/os/subprocess.hpp"
#include "common/wire/codec.hpp"
#include "health/failures.hpp"
#include "health/outages.hpp"
#include "health/requests.hpp"
#include "health/status.hpp"
#include "services/control/requests.hpp"

namespace systole::control {
namespace {

namespace ipc = wire::ipc;

constexpr std::string_view systole_tool = "systole";
constexpr Duration check_again = 200ms, report_after = 5s, report_again = 10s;
constexpr int quiet_checks = 3;

Result<bool> is_controller_idle() {
  const auto leader = run_tool({"crmadmin", "--dc_lookup", "--output-as=xml"});
  if (!leader) return leader.error();
  const auto node = cib::select_first(*leader, "//dc", "node_name");
  if (!node) return false;
  const auto state = run_tool({"crmadmin", "--status", *node, "--output-as=xml"});
  if (!state) return state.error();
  return cib::select_first(*state, "//crmd", "state") == "S_IDLE";
}

/// If the first result of a monitor is "degraded", Pacemaker records it as pending for good, and version 3's
/// crm_resource waits for it. So it is also enough that the controller is idle before and after a wait in vain.
Result<void> wait_for_pacemaker(Duration limit) {
  const Deadline deadline = Deadline::in(limit);
  for (bool was_idle = false;;) {
    const auto waited =
        run_child({"crm_resource", "--wait", "--timeout", "3s"}, process_environment(), boot_time() + 30s);
    if (!waited) return waited.error();
    if (waited->code == exit_code::ok) return {};
    if (waited->code != exit_code::timeout) return Error{Errc::io, std::string(trim(waited->err))};
    const auto is_idle = is_controller_idle();  // fails during an election
    if (was_idle && is_idle && *is_idle) return {};
    was_idle = is_idle && *is_idle;
    if (deadline.over())
      return Error{Errc::timeout,
                   fmt::format("Pacemaker is still busy after {} s: {}", to_ms(limit) / 1000, trim(waited->err))};
  }
}

/// Returns the reply's exit code, after printing the reason for a failure.
template <class Reply>
int answer(ToolContext& context, const Result<Reply>& reply) {
  if (!reply) return fail(context, systole_tool, reply.error());
  if (reply->exit_code != 0) context.err += fmt::format("{}: {}\n", systole_tool, reply->text);
  return reply->exit_code;
}

/// Removes all matches. client: the command, as 'systole events' and the CIB show it.
Result<ipc::Reply> erase(DaemonLink& daemon, const std::string& client, const std::string& xpath) {
  return daemon.ask(
      ipc::ChangeCib{{.kind = cib::ChangeKind::erase, .xpath = xpath, .all_matches = true, .client = client}});
}

/// The configured resource that the user means. For a member of a group or clone, that is the group or clone.
struct Target {
  std::string id;
  bool promotable = false;
  std::string now_on;  // where it runs (or is promoted); "" if nowhere
};

bool is_promotable(const cib::Resource& resource) {
  const auto* const clone = std::get_if<cib::Clone>(&resource);
  return clone != nullptr && cib::is_promotable(*clone);
}

std::string home_of(const health::StatusView& status, const std::string& id, bool promotable) {
  for (const health::ResourceView& resource : status.resources) {
    if (resource.id != id && resource.parent != id) continue;
    for (const health::InstanceView& instance : resource.instances)
      if (instance.role == "Promoted" || (!promotable && instance.role == "Started")) return instance.node;
  }
  return "";
}

Result<Target> find_target(const health::Situation& situation, const std::string& resource, const std::string& node) {
  const cib::Resource* const top = cib::find_top(situation.configuration, ResourceId{resource});
  if (top == nullptr) return Error{Errc::not_found, fmt::format("there is no resource '{}'", resource)};
  const health::StatusView status = health::make_status(situation);
  if (!node.empty() &&
      std::ranges::none_of(status.nodes, [&](const health::NodeView& one) { return one.info.name == node; }))
    return Error{Errc::not_found, fmt::format("there is no node '{}'", node)};
  Target target{cib::id_of(*top).value, is_promotable(*top), ""};
  target.now_on = home_of(status, target.id, target.promotable);
  return target;
}

/// Selects the constraints of `systole move` and crm_resource, which use the same ids.
std::string own_constraints(const std::string& resource) {
  return fmt::format("//rsc_location[(@id='cli-prefer-{0}' or starts-with(@id,'cli-ban-{0}-on-')) and @rsc='{0}']",
                     resource);
}

bool is_own(const cib::Location& each, const std::string& resource) {
  return each.resource.value == resource && (each.id == fmt::format("cli-prefer-{}", resource) ||
                                             each.id.starts_with(fmt::format("cli-ban-{}-on-", resource)));
}

int clear_moves(ToolContext& context, const std::string& resource, const std::string& as_typed = {}) {
  const std::string xpath = resource.empty()
                                ? "//rsc_location[starts-with(@id,'cli-prefer-') or starts-with(@id,'cli-ban-')]"
                                : own_constraints(resource);
  const auto reply = erase(*context.daemon, health::to_client({"move--clear", "", as_typed}), xpath);
  if (const int code = answer(context, reply); code != 0 && code != exit_code::no_such) return code;
  context.out += fmt::format("Cleared the moves of {}. The cluster now places {} by its own rules again.\n",
                             resource.empty() ? "all resources" : resource, resource.empty() ? "them" : "it");
  return 0;
}

cib::Location constraint(const Target& target, const MoveOptions& options) {
  const bool prefer = !options.node.empty();
  return {.id = prefer ? fmt::format("cli-prefer-{}", target.id)
                       : fmt::format("cli-ban-{}-on-{}", target.id, target.now_on),
          .resource = ResourceId{target.id},
          .node = NodeName{prefer ? options.node : target.now_on},
          .score = prefer ? Score::infinity() : Score::minus_infinity(),
          .rules = {},
          .role = target.promotable ? "Promoted" : "Started",
          .discovery = {}};
}

/// Returns a patch that also removes the earlier moves of the resource, which would contradict this one. Between two
/// changes, the resource would set out for another node.
std::string replacing_moves(const cib::Configuration& configuration, const cib::Location& wanted,
                            std::int64_t until_s) {
  constexpr std::string_view section = "/cib/configuration/constraints";
  std::set<std::string> earlier{wanted.id, "cli-prefer-" + wanted.resource.value};
  for (const cib::Location& each : configuration.locations)
    if (is_own(each, wanted.resource.value)) earlier.insert(each.id);
  std::string changes;
  for (const std::string& id : earlier)
    changes += fmt::format(R"(<change operation="delete" path="{}/rsc_location[@id='{}']"/>)", section, id);
  return fmt::format(R"(<diff format="2">{}<change operation="create" path="{}" position="{}">{}</change></diff>)",
                     changes, section, configuration.locations.size(),
                     location_xml({.id = wanted.id,
                                   .resource = wanted.resource.value,
                                   .node = wanted.node.value,
                                   .score = to_string(wanted.score),
                                   .role = wanted.role,
                                   .until_s = until_s}));
}

/// Returns exit code 107 and prints the reasons if services would stop.
int refuse_to_end(ToolContext& context, const std::vector<health::Ending>& endings, std::string_view what) {
  if (endings.empty()) return exit_code::ok;
  context.err += fmt::format("{}: {} would end a service:\n", systole_tool, what);
  for (const health::Ending& ending : endings) {
    context.err += fmt::format("  {} stops: {}\n", ending.resource, ending.why);
    for (const std::string& each : ending.advice) context.err += fmt::format("    {}\n", each);
  }
  context.err += "Nothing was changed. Wait or fix this first, or add --force.\n";
  return exit_code::needs_force;
}

/// Returns the request for each database that has a primary, and for which `moves` is true.
Handovers handovers(const health::Situation& situation, const mysql::AdminRequest& request,
                    const std::function<bool(const std::string& id, const std::string& primary)>& moves) {
  Handovers all;
  for (const auto& [id, facts] : situation.databases) {
    const std::string& primary = facts.record.primary;
    const bool serves =
        facts.reports.contains(primary) && facts.reports.at(primary).kind == mysql::Report::Kind::primary;
    if ((serves || has(facts.outdated, primary)) && moves(id, primary)) all[id] = request;
  }
  return all;
}

int ask_for_force(ToolContext& context, const Error& why) {
  if (why.code == mysql::errc::interrupted) return interrupted_exit_code;
  context.err +=
      fmt::format("{}: {}\nNothing was changed. Wait or fix this first, or add --force.\n", systole_tool, why.what);
  return exit_code::needs_force;
}

/// Returns whether the resource is the database, or must run beside its primary.
bool follows_primary(const cib::Configuration& configuration, const std::string& resource,
                     const std::string& database) {
  const cib::Resource *const top = cib::find_top(configuration, ResourceId{resource}), *const clone = cib::find_top(
                                                                                           configuration,
                                                                                           ResourceId{database});
  return top == clone || std::ranges::any_of(configuration.colocations, [&](const cib::Colocation& each) {
           return each.score == Score::infinity() && (each.with_role == "Promoted" || each.with_role == "Master") &&
                  cib::find_top(configuration, each.resource) == top &&
                  cib::find_top(configuration, each.with) == clone;
         });
}

Result<void> check_arrival(const health::Situation& situation, const cib::Location& wanted) {
  const std::string why = health::why_not_there(situation, wanted);
  if (why.empty()) return {};
  return Error{Errc::refused,
               fmt::format("{} cannot move to {} now: {}", wanted.resource.value, wanted.node.value, why)};
}

/// Returns exit code 107 and prints the reason if a service or a request needs the node.
int check_standby(ToolContext& context, const Result<health::Situation>& situation, const std::string& node) {
  if (!situation) return fail(context, systole_tool, situation.error());
  for (const auto& [id, facts] : situation->databases)
    if (const auto turn = mysql::check_turn({}, facts); !turn && facts.record.in_sync == node)
      return ask_for_force(context, turn.error());
  return refuse_to_end(context, health::endings_in_standby(*situation, node), "standby of " + node);
}

/// Returns exit code 107 and prints the reason if the move would end a service, or would not happen.
int check_move(ToolContext& context, Result<health::Situation> situation, const Target& target,
               const MoveOptions& options) {
  if (!situation) return fail(context, systole_tool, situation.error());
  const cib::Location wanted = constraint(target, options);
  std::erase_if(situation->configuration.locations, [&](const cib::Location& each) { return is_own(each, target.id); });
  if (const int code = refuse_to_end(context, health::endings_with(*situation, wanted), "this move"); code != 0)
    return code;
  const auto arrives = options.node.empty() ? Result<void>() : check_arrival(*situation, wanted);
  return arrives ? exit_code::ok : ask_for_force(context, arrives.error());
}

/// Returns these resources, and all that depend on them, also through others.
std::vector<std::string> with_dependents(const cib::Configuration& configuration,
                                         const std::vector<health::Ending>& endings) {
  std::vector<std::string> all;
  for (const health::Ending& each : endings) all.push_back(each.resource);
  for (std::size_t i = 0; i < all.size(); ++i)
    for (const cib::Primitive* const each : cib::primitives_of(configuration))
      if (!has(all, each->id.value) && health::depends(configuration, each->id.value, all[i]))
        all.push_back(each->id.value);
  return all;
}

/// Waits until the cluster is idle and everything that worked `before` works again, except what is `given_up` or
/// depends on that; and until nothing runs on the node that is `vacated`.
int wait_for_service(ToolContext& context, Duration timeout, const Pause& pause, const health::Situation& before,
                     const std::vector<health::Ending>& given_up, const std::string& vacated = {}) {
  const health::StatusView status = health::make_status(before);
  const std::vector<std::string> ended = with_dependents(before.configuration, given_up);
  const auto top_of = [&](const std::string& id) { return cib::find_top(before.configuration, ResourceId{id}); };
  return wait_until(context, timeout, pause, [&](const health::StatusView& now) -> std::string {
    for (const health::Finding& outage : now.findings.all()) {
      const auto has_ended = [&](const std::string& each) { return top_of(each) == top_of(outage.resource); };
      if (outage.severity() < health::Health::out_of_service || std::ranges::any_of(ended, has_ended)) continue;
      const auto is_same = [&](const health::Finding& old) {
        return old.kind == outage.kind && old.resource == outage.resource && old.node == outage.node;
      };
      if (std::ranges::none_of(status.findings.all(), is_same)) return outage.text;
    }
    for (const health::ResourceView& resource : now.resources)
      for (const health::InstanceView& instance : resource.instances)
        if (!vacated.empty() && instance.node == vacated && instance.role != "Stopped")
          return fmt::format("{} still runs on {}{}", resource.id, vacated,
                             resource.managed ? "" : ", because the cluster does not manage it now");
    return {};
  });
}

/// Returns, by node, the values of a private attribute.
Result<std::map<std::string, std::string>> reported(DaemonLink& daemon, const std::string& attribute) {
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

std::string why_no_leader(const ipc::ClusterInfo& cluster) {
  const std::string silent = health::silent_nodes(cluster);
  return silent.empty() ? "no leader has been elected yet" : fmt::format("there is no leader, because {}", silent);
}

health::Situation with_standby(health::Situation situation, const NodeName& name, bool on) {
  for (cib::Node& node : situation.configuration.nodes) {
    if (node.uname != name) continue;
    for (cib::AttributeSet& set : node.attributes)
      std::erase_if(set.pairs, [](const auto& pair) { return pair.first == "standby"; });
    if (on) situation.status.nodes[name].transient["standby"] = "on";
    if (!on && situation.status.nodes.contains(name)) situation.status.nodes[name].transient.erase("standby");
  }
  return situation;
}

/// Stores the value, or deletes the attribute if it is empty. Returns the exit code.
int keep(ToolContext& context, const StoredAttribute& attribute, const std::string& value,
         const health::Command& command) {
  const std::string client = to_client(command);
  return answer(context, value.empty() ? erase(*context.daemon, attribute, client)
                                       : store(*context.daemon, attribute, value, client));
}

void say(ToolContext& context, std::string_view kind, const std::string& text, const std::vector<std::string>& advice) {
  context.out += fmt::format("{}: {}\n", kind, text);
  for (const std::string& each : advice) context.out += fmt::format("  what to do: {}\n", each);
}

/// Returns whether crmd's program file has been replaced since its start.
bool is_newly_installed() {
  const auto pid = read_file(SocketLink::default_run_directory() + "/crmd.pid");
  std::error_code unknown;
  const std::string link = fmt::format("/proc/{}/exe", pid ? parse_int<int>(trim(*pid)).value_or(0) : 0);
  return std::filesystem::read_symlink(link, unknown).string().ends_with(" (deleted)");
}

/// The chronicle is large, so it is read only if the start of a resource may be imminent.
std::vector<std::string> new_resources(DaemonLink& daemon, const health::Situation& now) {
  std::vector<std::string> ids;
  for (const cib::Primitive* const each : cib::primitives_of(now.configuration)) {
    bool is_decided = false;
    for (const auto& [name, node] : now.status.nodes)
      if (const auto history = node.history.find(each->id); history != node.history.end())
        for (const cib::OperationResult* const result : cib::in_order(history->second))
          is_decided = is_decided || now.cluster.settled || (result->operation != "monitor" && !result->pending());
    if (!is_decided) ids.push_back(each->id.value);
  }
  ipc::ChronicleReply chronicle;
  if (ids.empty() || !update_chronicle(daemon, chronicle)) return {};
  return health::never_in_service(ids, chronicle.entries, now.now_s * 1000);
}

}  // namespace

/// Needs several queries in a row, because the cluster does not react to a change immediately.
int wait_until(ToolContext& context, Duration timeout, const Pause& pause,
               const std::function<std::string(const health::StatusView&)>& what_is_missing, const Notify& notify) {
  int quiet = 0;
  std::string last = "crmd did not answer", reported;
  Duration report_at = report_after;
  for (Duration waited{}; waited <= timeout; waited += check_again) {
    const auto reply = context.daemon->ask(ipc::QueryCluster{});
    if (!reply) return fail(context, systole_tool, reply.error());
    if (!reply->cluster) return fail(context, systole_tool, refusal(*reply));
    const ipc::ClusterInfo& cluster = *reply->cluster;
    quiet = cluster.settled && !cluster.leader.empty() ? quiet + 1 : 0;
    last = cluster.leader.empty()      ? why_no_leader(cluster)
           : cluster.under_way.empty() ? "the cluster is still working"
                                       : cluster.under_way.front();
    if (quiet >= quiet_checks) {
      const auto status = gather_status(*context.daemon);
      if (!status) return fail(context, systole_tool, status.error());
      last = what_is_missing(*status);
      if (last.empty()) return exit_code::ok;
    }
    if (notify && waited >= report_at && last != reported) {
      notify(fmt::format("waiting: {}\n", last));
      reported = last;
      report_at = waited + report_again;
    }
    pause(check_again);
  }
  context.err += fmt::format("{}: timed out after {}: {}\n", systole_tool, to_text(timeout), last);
  return exit_code::timeout;
}

Result<void> check_destination(DaemonLink& daemon, const std::string& resource, const std::string& node) {
  auto situation = gather_situation(daemon);
  const auto target = situation ? find_target(*situation, resource, node) : situation.error();
  if (!target) return target.error();
  if (const auto found = situation->databases.find(resource); found != situation->databases.end()) {
    mysql::Record& record = found->second.record;
    if (!record.in_sync.empty() && record.in_sync != node && record.primary != node) {
      const auto score_on = [&](const std::string& name) -> std::string& {
        return situation->status.nodes[NodeName{name}].transient["master-" + resource];
      };
      std::swap(score_on(node), score_on(record.in_sync));
      record.in_sync = node;
      record.in_sync_id = mysql::identity_of(found->second, node);
    }
  }
  const cib::Location wanted = constraint(*target, {.resource = resource, .node = node});
  std::erase_if(situation->configuration.locations, [&](const cib::Location& each) { return each.id == wanted.id; });
  if (const auto endings = health::endings_with(*situation, wanted); !endings.empty())
    return Error{Errc::refused, fmt::format("{} would stop: {}", endings.front().resource, endings.front().why)};
  return check_arrival(*situation, wanted);
}

int move_resource(ToolContext& context, const MoveOptions& options, const Pause& pause) {
  if (options.clear && options.resource.empty()) return clear_moves(context, "");
  if (options.resource.empty()) return usage(context, systole_tool, "move: the resource is missing");
  auto situation = gather_situation(*context.daemon);
  if (!situation) return fail(context, systole_tool, situation.error());
  const auto target = find_target(*situation, options.resource, options.node);
  if (!target) return fail(context, systole_tool, target.error());
  if (options.clear) return clear_moves(context, target->id, options.resource);
  if (options.node.empty() && target->now_on.empty()) {
    context.err += fmt::format("{}: {} is not running, so it cannot be moved away; choose a node with --to NODE\n",
                               systole_tool, target->id);
    return exit_code::no_such;
  }
  const cib::Location wanted = constraint(*target, options);
  if (const int code = options.force ? 0 : check_move(context, situation, *target, options); code != 0) return code;
  const auto moves = [&](const std::string& id, const std::string& primary) {
    return !options.force && primary != options.node && follows_primary(situation->configuration, target->id, id);
  };
  const Handovers requests =
      handovers(*situation, {.kind = mysql::AdminRequest::Kind::move, .node = options.node}, moves);
  if (options.dry_run) {
    if (const auto fit = check_handovers(*situation, requests); !fit) return ask_for_force(context, fit.error());
    std::erase_if(situation->configuration.locations, [&](const auto& each) { return is_own(each, target->id); });
    situation->configuration.locations.push_back(wanted);
    return options.dry_run(*situation);
  }
  const std::int64_t lasts_s = to_ms(options.lasts) / 1000;
  const auto moved = hand_over(*context.daemon, *situation, requests, [&] {
    // The requests take a while, in which the cluster may have changed.
    const auto now = requests.empty() ? situation : gather_situation(*context.daemon);
    if (const int code = requests.empty() ? 0 : check_move(context, now, *target, options); code != 0) return code;
    const std::int64_t until_s = options.lasts > Duration{} ? now->now_s + lasts_s : 0;
    const bool is_switch = !requests.empty() && until_s > 0 && !options.node.empty();
    const char* const kind = is_switch ? "switch" : options.node.empty() ? "move--away" : "move";
    const std::string client = health::to_client({kind, options.node, options.resource});
    const std::string patch = replacing_moves(now->configuration, wanted, until_s);
    return answer(
        context, context.daemon->ask(ipc::ChangeCib{{.kind = cib::ChangeKind::patch, .xml = patch, .client = client}}));
  });
  if (!moved) return ask_for_force(context, moved.error());
  if (*moved != exit_code::ok) return *moved;
  context.out += options.node.empty() ? fmt::format("{} moves away from {}.", target->id, target->now_on)
                                      : fmt::format("{} {} on {}.", target->id,
                                                    target->promotable ? "will be promoted" : "will run", options.node);
  context.out += fmt::format(" This applies {}until you run: systole move {} --clear\n",
                             options.lasts > Duration{} ? fmt::format("for {} s, or ", lasts_s) : "", target->id);
  if (!options.wait) return 0;
  const auto given_up = options.force ? health::endings_with(*situation, wanted) : std::vector<health::Ending>();
  if (const int code = wait_for_service(context, options.timeout, pause, *situation, given_up); code != 0) return code;
  const auto status = gather_status(*context.daemon);
  if (!status) return fail(context, systole_tool, status.error());
  const std::string home = home_of(*status, target->id, target->promotable);
  const bool arrived = options.node.empty() ? !home.empty() && home != target->now_on : home == options.node;
  context.out += fmt::format("{} is {}{}.\n", target->id, home.empty() ? "nowhere" : "on ", home);
  if (arrived) return 0;
  context.err += fmt::format("{}: this is not the requested result; see 'systole why {}'\n", systole_tool, target->id);
  return exit_code::error;
}

int standby(ToolContext& context, const StandbyOptions& options, const Pause& pause) {
  const auto situation = gather_situation(*context.daemon);
  if (!situation) return fail(context, systole_tool, situation.error());
  StoredAttribute attribute;
  attribute.name = "standby";
  attribute.node = options.node.empty() ? situation->cluster.self : options.node;
  if (std::ranges::any_of(situation->cluster.nodes,
                          [&](const ipc::NodeInfo& node) { return node.name == attribute.node && node.witness; }))
    return fail(context, systole_tool,
                {Errc::invalid, fmt::format("{} is a witness, which runs no resources", attribute.node)});
  if (!options.off && !options.force)
    if (const int code = check_standby(context, situation, attribute.node); code != 0) return code;
  const auto moves = [&](const std::string&, const std::string& primary) {
    return !options.off && !options.force && primary == attribute.node;
  };
  const Handovers requests = handovers(*situation, {.kind = mysql::AdminRequest::Kind::standby}, moves);
  if (options.dry_run) {
    if (const auto fit = check_handovers(*situation, requests); !fit) return ask_for_force(context, fit.error());
    return options.dry_run(with_standby(*situation, NodeName{attribute.node}, !options.off));
  }
  const auto kept = hand_over(*context.daemon, *situation, requests, [&] {
    // The requests take a while, in which another node may have gone into standby.
    const int code = requests.empty() ? 0 : check_standby(context, gather_situation(*context.daemon), attribute.node);
    const health::Command command{options.off ? "standby--off" : "standby", attribute.node};
    const int stored = code != 0 ? code : keep(context, attribute, options.off ? "" : "on", command);
    // One that was set until the next reboot would overrule it.
    const auto state = situation->status.nodes.find(NodeName{attribute.node});
    if (stored != 0 || state == situation->status.nodes.end() || !state->second.transient.contains(attribute.name))
      return stored;
    return answer(context, context.daemon->ask(ipc::SetAttribute{attribute.name, attribute.node, {}, {}}));
  });
  if (!kept) return ask_for_force(context, kept.error());
  if (*kept != exit_code::ok) return *kept;
  const auto given_up = options.force && !options.off ? health::endings_in_standby(*situation, attribute.node)
                                                      : std::vector<health::Ending>();
  context.out += options.off
                     ? fmt::format("{} may run resources again.\n", attribute.node)
                     : fmt::format("{0} goes to standby: {1}. Undo: systole standby {0} --off\n", attribute.node,
                                   given_up.empty() ? "its resources move away" : "a service ends");
  if (!options.wait) return 0;
  return wait_for_service(context, options.timeout, pause, *situation, given_up, options.off ? "" : attribute.node);
}

int maintenance(ToolContext& context, bool off) {
  const StoredAttribute attribute{
      .where = StoredAttribute::Where::crm_config, .name = "maintenance-mode", .node = {}, .set = {}, .id = {}};
  if (const int code = keep(context, attribute, off ? "" : "true", {off ? "maintenance--off" : "maintenance"});
      code != 0)
    return code;
  context.out += off ? "The cluster manages its resources again.\n"
                     : fmt::format(
                           "The cluster no longer starts, stops or monitors anything, so there is no failover "
                           "either.\nA node that is cut off still ends its resources, and they stay down.\n{}\n",
                           health::how_to_end_maintenance);
  return exit_code::ok;
}

int cleanup(ToolContext& context, const std::string& resource, const std::string& node) {
  ipc::Cleanup cleanup;
  cleanup.resource = resource;
  cleanup.node = node;
  const auto reply = context.daemon->ask(cleanup);
  const int code = answer(context, reply);
  if (code == 0) context.out += reply->text.empty() ? "Done.\n" : reply->text + "\n";
  return code;
}

int probe_again(ToolContext& context, const std::string& resource, const std::string& node) {
  const auto situation = gather_situation(*context.daemon);
  const auto target = situation ? find_target(*situation, resource, node) : situation.error();
  if (!target) return fail(context, systole_tool, target.error());
  const auto primitives = cib::primitives_of(situation->configuration);
  if (std::ranges::none_of(primitives, [&](const cib::Primitive* each) { return each->id.value == resource; }))
    return fail(context, systole_tool,
                {Errc::invalid, fmt::format("'{}' is a group or clone: name a resource in it", resource)});
  const auto reply = erase(*context.daemon, "systole probe " + resource,
                           fmt::format("//node_state[@uname='{}']//lrm_resource[@id='{}']", node, resource));
  if (!reply || reply->exit_code != exit_code::no_such)  // otherwise a probe is due already
    if (const int code = answer(context, reply); code != 0) return code;
  context.out += fmt::format("The cluster checks whether {} runs on {}.\n", resource, node);
  return 0;
}

int confirm_lost(ToolContext& context, const std::string& node) {
  const auto reply = context.daemon->ask(ipc::ConfirmLost{node});
  const int code = answer(context, reply);
  if (code == 0) context.out += reply->text + ".\n";
  return code;
}

int reexec(ToolContext& context, const Pause& pause) {
  const bool upgrades = is_newly_installed();
  const auto reply = context.daemon->ask(ipc::Reexec{});
  if (const int code = answer(context, reply); code != 0) return code;
  for (int n = 0; n < 50; ++n) {
    pause(200ms);
    const auto back = context.daemon->ask(ipc::QueryCluster{});
    if (!back && back.error().code == Errc::timeout) break;
    if (!back || !back->cluster) continue;
    if (upgrades)
      report_request(*context.daemon,
                     {wire::RequestEvent::Stage::done, "install", "", back->cluster->self,
                      fmt::format("{} runs version {}", back->cluster->self, back->cluster->daemon_version)});
    context.out += fmt::format("crmd {} runs on {}.\n", back->cluster->daemon_version, back->cluster->self);
    return 0;
  }
  context.err += "crmd restarted, but has not answered for 10 seconds: see its log\n";
  return exit_code::timeout;
}

int reload(ToolContext& context) {
  const auto reply = context.daemon->ask(ipc::Reload{});
  const int code = answer(context, reply);
  if (code == 0) context.out += reply->text + "\n";
  return code;
}

int why(ToolContext& context, const std::string& resource) {
  ipc::Why why;
  why.resource = resource;
  const auto reply = context.daemon->ask(why);
  if (const int code = answer(context, reply); code != 0) return code;
  context.out += reply->text;
  const auto situation = gather_situation(*context.daemon);
  if (!situation) return fail(context, systole_tool, situation.error());
  const auto is_meant = [&](const std::string& id) {
    const cib::Resource* const top = cib::find_top(situation->configuration, ResourceId{id});
    return resource.empty() || id == resource || (top != nullptr && cib::id_of(*top).value == resource);
  };
  for (const health::Failure& failure :
       health::failures_in(situation->configuration, situation->status, situation->now_s))
    if (is_meant(failure.resource)) {
      const health::Recovery recovery = health::recovery_of(*situation, failure);
      say(context, "failure", recovery.text, recovery.advice);
    }
  for (const health::Ending& ending : health::without_takeover(*situation))
    if (is_meant(ending.resource)) say(context, "cannot fail over", ending.why, ending.advice);
  return exit_code::ok;
}

int wait_until_ready(ToolContext& context, Duration timeout, const Pause& pause, const Notify& notify) {
  std::string verdict;
  int code = 0;
  const auto heals = [&](const health::StatusView& now) {
    verdict = health::verdict_text(now);
    code = now.exit_code();
    return now.findings.healing() == nullptr ? std::string() : now.findings.healing()->text;
  };
  const int waited = wait_until(context, timeout, pause, heals, notify);
  if (waited != exit_code::ok) return waited;
  if (code != 0) context.err += verdict;
  return code;
}

Result<void> wait_until_idle(bool crmd, Duration limit) {
  const int worst = exit_code_for(health::Health::unknown);  // the cluster is idle, whatever its verdict is
  const auto pause = [](Duration duration) { pause_for(duration, boot_time() + duration); };
  if (crmd) return run_command([&](ToolContext& context) { return wait_until_ready(context, limit, pause); }, worst);
  return wait_for_pacemaker(limit);
}

Result<void> give_up_root() {
  if (::geteuid() != 0) return {};
  const auto user = user_by_name("hacluster");
  if (!user) return user.error();
  if (!become_user(*user)) return errno_error("cannot become user hacluster");
  return {};
}

Result<health::Situation> gather_situation(DaemonLink& daemon, std::int64_t now) {
  auto cluster = daemon.ask(ipc::QueryCluster{});
  if (!cluster) return cluster.error();
  if (!cluster->cluster) return refusal(*cluster);
  const auto cib = daemon.ask(ipc::QueryCib{});
  if (!cib) return cib.error();
  if (cib->exit_code != 0) return refusal(*cib);
  // The leader may have begun or finished its work between the two answers.
  const auto after = daemon.ask(ipc::QueryCluster{});
  if (!after) return after.error();
  if (after->cluster && cluster->cluster->settled) cluster->cluster = after->cluster;
  auto whole = cib::parse_whole(cib->text);
  if (!whole) return whole.error();
  if (auto timed = cib::at_time(whole->configuration, {now, utc_offset(now)}))
    whole->configuration = std::move(timed->configuration);
  health::Situation situation{.cluster = std::move(*cluster->cluster),
                              .configuration = std::move(whole->configuration),
                              .status = std::move(whole->status),
                              .databases = {},
                              .now_s = now};
  // The scheduler counts what ran on a lost node as active until the node is fenced. For clients, it is gone.
  for (auto& [name, node] : situation.status.nodes)
    if (!node.online) cib::forget_results(node);
  situation.new_resources = new_resources(daemon, situation);
  situation.databases = health::recorded_databases(situation.configuration);
  for (auto& [resource, facts] : situation.databases) {
    const auto reports = reported(daemon, mysql::report_attribute(resource));
    if (!reports) return reports.error();
    for (const auto& [node, text] : *reports)
      if (const auto report = mysql::parse_report(text)) facts.reports[node] = *report;
    drop_outdated(facts, situation.cluster.self, now);
  }
  if (std::ranges::count(situation.configuration.cluster_properties, web_properties, &cib::AttributeSet::id) > 0)
    if (auto web = reported(daemon, web_attribute)) situation.web = std::move(*web);
  for (const auto& [name, values] :
       {std::pair(addresses_attribute, &situation.addresses), std::pair(unheard_attribute, &situation.unheard),
        std::pair(undelivered_attribute, &situation.undelivered)}) {
    auto found = reported(daemon, name);
    if (!found && found.error().code != Errc::permission) return found.error();
    if (found) *values = std::move(*found);
  }
  // The process that would withdraw this ends with the last alert.
  if (!situation.undelivered.empty())
    if (const auto alerts = configured_alerts(daemon); alerts && alerts->empty()) situation.undelivered.clear();
  return situation;
}

Result<health::StatusView> gather_status(DaemonLink& daemon) {
  const auto situation = gather_situation(daemon);
  if (!situation) return situation.error();
  return health::make_status(*situation);
}

Result<void> check_not_of_member(const ipc::ClusterInfo& cluster, const std::string& ip) {
  const auto is_it = [wanted = parse_ip(ip)](const std::string& each) { return wanted && parse_ip(each) == wanted; };
  const auto taken = [&](const std::string& name) {
    return Error{Errc::invalid, fmt::format("{} is the address of {} itself: choose another one", ip, name)};
  };
  for (const ipc::NodeInfo& node : cluster.nodes)
    if (std::ranges::any_of(node.links, is_it, &ipc::LinkInfo::address)) return taken(node.name);
  // The daemon reports only its peers' addresses.
  const auto conf = config::read_cluster_conf(std::string(config::default_cluster_conf));
  if (!conf) return conf.error().code == Errc::not_found ? Result<void>() : conf.error();
  for (const config::NodeConf& node : conf->nodes)
    if (std::ranges::any_of(node.addresses, is_it)) return taken(node.name);
  return {};
}

Result<bool> update_chronicle(DaemonLink& daemon, wire::ipc::ChronicleReply& known) {
  const auto reply = daemon.ask(wire::ipc::QueryChronicle{known.mark});
  if (!reply) return reply.error();
  if (reply->exit_code != 0) return refusal(*reply);
  auto chronicle = wire::decode<wire::ipc::ChronicleReply>(reply->text);
  if (!chronicle) return Error{Errc::protocol, "crmd runs another version, whose events are unknown here"};
  if (chronicle->mark == known.mark) return false;
  known = std::move(*chronicle);
  return true;
}

Result<std::vector<cib::Alert>> configured_alerts(DaemonLink& daemon) {
  ipc::QueryCib query;
  query.scope = "alerts";
  const auto reply = daemon.ask(query);
  if (!reply) return reply.error();
  if (reply->exit_code == exit_code::no_such) return std::vector<cib::Alert>{};
  if (reply->exit_code != exit_code::ok) return refusal(*reply);
  return cib::parse_alerts(reply->text);
}

}  // namespace systole::control
