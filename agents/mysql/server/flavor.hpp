// SPDX-License-Identifier: GPL-2.0-or-later
// What MariaDB and MySQL do in different ways. Differences in wording alone are in sql/dialect.hpp. The reasons for
// MySQL's ways are in ADR 60.
#pragma once

#include <filesystem>
#include <functional>
#include <optional>
#include <span>

#include "agents/mysql/policy/unproven.hpp"
#include "agents/mysql/server/options.hpp"
#include "agents/mysql/server/rejoin.hpp"

namespace systole::mysql {

inline constexpr unsigned er_xa_name_in_use = 1440;

/// What a server needs before it is launched.
struct Preparation {
  const Settings& settings;
  ServerOptions& options;
  const std::vector<std::string>& configured;  // the options of its configuration
  /// For Role::replica: the server that has every acknowledged transaction. It is called only if it is needed.
  std::function<Result<PrimaryAddress>()> primary;
  ArchivePlace archives;
  std::string& script;  // gets the statements that the server must run before it admits clients

  /// Returns the path of the file that lists the relay log's files.
  std::string relay_log_index() const {
    const std::string name = option_value(configured, "relay-log").value_or(options.relay_log);
    return (std::filesystem::path(settings.datadir) / option_value(configured, "relay-log-index").value_or(name))
        .replace_extension("index");
  }
};

/// Marks the database of an in-sync replica as incomplete if the last file in its index is missing, as on a replaced
/// disk or after a clean-up by hand. A server always keeps the file that it is writing. It would begin an empty relay
/// log, and what it has acknowledged would count as nothing.
Result<void> note_missing_relay_log(const Preparation& what);

class Flavor {
 public:
  virtual ~Flavor() = default;

  /// Changes the files of a stopped server, and has a new copy begin at its position. If unacknowledged transactions
  /// cannot be removed, it only warns.
  virtual Result<void> prepare(const Preparation& what, Deadline deadline, Log& log) const = 0;
  /// Sets and returns the server_id of a server that has just started.
  virtual Result<std::uint32_t> take_id_at_start(LocalServer& server, const Settings&, Deadline deadline) const {
    return server.take_fresh_server_id(deadline);
  }
  /// See Server::check_recovery(). Returns the tables that are unproven.
  virtual Result<TableSet> check_recovery(LocalServer& server, const Settings& settings, bool is_replica,
                                          Deadline deadline, Log& log) const = 0;
  /// Removes what a running server would wrongly take for its position at its next start.
  virtual Result<void> remove_foreign_positions(LocalServer&, Deadline) const { return {}; }
  /// Does what makes a clean shutdown of a running server shorter.
  virtual Result<void> prepare_shutdown(const Settings& settings, Deadline deadline, Log& log) const = 0;
  /// Returns whether SIGTERM may acknowledge commits that wait for a replica.
  virtual bool acknowledges_at_shutdown() const = 0;

  /// See Server::history().
  virtual Result<History> history(LocalServer& server, const Settings& settings, Deadline deadline) const = 0;
  /// See FollowSteps::received().
  virtual Result<History> received(LocalServer& server, const Settings& settings, Deadline deadline) const = 0;
  /// See Server::drain() and drain_received().
  virtual Result<History> drain(LocalServer& server, const Settings& settings, bool is_member,
                                Deadline deadline) const = 0;
  /// Stops both threads at once, and keeps the relay log.
  virtual Result<void> stop_replication(LocalServer& server, const Settings& settings, Deadline deadline,
                                        Log& log) const = 0;
  /// The same, but it does not wait for a transaction that is being applied.
  virtual Result<void> abort_replication(LocalServer& server, const Settings& settings, Deadline deadline,
                                         Log& log) const {
    return stop_replication(server, settings, deadline, log);
  }

  // See FollowSteps. `change` is the result of mysql::change_primary().
  virtual Result<void> convert_position(LocalServer& server, const Settings& settings, const PrimaryAddress& primary,
                                        Deadline deadline, Log& log) const = 0;
  virtual Result<void> check_fit(LocalServer& server, const Settings& settings, const PrimaryAddress& primary,
                                 const PeerHistory& peer, Deadline deadline) const = 0;
  virtual Result<void> change_primary(LocalServer& server, const Settings& settings, const Variables& own,
                                      const std::string& change, Deadline deadline, Log& log) const = 0;

  /// Finds the transactions in binary logs or relay logs that a primary with this state does not have.
  virtual Result<ErrantTransactions> errant_in(std::span<const LogFile> files, const History& primary,
                                               bool are_relay_logs) const = 0;
  virtual Result<Relation> relation_to(LocalServer& server, const Settings& settings, const PrimaryAddress& primary,
                                       Deadline deadline) const = 0;
  /// See Rejoin::run().
  virtual Result<RejoinOutcome> rejoin(const Settings& settings, const PrimaryAddress& primary, Rejoin::Outputs outputs,
                                       Deadline deadline, Log& log) const = 0;
};

const Flavor& mariadb_flavor();
const Flavor& mysql_flavor();
inline const Flavor& flavor_of(Product product) {
  return product == Product::mysql ? mysql_flavor() : mariadb_flavor();
}
inline const Flavor& flavor_of(const LocalServer& server) {
  return flavor_of(server.dialect().product());
}

}  // namespace systole::mysql
