// SPDX-License-Identifier: GPL-2.0-or-later
// `systole mysql status` shows which database is the true one, what is safe now, and why. `force` promotes a database
// if only the administrator can tell that the other node is down. They work with Systole's cluster manager and with
// Pacemaker. The options of `create` and `join` (setup.hpp) and `switch` (switch.hpp) are here, too.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include <functional>
#include "agents/mysql/policy/comparison.hpp"
#include "agents/mysql/protocol/takeover.hpp"
#include "agents/mysql/store/state_file.hpp"
#include "common/client/tool.hpp"
#include "common/log/log.hpp"
#include "common/os/process.hpp"
#include "services/web/check_options.hpp"

namespace CLI {
class App;
}

namespace systole::tools {

/// How long a tool of the cluster manager, or a short statement, may take.
inline constexpr Duration tool_timeout = std::chrono::seconds(10);

/// For `create` and `join`; see setup.hpp.
struct SetupOptions {
  std::string resource = "db";
  std::string ip, nic;              // create: the address that follows the primary; "" is none
  std::string home;                 // create: the node to which the primary returns; "none"; "" leaves it as it is
  std::string replication_network;  // create: the replicas' hosts; "" is the local address's network
  std::string address;              // where other nodes reach this server; "" is the cluster's address
  std::string password_file;        // "" derives the password from the cluster's key
  bool yes = false;
  bool discard_data = false;  // join: an existing datadir may be moved aside
  bool is_one_step = false;   // create: `systole init` says what comes next
  bool again = false;         // join: the cluster manages this server already, and keeps doing so if the copy fails
};

/// For `backup` and `restore`; see backup.hpp.
struct BackupOptions {
  std::string folder;
  unsigned keep = 0;    // backup: for how many days backups stay; 0: as the directory says
  bool daily = false;   // backup
  std::string until;    // restore: a time or a GTID; "" is the end of the archive
  bool beside = false;  // restore
};

struct MysqlOptions {
  std::string resource;  // "" is the only one
  std::string to;        // switch: the new primary; "" is the replica in sync
  bool yes = false;
  bool json = false;      // check
  bool begin = false;     // upgrade: take this node out of service although no node has a newer series
  bool restored = false;  // force: accept a database that is not the recorded one
  SetupOptions setup;
  BackupOptions backup;
  endpoint::Options endpoint;
};

void describe_mysql(CLI::App& app, MysqlOptions& options);
/// The exit code of `status` is 0 for two copies of every acknowledged write, 1 for one, and 2 if writers are blocked
/// or there is no primary, or if that is unknown.
int mysql_command(ToolContext& here, const CLI::App& verb, const MysqlOptions& options);

/// What is known about a database. All of it was read from the cluster and from this node; nothing is a default.
struct MysqlView {
  std::string resource = {}, self = {};
  mysql::Record record = {};  // the newer one of `shared` and `own`
  mysql::Record shared = {};  // the cluster's copy
  mysql::Record own = {};
  std::map<std::string, mysql::Report> reports = {};
  mysql::SeenCluster cluster = {};  // as the agent sees it; set by `status` and `force` if no primary serves
  std::optional<mysql::HelperState> helper = {};          // of this node
  mysql::RepairProgress repair = {};                      // of this node
  std::optional<mysql::ComparisonState> comparison = {};  // of this node's replica
  std::set<std::string> receipts = {};                    // names of the receipts on this node
  bool maintenance = false;                               // of the cluster; only known without a primary
  bool cut_off = false;                                   // set by `status`: knowledge of other nodes may be outdated

  /// Returns nullptr if the node has published nothing. That says nothing about its server.
  const mysql::Report* report_of(const std::string& node) const {
    const auto found = reports.find(node);
    return found == reports.end() ? nullptr : &found->second;
  }
  /// Returns whether the node has published a report for which `test` is true.
  bool says(const std::string& node, const std::function<bool(const mysql::Report&)>& test) const {
    return report_of(node) != nullptr && test(*report_of(node));
  }
  bool says(const std::string& node, mysql::Report::Kind kind) const {
    return report_of(node) != nullptr && report_of(node)->kind == kind;
  }
  bool is_replicating(const std::string& node) const {
    return says(node, mysql::Report::Kind::replica) && report_of(node)->streams;
  }
  /// Returns why the node says that its database is incomplete; "" if it does not say so.
  std::string why_incomplete(const std::string& node) const {
    return report_of(node) == nullptr ? std::string{} : report_of(node)->why_incomplete;
  }
};

/// Returns the present view each time it is called.
using ViewReader = std::function<Result<MysqlView>()>;

/// Converts a boolean attribute or property. One that is not set is false; a failed read stays an error.
Result<bool> is_switched_on(const Result<std::string>& value);
Result<bool> is_in_maintenance(const Environment& env, Time deadline);

/// Whether a damaged copy of the record on this node is an error, or counts as none because the command replaces it.
enum class OwnRecord { required, replaceable };
/// Fails if any part cannot be read.
Result<MysqlView> check_database(const std::string& resource, const Environment& env, Log& log,
                                 OwnRecord own_record = OwnRecord::required);
mysql::DatabaseFacts facts_of(const MysqlView& view);
inline bool has_server(const mysql::Report& report) {
  return report.kind != mysql::Report::Kind::down;
}
/// Returns whether the recorded primary says that it is the primary.
bool is_primary(const MysqlView& view);
/// Returns whether the primary says that its writers are blocked.
bool is_stalled(const MysqlView& view);
std::string mysql_status_text(const MysqlView& view);
/// The same, or why the state is unknown.
std::string status_or_error(const Result<MysqlView>& view);
/// Explains what `force` may cost. Errc::refused: it is not needed.
Result<std::string> meaning_of_force(const MysqlView& view, bool restored = false);
int mysql_status_code(const MysqlView& view);

// `systole mysql reseed` replaces a replica's database by a new copy of the primary's.

/// Explains what happens if a replica without a known fault gets a new copy. Error: it must not be replaced now.
Result<std::string> meaning_of_reseed(const MysqlView& view);

int reseed(ToolContext& here, const MysqlView& view, const MysqlOptions& options, const Environment& env);

}  // namespace systole::tools
