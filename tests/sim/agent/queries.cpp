// SPDX-License-Identifier: GPL-2.0-or-later
// The statements that only read. The clients' data is the table shop.orders, with a row for each transaction.
#include <fmt/format.h>
#include <fnmatch.h>

#include <span>

#include "common/base/text.hpp"
#include "tests/sim/agent/session.hpp"

namespace systole::sim_database {
namespace {

constexpr const char *waits_for_ack = "Waiting for semi-sync ACK from slave",
                     *waits_for_backup = "Waiting for backup lock";

template <class N>
std::string number(N value) {
  return std::to_string(value);
}

void add_row(sql::Table& table, std::vector<std::pair<std::string, std::string>> cells) {
  auto& row = table.rows.emplace_back();
  for (auto& [column, value] : cells) {
    if (table.rows.size() == 1) table.columns.push_back(std::move(column));
    row.emplace_back(std::move(value));
  }
}

sql::Table one_row(std::vector<std::pair<std::string, std::string>> cells) {
  sql::Table table;
  add_row(table, std::move(cells));
  return table;
}

sql::Table one_value(std::string value) {
  return one_row({{"", std::move(value)}});
}

/// Returns the expressions of a SELECT, each with the name of its column.
std::vector<std::pair<std::string_view, std::string_view>> columns_of(std::string_view query) {
  std::vector<std::pair<std::string_view, std::string_view>> all;
  std::size_t begin = query.find(' ') + 1, alias = 0;
  int depth = 0;
  for (std::size_t at = begin;; ++at) {
    const char c = at < query.size() ? query[at] : '\0';
    depth += c == '(' ? 1 : c == ')' ? -1 : 0;
    if (depth > 0) continue;
    if (c == ' ' && query.substr(at).starts_with(" AS ")) alias = at;
    const bool is_last = c == '\0' || (c == ' ' && query.substr(at).starts_with(" FROM "));
    if (c != ',' && !is_last) continue;
    all.emplace_back(query.substr(begin, (alias > begin ? alias : at) - begin),
                     alias > begin ? query.substr(alias + 4, at - alias - 4) : "");
    if (is_last) return all;
    begin = at + 2;
  }
}

}  // namespace

std::map<std::string, std::string, std::less<>> variables_of(const std::vector<std::string>& argv,
                                                             const std::string& datadir) {
  std::map<std::string, std::string, std::less<>> all{{"binlog_row_image", "FULL"},
                                                      {"extra_max_connections", "1"},
                                                      {"innodb_buffer_pool_load_at_startup", "0"},
                                                      {"innodb_buffer_pool_size", "134217728"},
                                                      {"log_bin_basename", datadir + "/mysql-bin"},
                                                      {"log_bin_index", "mysql-bin.index"},
                                                      {"max_connections", "151"},
                                                      {"port", "3306"},
                                                      {"relay_log_index", "mysql-relay-bin.index"},
                                                      {"log_output", "FILE"},
                                                      {"skip_name_resolve", "1"}};
  // Without relay_log_basename, the replica connects without a proxy.
  for (const char* const name : {"have_ssl", "init_connect", "innodb_buffer_pool_filename", "innodb_data_home_dir",
                                 "relay_log_basename", "ssl_cert", "ssl_cipher"})
    all[name] = "";
  for (const std::string& option : argv) {
    auto name = between(option, "--", "=");
    if (!name) continue;
    std::ranges::replace(*name, '-', '_');
    const std::string value = option.substr(option.find('=') + 1);
    all[*name] = value == "ON" || name == "log_bin" ? "1" : value;
  }
  return all;
}

sql::Reply Session::answer(Text query) {
  if (query.starts_with("SELECT @@")) return select(query);
  if (query == "SELECT BINLOG_GTID_POS('none', 4)") return select(query);
  if (query == "SHOW SLAVE STATUS" || query == "SHOW ALL SLAVES STATUS") return replica_status();
  if (query.starts_with("SHOW GLOBAL STATUS LIKE")) return status(between(query, "'", "'").value());
  if (query == "SHOW GLOBAL VARIABLES" || query.starts_with("SELECT PLUGIN_NAME") ||
      query.starts_with("SELECT 'offsets'"))
    return one_row({{"name", "any"}, {"value", "the same on all servers"}});
  if (query == "SHOW MASTER STATUS")
    return one_row({{"File", "mysql-bin.000001"}, {"Position", number(server_.log.size())}});
  if (query.starts_with("SELECT kind, owner") || query.starts_with("CALL"))
    return one_row({{"kind", "2"}, {"owner", "shop"}, {"name", "orders"}, {"sum", "1"}, {"engine", "InnoDB"}});
  if (query.starts_with("SHOW RELAYLOG EVENTS") || query.starts_with("SHOW OPEN TABLES") ||
      query == "SELECT dl FROM mysql.func" || mentions(query, "FROM mysql.servers"))
    return sql::Table{};
  if (query.starts_with("SELECT VARIABLE_VALUE") && mentions(query, "slave_status"))
    return one_value(server_.receiver.acks ? "ON" : "OFF");
  if (query.ends_with("TABLE_NAME = 'gtid_slave_pos'")) return one_value("InnoDB");
  if (auto table = read_sessions(query)) return std::move(*table);
  if (auto reply = read_data(query)) return std::move(*reply);
  if (auto table = read_schema(query)) return std::move(*table);
  return select(query);
}

sql::Reply Session::select(Text query) {
  // A precheck that replaces a sample counts as one, so that it must notice as much.
  if (query.ends_with(" AS log_is_open") && std::exchange(has_prechecked_, true)) process_.here().checks += 1;
  Cells cells;
  for (const auto& [expression, column] : columns_of(query)) {
    if (expression == "threads.*") {
      std::ranges::move(counters(), std::back_inserter(cells));
    } else if (column != "readers") {  // counters() has it
      auto value = evaluate(expression);
      if (!value) return not_simulated(query);
      cells.emplace_back(column, std::move(*value));
    }
  }
  return one_row(std::move(cells));
}

std::optional<std::string> Session::evaluate(Text expression) {
  if (expression == mysql::read_only_flag) return number(server_.read_only);
  if (constexpr Text global = "@@global."; expression.starts_with(global))
    return variable(expression.substr(global.size(), expression.find(' ') - global.size()));
  if (expression == "NULL" || expression.starts_with("COALESCE(@@global.innodb_")) return "";
  if (expression == "BINLOG_GTID_POS('none', 4)") return "";
  if (expression == "1" || expression.starts_with("GET_LOCK(")) return "1";
  if (mentions(expression, "@@global.tx_read_only")) return "0";
  if (expression == "@@innodb_lock_wait_timeout") return "0";
  if (expression == "@@last_gtid") return to_string(last_commit_);
  if (expression == "UNIX_TIMESTAMP()") return number(process_.now().time_since_epoch() / 1s);
  if (mentions(expression, "TABLE_NAME = 'events'") || mentions(expression, "PASSWORD VALIDATION")) return "0";
  if (expression == "VERSION()") return version();
  if (mentions(expression, "expire_logs_days")) return "864000";
  if (mentions(expression, "max_allowed_packet")) return "16777216";
  if (mentions(expression, "PLUGIN_TYPE_VERSION"))
    return number(server_.version.major * 10000 + server_.version.minor * 100 + server_.version.patch);
  return std::nullopt;
}

std::optional<std::string> Session::variable(Text name) {
  if (name == "read_only") return server_.read_only ? "ON" : "OFF";  // as since MariaDB 12
  if (name == "server_id") return number(server_.id);
  if (name == "version") return version();
  if (name == "port") return "3306";
  if (name == "bind_address") return "*";
  if (name == "gtid_slave_pos") return to_string(server_.replicated);
  if (name == "gtid_binlog_state") return to_string(binlog_state());
  if (name == "gtid_binlog_pos")
    return machine_.data.undone.empty() ? position_at(server_.log.size())
                                        : to_string(gtid_of(machine_.data.undone.back()));
  if (name == "rpl_semi_sync_master_enabled") return number(server_.source_on);
  if (name == "rpl_semi_sync_slave_enabled") return number(server_.slave_enabled);
  if (name == "sync_relay_log") return server_.flushes ? "1" : "10000";
  const auto found = machine_.server.variables.find(name);
  return found == machine_.server.variables.end() ? std::nullopt : std::optional(found->second);
}

mysql::GtidList Session::binlog_state() const {
  if (machine_.data.undone.empty()) return state_of(server_);
  Server logged;
  logged.log = binary_log_of(server_, machine_);
  return state_of(logged);
}

std::string Session::position_at(std::size_t index) const {
  return index > server_.log_begin ? to_string(gtid_of(server_.log.at(index - 1))) : "";
}

sql::Table Session::status(std::string pattern) {
  std::ranges::replace(pattern, '%', '*');
  sql::Table table;
  for (auto& [name, value] : Cells{{"binlog_snapshot_file", "mysql-bin.000001"},
                                   {"binlog_snapshot_position", number(server_.log.size())},
                                   {"innodb_row_lock_current_waits", "0"},
                                   {"rpl_semi_sync_master_clients", number(world_.clients_of(n_))},
                                   {"rpl_semi_sync_master_net_waits", number(server_.committed)},
                                   {"rpl_semi_sync_master_no_times", number(server_.lapses)},
                                   {"rpl_semi_sync_master_no_tx", number(server_.alone)},
                                   {"rpl_semi_sync_master_wait_sessions", number(server_.waiters.size())},
                                   {"rpl_semi_sync_master_yes_tx", number(server_.committed)},
                                   {"rpl_semi_sync_slave_status", server_.receiver.acks ? "ON" : "OFF"},
                                   {"threads_connected", number(machine_.server.sessions.size())}})
    if (::fnmatch(pattern.c_str(), name.c_str(), 0) == 0) table.rows.push_back({std::move(name), std::move(value)});
  return table;
}

/// The columns that only the helper's sample has.
Session::Cells Session::counters() {
  if (process_.name() == "helper") process_.here().checks += 1;
  has_prechecked_ = false;
  std::vector<std::string> readers;
  for (const Thread& each : threads())
    if (each.id >= first_reader) readers.push_back(fmt::format("{} {} {}", each.id, each.host, each.user));
  const bool holds = std::ranges::any_of(machine_.server.sessions, [&](const auto& each) {
    return each.second->holds_lock_ && &each.second->process_ == &process_;
  });
  return {{"locked", number(server_.is_locked && !server_.read_only)},
          {"holds", number(holds)},
          {"applier", number(server_.applier ? machine_.server.applier : 0)},
          {"readers", join(readers, "/")},
          {"wait", server_.waiters.empty() ? "" : number(to_ms(process_.now() - server_.waiters.front().since))}};
}

sql::Table Session::replica_status() {
  constexpr std::size_t trx_bytes = 200;
  const Receiver& receiver = server_.receiver;
  if (receiver.source < 0 && !server_.applies_files) return {};
  const std::string file(server_.applies_files ? mysql::no_log_file : "mysql-bin.000001");
  const mysql::GtidList received =
      server_.relay.empty() ? server_.replicated : mysql::GtidList{gtid_of(server_.relay.back())};
  const auto [error, message] = receiver.diverged    ? std::pair("1236", "the slave has diverged")
                                : receiver.is_denied ? std::pair("1045", "Access denied")
                                                     : std::pair("0", "");
  return one_row({{"Master_Host", receiver.source < 0 ? "none.invalid" : world_.node(receiver.source).name},
                  {"Master_Port", "3306"},
                  {"Slave_IO_Running", receiver.conn != 0 ? "Yes"
                                       : receiver.running ? "Connecting"
                                                          : "No"},
                  {"Slave_SQL_Running", server_.applier ? "Yes" : "No"},
                  {"Slave_SQL_Running_State", server_.relay.empty() ? "Slave has read all relay log" : ""},
                  {"Using_Gtid", server_.applies_files ? "No" : "Slave_Pos"},
                  {"Last_IO_Errno", error},
                  {"Last_IO_Error", message},
                  {"Last_SQL_Errno", server_.applier_failed ? "1205" : "0"},
                  {"Gtid_IO_Pos", machine_.server.knows_received ? to_string(received) : ""},
                  {"Gtid_Slave_Pos", to_string(server_.replicated)},
                  {"Master_Log_File", file},
                  {"Read_Master_Log_Pos", number((server_.log.size() + server_.relay.size()) * trx_bytes)},
                  {"Relay_Master_Log_File", file},
                  {"Exec_Master_Log_Pos", number(server_.log.size() * trx_bytes)},
                  {"Seconds_Behind_Master",
                   server_.applier && receiver.conn != 0 ? number(server_.apply_time * server_.relay.size() / 1s) : ""},
                  {"SQL_Delay", server_.delays ? "60" : "0"},
                  {"Slave_received_heartbeats", number(receiver.heard.time_since_epoch() / 1s)},
                  {"Slave_heartbeat_period", "1.000"}});
}

/// The clients that write are not listed: the agent must not end those whose commits wait, and the others do not
/// matter.
std::vector<Session::Thread> Session::threads() {
  std::vector<Thread> all;
  if (server_.receiver.conn != 0) all.push_back({receiver_thread, "system user", "", "Slave_IO"});
  if (server_.applier)
    all.push_back({machine_.server.applier, "system user", "", "Slave_SQL",
                   server_.is_locked && !server_.relay.empty() ? waits_for_backup : ""});
  if (server_.is_locked) all.push_back({locking_client, "root", "localhost", "Sleep"});
  for (const auto& [id, each] : machine_.server.sessions)
    all.push_back({id, each->user_, "localhost", "Query",
                   each->state_ == State::commits ? waits_for_ack
                   : each->state_ == State::idle  ? ""
                                                  : waits_for_backup});
  for (const auto& [id, conn] : world_.conns_)
    if (conn.source == n_ && conn.source_open && conn.source_life == life_)
      all.push_back({first_reader + id, "replica", world_.node(conn.replica).name + ":1", "Binlog Dump"});
  if (world_.has_outsider(n_))
    all.push_back({first_reader + world_.outsider_.conn, "replica", "outside:1", "Binlog Dump"});
  return all;
}

std::optional<sql::Table> Session::read_sessions(Text query) {
  sql::Table table;
  if (mentions(query, " AS awaited ")) return table;  // no client reads a table for long
  if (query.starts_with("SELECT ID")) {
    const auto is_selected = [&](const Thread& each) {
      if (query.starts_with("SELECT ID, USER")) return true;
      if (!mentions(query, "ID <> CONNECTION_ID()"))
        return mentions(query, "'" + each.command + "'") || query.ends_with(" = " + number(each.id));
      return each.host == "localhost" && each.id != id_ &&
             !(each.state == waits_for_ack && mentions(query, "NOT STATE IN"));
    };
    for (const Thread& each : threads())
      if (is_selected(each))
        add_row(table, {{"ID", number(each.id)},
                        {"USER", each.user},
                        {"HOST", each.host},
                        {"COMMAND", each.command},
                        {"STATE", each.state},
                        {"ro", number(server_.read_only)},
                        {"most", "151"}});
    return table;
  }
  if (query.starts_with("SELECT PROCESSLIST_ID")) {
    add_row(table, {{"id", number(id_)}, {"object", "TABLE performance_schema threads"}, {"LOCK_TYPE", "SHARED_READ"}});
    if (server_.is_locked) add_row(table, {{"", number(locking_client)}, {"", "BACKUP"}, {"", "BACKUP_FTWRL2"}});
    return table;
  }
  if (query.starts_with("SELECT USER, HOST")) return one_row({{"USER", "root"}, {"HOST", "localhost"}, {"n", "0"}});
  if (query.starts_with("SELECT COUNT(*) AS threads"))
    return one_row({{"threads", number(threads().size())}, {"most", "151"}, {"waits", number(server_.is_locked)}});
  if (mentions(query, "trx_started")) return one_row({{"n", number(world_.has_bad_luck(8))}, {"age", "9"}});
  return mentions(query, "INNODB_TRX") ? std::optional(table) : std::nullopt;
}

std::optional<sql::Reply> Session::read_data(Text query) {
  const std::span<const Trx> log(server_.log);
  if (query.starts_with("SELECT record FROM")) {
    for (std::size_t at = server_.committed; at-- > 0;)
      if (world_.rows_.contains(log[at].id)) return one_value(to_string(world_.rows_[log[at].id]));
    return refusal(1146, "Table 'systole.record' doesn't exist");
  }
  if (query.starts_with("SELECT round, keeps_old")) {
    const mysql::AccountState state = world_.account_on(n_).state;
    return one_row({{"round", to_string(state.round)}, {"keeps_old", number(state.keeps_old)}});
  }
  if (query.ends_with("TABLE_NAME = 'rejoin'")) return one_value(number(machine_.data.rejoin_row.has_value()));
  if (query == "SELECT COUNT(*) FROM systole.rejoin") return one_value(number(machine_.data.rejoin_row != ""));
  if (query == "SELECT state FROM systole.rejoin") return one_value(machine_.data.rejoin_row.value());
  if (query.starts_with("SELECT IFNULL(BINLOG_GTID_POS("))
    return one_row({{"position", position_at(snapshot_)}, {"known", to_string(state_of(server_))}});
  if (query.starts_with("SELECT BINLOG_GTID_POS('")) {
    const std::size_t index = parse_int<std::size_t>(between(query, ", ", ")").value()).value();
    return index > server_.log_begin && index <= log.size() ? one_value(position_at(index)) : sql::Table{};
  }
  if (query.starts_with("SHOW SESSION STATUS LIKE 'binlog_snapshot")) {
    sql::Table place = one_row({{"Value", "mysql-bin.000001"}});
    add_row(place, {{"", number(snapshot_)}});
    return place;
  }
  if (query.starts_with("SHOW BINLOG EVENTS")) {
    if (&process_.here() != &world_.node(n_) && !query.ends_with(" LIMIT 1"))
      world_.fail("commits would wait while another node reads a long list of events", false);
    sql::Table events;
    for (auto at = parse_int<std::size_t>(between(query, " FROM ", " ").value()).value(); at < log.size(); ++at) {
      add_row(events, {{"Pos", number(at)},

                       {"Event_type", "Gtid"},
                       {"Info", "BEGIN GTID " + to_string(gtid_of(log[at]))}});
      if (log[at].kind == Trx::Kind::definition)
        add_row(events, {{"", number(at)}, {"", "Query"}, {"", "ALTER TABLE shop.orders MODIFY id BIGINT"}});
    }
    return events;
  }
  if (query.starts_with("SELECT MASTER_GTID_WAIT")) {
    const mysql::GtidList wanted = mysql::parse_gtids(between(query, "'", "'").value()).value();
    const Time end = process_.now() + 1s;
    const auto waited =
        await(State::idle, [&] { return contains(server_.replicated, wanted) || process_.now() > end; });
    return waited ? sql::Reply(one_value(contains(server_.replicated, wanted) ? "0" : "-1")) : waited.error();
  }
  if (query.starts_with("SELECT COUNT(*) AS n, SUM")) {
    std::uint64_t sum = 0;
    for (const Trx& trx : log.first(std::min(snapshot_, log.size()))) sum += trx.id * trx.id;
    world_.count("table compared");
    return one_row({{"n", number(snapshot_)}, {"x", number(sum)}});
  }
  return std::nullopt;
}

std::optional<sql::Table> Session::read_schema(Text query) {
  if (query.starts_with("SELECT TABLE_SCHEMA AS s")) return one_row({{"s", "shop"}, {"t", "orders"}, {"e", "InnoDB"}});
  if (query.starts_with("SELECT TABLE_SCHEMA AS db") && mentions(query, "BASE TABLE"))
    return one_row({{"db", "shop"}, {"name", "orders"}});
  if (query.starts_with("SELECT COLUMN_NAME AS n")) return one_row({{"n", "id"}, {"d", "bigint"}});
  if (query.starts_with("SELECT ENGINE AS engine")) return one_row({{"engine", "InnoDB"}, {"type", "BASE TABLE"}});
  if (query.starts_with("SELECT Host FROM")) return one_row({{"Host", "%"}});
  if (query.ends_with("PRIVILEGE_TYPE = 'SELECT'")) return one_value("1");
  if (query.starts_with("CHECK TABLE"))
    return one_row({{"Msg_type", server_.tables.series() < server_.version.series() ? "error" : "status"}});
  // There are no events, foreign keys, open accounts or tables without a key, and the table is compared in one range.
  for (const Text empty : {"_schema.EVENTS", "_schema.TABLES", "_CONSTRAINTS", "_PRIVILEGES", "FROM mysql.", " AS k0 "})
    if (mentions(query, empty)) return sql::Table{};
  return std::nullopt;
}

}  // namespace systole::sim_database
