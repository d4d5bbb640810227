// SPDX-License-Identifier: GPL-2.0-or-later
// Translates a Heartbeat cluster to cluster.conf and to elements of the CIB. Pure functions: what the machine knows
// beyond the files is an argument. The result is the same on each node, so that people can keep copying their files.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "common/net/address.hpp"
#include "compat/heartbeat/ha_cf.hpp"
#include "compat/heartbeat/haresources.hpp"

namespace systole::tools {

/// How a name in haresources can be started on this machine.
struct HaScript {
  enum class Kind { resource_d, init_script, unit } kind{};
  bool has_status = true;  // the script has an action status, so that it can be monitored
};

struct HaMachine {
  std::string host;
  std::vector<net::LocalAddress> addresses;
  std::map<std::string, std::vector<std::string>> resolved;  // the addresses of the nodes' names
  std::map<std::string, HaScript> scripts;
  std::set<std::string> ocf_agents;  // those of provider heartbeat
  /// Whether the database server here has replicas, or is one. Unknown if it does not answer.
  enum class Replication { no, yes, unknown } replication = Replication::no;
  /// What the running cluster has besides the imported resources: {address: resource}, and the databases.
  std::map<std::string, std::string> addresses_of_others;
  std::vector<std::string> databases;
};

struct HaOptions {
  std::optional<Duration> deadtime = {};                           // instead of that of ha.cf
  bool without_fencing = false;                                    // although there are reasons to fence
  std::map<std::string, std::vector<std::string>> addresses = {};  // by node, one for each link
};

/// An element of the configuration that comes from the files.
struct HaElement {
  std::string id, scope;  // scope: "resources" or "constraints"
  std::string xml;
};

/// What becomes of one word of haresources.
struct HaMeaning {
  int line = 0;
  std::string word, becomes;
};

struct HaTranslation {
  std::string cluster_conf;
  std::string mode;                       // some lines for people: the mode, what it guarantees, and why it was chosen
  std::vector<std::string> ping_targets;  // those that have an effect
  std::vector<HaElement> elements;
  std::vector<HaMeaning> resources;
  std::vector<std::string> notes;   // what the administrator should know
  std::vector<std::string> next;    // commands for the database, after the cluster has started
  bool needs_devices = false;       // the mode is fencing
  std::vector<std::string> faults;  // if there are any, the rest is incomplete
};
HaTranslation translate(const HaCf& conf, const std::vector<HaGroup>& groups, const HaMachine& machine,
                        const HaOptions& ha_options);

/// Returns how the id of an imported address begins.
std::string id_of_address(std::string_view ip);
/// Returns whether two nodes that both start the resource would damage its data, as far as its words show that.
bool is_storage(const HaResource& resource);
/// Returns a sentence for each line that has a safeguard which Systole cannot import, or storage that needs one.
std::vector<std::string> reasons_to_fence(const HaCf& conf, const std::vector<HaGroup>& groups);

/// The first step of translate(). Sets cluster_conf, mode and ping_targets.
void translate_nodes(const HaCf& conf, const std::vector<HaGroup>& groups, const HaMachine& machine,
                     const HaOptions& ha_options, HaTranslation& result);

}  // namespace systole::tools
