// SPDX-License-Identifier: GPL-2.0-or-later
// Judges the cluster: what it is doing, what is wrong, and whether it could lose its primary now. Every front end shows
// this one judgement. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>
#include "common/client/json.hpp"
#include "common/config/cluster_conf.hpp"
#include "common/wire/ipc.hpp"
#include "health/backups.hpp"
#include "health/failure_impact.hpp"
#include "health/finding.hpp"
#include "health/following.hpp"

namespace systole::health {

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
  bool wanted = true;       // target-role is not Stopped
  bool is_unknown = false;  // it is not known to work, but a node that may run it has yet to report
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
  unsigned failover_s = 0;          // how long that takeover would take, without a fencing; 0: unknown
  std::string versions = {};        // "MariaDB 11.8.9"; "": unknown
  mysql::KnownClients clients = {};
  bool serves_all = true;  // see is_known_to_serve()
};

/// An address that follows the primary of a database.
struct AddressView {
  std::string address, resource, database;
  std::string node = {};  // that has it now; "": none, or unknown
};

struct StatusView {
  wire::ipc::ClusterInfo cluster;
  std::vector<NodeView> nodes;
  std::vector<ResourceView> resources;
  std::vector<DatabaseView> databases;  // those that have a working primary
  std::vector<AddressView> addresses;
  std::vector<BackupView> backups;
  Findings findings;
  std::vector<std::string> unsupported;
  std::vector<std::string> moves;  // constraints of `systole move` that are still in force
  std::vector<FollowView> following = {};
  std::vector<std::string> updates = {};  // what a rollout is doing, will do, or could not do
  bool maintenance = false;               // of the whole cluster

  Health health() const { return findings.verdict(); }
  int exit_code() const { return findings.exit_code(); }
  /// This node runs nothing, and knows only old facts about the others.
  bool is_cut_off() const { return findings.has(Kind::cut_off) || findings.has(Kind::leaderless); }
  bool knows_only_itself() const { return is_cut_off() || findings.has(Kind::joining) || findings.has(Kind::starting); }
};

/// Runs all checks. Each is a function judge_…() that adds findings; a new check goes there, too.
StatusView make_status(const Situation& situation);

/// Names the nodes that this one does not hear: "n1 does not hear n2 and mon"; "" if it hears all.
std::string silent_nodes(const wire::ipc::ClusterInfo& cluster);

/// Names nodes in cluster.conf that the daemon does not know, because it has not read the new file; "" if none.
std::string unread_nodes(const config::ClusterConf& file, const wire::ipc::ClusterInfo& cluster);

/// Only the `verbose` text has Pacemaker's words.
std::string status_text(const StatusView& view, bool colours, bool verbose = false);
/// Return single lines of that text.
std::string node_text(const StatusView& view, const NodeView& node, bool colours = false);
std::string resource_text(const StatusView& view, const ResourceView& resource, bool colours = false,
                          bool verbose = false);
/// One part of the verdict in words.
struct Statement {
  Health severity = Health::well;
  std::string title;                      // "REDUNDANCY IS GONE"
  std::vector<std::string> reasons = {};  // the texts of the findings
};
/// Returns at least one statement, the most important first.
std::vector<Statement> statements_of(const StatusView& view);
/// Returns whether only links are missing, and no node.
bool lacks_only_links(const Findings& findings);
/// Returns the verdict, followed by the problems that it only mentions. For places that do not show the whole status.
std::string verdict_with_problems(const StatusView& view);
/// Returns the last lines of the status: what is wrong and what to do.
std::string verdict_text(const StatusView& view, bool colours = false);
std::string status_json(const StatusView& view);

/// All commands print links in this format.
Json link_json(const wire::ipc::LinkInfo& link);
/// Returns a finding for each link with a problem: "link 0 to n2 (192.0.2.2): loses 12 % of the packets".
std::vector<Finding> degraded_links(const wire::ipc::ClusterInfo& cluster);

double loss_percent(const wire::ipc::LinkInfo& link);

struct CertificateView {
  std::string node;
  std::string resource;        // a database; "": the web page
  std::int64_t expires_s = 0;  // seconds since 1970
};
/// Returns the certificates that the administrator has installed. Those that Systole makes never expire.
std::vector<CertificateView> certificates_in(const Situation& now);

}  // namespace systole::health
