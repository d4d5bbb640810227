// SPDX-License-Identifier: GPL-2.0-or-later
// `systole status` shows what the cluster is doing and what is missing, as text or JSON. The last lines and the exit
// code say whether the cluster could lose its primary now and, if not, why and what to do.
#pragma once

#include <string>
#include <vector>
#include "common/client/json.hpp"
#include "common/config/cluster_conf.hpp"
#include "common/wire/ipc.hpp"
#include "health/continuity.hpp"

namespace systole::tools {

struct InstanceView {
  std::string node, role;  // Started, Promoted, Unpromoted, Stopped
  bool failed = false, pending = false;
  std::string failure;     // a sentence
  std::string fail_count;  // "0", "3", "INFINITY"
};

struct ResourceView {
  std::string id, agent;  // agent: "ocf:systole:mysql"
  std::string parent;     // the group or clone that contains it; "" if there is none
  std::string kind;       // primitive, group, clone, promotable
  bool managed = true;
  bool wanted = true;  // target-role is not Stopped
  int instances_wanted = 1, instances_running = 0;
  int promoted_wanted = 0, promoted_running = 0;
  std::vector<InstanceView> instances;  // where it is active or has failed
};

struct NodeView {
  wire::ipc::NodeInfo info;
  bool standby = false, maintenance = false, unclean = false;
  bool awaited = false;  // not heard yet, because the local node has just connected
};

/// How safe the acknowledged writes of a database are.
struct DatabaseView {
  std::string resource, primary;
  std::vector<std::string> copies;  // the nodes that have every acknowledged write and can serve it, the primary first
  std::int64_t since_s = 0;         // when the primary or its in-sync replica last changed; 0: unknown
  std::string summary;              // "2 usable copies (n1, n2) since 03:12:05"
  std::string risk;                 // "if n1 fails now, n2 takes over, and no acknowledged write is lost"
  std::string durability = {};      // that is in force; "": unknown
  std::string versions = {};        // "MariaDB 11.8.9"; "": unknown
};

/// From well to worst.
enum class Health { well, problems, no_redundancy, out_of_service };
std::string_view to_words(Health health);

struct StatusView {
  wire::ipc::ClusterInfo cluster;
  std::vector<NodeView> nodes;
  std::vector<ResourceView> resources;
  std::vector<DatabaseView> databases;  // those that have a working primary
  std::vector<std::string> missing;     // lost redundancy, such as a resource that does not run on all of its nodes
  std::vector<std::string> outages;     // resources that should run, but do not
  std::vector<std::string> advice;      // what the administrator can do about them
  std::size_t dead_links = 0;           // how many of `missing` are links to nodes that are heard on another link
  std::vector<std::string> healing;     // those of `missing` and `outages` that usually end soon by themselves
  std::vector<std::string> failures;
  std::vector<std::string> unsupported;
  std::vector<std::string> moves;  // constraints of `systole move` that are still in force
  bool maintenance = false;        // of the whole cluster
  bool cut_off = false;            // this node runs nothing, and knows only old facts about the others
  bool is_joining = false;         // likewise, but it hears the others again
  bool is_starting = false;        // there was no leader since the start, so that it is not yet known what runs
  bool others_may_serve = false;   // it is cut off, but the clients may not notice
  bool knows_only_itself() const { return cut_off || is_joining || is_starting; }
  Health health() const;
  /// Returns 1 if redundancy is lost, 2 if a resource that should run does not or if that is unknown, and otherwise 0.
  int exit_code() const { return !outages.empty() || knows_only_itself() ? 2 : !missing.empty() ? 1 : 0; }
};

/// A pure function.
StatusView make_status(const Situation& situation);

/// Names the nodes that this one does not hear: "n1 does not hear n2 and mon"; "" if it hears all.
std::string silent_nodes(const wire::ipc::ClusterInfo& cluster);

/// Names nodes in cluster.conf that the daemon does not know, because it has not read the new file; "" if none.
std::string unread_nodes(const config::ClusterConf& file, const wire::ipc::ClusterInfo& cluster);

std::string status_text(const StatusView& view, bool colours);
/// Return single lines of that text, without colours.
std::string node_text(const StatusView& view, const NodeView& node);
std::string resource_text(const StatusView& view, const ResourceView& resource);
/// Returns the verdict, followed by the problems that it only mentions. For places that do not show the whole status.
std::string verdict_with_problems(const StatusView& view);
/// Returns the last lines of the status: what is wrong and what to do.
std::string verdict_text(const StatusView& view);
std::string status_json(const StatusView& view);

/// All commands print links in this format.
Json link_json(const wire::ipc::LinkInfo& link);
/// Returns a line for each link with a problem: "link 0 to n2 (192.0.2.2): loses 12 % of the packets".
std::vector<std::string> link_troubles(const wire::ipc::ClusterInfo& cluster);

double loss_percent(const wire::ipc::LinkInfo& link);

}  // namespace systole::tools
