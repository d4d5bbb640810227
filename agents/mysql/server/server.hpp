// SPDX-License-Identifier: GPL-2.0-or-later
// Statements on this node's own server, over its unix socket, each with a deadline. No decisions are made here.
#pragma once

#include <functional>
#include <string>
#include "agents/mysql/protocol/facts.hpp"
#include "agents/mysql/protocol/ports.hpp"
#include "agents/mysql/server/checks.hpp"
#include "agents/mysql/server/proxy_route.hpp"
#include "agents/mysql/server/settings.hpp"
#include "agents/mysql/sql/connection.hpp"
#include "agents/mysql/sql/dialect.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql {

/// Returns the dialect of the connected server. Runs a query if the greeting does not name the product.
Result<Dialect> dialect_of(sql::Connection& connection, Deadline deadline);
/// Returns the release that the connected server was built from. Its greeting can name an older one, because the option
/// `version` serves to deceive applications.
Result<Version> running_version(sql::Connection& connection, Deadline deadline);

/// Calls `connect` while the server's max_allowed_packet is as large as possible: a session gets its limit when it
/// begins.
Result<void> with_largest_packets(sql::Connection& connection, Deadline deadline, const std::function<void()>& connect);

/// MariaDB: returns the gtid_binlog_state that belongs to a place in the connected server's binary log.
Result<History> state_at(sql::Connection& connection, const Coordinates& place, Deadline deadline);

/// What a sample reads beside the Variables. Those need no privilege, so each caller asks only for what its account may
/// read.
struct SampleScope {
  std::string columns = {};  // for Sample::cells; a FROM clause with one row may follow them
  std::function<bool(const Sample&)> reads_replication = &Sample::is_read_only;  // is asked after the first statement
};

class LocalServer {
 public:
  /// Logs in as test_user. If the server refuses that account or it has no rights, tries the system user that the
  /// server runs as, for which MariaDB's installation makes an account with all rights, and then replication_user.
  /// Tries again after "Too many connections" until the deadline, if `retries`. Errc::permission: the server runs, but
  /// refuses all of them; the text names test_user first.
  static Result<LocalServer> connect(const Settings& settings, Deadline deadline, bool retries = true);
  /// Opens a second connection, even if clients have taken all others.
  Result<LocalServer> connect_again(const Settings& settings, Deadline deadline);
  /// Returns why test_user was refused, if another account was accepted; else "".
  const std::string& refusal() const { return refusal_; }
  /// Returns the account that was accepted.
  const sql::Account& account() const { return account_; }

  /// Runs one statement, and a second one for the replication status.
  Sample sample(Deadline deadline, const SampleScope& scope = {});
  // Sequences of changes read the parts of a sample singly, in the order that they need.
  Result<Variables> variables(Deadline deadline);
  /// Returns how many sessions are waiting for a row.
  Result<unsigned> row_lock_waits(Deadline deadline);
  /// Returns nullopt if this server has no primary configured.
  Result<std::optional<Replication>> replication(Deadline deadline);
  /// Returns all replication connections. The agent uses only the default one, whose name is empty.
  Result<std::vector<Replication>> channels(Deadline deadline);
  /// Returns the position of all that was applied or written here.
  Result<History> applied(Deadline deadline);
  /// Returns the row in systole.record; without the table or the row, the record that does not exist. Errc::corrupt:
  /// the row is damaged. The text then ends with `advice`.
  Result<Record> stored_record(std::string_view advice, Deadline deadline);
  /// Returns whether this database is a read-only copy of a source outside its cluster.
  Result<bool> follows_source(Deadline deadline);
  /// Returns the ids of the threads that meet a condition on Phrase::sessions.
  Result<std::vector<std::string>> threads(std::string_view condition, Deadline deadline);
  Result<void> run(const std::string& statement, Deadline deadline);
  /// Does nothing if the server needs no such statement.
  Result<void> run(Phrase phrase, Deadline deadline);
  sql::Reply ask(const std::string& statement, Deadline deadline);
  /// Calls `push` again and again while the statement runs. It must not use this connection.
  sql::Reply ask(const std::string& statement, Deadline deadline, const std::function<void()>& push);
  sql::Connection& connection() { return connection_; }
  /// Has `task` called before each statement, and again and again while one runs. It must not use this connection.
  void meanwhile(std::function<void()> task) { meanwhile_ = std::move(task); }
  unsigned long session_id() const { return connection_.thread_id(); }
  const Dialect& dialect() const { return dialect_; }
  std::string quoted(std::string_view text) { return connection_.quoted(text); }

  /// Makes the server read-only (MySQL: super_read_only) by the deadline. The statement waits for running ones and
  /// blocks new ones, so clients that delay it are disconnected. Ending only their query would not do: a commit that
  /// waits for a replica would be reported as done. Clients that wait for a replica's acknowledgement stay connected if
  /// `spare_waiters`.
  Result<void> make_read_only(const Settings& settings, Deadline deadline, bool spare_waiters);
  /// Ends the connections of all clients except ours and the one with the id `also_spare`; replicas and the server's
  /// own threads stay, too. Returns their number.
  Result<unsigned> disconnect_clients(Deadline deadline, bool spare_waiters, unsigned long also_spare = 0);

  /// Stops the thread that receives from the primary, at once even if the primary's host is gone: STOP SLAVE alone
  /// would wait 2 s for it.
  Result<void> stop_receiver(Deadline deadline);
  /// Ends the threads that meet a condition on Phrase::sessions, without waiting for them.
  Result<void> kill_threads(std::string_view condition, Deadline deadline);
  /// Sets whether this replica acknowledges on connections that it makes from now on.
  Result<void> set_may_acknowledge(bool may, Deadline deadline);
  /// Turns the source side of semi-sync on or off. On means AFTER_SYNC, and that a commit waits even if no replica is
  /// connected at that moment.
  Result<void> set_semi_sync(bool on, Deadline deadline);
  /// Sets and returns a server_id that occurs in no history known to this server.
  Result<std::uint32_t> take_fresh_server_id(Deadline deadline);

 private:
  Result<void> await_handshake(Deadline deadline);
  LocalServer(sql::Connection connection, Dialect dialect, ProxyRoutes routes, sql::Account account)
      : connection_(std::move(connection)),
        dialect_(dialect),
        routes_(std::move(routes)),
        account_(std::move(account)) {}
  static Result<LocalServer> log_in(const Settings& settings, const sql::Account& account, Deadline deadline,
                                    bool retries);
  /// Like replication_in(), but with the primary's address in place of that of a proxy that runs.
  Result<std::optional<Replication>> replication(Phrase statement, Deadline deadline);

  sql::Connection connection_;
  Dialect dialect_;
  ProxyRoutes routes_;
  sql::Account account_;
  std::string refusal_;
  std::function<void()> meanwhile_;
};

/// Asks any server for its history. This needs no privilege.
Result<PeerHistory> ask_history(sql::Connection& connection, const Dialect& dialect, Deadline deadline);
/// Returns one row, with a column for each status variable whose name is LIKE the pattern.
///
/// Use this on a primary, with a pattern that excludes Acl_column_grants. MariaDB computes that variable for any other
/// way to ask, with a lock that GRANT and CREATE USER keep while they wait for a replica.
Result<sql::Table> ask_status(sql::Connection& connection, const Dialect& dialect, std::string_view pattern,
                              Deadline deadline);
/// Returns the columns that every sample has: the role and the positions.
std::string variable_columns(const Dialect& dialect);
/// Returns the name of the status variable that is ON while the receiver acknowledges.
std::string acknowledgement_status(const Dialect& dialect);

/// Fails if a value that decisions depend on is invalid. An empty list of GTIDs in its place would pass every check.
Result<Variables> variables_in(const sql::Table& answer);
/// Returns the default connection in an answer to show_replication or show_connections, or else the first one; nullopt
/// if there is none. Fails if a position is invalid.
Result<std::optional<Replication>> replication_in(const sql::Table& all, const Dialect& dialect);

/// Connects and takes a sample. A statement that fails is tried again on a new connection, because an administrator or
/// a tool may have killed just the connection. `keep` gets the connection if the variables were read.
Sample gather(const Settings& settings, Deadline deadline, std::optional<LocalServer>* keep = nullptr);
/// Returns whether the server runs, but refuses all accounts or has no free connection.
bool turns_away(const Sample& sample);

/// Prepares the session for checks. `server` must outlive the result.
CheckedServer checked_server(LocalServer& server, const Settings& settings, Deadline deadline);
CheckedServer checked_server(sql::Connection& connection, const Dialect& dialect, Deadline deadline);
/// Runs checks over the connection, whose session is changed for them.
std::vector<Finding> run_checks(LocalServer& server, const Settings& settings, Checks which, Deadline deadline);
/// Logs the findings of all checks, for `start` and `validate-all`: the agent cannot fix them, and the server can run
/// with them.
void warn_of_dangers(LocalServer& server, const Settings& settings, agents::Call& call, Deadline deadline);

}  // namespace systole::mysql
