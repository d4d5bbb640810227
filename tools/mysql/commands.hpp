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
#include "agents/mysql/policy/overview.hpp"
#include "agents/mysql/protocol/failover_readiness.hpp"
#include "agents/mysql/store/state_file.hpp"
#include "common/client/tool.hpp"
#include "common/log/log.hpp"
#include "common/os/process.hpp"
#include "services/web/check_options.hpp"
#include "tools/mysql/source.hpp"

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
  bool finishes = false;      // leave: only complete or withdraw an earlier run
  bool discard_data = false;  // join: an existing datadir may be moved aside
  bool is_one_step = false;   // create: `systole init` says what comes next
  bool has_source = false;    // create: the data will come from there
};

/// For `backup` and `restore`; see backup.hpp.
struct BackupOptions {
  std::string folder;                // "": that of the setting
  std::string until;                 // a time or a GTID; "" is the end of the archive
  std::vector<std::string> skipped;  // GTIDs
  std::string table, copy;           // --table and --as
  bool beside = false, list = false;
  bool forces = false;  // a restore does without the nodes that are offline
};

struct MysqlOptions {
  std::string resource;  // "" is the only one
  std::string to;        // switch: the new primary; "" is the replica in sync
  std::string node;      // reseed, force, restore: "" is this node
  bool yes = false;
  bool json = false;      // check
  bool fix = false;       // check
  bool begin = false;     // upgrade: take this node out of service although no node has a newer series
  bool restored = false;  // force: accept a database that is not the recorded one
  SetupOptions setup;
  BackupOptions backup;
  SourceOptions source;
  endpoint::Options endpoint;
};

void describe_mysql(CLI::App& app, MysqlOptions& options);
/// The exit code of `status` is 0 for two copies of every acknowledged write, 1 for one, 2 if writers are blocked
/// or there is no primary, and 3 if that is unknown.
int mysql_command(ToolContext& context, const CLI::App& verb, const MysqlOptions& options);

using MysqlView = mysql::Overview;

/// Returns the present view each time it is called.
using ViewReader = std::function<Result<MysqlView>()>;

/// Returns the databases with a primary record.
Result<std::vector<std::string>> recorded_databases();

/// Converts a boolean attribute or property. One that is not set is false; a failed read stays an error.
Result<bool> is_switched_on(const Result<std::string>& value);
Result<bool> is_in_maintenance(const Environment& env, Time deadline);

/// What check_database() accepts although it is unknown.
enum class Tolerates {
  nothing,
  damaged_record,  // this node's copy, which counts as none because the command replaces it
  old_reports,     // for a command that changes nothing, or is the last resort
};
/// Fails if any part cannot be read, or if the report of this node or of one in the record is too old.
Result<MysqlView> check_database(const std::string& resource, const Environment& env, Log& log,
                                 Tolerates tolerates = Tolerates::nothing);
std::string mysql_status_text(const MysqlView& view);
/// The same, or why the state is unknown.
std::string status_or_error(const Result<MysqlView>& view);
int mysql_status_code(const MysqlView& view);

/// Replaces a replica's database by a new copy of the primary's.
int reseed(ToolContext& context, const MysqlView& view, const MysqlOptions& options);
/// Runs `systole mysql password RESOURCE --yes`.
int renew_password(const std::string& resource);
/// Changes the replication password on all nodes.
int mysql_password(const MysqlView& view, const MysqlOptions& options);
/// Returns the databases whose replication password on this node is derived from the cluster's key.
Result<std::vector<std::string>> databases_with_derived_password();

}  // namespace systole::tools
