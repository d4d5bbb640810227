// SPDX-License-Identifier: GPL-2.0-or-later
#include "cib/model/cluster_options.hpp"

#include <array>

namespace systole::cib {
namespace {

using enum ClusterOption::Effect;

constexpr std::array options{
    ClusterOption{"batch-limit", none, "integer", "0", "how many actions may run at once"},
    ClusterOption{"cluster-delay", none, "time", "60s", "longest delay of a message between nodes"},
    ClusterOption{"cluster-infrastructure", yes, "string", "", "the program that connects the nodes"},
    ClusterOption{"cluster-ipc-limit", none, "integer", "500", "messages that may wait for a slow client"},
    ClusterOption{"cluster-name", yes, "string", "", "the cluster's name"},
    ClusterOption{"cluster-recheck-interval", none, "time", "15min", "interval at which rules with dates are checked"},
    ClusterOption{"concurrent-fencing", yes, "boolean", "false", "whether to fence several nodes at once"},
    ClusterOption{"dc-deadtime", none, "time", "20s", "how long a starting node waits for the others"},
    ClusterOption{"dc-version", yes, "string", "", "version of the cluster manager"},
    ClusterOption{"default-action-timeout", none, "time", "20s", "timeout of actions", "",
                  "set timeout in op_defaults"},
    ClusterOption{"default-resource-stickiness", none, "integer", "0", "preference of resources for their node", "",
                  "set resource-stickiness in rsc_defaults"},
    ClusterOption{"election-timeout", none, "time", "2min", "longest duration of an election"},
    ClusterOption{"enable-acl", yes, "boolean", "false", "whether access control lists (ACLs) apply"},
    ClusterOption{"enable-startup-probes", yes, "boolean", "true",
                  "whether to look for running resources on a new node"},
    ClusterOption{"fence-reaction", none, "select", "stop", "what a node does that was fenced, but still runs",
                  "stop panic"},
    ClusterOption{"have-watchdog", yes, "boolean", "false", "whether the nodes have a watchdog"},
    ClusterOption{"join-finalization-timeout", none, "time", "30min", "longest time for a node to join"},
    ClusterOption{"join-integration-timeout", none, "time", "3min", "longest time for a node to join"},
    ClusterOption{"last-lrm-refresh", yes, "string", "", "when resources were last cleaned up"},
    ClusterOption{"load-threshold", none, "percentage", "80%", "system load above which fewer actions run at once"},
    ClusterOption{"maintenance-mode", yes, "boolean", "false", "whether to leave all resources alone"},
    ClusterOption{"migration-limit", none, "integer", "-1", "how many resources a node may migrate at once"},
    ClusterOption{"no-quorum-policy", yes, "select", "stop", "what to do with resources without quorum",
                  "stop freeze ignore demote suicide"},
    ClusterOption{"node-action-limit", none, "integer", "0", "how many actions a node may run at once"},
    ClusterOption{"node-health-base", yes, "integer", "0", "score of a node to which health attributes are added"},
    ClusterOption{"node-health-green", yes, "integer", "0", "score of the health attribute 'green'"},
    ClusterOption{"node-health-red", yes, "integer", "-INFINITY", "score of the health attribute 'red'"},
    ClusterOption{"node-health-strategy", yes, "select", "none", "effect of health attributes on nodes",
                  "none migrate-on-red only-green progressive custom"},
    ClusterOption{"node-health-yellow", yes, "integer", "0", "score of the health attribute 'yellow'"},
    ClusterOption{"pe-error-series-max", none, "integer", "-1", "how many inputs of decisions with errors to keep"},
    ClusterOption{"pe-input-series-max", yes, "integer", "4000", "how many inputs of decisions to keep"},
    ClusterOption{"pe-warn-series-max", none, "integer", "5000", "how many inputs of decisions with warnings to keep"},
    ClusterOption{"placement-strategy", yes, "select", "default", "whether utilization affects placement",
                  "default utilization minimal balanced"},
    ClusterOption{"priority-fencing-delay", yes, "time", "0",
                  "delay of fencing the node with the more important "
                  "resources"},
    ClusterOption{"remove-after-stop", none, "boolean", "false", "whether to forget a resource after its stop"},
    ClusterOption{"shutdown-escalation", none, "time", "20min", "how long resources may take to stop at shutdown"},
    ClusterOption{shutdown_keeps_resources, yes, "boolean", "false",
                  "in maintenance mode: whether resources keep running when all nodes shut down together"},
    ClusterOption{"shutdown-lock", none, "boolean", "false", "whether resources wait for a node that was shut down"},
    ClusterOption{"shutdown-lock-limit", none, "time", "0", "how long resources wait for such a node"},
    ClusterOption{"start-failure-is-fatal", yes, "boolean", "true",
                  "whether one failed start bans a resource from a node"},
    ClusterOption{"startup-fencing", yes, "boolean", "true", "whether to fence nodes that were never seen"},
    ClusterOption{"stonith-action", yes, "select", "reboot", "how to fence a node", "reboot off poweroff"},
    ClusterOption{"stonith-enabled", yes, "boolean", "true", "whether failed nodes are fenced"},
    ClusterOption{"stonith-max-attempts", none, "integer", "10", "how often to try to fence a node"},
    ClusterOption{"stonith-timeout", yes, "time", "60s", "how long fencing may take"},
    ClusterOption{"stonith-watchdog-timeout", yes, "time", "0", "when a lost node has reset itself"},
    ClusterOption{"stop-all-resources", yes, "boolean", "false", "whether to stop all resources"},
    ClusterOption{"stop-orphan-actions", yes, "boolean", "true",
                  "whether to end monitors that are no longer configured"},
    ClusterOption{"stop-orphan-resources", yes, "boolean", "true", "whether to stop resources that were deleted"},
    ClusterOption{"symmetric-cluster", yes, "boolean", "true", "whether resources may run on any node by default"},
    ClusterOption{"transition-delay", none, "time", "0s", "how long to wait for more events before a decision"},
};

}  // namespace

std::span<const ClusterOption> cluster_options() {
  return options;
}

}  // namespace systole::cib
