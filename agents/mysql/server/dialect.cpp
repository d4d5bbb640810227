// SPDX-License-Identifier: GPL-2.0-or-later
// Sources: MySQL 5.7, 8.0 and 8.4 Reference Manuals (dev.mysql.com/doc/refman), there "SQL Statements for Controlling
// Replica Servers", "SHOW REPLICA STATUS", "Configuring Semisynchronous Replication" (both sets of names of the
// plugins), "Privileges Provided by MySQL", "What Is New in MySQL 8.4 since MySQL 8.0" (removed features), worklog
// 14171 (REPLICA for SLAVE); MariaDB's knowledge base (mariadb.com/kb): "SHOW REPLICA STATUS", "Privileges",
// "Semisynchronous Replication". All versions of MariaDB accept its older statements, so these need no second line.
#include "agents/mysql/server/dialect.hpp"

#include <fmt/format.h>

#include <array>

#include <optional>
#include "common/base/text.hpp"

namespace systole::mysql {

namespace {

constexpr Version oldest_mariadb{10, 5, 0}, oldest_mysql{5, 7, 0};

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
    Line{Phrase::show_replication, either, any, "SHOW SLAVE STATUS"},
    Line{Phrase::show_replication, y, {8, 0, 22}, "SHOW REPLICA STATUS"},
    Line{Phrase::show_connections, a, any, "SHOW ALL SLAVES STATUS"},
    Line{Phrase::show_connections, y, any, "SHOW SLAVE STATUS"},
    Line{Phrase::show_connections, y, {8, 0, 22}, "SHOW REPLICA STATUS"},
    Line{Phrase::start_both, either, any, "START SLAVE"},
    Line{Phrase::start_both, y, {8, 0, 22}, "START REPLICA"},
    Line{Phrase::start_receiver, either, any, "START SLAVE IO_THREAD"},
    Line{Phrase::start_receiver, y, {8, 0, 22}, "START REPLICA IO_THREAD"},
    Line{Phrase::start_applier, either, any, "START SLAVE SQL_THREAD"},
    Line{Phrase::start_applier, y, {8, 0, 22}, "START REPLICA SQL_THREAD"},
    Line{Phrase::stop_both, either, any, "STOP SLAVE"},
    Line{Phrase::stop_both, y, {8, 0, 22}, "STOP REPLICA"},
    Line{Phrase::stop_receiver, either, any, "STOP SLAVE IO_THREAD"},
    Line{Phrase::stop_receiver, y, {8, 0, 22}, "STOP REPLICA IO_THREAD"},
    Line{Phrase::stop_applier, either, any, "STOP SLAVE SQL_THREAD"},
    Line{Phrase::stop_applier, y, {8, 0, 22}, "STOP REPLICA SQL_THREAD"},
    Line{Phrase::forget_replication, either, any, "RESET SLAVE ALL"},
    Line{Phrase::forget_replication, y, {8, 0, 22}, "RESET REPLICA ALL"},
    Line{Phrase::change_primary, either, any, "CHANGE MASTER TO"},
    Line{Phrase::change_primary, y, {8, 0, 23}, "CHANGE REPLICATION SOURCE TO"},
    Line{Phrase::set_read_only, a, any, "SET GLOBAL read_only=ON"},
    // This also applies to accounts with SUPER, and sets read_only, too.
    Line{Phrase::set_read_only, y, any, "SET GLOBAL super_read_only=ON"},
    Line{Phrase::set_writable, either, any, "SET GLOBAL read_only=OFF"},  // on MySQL, this also ends super_read_only

    Line{Phrase::option_prefix, either, any, "MASTER_"},
    Line{Phrase::option_prefix, y, {8, 0, 23}, "SOURCE_"},
    Line{Phrase::by_gtid, a, any, "MASTER_USE_GTID=slave_pos"},
    Line{Phrase::by_gtid, y, any, "MASTER_AUTO_POSITION=1"},
    Line{Phrase::by_gtid, y, {8, 0, 23}, "SOURCE_AUTO_POSITION=1"},
    Line{Phrase::keep_trying, a, any, ""},
    Line{Phrase::keep_trying, y, any, "MASTER_RETRY_COUNT=86400"},
    Line{Phrase::keep_trying, y, {8, 0, 23}, "SOURCE_RETRY_COUNT=86400"},  // otherwise 8.4 gives up after 10 s
    Line{Phrase::ask_public_key, either, any, ""},
    Line{Phrase::ask_public_key, y, {8, 0, 4}, "GET_MASTER_PUBLIC_KEY=1"},
    Line{Phrase::ask_public_key, y, {8, 0, 23}, "GET_SOURCE_PUBLIC_KEY=1"},

    Line{Phrase::host, either, any, "Master_Host"},
    Line{Phrase::host, y, {8, 0, 22}, "Source_Host"},
    Line{Phrase::port, either, any, "Master_Port"},
    Line{Phrase::port, y, {8, 0, 22}, "Source_Port"},
    Line{Phrase::receiver_runs, either, any, "Slave_IO_Running"},
    Line{Phrase::receiver_runs, y, {8, 0, 22}, "Replica_IO_Running"},
    Line{Phrase::applier_runs, either, any, "Slave_SQL_Running"},
    Line{Phrase::applier_runs, y, {8, 0, 22}, "Replica_SQL_Running"},
    Line{Phrase::applier_state, either, any, "Slave_SQL_Running_State"},
    Line{Phrase::applier_state, y, {8, 0, 22}, "Replica_SQL_Running_State"},
    Line{Phrase::primary_log, either, any, "Master_Log_File"},
    Line{Phrase::primary_log, y, {8, 0, 22}, "Source_Log_File"},
    Line{Phrase::received_to, either, any, "Read_Master_Log_Pos"},
    Line{Phrase::received_to, y, {8, 0, 22}, "Read_Source_Log_Pos"},
    Line{Phrase::applied_log, either, any, "Relay_Master_Log_File"},
    Line{Phrase::applied_log, y, {8, 0, 22}, "Relay_Source_Log_File"},
    Line{Phrase::applied_to, either, any, "Exec_Master_Log_Pos"},
    Line{Phrase::applied_to, y, {8, 0, 22}, "Exec_Source_Log_Pos"},
    Line{Phrase::primary_id, either, any, "Master_Server_Id"},
    Line{Phrase::primary_id, y, {8, 0, 22}, "Source_Server_Id"},
    Line{Phrase::behind, either, any, "Seconds_Behind_Master"},
    Line{Phrase::behind, y, {8, 0, 22}, "Seconds_Behind_Source"},
    Line{Phrase::follows_by, a, any, "Using_Gtid"},
    Line{Phrase::follows_by, y, any, "Auto_Position"},
    Line{Phrase::received_gtids, a, any, "Gtid_IO_Pos"},
    Line{Phrase::received_gtids, y, any, "Retrieved_Gtid_Set"},

    Line{Phrase::global_status, a, any, "information_schema.GLOBAL_STATUS"},
    Line{Phrase::global_status, y, any, "performance_schema.global_status"},
    Line{Phrase::above_a_second, a, any, "TIME_MS > 1000"},
    Line{Phrase::above_a_second, y, any, "TIME > 1"},
    Line{Phrase::waits_for_space, a, any, "Waiting for someone to free space"},
    Line{Phrase::waits_for_space, y, any, "Waiting for disk space"},
    Line{Phrase::semi_sync_source, either, any, "rpl_semi_sync_master"},
    Line{Phrase::semi_sync_source, y, {8, 0, 26}, "rpl_semi_sync_source"},
    Line{Phrase::semi_sync_replica, either, any, "rpl_semi_sync_slave"},
    Line{Phrase::semi_sync_replica, y, {8, 0, 26}, "rpl_semi_sync_replica"},
    Line{Phrase::semi_sync_alone, either, any, "rpl_semi_sync_master_wait_no_slave"},
    Line{Phrase::semi_sync_alone, y, {8, 0, 26}, "rpl_semi_sync_source_wait_no_replica"},
    Line{Phrase::waits_for_replica, either, any, "Waiting for semi-sync ACK from slave"},
    Line{Phrase::waits_for_replica, y, {8, 0, 26}, "Waiting for semi-sync ACK from replica"},

};

}  // namespace

std::string_view to_string(Product product) {
  return product == Product::mariadb ? "MariaDB" : "MySQL";
}

bool says_mariadb(std::string_view text) {
  return lower(text).find("mariadb") != std::string::npos;
}

std::string_view Dialect::operator[](Phrase phrase) const {
  const Line* best = nullptr;
  for (const Line& line : dialects)
    if (line.phrase == phrase && line.product.value_or(product_) == product_ && line.since <= version_ &&
        (best == nullptr || best->since < line.since))
      best = &line;
  return best == nullptr ? std::string_view{} : best->text;
}

Result<Dialect> Dialect::of(std::string_view version, std::string_view comment) {
  const auto found = parse_version(trim(version));
  if (!found) return Error{Errc::invalid, fmt::format("the server's version '{}' is unknown", version)};
  // If the name is hidden, the number shows the product: there was no MariaDB 5.7 or 8.
  const bool says_mysql = lower(comment).find("mysql") != std::string::npos;
  const bool mariadb = says_mariadb(version) || says_mariadb(comment) || (found->major >= 10 && !says_mysql);
  if (mariadb && !says_mariadb(version) && found->major < 10) return usual();  // it shows another product's number
  const Dialect dialect(mariadb ? Product::mariadb : Product::mysql, *found);
  const Version& oldest = mariadb ? oldest_mariadb : oldest_mysql;
  if (*found >= oldest) return dialect;
  return Error{Errc::invalid, fmt::format("the server is {} {}, and the oldest supported version is {}.{}: upgrade it",
                                          to_string(dialect.product()), to_string(*found), oldest.major, oldest.minor)};
}

Result<Dialect> Dialect::of_program(std::string_view printed) {
  const std::size_t at = printed.find("Ver ");
  if (at == std::string_view::npos)
    return Error{Errc::invalid, fmt::format("'{}' contains no version number", trim(printed.substr(0, 80)))};
  const std::string_view rest = trim(printed.substr(at + 4));
  return of(rest.substr(0, rest.find_first_of(" \n")), rest);
}

}  // namespace systole::mysql
