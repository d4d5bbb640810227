// SPDX-License-Identifier: GPL-2.0-or-later
// The steps of `create` and `join`. Each reports what it did, registers its undo step, and recognizes what an earlier
// run has done.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tools/mysql/adoption.hpp"
#include "tools/mysql/own_server.hpp"
#include "tools/mysql/setup.hpp"
#include "tools/mysql/setup_cib.hpp"

namespace systole::tools {

/// The state of the drop-in file: an earlier, killed run may have written it, or another file is in the way.
struct DropInSeen {
  std::string path;
  bool ours = false;
  std::vector<OwnService> services = {};  // what started the server before that run
  std::string fault = {};

  /// Returns the file for an Adoption, which the server reads just before this one. It belongs to the administrator.
  std::string settings_path() const { return path.substr(0, path.rfind('.')) + "-settings.cnf"; }
};

/// What becomes of the settings in the server's systemd unit.
struct UnitAdoption {
  std::string plan = {};             // "": there is no unit
  std::string path = {}, text = {};  // a drop-in, and what is added to it
};

/// What `create`, `join` and `leave` find before they change anything.
struct SetupState {
  SetupOptions options;
  SetupNames names;
  ClusterSeen cluster = {};
  OwnServer server = {};
  DropInSeen drop_in = {};
  std::vector<OwnService> services = {}, before = {};  // now, and before the first run; see check_services()
  Adoption adoption = {};
  std::vector<std::string> not_adopted = {};  // lines of the plan
  Adoption log_options = {};                  // for a binary log that the drop-in file turns on; they end with it
  UnitAdoption unit = {};
  std::vector<std::string> faults = {};
};
/// Checks the caller's rights, the cluster and the server, and reads the drop-in file.
SetupState check_setup(const SetupOptions& options, Log& log);
/// Sets `services` and `before`.
void check_services(SetupState& setup);
/// Adds a fault if the server has settings in an option file that the agent would not pass to it.
void check_option_files(SetupState& setup);
/// Adds a fault if the server runs although no service of this machine has started it.
void check_started_by_service(SetupState& setup);

/// Sets `unit`, or adds a fault. `primary` is the node whose settings it is to get; "": none.
void check_unit(SetupState& setup, const std::string& primary);
/// Sets `adoption`, `not_adopted` and `log_options`, or adds a fault. `origin` names the model in messages; see
/// plan_adoption() for the rest.
void check_adoption(SetupState& setup, const MysqlClient& model, std::string_view origin,
                    const AdoptionFacts& facts = {});

/// Return the lines of the plan for SetupSteps::write_drop_in() and adopt_settings().
std::string drop_in_plan(const SetupState& setup);
std::string adoption_plan(const SetupState& setup, std::string_view origin);

/// Runs the steps in order, until one fails or Ctrl-C is pressed.
Result<void> run_steps(const std::vector<std::function<Result<void>()>>& steps);

class SetupSteps {
 public:
  SetupSteps(const SetupNames& names, const OwnServer& server, Undo& undo)
      : names_(names), server_(server), undo_(undo) {}

  /// Sets a permanent node attribute, or deletes it if the value is empty. It tells the other nodes this node's address
  /// (its name may lead to 127.0.1.1, or nowhere).
  Result<void> publish(const std::string& name, const std::string& node, const std::string& value);
  /// Writes the replication password into the agent's file, and keeps other entries.
  Result<void> write_credentials(const std::string& password, const mysql::PasswordRound& round);
  /// Undo restores the services. Call this before write_drop_in(), with whose file they would start a read-only server.
  /// Settings that were adopted before this call apply to that start, unless it fails with them.
  Result<void> remember_services(const std::vector<OwnService>& before);
  /// Also checks that the server uses the options.
  Result<void> write_drop_in(const DropInSeen& seen, unsigned server_id, const std::vector<OwnService>& before,
                             const Adoption& log_options);
  /// Adds the options to DropInSeen::settings_path(), unless it ends with them.
  Result<void> adopt_settings(const DropInSeen& seen, const Adoption& options, std::string_view origin);
  Result<void> adopt_unit(const UnitAdoption& unit);
  /// Stops, disables and locks what starts the server, and waits for its end. Call write_drop_in() first.
  Result<void> retire_services(const std::vector<OwnService>& now);

 private:
  const SetupNames& names_;
  const OwnServer& server_;
  Undo& undo_;
  std::function<Result<void>()> drop_adopted_;  // undoes adopt_settings()
};

/// Watches for operations of the database that fail from now on.
class Failures {
 public:
  Failures(SetupNames names, std::string_view must_succeed);
  /// Prints each new failure, but returns one that is fatal or of the operation `must_succeed`.
  std::optional<Error> check();
  /// Returns a clause about the last printed one, or "".
  const std::string& last() const { return last_; }

 private:
  std::vector<SetupFailure> now() const;

  SetupNames names_;
  std::string_view must_succeed_;
  std::set<std::string> said_;
  std::string last_;
};

/// Waits until `reached`, and prints each failure of an agent. Fails on a fatal one, on a timeout, and on Ctrl-C.
/// The first failure of the operation `must_succeed` ends the wait.
Result<void> await_cluster(const SetupNames& names, Duration timeout, const ViewReader& read_view,
                           const std::function<bool(const MysqlView&)>& reached, std::string_view must_succeed = {});

/// Starts a stopped server that only this program can reach, runs `ask`, and stops it again.
Result<void> ask_privately(const OwnServer& server, const std::function<Result<void>(const MysqlClient&)>& ask);

Result<CibFacts> read_cib_now(const SetupNames& names);
/// Removes the node from those that may run an instance.
Result<void> unlist(const SetupNames& names, const std::string& self,
                    const std::function<Result<void>()>& wait_until_stopped);
/// Waits until the cluster has stopped the instance on this node. If this fails, nothing else may start the server: the
/// cluster would, too.
Result<void> leave_cluster(const SetupNames& names, const std::string& self, bool crmd,
                           const mysql::ServerPlace& place);
/// The same for the whole database. `ip` is its address; "" if that is unknown, nullopt if there is none.
Result<void> dissolve(const SetupNames& names, bool crmd, const mysql::ServerPlace& place,
                      const std::optional<std::string>& ip);
/// Removes this node's records of the database, so that `status` and a later `create` or `join` do not use them. If the
/// database has `ended`, also removes what the cluster knows about it; but the record only if it names this node,
/// because otherwise another node may still have the authoritative data.
Result<void> forget_records(const SetupNames& names, const OwnServer& server, const std::string& node, bool ended);
/// Removes what SetupSteps wrote, and starts the original services.
Result<void> give_back(const SetupNames& names, const DropInSeen& drop_in, const std::string& node);

/// Lets the cluster start the database on the node before its failures expire. "" is all nodes.
Result<void> forget_failures(const SetupNames& names, bool crmd, const std::string& node = {});

/// Returns errc::interrupted after Ctrl-C.
Result<void> not_interrupted();

}  // namespace systole::tools
