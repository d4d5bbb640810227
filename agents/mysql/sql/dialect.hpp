// SPDX-License-Identifier: GPL-2.0-or-later
// The SQL statements, names and options that differ between MariaDB and MySQL, or between their versions. They are all
// in one table, so that no other code checks a version.
// What differs in behaviour is in flavor.hpp.
#pragma once

#include <array>
#include <string>
#include <string_view>

#include "agents/mysql/protocol/server_version.hpp"
#include "common/base/result.hpp"
#include "common/base/time.hpp"

namespace systole::mysql {

inline constexpr std::array all_products{Product::mariadb, Product::mysql};

/// What a product has or needs, in all its versions. Code outside this folder asks for these, and not for the product.
struct Traits {
  bool has_gtid_sets;  // it knows which transactions it has executed, also without a binary log; else it has positions
  bool clones;         // it copies a database by the statement CLONE; else mariadb-backup does, through copy_port
  bool has_extra_port;
  bool logs_by_default;         // to a binary log
  bool counts_only_users_rows;  // Handler_write leaves out internal temporary tables
  bool has_set_persist, has_components;
  bool starts_without_tls;   // if it cannot read its certificate
  bool fixes_case_of_names;  // a database keeps the lower_case_table_names with which it was created
  Version oldest_for_setup;  // that `systole mysql create` and `join` accept
  std::string_view client_package;
  std::string_view encrypts_log;                     // the name of that option
  std::string_view sealing_option;                   // keeps all accounts from writing
  std::string_view trial_option;                     // makes a server create an empty database and exit
  std::string_view side_options;                     // of a second server on the same machine, separated by blanks
  std::string_view logging_lines, standalone_lines;  // of the drop-in file
  bool locates_snapshots;                            // it tells their place in the binary log, so they need no lock
  Version oldest_source;                             // that a database can follow from outside its cluster
  std::string_view removed_modes;                    // of sql_mode, which such a source may still have
};
const Traits& traits_of(Product product);

enum class Tool { client, binlog };
/// Returns the name of one of the product's programs.
std::string program_of(Product product, Tool tool);

/// An SQL expression that is 1 or 0. Since MariaDB 12, the variable is a word, and as a number, each of them is 0.
inline constexpr std::string_view read_only_flag = "(CONCAT(@@global.read_only) NOT IN ('0', 'OFF'))";

/// On MySQL, each promotion logs an empty transaction with this UUID, and with its epoch as the number.
inline constexpr std::string_view epoch_uuid = "5157013e-0000-4000-8000-000000000000";

/// What is expressed in different ways.
enum class Phrase {
  // Statements.
  show_replication,  // one row for each connection to a primary; MariaDB: only the default connection
  show_connections,  // the same for all connections
  start_both,        // both replication threads
  start_receiver,
  start_applier,
  stop_both,
  stop_all,  // of all connections
  stop_receiver,
  stop_applier,
  forget_replication,  // also deletes the relay log
  change_primary,      // its options follow, each with option_prefix
  set_read_only,
  set_writable,
  // Options of change_primary.
  option_prefix,
  by_gtid,         // follow by GTID
  keep_trying,     // to connect to the primary for a day; "": the default is longer
  ask_public_key,  // the primary's, for caching_sha2_password without TLS; "": there is no such option
  // Columns of show_replication.
  host,
  port,
  receiver_runs,
  applier_runs,
  applier_state,
  primary_log,  // the primary's log file that is being received, and the position
  received_to,
  applied_log,  // the primary's log file that is being applied, and the position
  applied_to,
  primary_id,  // the primary's server_id
  behind,      // in whole seconds
  follows_by,  // the kind of position
  received_gtids,
  // Names of variables and tables.
  status_like,       // before a quoted pattern, see ask_status()
  global_variables,  // the same
  counters,          // a pattern for ask_status() that matches the status variables of the helper's sample
  tablespaces,       // a table with SPACE and NAME
  accounts,          // a table with User and Host
  above_a_second,    // condition on a row of information_schema.PROCESSLIST
  waits_for_space,   // how the state of a thread that waits for disk space begins
  semi_sync_source,  // how the names of variables such as …_enabled begin
  semi_sync_replica,
  has_asked_to_acknowledge,  // a query that answers ON when the receiver no longer needs the permission
  semi_sync_alone,           // variable: whether a commit waits even if no replica is connected
  sessions,                  // a table like MariaDB's PROCESSLIST, with its words for commands and states
  lock_waits,                // a table with blocking_trx_id, and how it is joined to the transaction `own`
  // Expressions.
  replicated,         // changes with each transaction that the applier commits
  last_commit,        // includes this connection's last transaction
  heartbeats,         // that the receiver has got; NULL: show_connections has them
  logged,             // the transactions in the binary log, for parse_history()
  waiting,            // the transactions whose commits have not completed, unless `logged` has them; else NULL
  purged,             // the transactions that no binary log has any more, or NULL if the server does not tell
  hash,               // of a value, at least 16 hexadecimal digits; {} stands for the value
  has_reached,        // waits up to a second for the quoted position {}; 0: it is applied
  own_origin,         // the UUID in this server's GTIDs; NULL: the server refuses to replicate after a write of its own
  is_sealed,          // no account can write, as far as the server can enforce that
  extra_connections,  // how many the extra port admits
  open_connections,   // how many there are; any account may ask
  has_tls,
  log_expiry,         // of binary logs, in seconds; 0: never
  needs_no_password,  // condition on `accounts`: the account logs in by the socket without one
  can_log_in,         // a condition on mysql.user that excludes roles
  is_open_account,    // condition on mysql.user: anybody can log in
  native_accounts,    // selects those that need the option mysql_native_password; "": the plugin is always on
  replica_rights,     // that the replication account needs beside SELECT, PROCESS and REPLICATION SLAVE
  lasting_password,   // exempts an account from the policies for people's passwords and connections
  // Further statements; "": the server needs none.
  before_snapshot,    // selects the position of a snapshot that begins now, if snapshot_position confirms it
  snapshot_position,  // selects that of the session's snapshot; without before_snapshot, as a file and an offset
  mark_epoch,         // gives the next transaction the GTID {epoch_uuid}:{epoch}
  reload_tls,         // is not logged
  show_log,           // waits for blocked commits
  reset_log,          // deletes the binary logs and their GTIDs
  probe_log,          // an expression that fails if the server continues without its binary log
  admit_agent,        // lets the agent write to a read-only server
  set_replicated,     // a quoted position follows
  prepare_checks,     // the session of checks.hpp
  set_log_expiry,     // to {days} or {seconds}
  refuse_if,          // with a condition and refuse_end, a part of init_connect that refuses a login
  refuse_end,
  outside_tables,      // selects those with a DATA DIRECTORY: MySQL their file, MariaDB their names `s` and `t`
  uncloned_tables,     // selects those that it has without their rows, and their ENGINE; MEMORY comes last
  log_position,        // selects `state` and `purged` of the binary log, and the primary `record`
  committed_end,       // selects the log's file and offset after the last complete commit; no rows: `state` ends there
  apply_relay_log,     // has a server at the position {1} apply the file {0}
  any_definer,         // the privileges to name another account as a definer
  disable_on_replica,  // of ALTER EVENT
  last = disable_on_replica,
};

class Dialect {
 public:
  Product product() const { return version_.product; }
  const Version& version() const { return version_; }
  std::string_view operator[](Phrase phrase) const;
  const Traits& traits() const { return traits_of(product()); }
  bool is_mysql() const { return product() == Product::mysql; }
  /// Returns a SELECT that the server itself ends after `limit`. If the agent only closed the connection, the server
  /// would continue.
  std::string bounded(std::string_view select, Duration limit) const;
  /// Returns a value of init_connect without the part by which the agent refuses users.
  std::string without_refusal(const std::string& init_connect) const;

  /// Determines the dialect from the answer to version_query. A text that does not name MariaDB is from MySQL.
  /// Errc::invalid: this is not a version, or the server is older than MariaDB 10.5 or MySQL 8.0.30.
  static Result<Dialect> of(std::string_view version);
  static Result<Dialect> of(const Version& version);
  /// Does the same with the output of `mysqld --version` or `mariadbd --version`.
  static Result<Dialect> of_program(std::string_view printed);
  /// For a source, which can be older than all supported releases. Some phrases are wrong then.
  static Dialect nearest(const Version& version) { return Dialect(version); }
  /// The dialect that is assumed while the server's is unknown.
  static Dialect usual() { return Dialect(Version{10, 11, 0, Product::mariadb}); }

  bool operator==(const Dialect& other) const { return product() == other.product() && version_ == other.version_; }

 private:
  explicit Dialect(Version version) : version_(version) {}
  Version version_;
};

/// MariaDB's configuration can replace its version with any text, but only MariaDB runs a comment with M.
inline constexpr const char* version_query = "SELECT CONCAT(VERSION() /*M! , ' MariaDB' */)";
bool says_mariadb(std::string_view text);
/// Parses the answer to version_query.
std::optional<Version> version_in(std::string_view text);

}  // namespace systole::mysql
