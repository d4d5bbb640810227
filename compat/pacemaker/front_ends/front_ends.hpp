// SPDX-License-Identifier: GPL-2.0-or-later
// Programs that crmsh and pcs run by the names of Pacemaker's and Corosync's. They say that this is Systole.
#pragma once

#include "common/client/tool.hpp"

namespace systole::tools {

/// The daemons answer only `metadata`, with the options that can be set, and `version`.
int pacemaker_based(ToolContext& context);
int pacemaker_controld(ToolContext& context);
int pacemaker_fenced(ToolContext& context);
int pacemaker_schedulerd(ToolContext& context);

/// -s: the state of the links; -R: read cluster.conf again.
int corosync_cfgtool(ToolContext& context);
/// Prints the nodes and the cluster's name in the form of Corosync's keys, those that begin with the last argument.
int corosync_cmapctl(ToolContext& context);
/// -s: quorum and nodes, also without an option; -l: only the nodes.
int corosync_quorumtool(ToolContext& context);

}  // namespace systole::tools
