// SPDX-License-Identifier: GPL-2.0-or-later
// What an administrator's commands know of a database, and what they may do with it. The simulator's administrator asks
// the same functions. Pure.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "agents/mysql/policy/comparison.hpp"
#include "agents/mysql/protocol/failover_readiness.hpp"
#include "agents/mysql/protocol/jobs.hpp"

namespace systole::mysql {

/// What a node's helper shows to the commands there.
struct HelperState {
  SyncState state = SyncState::replica;
  Record record = {};
  Durability durability = Durability::lossless;
  std::string since = {};      // local date and time
  std::string complaint = {};  // the last error logged in this state; "": none
  std::string undone = {};     // the last setting that was changed while the server ran, and was set back
  std::string replaced = {};   // folder of a replaced database that an administrator should look at
  bool disk_hangs = false;
  int version = 0;  // its helper_version; 0: unknown
  bool operator==(const HelperState&) const = default;
};

/// What is known about a database. All of it was read from the cluster and from this node; nothing is a default.
struct Overview {
  std::string resource = {}, self = {};
  Record record = {};  // the newer one of `shared` and `own`
  Record shared = {};  // the cluster's copy
  Record own = {};
  std::map<std::string, Report> reports = {};
  std::vector<std::string> outdated = {};  // see DatabaseFacts
  ClusterView cluster = {};                // as the agent sees it; set by `status` and `force` if no primary serves
  std::optional<HelperState> helper = {};  // of this node
  RepairProgress repair = {};              // of this node
  std::optional<ComparisonState> comparison = {};  // of this node's replica
  std::optional<Error> state_error = {};           // why these three are unknown
  std::set<std::string> archives = {};             // names of the archives on this node
  bool maintenance = false;                        // of the cluster; only known without a primary
  std::int64_t now_s = 0;                          // when this was read, in seconds since 1970
  bool cut_off = false;                            // set by `status`: knowledge of other nodes may be outdated

  /// Returns nullptr if the node has published nothing. That says nothing about its server.
  const Report* report_of(const std::string& node) const {
    const auto found = reports.find(node);
    return found == reports.end() ? nullptr : &found->second;
  }
  /// Returns whether the node has published a report for which `test` is true.
  bool says(const std::string& node, const std::function<bool(const Report&)>& test) const {
    return report_of(node) != nullptr && test(*report_of(node));
  }
  bool says(const std::string& node, Report::Kind kind) const {
    return report_of(node) != nullptr && report_of(node)->kind == kind;
  }
  bool is_replicating(const std::string& node) const {
    return says(node, Report::Kind::replica) && report_of(node)->streams;
  }
  /// Returns why the node says that its database is incomplete; "" if it does not say so.
  std::string why_incomplete(const std::string& node) const {
    return report_of(node) == nullptr ? std::string{} : report_of(node)->why_incomplete;
  }
};

DatabaseFacts facts_of(const Overview& view);
inline bool has_server(const Report& report) {
  return report.kind != Report::Kind::down;
}
/// Returns whether the recorded primary says that it is the primary.
bool is_primary(const Overview& view);
/// Returns whether the primary says that its writers are blocked.
bool is_stalled(const Overview& view);

/// Returns the agent's judgement of a promotion on that node. Only proof counts here: silence and the operator's
/// confirmation allow a promotion, but do not show that the node has every acknowledged write.
Permission judge_promotion(const Overview& view, const std::string& node);
/// Warns that a node may lack writes although the record names it, because the other one may have continued alone.
std::string why_it_may_lack_writes(const Overview& view, const std::string& node);

/// Returns the view as far as a command on `node` would share it. Errc::refused: no server is known to run there.
Result<Overview> seen_from(const Overview& view, const std::string& node);
/// Explains what `force` may cost. Errc::refused: it is not needed.
Result<std::string> meaning_of_force(const Overview& view, bool restored = false);
/// Explains what happens if the replica on the node gets a new copy; "" is this node. Error: it must not be replaced
/// now.
Result<std::string> meaning_of_reseed(const Overview& view, const std::string& node = {});
/// Returns the new primary's node. The error says what prevents a switchover.
Result<std::string> switch_target(const Overview& view, const std::string& wanted);

struct LeavePlan {
  bool dissolves = false;      // no other node has a copy, so the cluster gives the database up
  std::string successor = {};  // becomes the primary first; "": none has to
};
/// Decides how this node leaves. `copies` are the other nodes that the configuration lists for the database: one that
/// is silent still has its copy.
Result<LeavePlan> plan_leaving(const Overview& view, const std::vector<std::string>& copies);

}  // namespace systole::mysql
