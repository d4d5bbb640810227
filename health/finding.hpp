// SPDX-License-Identifier: GPL-2.0-or-later
// A finding is one thing that is wrong with the cluster. Programs decide by its kind, node and resource; the text is
// only for people. The verdict on a cluster is the severity of its worst finding.
#pragma once

#include <string>
#include <vector>

#include "common/client/json.hpp"

namespace systole::health {

/// From well to worst; the numbers are stored. `out_of_service` needs evidence of what clients get. Without any, the
/// verdict is `unknown`, which hides all others except a known outage.
enum class Health { well, problems, no_redundancy, out_of_service, unknown };
/// Returns the exit code of a status: 1 if redundancy is lost, 2 for an outage, 3 if that is unknown, and otherwise 0.
int exit_code_for(Health health);
std::string_view to_words(Health health);

/// finding.cpp has the severity of each kind, and its name in `systole status --json`.
enum class Kind {
  // It is unknown whether clients are served.
  starting,    // there was no leader yet, so it is unknown what runs
  joining,     // this node hears the others again, but knows no leader yet
  cut_off,     // this node runs nothing; the others may serve the clients
  leaderless,  // this node hears all others, but has no leader and starts nothing
  unreported,  // a node, a helper or the canary has yet to report on a resource
  // Clients are not served.
  no_quorum,
  stopped,  // a resource that should run does not
  not_promoted,
  data_offline,         // no node that is online has every acknowledged write
  server_ended,         // of an unmanaged database
  primary_unconfirmed,  // it reports that it does not accept writes
  writes_blocked,       // they wait for the in-sync replica
  primary_unusable,     // it runs, but clients cannot write
  taken_over,           // by a remote copy
  // Clients are served, but might not be after one more fault.
  election,
  maintenance,  // of the cluster, or of one node
  fencing_disabled,
  fence_device_failed,
  node_not_heard_yet,
  node_offline,
  node_not_joined,
  node_in_standby,
  disk_failed,        // a node cannot store the configuration
  link_dead,          // to a node that is heard on another link
  instances_missing,  // of a clone
  no_failover,        // a resource would stop if its node failed
  // Other problems.
  manager_problem,        // as reported by crmd
  configuration_problem,  // in cluster.conf
  split_brain_possible,   // the mode allows it, and the administrator has not accepted that
  link_degraded,
  agent_warning,    // a monitor has returned "degraded"
  failure_ignored,  // an operation fails, and on-fail=ignore
  database_warning,
  tables_unproven,  // they are being compared, so no alert is sent
  archive_behind,
  backup_failed,
  backup_damaged,
  backup_gap,
  backup_overdue,
  copy_behind,  // a remote copy, or this database if it follows a source
  certificate_expires,
  web_failed,
  alert_undelivered,  // it is not the subject of an alert itself
  key_outside,
  // Only shown; it does not change the verdict.
  operation_failed,  // until it is cleaned up. Other findings say what is missing as a result
};
std::string_view name_of(Kind kind);

struct Finding {
  Kind kind{};
  std::string node = {}, resource = {};  // "": it is not about a particular one
  std::string text = {};                 // a clause, such as "node n2 is offline"
  std::vector<std::string> advice = {};  // what the administrator can do; empty if waiting is all
  bool heals = false;                    // it usually ends soon by itself

  Health severity() const;
};

/// In the order in which they were found, which is causes before their effects.
class Findings {
 public:
  /// Returns the new finding, or an earlier one that would read the same. The reference is valid until the next call.
  Finding& add(Finding finding);
  void remove(Kind kind) {
    std::erase_if(all_, [&](const Finding& each) { return each.kind == kind; });
  }
  const std::vector<Finding>& all() const { return all_; }
  std::vector<Finding> of(Health severity) const;
  bool has(Kind kind) const;
  bool has(Health severity) const { return !of(severity).empty(); }
  /// Returns the first finding that heals; nullptr if there is none.
  const Finding* healing() const;
  std::vector<std::string> texts(Health severity) const;
  /// Returns the advice of all findings, each sentence once.
  std::vector<std::string> advice() const;
  /// Adds advice to the last finding, which must exist.
  void advise(std::string text) { all_.back().advice.push_back(std::move(text)); }

  Health verdict() const;
  int exit_code() const { return exit_code_for(verdict()); }

 private:
  std::vector<Finding> all_;
};

Json to_json(const Finding& finding);

}  // namespace systole::health
