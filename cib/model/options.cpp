// SPDX-License-Identifier: GPL-2.0-or-later
#include "cib/model/options.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "common/base/text.hpp"

namespace systole::cib {
namespace {

using enum Option::Scope;
using enum Option::Support;

constexpr Option options[]{
    {cluster, split_brain_accepted, yes, "boolean", "true",
     "only in Systole: whether the status is well for a pair without witness or fencing; 'systole init' sets false"},
    {cluster, "batch-limit", ignored, "integer", "0", "how many actions may run at once"},
    {cluster, "cluster-delay", ignored, "time", "60s", "longest delay of a message between nodes"},
    {cluster, "cluster-infrastructure", yes, "string", "", "the program that connects the nodes"},
    {cluster, "cluster-ipc-limit", ignored, "integer", "500", "messages that may wait for a slow client"},
    {cluster, "cluster-name", yes, "string", "", "the cluster's name"},
    {cluster, "cluster-recheck-interval", ignored, "time", "15min", "interval at which rules with dates are checked"},
    {cluster, "concurrent-fencing", yes, "boolean", "false", "whether to fence several nodes at once"},
    {cluster, "dc-deadtime", ignored, "time", "20s", "how long a starting node waits for the others"},
    {cluster, "dc-version", yes, "string", "", "version of the cluster manager"},
    {cluster, "default-action-timeout", ignored, "time", "20s", "timeout of actions", "", "set timeout in op_defaults"},
    {cluster, "default-resource-stickiness", ignored, "integer", "0", "preference of resources for their node", "",
     "set resource-stickiness in rsc_defaults"},
    {cluster, "election-timeout", ignored, "time", "2min", "longest duration of an election"},
    {cluster, "enable-acl", yes, "boolean", "false", "whether access control lists (ACLs) apply"},
    {cluster, "enable-startup-probes", yes, "boolean", "true", "whether to look for running resources on a new node"},
    {cluster, "fence-reaction", ignored, "select", "stop", "what a node does that was fenced, but still runs",
     "stop panic"},
    {cluster, "have-watchdog", yes, "boolean", "false", "whether the nodes have a watchdog"},
    {cluster, "join-finalization-timeout", ignored, "time", "30min", "longest time for a node to join"},
    {cluster, "join-integration-timeout", ignored, "time", "3min", "longest time for a node to join"},
    {cluster, "last-lrm-refresh", yes, "string", "", "when resources were last cleaned up"},
    {cluster, "load-threshold", ignored, "percentage", "80%", "system load above which fewer actions run at once"},
    {cluster, maintenance_drill, yes, "boolean", "false",
     "only in Systole: whether the first maintenance window of each month has a switchover"},
    {cluster, "maintenance-mode", yes, "boolean", "false", "whether to leave all resources alone"},
    {cluster, maintenance_window, yes, "string", "",
     "only in Systole: when the cluster restarts updated servers and reboots machines, such as Sun 03:00-05:00"},
    {cluster, "migration-limit", ignored, "integer", "-1", "how many resources a node may migrate at once"},
    {cluster, "no-quorum-policy", yes, "select", "stop", "what to do with resources without quorum",
     "stop freeze ignore demote suicide"},
    {cluster, "node-action-limit", ignored, "integer", "0", "how many actions a node may run at once"},
    {cluster, "node-health-base", yes, "integer", "0", "score of a node to which health attributes are added"},
    {cluster, "node-health-green", yes, "integer", "0", "score of the health attribute 'green'"},
    {cluster, "node-health-red", yes, "integer", "-INFINITY", "score of the health attribute 'red'"},
    {cluster, "node-health-strategy", yes, "select", "none", "effect of health attributes on nodes",
     "none migrate-on-red only-green progressive custom"},
    {cluster, "node-health-yellow", yes, "integer", "0", "score of the health attribute 'yellow'"},
    {cluster, "pe-error-series-max", ignored, "integer", "-1", "how many inputs of decisions with errors to keep"},
    {cluster, "pe-input-series-max", yes, "integer", "4000", "how many inputs of decisions to keep"},
    {cluster, "pe-warn-series-max", ignored, "integer", "5000", "how many inputs of decisions with warnings to keep"},
    {cluster, "placement-strategy", yes, "select", "default", "whether utilization affects placement",
     "default utilization minimal balanced"},
    {cluster, "priority-fencing-delay", yes, "time", "0",
     "delay of fencing the node with the more important resources"},
    {cluster, "remove-after-stop", ignored, "boolean", "false", "whether to forget a resource after its stop"},
    {cluster, "shutdown-escalation", ignored, "time", "20min", "how long resources may take to stop at shutdown"},
    {cluster, shutdown_keeps_resources, yes, "boolean", "false",
     "in maintenance mode: whether resources keep running when all nodes shut down together"},
    {cluster, "shutdown-lock", yes, "boolean", "false", "whether resources wait for a node that was shut down"},
    {cluster, "shutdown-lock-limit", yes, "time", "0", "how long resources wait for such a node"},
    {cluster, "start-failure-is-fatal", yes, "boolean", "true", "whether one failed start bans a resource from a node"},
    {cluster, "startup-fencing", yes, "boolean", "true", "whether to fence nodes that were never seen"},
    {cluster, "stonith-action", yes, "select", "reboot", "how to fence a node", "reboot off poweroff"},
    {cluster, "stonith-enabled", yes, "boolean", "true", "whether failed nodes are fenced"},
    {cluster, "stonith-max-attempts", ignored, "integer", "10", "how often to try to fence a node"},
    {cluster, "stonith-timeout", yes, "time", "60s", "how long fencing may take"},
    {cluster, "stonith-watchdog-timeout", yes, "time", "0", "when a lost node has reset itself"},
    {cluster, "stop-all-resources", yes, "boolean", "false", "whether to stop all resources"},
    {cluster, "stop-orphan-actions", yes, "boolean", "true", "whether to end monitors that are no longer configured"},
    {cluster, "stop-orphan-resources", yes, "boolean", "true", "whether to stop resources that were deleted"},
    {cluster, "symmetric-cluster", yes, "boolean", "true", "whether resources may run on any node by default"},
    {cluster, "transition-delay", ignored, "time", "0s", "how long to wait for more events before a decision"},

    {resource, "allow-migrate", yes, "boolean", "false", "whether it moves by a live migration"},
    {resource, "allow-unhealthy-nodes", yes, "boolean", "false", "whether it may run on a node with bad health"},
    {resource, "clone-max", yes, "integer", "", "how many instances a clone has"},
    {resource, "clone-min", yes, "integer", "0", "how many instances must run before what is ordered after them"},
    {resource, "clone-node-max", yes, "integer", "1", "how many instances a node may run"},
    {resource, "colocated", ignored, "boolean", "true", "whether a group stays on one node", "", "use a resource set"},
    {resource, "container", refused, "string", "", "the resource that it runs in"},
    {resource, "container-attribute-target", ignored, "string", "",
     "whose node attributes a resource in a bundle uses"},
    {resource, "critical", yes, "boolean", "true", "whether what it is colocated with moves for its sake"},
    {resource, "failure-timeout", yes, "time", "0",
     "when its failures are forgotten. Unlike in Pacemaker, not before the resource was stopped or demoted for them"},
    {resource, "globally-unique", yes, "boolean", "false", "whether the instances of a clone differ"},
    {resource, "guardian-can-stop", yes, "boolean", "",
     "only in Systole: whether it consists only of processes and addresses"},
    {resource, "interleave", yes, "boolean", "false", "whether an instance waits only for the instance on its node"},
    {resource, "is-managed", yes, "boolean", "true", "whether the cluster starts and stops it"},
    {resource, "maintenance", yes, "boolean", "false", "whether the cluster leaves it alone, and does not monitor it"},
    {resource, "master-max", yes, "integer", "1", "old name of promoted-max"},
    {resource, "master-node-max", yes, "integer", "1", "old name of promoted-node-max"},
    {resource, "migration-threshold", yes, "integer", "INFINITY", "after how many failures it leaves a node"},
    {resource, "multiple-active", yes, "select", "stop_start", "what to do if it runs on several nodes",
     "block stop_only stop_start stop_unexpected"},
    {resource, "notify", yes, "boolean", "false", "whether instances are told of each other's changes"},
    {resource, "ordered", yes, "boolean", "", "whether members or instances start one after the other"},
    {resource, "priority", yes, "integer", "0", "which resources are placed first"},
    {resource, "promotable", yes, "boolean", "false", "whether instances can be promoted"},
    {resource, "promoted-max", yes, "integer", "1", "how many instances may be promoted"},
    {resource, "promoted-node-max", yes, "integer", "1", "how many instances a node may have promoted"},
    {resource, "provides", yes, "select", "", "whether a fencing device must let a node in again", "unfencing"},
    {resource, "remote-addr", ignored, "string", "", "address of its guest node"},
    {resource, "remote-allow-migrate", ignored, "boolean", "true", "whether its guest node may migrate"},
    {resource, "remote-connect-timeout", ignored, "time", "60s", "how long its guest node may take to answer"},
    {resource, "remote-node", refused, "string", "", "name of the guest node that it is"},
    {resource, "remote-port", ignored, "integer", "3121", "port of its guest node"},
    {resource, "requires", yes, "select", "", "what its start needs", "nothing quorum fencing"},
    {resource, "requires=unfencing", refused, "", "", "it restarts when its node is unfenced"},
    {resource, "resource-stickiness", yes, "integer", "0", "how much it prefers its current node"},
    {resource, "restart-type", yes, "select", "ignore", "whether optional orderings restart it", "ignore restart"},
    {resource, "target-role", yes, "select", "Started", "its highest role", "Stopped Started Unpromoted Promoted"},

    {agent, "class", yes, "select", "", "the kind of agent", "ocf lsb systemd service stonith heartbeat"},
    {agent, "class=nagios", refused, "", "", "a Nagios check"},
    {agent, "class=upstart", refused, "", "", "an Upstart job"},
    {agent, "agent=ocf:pacemaker:remote", refused, "", "", "the connection to a remote node"},

    {operation, "description", yes, "string", "", "a text for people"},
    {operation, "enabled", yes, "boolean", "true", "whether a recurring operation runs"},
    {operation, "interval", yes, "time", "0", "how often a monitor runs; other operations do not recur"},
    {operation, "interval-origin", ignored, "string", "", "the time from which intervals are counted"},
    {operation, "on-fail", yes, "select", "", "what to do if it fails",
     "ignore block demote stop restart standby fence"},
    {operation, "on-fail=restart-container", ignored, "", "", "restart the resource that it runs in"},
    {operation, "record-pending", ignored, "boolean", "true", "whether the status section shows it while it runs"},
    {operation, "role", yes, "select", "", "the role in which a monitor runs", "Stopped Started Unpromoted Promoted"},
    {operation, "start-delay", ignored, "time", "0", "how long it waits before its first run", "",
     "the agent's start must wait until the resource works"},
    {operation, "timeout", yes, "time", "20s", "how long it may take"},

    {device, "pcmk_host_argument", yes, "string", "port", "name of the agent's parameter for the node"},
    {device, "pcmk_host_map", yes, "string", "", "what the device calls each node, such as n1:1;n2:2"},
    {device, "pcmk_host_list", yes, "string", "", "the nodes that the device can fence"},
    {device, "pcmk_host_check", yes, "string", "", "how to find these nodes: dynamic-list, static-list or status"},
    {device, "pcmk_delay_max", yes, "time", "0s", "upper limit of a random delay before fencing"},
    {device, "pcmk_delay_base", yes, "string", "0s", "fixed delay before fencing"},
    {device, "pcmk_action_limit", ignored, "integer", "1", "how many actions the device can do at once"},
    {device, "pcmk_*_action", yes, "string", "*", "what to run instead of '*'"},
    {device, "pcmk_*_timeout", yes, "time", "60s", "timeout of '*'"},
    {device, "pcmk_*_retries", yes, "integer", "2", "how often to try '*'"},

    {element, "cib configuration status", yes, "", "", "the frame",
     "admin_epoch epoch num_updates validate-with crm_feature_set have-quorum dc-uuid cib-last-written no-quorum-panic "
     "update-origin update-client update-user execution-date"},
    {element, "cib", ignored, "", "", "access over the network", "remote-tls-port remote-clear-port"},
    {element,
     "crm_config cluster_property_set rsc_defaults op_defaults meta_attributes instance_attributes utilization nvpair",
     yes, "", "", "sets of values", "id id-ref score name value"},
    {element, "nodes node", yes, "", "", "nodes", "uname description"},
    {element, "node", ignored, "", "", "a node that is not a member, or has a score of its own", "type score"},
    {element, "resources primitive template group clone master operations op", yes, "", "", "resources",
     "class provider type template"},
    {element, "bundle docker podman rkt network port-mapping storage storage-mapping", refused, "", "",
     "containers; nor does what needs them run",
     "image replicas replicas-per-host masters promoted-max run-command network options ip-range-start control-port "
     "host-interface host-netmask add-host port internal-port range source-dir source-dir-root target-dir"},
    {element, "constraints rsc_location lifetime", yes, "", "", "where resources run",
     "rsc rsc-pattern node role resource-discovery"},
    {element, "rsc_colocation", yes, "", "", "which ones run together",
     "with-rsc rsc-role with-rsc-role node-attribute influence"},
    {element, "rsc_order", yes, "", "", "in which order they start",
     "first then first-action then-action kind symmetrical require-all"},
    {element, "rsc_ticket", yes, "", "", "which tickets they need", "ticket loss-policy"},
    {element, "resource_set resource_ref tags tag obj_ref", yes, "", "", "several resources in one constraint",
     "sequential ordering action"},
    {element, "rule expression rsc_expression op_expression", yes, "", "",
     "rules, except for parts of a pattern such as %1", "score-attribute boolean-op attribute operation value-source"},
    {element, "date_expression duration date_spec", yes, "", "", "times in rules",
     "start end years months weeks days hours minutes seconds monthdays weekdays yeardays yearsdays weekyears moon"},
    {element, "fencing-topology fencing-level", yes, "", "", "which devices fence a node",
     "index devices target target-pattern target-attribute target-value"},
    {element, "acls acl_target acl_group acl_role acl_permission role", yes, "", "", "access control",
     "xpath reference object-type"},
    {element, "alerts alert recipient select select_attributes select_fencing select_nodes select_resources attribute",
     yes, "", "", "alert agents", "path"},
};

// Agents store data of their own among the properties, so an unknown name alone is not a mistake.
constexpr std::size_t misspelled_at_most = 2;  // letters
constexpr int names_compared_at_most = 100;    // so that a huge CIB does not delay the daemon

bool is_same_value(std::string_view a, std::string_view b) {
  if (lower(a) == lower(b)) return true;
  if (const auto left = parse_duration(a), right = parse_duration(b); left && right) return left == right;
  const auto left = parse_bool(a), right = parse_bool(b);
  return left && left == right;
}

/// Returns the option that was probably meant; "" if the name is an option or resembles none.
std::string_view meant_by(std::string_view name) {
  std::string_view meant;
  if (std::ranges::count(options, name, &Option::name) > 0) return meant;
  for (const Option& option : options) {
    if (option.scope != cluster) continue;
    const auto [shorter, longer] = std::minmax({name.size(), option.name.size()});
    if (longer - shorter <= misspelled_at_most && distance(name, option.name) <= misspelled_at_most)
      meant = option.name;
  }
  return meant;
}

void add_misspelled(const Configuration& configuration, std::vector<std::string>& found) {
  int compared = 0;
  for (const AttributeSet& set : configuration.cluster_properties)
    for (const auto& [name, value] : set.pairs) {
      if (++compared > names_compared_at_most) return;
      if (const std::string_view meant = meant_by(name); !meant.empty())
        found.push_back(fmt::format("property {}={} (did you mean {}?)", name, value, meant));
    }
}

/// Looks for unsupported options in all parts of a configuration.
class Inspection {
 public:
  explicit Inspection(Configuration& configuration) : out_(configuration) {}

  void run() {
    for (const Option& option : options)
      if (const auto value = option.scope == cluster ? property(out_, option.name) : std::nullopt)
        check(cluster, "property", {{std::string(option.name), *value}}, {});
    add_misspelled(out_, out_.unsupported);
    std::vector<ResourceId> all;
    for (const Primitive* each : primitives_of(out_))
      if (each->standard != "stonith") all.push_back(each->id);
    check(resource, "rsc_defaults:", out_.resource_defaults, all);
    check(operation, "op_defaults:", out_.operation_defaults, {});
    for (const Resource& each : out_.resources) inspect(each);
  }

 private:
  void inspect(const Resource& any) {
    std::visit([this](const auto& each) { inspect(each); }, any);
  }

  void inspect(const Clone& clone) {
    check(resource, clone.id.value + ":", clone.meta, {clone.id});
    std::visit([this](const auto& each) { inspect(each); }, clone.child);
  }

  void inspect(const Group& group) {
    check(resource, group.id.value + ":", group.meta, {group.id});
    for (const Primitive& member : group.members) inspect(member);
  }

  void inspect(const Primitive& it) {
    const std::string owner = it.id.value + ":";
    const bool is_device = it.standard == "stonith";  // it must work whatever else is wrong
    check(resource, owner, it.meta, is_device ? std::vector<ResourceId>{} : std::vector{it.id});
    check(agent, owner, {{"class", it.standard}, {"agent", fmt::format("{}:{}:{}", it.standard, it.provider, it.type)}},
          {it.id});
    if (is_device) check(device, owner, it.instance, {});
    for (const Operation& op : it.operations) {
      check(operation, owner, op.attributes, {});
      check(operation, owner, op.meta, {});
      if (op.interval != Duration{} && !has({"monitor", "start", "stop", "promote", "demote"}, op.name))
        out_.unsupported.push_back(fmt::format("{} the interval of {} (only monitors recur)", owner, op.name));
    }
  }

  void check(Option::Scope scope, const std::string& owner, const std::vector<AttributeSet>& sets,
             const std::vector<ResourceId>& affected) {
    for (const AttributeSet& set : sets) check(scope, owner, set.pairs, affected);
  }

  void check(Option::Scope scope, const std::string& owner, const Pairs& pairs,
             const std::vector<ResourceId>& affected) {
    for (const Option& option : pairs.empty() ? std::span<const Option>{} : all_options()) {
      if (option.scope != scope || option.support == yes) continue;
      const auto found = pairs.find(std::string(option.name.substr(0, option.name.find('='))));
      if (found == pairs.end()) continue;
      const std::string setting = found->first + "=" + found->second;
      if (found->first == option.name ? is_same_value(found->second, option.by_default) : setting != option.name)
        continue;
      if (option.support == refused && !affected.empty()) {
        for (const ResourceId& id : affected) out_.refused.emplace(id, setting);
        continue;
      }
      const std::string note = option.instead.empty() ? "" : fmt::format(" ({})", option.instead);
      out_.unsupported.push_back(fmt::format("{} {}{}", owner, setting, note));
    }
  }

  Configuration& out_;
};

}  // namespace

std::span<const Option> all_options() {
  return options;
}

void note_unsupported_options(Configuration& configuration) {
  Inspection(configuration).run();
}

}  // namespace systole::cib
