// SPDX-License-Identifier: GPL-2.0-or-later
// The SQL statements, names and options that differ between MariaDB and MySQL, or between their versions. They are all
// in one table, so that no other code checks a version.
//
// The entries for MariaDB were tested with its servers. Those for MySQL come from its manual, because Debian has no
// MySQL server.
#pragma once

#include <string_view>

#include "agents/mysql/failover/release.hpp"
#include "common/base/result.hpp"

namespace systole::mysql {

enum class Product { mariadb, mysql };
std::string_view to_string(Product product);

/// What is expressed in different ways.
enum class Phrase {
  // Statements.
  show_replication,  // one row for each connection to a primary; MariaDB: only the default connection
  show_connections,  // the same for all connections
  start_both,        // both replication threads
  start_receiver,
  start_applier,
  stop_both,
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
  global_status,     // a table with VARIABLE_NAME and VARIABLE_VALUE
  above_a_second,    // condition on a row of information_schema.PROCESSLIST
  waits_for_space,   // how the state of a thread that waits for disk space begins
  semi_sync_source,  // how the names of variables such as …_enabled begin
  semi_sync_replica,
  semi_sync_alone,    // variable: whether a commit waits even if no replica is connected
  waits_for_replica,  // state of a session whose commit waits
  last = waits_for_replica,
};

class Dialect {
 public:
  Product product() const { return product_; }
  const Version& version() const { return version_; }
  std::string_view operator[](Phrase phrase) const;
  bool is_mysql() const { return product_ == Product::mysql; }

  /// Determines the dialect from SELECT VERSION() or the server's greeting, and from @@version_comment ("": unknown).
  /// Errc::invalid: this is not a version, or the server is older than MariaDB 10.5 or MySQL 5.7.
  static Result<Dialect> of(std::string_view version, std::string_view comment = {});
  /// Does the same with the output of `mysqld --version` or `mariadbd --version`.
  static Result<Dialect> of_program(std::string_view printed);
  /// The dialect that is assumed while the server's is unknown.
  static Dialect usual() { return {Product::mariadb, {10, 11, 0}}; }

  bool operator==(const Dialect&) const = default;

 private:
  Dialect(Product product, Version version) : product_(product), version_(version) {}
  Product product_;
  Version version_;
};

/// Whether the text names MariaDB. If a version does not, the server's configuration may hide the name, and
/// @@version_comment is needed, too.
bool says_mariadb(std::string_view text);

}  // namespace systole::mysql
