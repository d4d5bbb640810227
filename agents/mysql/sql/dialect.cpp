// SPDX-License-Identifier: GPL-2.0-or-later
// Sources: MySQL 8.0 and 8.4 Reference Manuals (dev.mysql.com/doc/refman), there "SQL Statements for Controlling
// Replica Servers", "SHOW REPLICA STATUS", "Configuring Semisynchronous Replication" (both sets of names of the
// plugins), "Privileges Provided by MySQL", "What Is New in MySQL 8.4 since MySQL 8.0" (removed features), worklog
// 14171 (REPLICA for SLAVE); MariaDB's knowledge base (mariadb.com/kb): "SHOW REPLICA STATUS", "Privileges",
// "Semisynchronous Replication". All versions of MariaDB accept its older statements, so these need no second line.
#include "agents/mysql/sql/dialect.hpp"

#include <fmt/format.h>

#include <array>

#include <optional>
#include "common/base/text.hpp"

namespace systole::mysql {

namespace {

constexpr Version oldest_mariadb{10, 5, 0}, oldest_mysql{8, 0, 30};

struct Line {
  Phrase phrase;
  std::optional<Product> product;
  Version since;
  std::string_view text;
};

constexpr Product a = Product::mariadb, y = Product::mysql;
constexpr std::optional<Product> either = std::nullopt;
constexpr Version any{};

// If several lines match a phrase and a product, the one with the newest `since` that the server has reached is used.
constexpr std::array dialects{
    Line{Phrase::show_replication, a, any, "SHOW SLAVE STATUS"},
    Line{Phrase::show_replication, y, any, "SHOW REPLICA STATUS"},
    Line{Phrase::show_connections, a, any, "SHOW ALL SLAVES STATUS"},
    Line{Phrase::show_connections, y, any, "SHOW REPLICA STATUS"},
    Line{Phrase::start_both, a, any, "START SLAVE"},
    Line{Phrase::start_both, y, any, "START REPLICA FOR CHANNEL ''"},
    Line{Phrase::start_receiver, a, any, "START SLAVE IO_THREAD"},
    Line{Phrase::start_receiver, y, any, "START REPLICA IO_THREAD FOR CHANNEL ''"},
    Line{Phrase::start_applier, a, any, "START SLAVE SQL_THREAD"},
    Line{Phrase::start_applier, y, any, "START REPLICA SQL_THREAD FOR CHANNEL ''"},
    Line{Phrase::stop_both, a, any, "STOP SLAVE"},
    Line{Phrase::stop_both, y, any, "STOP REPLICA"},
    Line{Phrase::stop_receiver, a, any, "STOP SLAVE IO_THREAD"},
    Line{Phrase::stop_receiver, y, any, "STOP REPLICA IO_THREAD"},
    Line{Phrase::stop_applier, a, any, "STOP SLAVE SQL_THREAD"},
    Line{Phrase::stop_applier, y, any, "STOP REPLICA SQL_THREAD"},
    Line{Phrase::forget_replication, a, any, "RESET SLAVE ALL"},
    Line{Phrase::forget_replication, y, any, "RESET REPLICA ALL"},
    Line{Phrase::change_primary, a, any, "CHANGE MASTER TO"},
    Line{Phrase::change_primary, y, any, "CHANGE REPLICATION SOURCE TO"},
    Line{Phrase::set_read_only, a, any, "SET GLOBAL read_only=ON"},
    // This also applies to accounts with SUPER, and sets read_only, too.
    Line{Phrase::set_read_only, y, any, "SET GLOBAL super_read_only=ON"},
    Line{Phrase::set_writable, either, any, "SET GLOBAL read_only=OFF"},  // on MySQL, this also ends super_read_only

    Line{Phrase::option_prefix, a, any, "MASTER_"},
    Line{Phrase::option_prefix, y, any, "SOURCE_"},
    Line{Phrase::by_gtid, a, any, "MASTER_USE_GTID=slave_pos"},
    Line{Phrase::by_gtid, y, any, "SOURCE_AUTO_POSITION=1"},
    Line{Phrase::keep_trying, a, any, ""},
    Line{Phrase::keep_trying, y, any, "SOURCE_RETRY_COUNT=86400"},  // otherwise 8.4 gives up after 10 s
    Line{Phrase::ask_public_key, a, any, ""},
    Line{Phrase::ask_public_key, y, any, "GET_SOURCE_PUBLIC_KEY=1"},

    Line{Phrase::host, a, any, "Master_Host"},
    Line{Phrase::host, y, any, "Source_Host"},
    Line{Phrase::port, a, any, "Master_Port"},
    Line{Phrase::port, y, any, "Source_Port"},
    Line{Phrase::receiver_runs, a, any, "Slave_IO_Running"},
    Line{Phrase::receiver_runs, y, any, "Replica_IO_Running"},
    Line{Phrase::applier_runs, a, any, "Slave_SQL_Running"},
    Line{Phrase::applier_runs, y, any, "Replica_SQL_Running"},
    Line{Phrase::applier_state, a, any, "Slave_SQL_Running_State"},
    Line{Phrase::applier_state, y, any, "Replica_SQL_Running_State"},
    Line{Phrase::primary_log, a, any, "Master_Log_File"},
    Line{Phrase::primary_log, y, any, "Source_Log_File"},
    Line{Phrase::received_to, a, any, "Read_Master_Log_Pos"},
    Line{Phrase::received_to, y, any, "Read_Source_Log_Pos"},
    Line{Phrase::applied_log, a, any, "Relay_Master_Log_File"},
    Line{Phrase::applied_log, y, any, "Relay_Source_Log_File"},
    Line{Phrase::applied_to, a, any, "Exec_Master_Log_Pos"},
    Line{Phrase::applied_to, y, any, "Exec_Source_Log_Pos"},
    Line{Phrase::primary_id, a, any, "Master_Server_Id"},
    Line{Phrase::primary_id, y, any, "Source_Server_Id"},
    Line{Phrase::behind, a, any, "Seconds_Behind_Master"},
    Line{Phrase::behind, y, any, "Seconds_Behind_Source"},
    Line{Phrase::follows_by, a, any, "Using_Gtid"},
    Line{Phrase::follows_by, y, any, "Auto_Position"},
    Line{Phrase::received_gtids, a, any, "Gtid_IO_Pos"},
    Line{Phrase::received_gtids, y, any, "Retrieved_Gtid_Set"},

    Line{Phrase::status_like, a, any, "SHOW GLOBAL STATUS LIKE"},
    Line{Phrase::status_like, y, any, "SELECT * FROM performance_schema.global_status WHERE VARIABLE_NAME LIKE"},
    Line{Phrase::counters, a, any, "%s%n%"},
    Line{Phrase::counters, y, any, "%e%\\_%n%"},
    Line{Phrase::global_variables, a, any, "information_schema.GLOBAL_VARIABLES"},
    Line{Phrase::global_variables, y, any, "performance_schema.global_variables"},
    Line{Phrase::tablespaces, a, any, "information_schema.INNODB_SYS_TABLES"},  // also those that are not open
    Line{Phrase::tablespaces, y, any, "information_schema.INNODB_TABLESPACES"},
    Line{Phrase::accounts, a, any, "mysql.global_priv"},
    Line{Phrase::accounts, y, any, "mysql.user"},
    Line{Phrase::needs_no_password, a, any, R"(Priv LIKE '%unix_socket%' OR Priv LIKE '%"authentication_string":""%')"},
    Line{Phrase::needs_no_password, y, any, "plugin = 'auth_socket' OR authentication_string = ''"},
    Line{Phrase::can_log_in, a, any, "is_role = 'N'"},
    Line{Phrase::can_log_in, y, any, "account_locked = 'N'"},
    Line{Phrase::is_open_account, a, any,
         "Password = '' AND authentication_string = '' AND plugin IN ('', 'mysql_native_password') AND is_role = 'N'"},
    Line{Phrase::is_open_account, y, any,
         "authentication_string = '' AND plugin LIKE '%password' AND account_locked = 'N'"},
    Line{Phrase::native_accounts, either, any, ""},
    Line{Phrase::native_accounts,
         y,
         {8, 4, 0},
         "SELECT CONCAT(User, '@', Host) FROM mysql.user WHERE plugin = 'mysql_native_password' AND account_locked = "
         "'N'"},
    Line{Phrase::replica_rights, a, any, "BINLOG MONITOR"},
    Line{Phrase::replica_rights, y, any, "REPLICATION CLIENT, BACKUP_ADMIN, APPLICATION_PASSWORD_ADMIN"},
    Line{Phrase::lasting_password, a, any, "WITH MAX_USER_CONNECTIONS 1000 PASSWORD EXPIRE NEVER"},
    Line{Phrase::lasting_password, y, any,
         "WITH MAX_USER_CONNECTIONS 1000 PASSWORD EXPIRE NEVER PASSWORD HISTORY 0 PASSWORD REUSE INTERVAL 0 DAY"},
    Line{Phrase::stop_all, a, any, "STOP ALL SLAVES"},
    Line{Phrase::stop_all, y, any, "STOP REPLICA"},
    Line{Phrase::above_a_second, a, any, "TIME_MS > 1000"},
    Line{Phrase::above_a_second, y, any, "TIME > 1"},
    Line{Phrase::waits_for_space, a, any, "Waiting for someone to free space"},
    Line{Phrase::waits_for_space, y, any, "Waiting for disk space"},
    Line{Phrase::semi_sync_source, a, any, "rpl_semi_sync_master"},
    Line{Phrase::semi_sync_source, y, any, "rpl_semi_sync_source"},
    Line{Phrase::semi_sync_replica, a, any, "rpl_semi_sync_slave"},
    Line{Phrase::semi_sync_replica, y, any, "rpl_semi_sync_replica"},
    Line{Phrase::has_asked_to_acknowledge, a, any,
         "SELECT VARIABLE_VALUE FROM information_schema.GLOBAL_STATUS WHERE VARIABLE_NAME = "
         "'rpl_semi_sync_slave_status'"},
    // Its status variable is ON before it has connected.
    Line{Phrase::has_asked_to_acknowledge, y, any,
         "SELECT 'ON' FROM performance_schema.threads WHERE NAME IN ('thread/sql/replica_io', 'thread/sql/slave_io') "
         "AND PROCESSLIST_STATE RLIKE 'send event|relay log'"},
    Line{Phrase::semi_sync_alone, a, any, "rpl_semi_sync_master_wait_no_slave"},
    Line{Phrase::semi_sync_alone, y, any, "rpl_semi_sync_source_wait_no_replica"},

    Line{Phrase::sessions, a, any, "information_schema.PROCESSLIST"},
    // The names of the threads depend on terminology_use_previous. It is deprecated, so no session may set it.
    Line{Phrase::sessions, y, any,
         "(SELECT PROCESSLIST_ID AS ID, IF(NAME LIKE 'thread/sql/replica%' OR NAME LIKE 'thread/sql/slave%', "
         "'system user', PROCESSLIST_USER) AS USER, "
         "CONCAT(PROCESSLIST_HOST, IF(CONNECTION_TYPE <> 'Socket', ':0', '')) AS HOST, PROCESSLIST_DB AS DB, "
         "PROCESSLIST_TIME * 1000 + 999 AS TIME_MS, CASE REPLACE(NAME, 'slave', 'replica') "
         "WHEN 'thread/sql/replica_io' THEN 'Slave_IO' "
         "WHEN 'thread/sql/replica_sql' THEN 'Slave_SQL' WHEN 'thread/sql/replica_worker' THEN 'Slave_worker' "
         "WHEN 'thread/sql/event_scheduler' THEN 'Daemon' ELSE REPLACE(PROCESSLIST_COMMAND, ' GTID', '') END AS "
         "COMMAND, "
         // Only the error log tells that a commit waits for space. It repeats that every ten minutes.
         "CASE PROCESSLIST_STATE WHEN 'waiting for handler commit' THEN IF(PROCESSLIST_TIME > 1 AND PROCESSLIST_ID = "
         "(SELECT e.THREAD_ID FROM performance_schema.error_log AS e WHERE ERROR_CODE = 'MY-000035' AND LOGGED > "
         "NOW() - INTERVAL 11 MINUTE ORDER BY LOGGED DESC LIMIT 1), 'Waiting for someone to free space', 'Commit') "
         "WHEN 'Waiting for semi-sync ACK from replica' THEN 'Waiting for semi-sync ACK from slave' "
         "WHEN 'Waiting for disk space' THEN 'Waiting for someone to free space' "
         "WHEN 'Waiting for commit lock' THEN 'Waiting for global read lock' ELSE PROCESSLIST_STATE END AS STATE "
         "FROM performance_schema.threads WHERE PROCESSLIST_ID IS NOT NULL) AS sessions"},
    Line{Phrase::lock_waits, a, any,
         "information_schema.INNODB_LOCK_WAITS ON requested_lock_id = own.trx_requested_lock_id AND "
         "requesting_trx_id = own.trx_id"},
    Line{Phrase::lock_waits, y, any,
         "(SELECT REQUESTING_ENGINE_TRANSACTION_ID AS waiter, BLOCKING_ENGINE_TRANSACTION_ID AS blocking_trx_id FROM "
         "performance_schema.data_lock_waits) AS waits ON waiter = own.trx_id"},
    Line{Phrase::replicated, a, any, "@@global.gtid_slave_pos"},
    Line{Phrase::replicated, y, any, "@@global.gtid_executed"},
    Line{Phrase::last_commit, a, any, "@@last_gtid"},
    Line{Phrase::last_commit, y, any, "@@global.gtid_executed"},
    Line{Phrase::heartbeats, a, any, "NULL"},
    Line{Phrase::heartbeats, y, any,
         "(SELECT SUM(COUNT_RECEIVED_HEARTBEATS) FROM performance_schema.replication_connection_status)"},
    Line{Phrase::logged, a, any, "@@global.gtid_binlog_pos"},
    Line{Phrase::logged, y, any, "@@global.gtid_executed"},
    Line{Phrase::waiting, a, any, "NULL"},
    Line{Phrase::waiting, y, any, "REGEXP_REPLACE(@@global.gtid_owned, '#[0-9]+', '')"},
    Line{Phrase::purged, a, any, "NULL"},
    Line{Phrase::purged, y, any, "@@global.gtid_purged"},
    Line{Phrase::hash, a, any, "MD5({})"},
    Line{Phrase::hash, y, any, "SHA2({}, 256)"},  // 9.6 has no MD5()
    Line{Phrase::has_reached, a, any, "MASTER_GTID_WAIT({}, 1)"},
    Line{Phrase::has_reached, y, any, "WAIT_FOR_EXECUTED_GTID_SET({}, 1)"},
    Line{Phrase::own_origin, a, any, "NULL"},
    Line{Phrase::own_origin, y, any, "@@global.server_uuid"},
    Line{Phrase::is_sealed, a, any, "1"},
    Line{Phrase::is_sealed, y, any, "@@global.super_read_only"},
    Line{Phrase::before_snapshot, a, any, ""},
    Line{Phrase::before_snapshot, y, any, "SELECT @@global.gtid_executed"},
    Line{Phrase::snapshot_position, a, any, "SHOW SESSION STATUS LIKE 'binlog_snapshot_%'"},
    // A transaction is visible before its GTID moves from the first set to the second.
    Line{Phrase::snapshot_position, y, any, "SELECT CONCAT(@@global.gtid_owned, @@global.gtid_executed)"},
    Line{Phrase::mark_epoch, a, any, ""},
    Line{Phrase::mark_epoch, y, any, "SET gtid_next='{}:{}'"},
    Line{Phrase::extra_connections, a, any, "@@global.extra_max_connections"},
    Line{Phrase::extra_connections, y, any, "0"},
    Line{Phrase::open_connections, a, any,
         "(SELECT VARIABLE_VALUE FROM information_schema.GLOBAL_STATUS WHERE VARIABLE_NAME = 'THREADS_CONNECTED')"},
    Line{Phrase::open_connections, y, any,
         "(SELECT VARIABLE_VALUE FROM performance_schema.global_status WHERE VARIABLE_NAME = 'Threads_connected')"},
    Line{Phrase::has_tls, a, any, "@@global.have_ssl = 'YES'"},
    Line{Phrase::has_tls, y, any,
         "(SELECT VALUE = 'Yes' FROM performance_schema.tls_channel_status WHERE CHANNEL = 'mysql_main' AND PROPERTY = "
         "'Enabled')"},
    Line{Phrase::log_expiry, a, any, "CAST(@@global.expire_logs_days * 86400 AS UNSIGNED)"},
    Line{Phrase::log_expiry, y, any,
         "COALESCE(NULLIF(@@global.binlog_expire_logs_seconds, 0), @@global.expire_logs_days * 86400) * "
         "@@global.binlog_expire_logs_auto_purge"},
    Line{Phrase::log_expiry,
         y,
         {8, 2, 0},
         "@@global.binlog_expire_logs_seconds * @@global.binlog_expire_logs_auto_purge"},
    Line{Phrase::set_log_expiry, a, any, "SET GLOBAL expire_logs_days = {days}"},
    // The server refuses the second variable while the first one is set, also within one statement.
    Line{Phrase::set_log_expiry, y, any,
         "SET GLOBAL expire_logs_days = 0; SET GLOBAL binlog_expire_logs_seconds = {seconds}"},
    Line{Phrase::set_log_expiry, y, {8, 2, 0}, "SET GLOBAL binlog_expire_logs_seconds = {seconds}"},
    Line{Phrase::prepare_checks, either, any, "SET NAMES utf8mb4, lock_wait_timeout = 1"},
    Line{Phrase::prepare_checks,
         y,
         {8, 0, 30},
         "SET NAMES utf8mb4, lock_wait_timeout = 1, show_gipk_in_create_table_and_information_schema = ON"},
    Line{Phrase::reload_tls, a, any, "FLUSH LOCAL SSL"},
    Line{Phrase::reload_tls, y, any, "ALTER INSTANCE RELOAD TLS"},
    Line{Phrase::show_log, a, any, "SHOW MASTER STATUS"},
    Line{Phrase::show_log, y, any, "SHOW MASTER STATUS"},
    Line{Phrase::show_log, y, {8, 2, 0}, "SHOW BINARY LOG STATUS"},
    Line{Phrase::reset_log, a, any, "RESET MASTER"},
    Line{Phrase::reset_log, y, any, "RESET MASTER"},
    Line{Phrase::reset_log, y, {8, 2, 0}, "RESET BINARY LOGS AND GTIDS"},
    Line{Phrase::probe_log, a, any, "BINLOG_GTID_POS('none', 4)"},
    Line{Phrase::probe_log, y, any, ""},  // it exits instead
    Line{Phrase::admit_agent, a, any, ""},
    Line{Phrase::admit_agent, y, any, "SET GLOBAL super_read_only=OFF"},
    Line{Phrase::set_replicated, a, any, "SET GLOBAL gtid_slave_pos="},
    Line{Phrase::set_replicated, y, any, ""},
    Line{Phrase::refuse_if, a, any, "IF /* systole */ "},
    Line{Phrase::refuse_if, y, any, "SET /* systole */ @systole = IF("},
    Line{Phrase::refuse_end, a, any, " THEN SIGNAL SQLSTATE '45000'; END IF;"},
    Line{Phrase::refuse_end, y, any, ", (SELECT 1 UNION SELECT 2), NULL);"},  // a subquery must have one row
    Line{Phrase::outside_tables, a, any,
         "SELECT DISTINCT CONVERT(BINARY SUBSTRING_INDEX(NAME, '/', 1) USING filename) AS s, CONVERT(BINARY "
         "SUBSTRING_INDEX(SUBSTRING_INDEX(NAME, '/', -1), '#', 1) USING filename) AS t FROM "
         "information_schema.INNODB_SYS_TABLES WHERE FLAG & 64"},
    Line{Phrase::outside_tables, y, any,
         "SELECT FILE_NAME FROM information_schema.FILES WHERE FILE_NAME LIKE '/%' AND FILE_TYPE = 'TABLESPACE' "
         "AND TABLESPACE_NAME <> 'innodb_system' LIMIT 1"},
    Line{Phrase::uncloned_tables, a, any,
         "SELECT CONCAT(TABLE_SCHEMA, '.', TABLE_NAME), ENGINE FROM information_schema.TABLES WHERE ENGINE = 'MEMORY' "
         "AND TABLE_SCHEMA <> 'information_schema' ORDER BY 1 LIMIT 100"},
    Line{Phrase::uncloned_tables, y, any,
         "SELECT CONCAT(TABLE_SCHEMA, '.', TABLE_NAME), ENGINE FROM information_schema.TABLES WHERE ENGINE IN "
         "('MyISAM', 'ARCHIVE', 'CSV', 'MEMORY') AND TABLE_SCHEMA <> 'mysql' ORDER BY ENGINE = 'MEMORY', 1 LIMIT 100"},
    Line{Phrase::log_position, a, any,
         "SELECT @@global.gtid_binlog_state AS state, '' AS purged, "
         "(SELECT record FROM systole.record WHERE id = 1) AS record"},
    Line{Phrase::log_position, y, any,
         "SELECT @@global.gtid_executed AS state, @@global.gtid_purged AS purged, "
         "(SELECT record FROM systole.record WHERE id = 1) AS record"},
    Line{Phrase::committed_end, a, any, "SHOW SESSION STATUS LIKE 'binlog_snapshot_%'"},
    Line{Phrase::committed_end, y, any, "DO 0"},
    Line{Phrase::apply_relay_log, a, any,
         "SET GLOBAL gtid_slave_pos = '{1}'; CHANGE MASTER TO MASTER_HOST = 'none', MASTER_USE_GTID = no, "
         "RELAY_LOG_FILE = '{0}', RELAY_LOG_POS = 4; START SLAVE SQL_THREAD"},
    Line{Phrase::apply_relay_log, y, any,
         "CHANGE REPLICATION SOURCE TO SOURCE_HOST = 'none', RELAY_LOG_FILE = '{0}', RELAY_LOG_POS = 4; START REPLICA "
         "SQL_THREAD"},
    Line{Phrase::any_definer, either, any, "SET_USER_ID"},
    Line{Phrase::any_definer, y, {8, 2, 0}, "SET_ANY_DEFINER, ALLOW_NONEXISTENT_DEFINER"},
    Line{Phrase::disable_on_replica, a, any, "DISABLE ON SLAVE"},
    Line{Phrase::disable_on_replica, y, any, "DISABLE ON SLAVE"},
    Line{Phrase::disable_on_replica, y, {8, 2, 0}, "DISABLE ON REPLICA"},
};

}  // namespace

const Traits& traits_of(Product product) {
  static constexpr Traits of_mariadb{
      .has_gtid_sets = false,
      .clones = false,
      .has_extra_port = true,
      .logs_by_default = false,
      .counts_only_users_rows = true,
      .has_set_persist = false,
      .has_components = false,
      .starts_without_tls = false,
      .fixes_case_of_names = false,
      .oldest_for_setup = {10, 11, 0},
      .client_package = "mariadb-client",
      .encrypts_log = "encrypt-binlog",
      .sealing_option = "--innodb-read-only=ON",  // read_only does not apply to root
      .trial_option = "--bootstrap",
      .side_options =
          "--skip-log-slave-updates --slave-parallel-threads=0 --innodb-force-primary-key=OFF "
          "--slave-max-allowed-packet=1G --sync-relay-log-info=0 --sync-frm=OFF "
          "--max-session-mem-used=9223372036854775807 "
          // Today's rules for passwords would refuse the archive's earlier ones.
          "--loose-cracklib-password-check=OFF --loose-simple-password-check=OFF --loose-password-reuse-check=OFF",
      .logging_lines =
          "# Transactions that no replica received can be rolled back only from "
          "complete rows.\nbinlog-format = ROW\nbinlog-row-image = FULL\n",
      .standalone_lines = "skip-slave-start\n",
      .locates_snapshots = true,
      .oldest_source = {10, 2, 5},
      .removed_modes = ""};
  static constexpr Traits of_mysql{.has_gtid_sets = true,
                                   .clones = true,
                                   .has_extra_port = false,
                                   .logs_by_default = true,
                                   .counts_only_users_rows = false,
                                   .has_set_persist = true,
                                   .has_components = true,
                                   .starts_without_tls = true,
                                   .fixes_case_of_names = true,
                                   .oldest_for_setup = oldest_mysql,
                                   .client_package = "mysql-client",
                                   .encrypts_log = "binlog-encryption",
                                   .sealing_option = "--super-read-only=ON",
                                   .trial_option = "--initialize-insecure",
                                   .side_options =
                                       // Without recovery, 8.4 cuts a relay log where a transaction's XID repeats.
                                   "--relay-log-recovery=ON "
                                   "--gtid-mode=ON --enforce-gtid-consistency=ON --loose-mysqlx=OFF "
                                   "--innodb-directories= --skip-log-replica-updates --replica-parallel-workers=0",
                                   .logging_lines = "gtid-mode = ON\nenforce-gtid-consistency = ON\n",
                                   .standalone_lines = "skip-replica-start\nrelay-log-recovery = OFF\n",
                                   .locates_snapshots = false,
                                   .oldest_source = {5, 7, 8},
                                   .removed_modes =
                                       "NO_AUTO_CREATE_USER DB2 MAXDB MSSQL MYSQL323 MYSQL40 ORACLE POSTGRESQL "
                                       "NO_FIELD_OPTIONS NO_KEY_OPTIONS NO_TABLE_OPTIONS"};
  return product == Product::mysql ? of_mysql : of_mariadb;
}

std::string program_of(Product product, Tool tool) {
  if (product == Product::mysql) return tool == Tool::client ? "mysql" : "mysqlbinlog";
  return tool == Tool::client ? "mariadb" : "mariadb-binlog";
}

bool says_mariadb(std::string_view text) {
  return lower(text).contains("mariadb");
}

std::string_view Dialect::operator[](Phrase phrase) const {
  const Line* best = nullptr;
  for (const Line& line : dialects)
    if (line.phrase == phrase && line.product.value_or(product()) == product() && line.since <= version_ &&
        (best == nullptr || best->since < line.since))
      best = &line;
  return best == nullptr ? std::string_view{} : best->text;
}

std::string Dialect::bounded(std::string_view select, Duration limit) const {
  if (is_mysql())
    return fmt::format("SELECT /*+ MAX_EXECUTION_TIME({}) */{}", to_ms(limit), select.substr(select.find(' ')));
  return fmt::format("SET STATEMENT max_statement_time={} FOR {}", std::chrono::duration<double>(limit).count(),
                     select);
}

std::string Dialect::without_refusal(const std::string& init_connect) const {
  const std::string_view first = (*this)[Phrase::refuse_if], last = (*this)[Phrase::refuse_end];
  const std::size_t end = init_connect.find(last);
  return init_connect.starts_with(first) && end != std::string::npos ? init_connect.substr(end + last.size())
                                                                     : init_connect;
}

std::optional<Version> version_in(std::string_view text) {
  auto found = parse_version(trim(text));
  if (found) found->product = says_mariadb(text) ? Product::mariadb : Product::mysql;
  return found;
}

Result<Dialect> Dialect::of(std::string_view version) {
  const auto found = version_in(version);
  return found ? of(*found) : Error{Errc::invalid, fmt::format("the server's version '{}' is unknown", version)};
}

Result<Dialect> Dialect::of(const Version& version) {
  const Version& oldest = version.product == Product::mariadb ? oldest_mariadb : oldest_mysql;
  if (version >= oldest) return Dialect(version);
  return Error{Errc::invalid, fmt::format("the server is {} {}, and the oldest supported version is {}: upgrade it",
                                          product_of(version), to_string(version),
                                          oldest.patch == 0 ? series_of(oldest) : to_string(oldest))};
}

Result<Dialect> Dialect::of_program(std::string_view printed) {
  const std::size_t at = printed.find("Ver ");
  if (at == std::string_view::npos)
    return Error{Errc::invalid, fmt::format("'{}' contains no version number", trim(printed.substr(0, 80)))};
  const std::string_view rest = trim(printed.substr(at + 4));
  return of(rest);
}

}  // namespace systole::mysql
