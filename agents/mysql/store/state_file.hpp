// SPDX-License-Identifier: GPL-2.0-or-later
// The state file: what the processes of one database on this node tell each other, and what must outlast them. It is
// one of the four stores (docs/design/database-controller.md). It is on /run, and the loss of any part of it is safe.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "agents/kit/values.hpp"
#include "agents/mysql/policy/copy_limits.hpp"
#include "agents/mysql/policy/overview.hpp"
#include "agents/mysql/protocol/ports.hpp"

namespace systole::mysql {

/// Increase this when helpers must be new enough to work together, for example after a change of the record's format.
/// The monitor then replaces those that were launched before an upgrade.
inline constexpr int helper_version = 6;

/// The values that were sent to the cluster last, and the address of the primary.
struct LastKnown {
  std::string readable = {};
  std::string published = {};                   // this node's address, as sent in primary_property()
  std::int64_t sent_s = 0;                      // when all values were last sent, in seconds since boot
  std::string primary = {}, primary_host = {};  // the node that this server was last told to follow, and its address
  std::string writable = {};                    // identity of the server process last seen as writable; "": none
  std::string events = {};      // whether events run, since the promotion: "on", "off", or "" if unknown
  std::string parameters = {};  // Settings::launch_parameters when the server was launched; "": unknown
  std::string variables = {};   // Settings::variables, as far as the server has them
  std::string options = {};     // the value of options_attribute() for this server
  CopySeries copies = {};
  std::string login = {};  // Settings::replication_login() when replication was set up; "": unknown
};

/// Where the server that was started last keeps its files.
struct Layout {
  std::string source = {};  // the binary and the configuration file that have said so; "": unknown
  std::vector<std::string> options = {};
};

/// The findings of a ClientReport that must outlast a change of role.
struct RememberedClients {
  std::string bypassing = {}, address = {};
  std::vector<std::string> shut_out = {};
  std::uint64_t epoch = 0;  // in which this node found them as the primary; 0: it has been a replica since
  bool operator==(const RememberedClients&) const = default;
};

/// Times are in seconds since boot.
struct BackupState {
  BackupReport report = {};       // its archive_fault is that of the last run
  bool is_fault_certain = false;  // otherwise it may pass, as after a failover
  std::int64_t archived_s = 0;    // the last successful run
  std::int64_t retry_s = 0;       // no backup begins before
  int server_pid = 0;             // no archiver runs between two servers, so a new one counts as a successful run
};

struct State {
  HelperState helper = {};
  Repairs repairs = {};
  LastKnown last_known = {};
  Layout layout = {};
  NodeState::SeenMembers members = {};
  std::string comparison = {};  // a copy of the manifest's, for commands that do not know the datadir
  std::string failure = {};     // of a start or a promotion that has continued in the background
  bool port_is_closed = false;  // to clients, as another node has last found it
  // When the canary last knew that clients were served (since the boot), and by which primary. A promotion ends the
  // helper, so the next one reports it.
  std::int64_t served_ms = 0;
  std::uint64_t served_epoch = 0;
  std::string copies = {};          // this server's pid and the primary record,
  std::int64_t copies_since_s = 0;  // and Metrics::since_s for them
  RememberedClients clients = {};
  BackupState backups = {};
  std::map<std::string, std::int64_t> problems = {};  // see EventReporter::OpenProblems
};
std::string to_text(const State& state);
/// Returns an empty state if the text is damaged or of another version.
State parse_state(std::string_view text);

class StateFile {
 public:
  /// `resource` is the name without a clone's instance number.
  StateFile(const agents::Paths& paths, std::string_view resource);

  /// Returns an empty state if there is no file.
  Result<State> read() const;
  /// Also returns an empty state if the file cannot be read.
  State read_or_empty() const;
  /// Applies the change to the present state. It fails if another process takes longer than a moment with its own.
  Result<void> change(const std::function<void(State&)>& change) const;
  Result<void> remove() const;

  /// nullopt: no helper runs.
  std::optional<HelperState> helper() const;

  /// Takes the instance's lock, which is a file beside this one. See Host::try_lock().
  Result<Lock> lock_instance() const;

  /// Returns the name of a file beside this one, such as "helper.pid".
  std::string beside(std::string_view kind) const { return base_ + std::string(kind); }

 private:
  std::string base_;
};

/// Returns the local date and time for display, such as 2026-11-29 14:05:59.
std::string local_timestamp();

}  // namespace systole::mysql
