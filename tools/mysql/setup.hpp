// SPDX-License-Identifier: GPL-2.0-or-later
// `systole mysql create` and `join` turn two machines with MariaDB into a replicated pair. `create` makes the server
// with the data the first instance; `join` copies the primary to another server and lets the cluster run an instance
// there. No node needs a login on another one: they share the cluster's configuration, and derive the replication
// password from its key.
//
// Both commands first check everything and report all problems at once. If a step fails, they undo the earlier ones. If
// they are killed, they can be run again and continue.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>
#include "agents/mysql/protocol/jobs.hpp"
#include "agents/mysql/server/account.hpp"
#include "common/base/lock_file.hpp"
#include "common/base/result.hpp"
#include "common/log/log.hpp"
#include "common/net/local_network.hpp"
#include "tools/mysql/commands.hpp"
#include "tools/mysql/own_server.hpp"
#include "tools/mysql/setup_cib.hpp"

namespace systole::tools {

// Undoes steps in reverse order if a later one fails, and reports those that cannot be undone.

class Undo {
 public:
  using Say = std::function<void(std::string_view)>;
  explicit Undo(Say say) : say_(std::move(say)) {}

  enum class Weight {
    may_fail,
    decides,  // if it fails, earlier steps stay: undoing them would do harm
  };
  /// `what` is the result, for messages: "service mariadb enabled again".
  void add(std::string what, std::function<Result<void>()> step, Weight weight = Weight::may_fail) {
    steps_.push_back({std::move(what), std::move(step), weight});
  }
  /// Returns false if a step could not be undone; that was reported.
  bool all();

 private:
  struct Step {
    std::string what;
    std::function<Result<void>()> act;
    Weight weight;
  };
  Say say_;
  std::vector<Step> steps_;
};

/// Prints immediately: a copy may take hours.
void say(std::string_view text);
void complain(std::string_view text);

inline constexpr std::string_view replication_user = "systole_replication";
/// Creates or updates such an account, with its privileges.
Result<void> provide_account(const MysqlClient& client, const OwnServer& server, const sql::Account& login,
                             const std::string& host);

/// The local node, its cluster and the database in it.
struct ClusterSeen {
  bool answers = false, crmd = false;
  std::string self;
  CibFacts cib;
  MysqlView view;       // includes the primary record
  std::string address;  // of this node's server; "" if unknown
  std::vector<std::string> faults = {};
};
ClusterSeen check_cluster(const SetupOptions& options, const SetupNames& names, Log& log);

/// Returns the node's numeric id in the CIB, or else its position in the list.
unsigned server_id_of(const CibFacts& cib, const std::string& self);

/// Returns the replication login at the node's server, without the password. If the node has published its certificate,
/// the client says nothing to a server without it.
Result<Login> login_at(const std::string& node, const SetupNames& names, const OwnServer& server);
/// The same, with the account that this node's agent uses.
Result<Login> replication_login_at(const std::string& node, const SetupNames& names, const OwnServer& server);

/// Returns Errc::refused if another process on this machine has the lock of that name. The lock ends with the process.
Result<LockFile> lock_command(std::string_view name, std::string_view description);
/// Only one command that sets a server up may run on a machine.
Result<LockFile> lock_setup();
/// Takes the lock of this machine's instance of the database.
Result<mysql::Lock> lock_instance(const std::string& resource);

/// Returns false if neither crmd nor Corosync has been set up on this machine.
bool may_be_in_cluster();

/// Formats a numbered list: "\n  1. …\n  2. …\n".
std::string numbered(const std::vector<std::string>& lines);
/// Prints the problems and returns the exit code.
int refuse(std::string_view verb, const std::vector<std::string>& faults);

/// Says that nothing was changed without --yes, and returns the exit code.
int end_dry_run(std::string_view verb);

/// Reports the error, undoes the earlier steps, and says whether all are undone. Returns the exit code.
int take_back(std::string_view verb, const Error& why, Undo& undo,
              std::string_view state = "Everything is as it was before.");

/// Returns the present time for file names: 20261129-074012.
std::string time_for_names();

/// `last_words` gets the list of applications to change, for a caller that has more to print before it.
int mysql_create(const SetupOptions& options, std::string* last_words = nullptr);
int mysql_join(const SetupOptions& options);
int mysql_leave(const SetupOptions& options);
/// Called after a change of the servers' configuration or programs.
int mysql_restart(ToolContext& context, const MysqlOptions& options, const MysqlView& view,
                  const ViewReader& read_view);

}  // namespace systole::tools
