// SPDX-License-Identifier: GPL-2.0-or-later
// The commands of `systole` that change or query the cluster.
#pragma once

#include <ctime>
#include <functional>
#include <string>
#include "cib/xml/alerts.hpp"
#include "common/client/tool.hpp"
#include "health/status.hpp"

namespace systole::control {

/// Waits between two queries of the daemon. Tests pass a function that only counts.
using Pause = std::function<void(Duration)>;

/// Gets the situation as a command would leave it, instead of changing the cluster. Returns the exit code.
using DryRun = std::function<int(const health::Situation& after)>;

struct MoveOptions {
  std::string resource;
  std::string node;  // the destination; "" moves the resource away from its current node
  bool clear = false, wait = false;
  bool force = false;  // even if a service stops, and without a request
  Duration lasts{};    // how long the constraint stays; zero keeps it until it is cleared
  Duration timeout = 120s;
  DryRun dry_run = {};
};
int move_resource(ToolContext& context, const MoveOptions& options, const Pause& pause);
/// Errc::refused: the configuration would keep the resource away from the node, or a service would end. An earlier move
/// to a node does not count, and a database's replica there is judged as if it were the one in sync.
Result<void> check_destination(DaemonLink& daemon, const std::string& resource, const std::string& node);

struct StandbyOptions {
  std::string node;  // "" is the local node
  bool off = false, wait = false;
  bool force = false;  // even if a service stops, and without a request
  Duration timeout = 120s;
  DryRun dry_run = {};
};
int standby(ToolContext& context, const StandbyOptions& options, const Pause& pause);

/// Makes the cluster leave all resources as they are, or manage them again.
int maintenance(ToolContext& context, bool off);

int cleanup(ToolContext& context, const std::string& resource, const std::string& node);
/// Makes the cluster check again whether the primitive runs on the node.
int probe_again(ToolContext& context, const std::string& resource, const std::string& node);
int confirm_lost(ToolContext& context, const std::string& node);
/// Waits up to 10 s until the new crmd answers.
int reexec(ToolContext& context, const Pause& pause);
/// Makes crmd read cluster.conf and the keys again, without a restart.
int reload(ToolContext& context);
int why(ToolContext& context, const std::string& resource);

/// Prints a line at once, while a command is still running.
using Notify = std::function<void(const std::string&)>;
/// Waits until the cluster is idle and `what_is_missing` returns "". Returns exit code 124 on a timeout. If this takes
/// longer than a few seconds, `notify` gets what it waits for.
int wait_until(ToolContext& context, Duration timeout, const Pause& pause,
               const std::function<std::string(const health::StatusView&)>& what_is_missing, const Notify& notify = {});
/// Waits until the cluster is idle and no replica is still catching up. Returns the exit code of `systole status`.
int wait_until_ready(ToolContext& context, Duration timeout, const Pause& pause, const Notify& notify = {});

/// Makes a companion of crmd continue as the user hacluster.
Result<void> give_up_root();

// ---- queries

/// Fails if a member has this address for one of its links. As a resource, it would be taken away from that member.
Result<void> check_not_of_member(const wire::ipc::ClusterInfo& cluster, const std::string& ip);
/// Asks the daemon for everything that health/ judges. `now` is in seconds since 1970.
Result<health::Situation> gather_situation(DaemonLink& daemon, std::int64_t now = std::time(nullptr));
Result<health::StatusView> gather_status(DaemonLink& daemon);
/// Brings `known` up to date, which is cheap if nothing has happened. Returns whether it has changed.
Result<bool> update_chronicle(DaemonLink& daemon, wire::ipc::ChronicleReply& known);
/// Returns the alerts in the CIB: those of `systole alert`, and those for other programs.
Result<std::vector<cib::Alert>> configured_alerts(DaemonLink& daemon);

/// Waits until whichever cluster manager runs here has completed all actions.
Result<void> wait_until_idle(bool crmd, Duration limit);

}  // namespace systole::control
