// SPDX-License-Identifier: GPL-2.0-or-later
// A monitor uses only statements that never wait for a blocked commit or a full disk.
#include "agents/mysql/server/server.hpp"
#include <fmt/format.h>
#include <sys/random.h>
#include <unistd.h>
#include <cmath>
#include <filesystem>
#include "agents/kit/agent.hpp"
#include "agents/mysql/policy/unproven.hpp"
#include "agents/mysql/server/options.hpp"
#include "agents/mysql/server/owner.hpp"
#include "agents/mysql/server/server_sockets.hpp"
#include "agents/mysql/server/unsafe_settings.hpp"
#include "common/base/handles.hpp"
#include "common/base/text.hpp"
#include "common/os/child.hpp"
#include "common/os/clock.hpp"
#include "common/os/launch.hpp"
#include "common/os/process.hpp"

namespace systole::mysql {
namespace {

IoThread io_state(const std::string& word) {
  if (word == "Yes") return IoThread::running;
  return word == "No" ? IoThread::stopped : IoThread::connecting;
}

std::uint32_t random_bits() {
  std::uint32_t bits = 0;
  while (::getrandom(&bits, sizeof bits, 0) != sizeof bits) continue;
  return bits;
}

/// Selects the threads of clients, without ours, the server's own and the replicas'. Followers of a group commit (state
/// Commit) come first: if their leader were ended before them, their clients could get an OK.
std::string client_threads(const Dialect& dialect, bool spare_waiters) {
  constexpr std::string_view waits = "Waiting for semi-sync ACK from slave";
  return fmt::format(
      "SELECT ID FROM {} WHERE ID <> CONNECTION_ID() AND USER NOT IN ('system user', 'event_scheduler') AND COMMAND "
      "NOT IN "
      "('Binlog Dump', 'Daemon', 'Slave_IO', 'Slave_SQL', 'Slave_worker') {}ORDER BY STATE = '{}'",
      dialect[Phrase::sessions],
      spare_waiters ? fmt::format("AND (STATE IS NULL OR NOT STATE IN ('{}', 'Commit')) ", waits) : std::string{},
      waits);
}

Error invalid_cell(const sql::Table& answer, std::string_view column) {
  return {Errc::invalid,
          fmt::format("the server reports an invalid position in the column {}: '{}'", column, answer.text(0, column))};
}

Result<GtidList> gtids_in(const sql::Table& answer, std::string_view column) {
  auto list = parse_gtids(answer.text(0, column));
  if (!list || answer.rows.empty()) return invalid_cell(answer, column);
  return std::move(*list);
}

/// The position does not matter as long as the replica knows no file.
Result<Coordinates> coordinates_in(const sql::Table& answer, const Dialect& dialect, Phrase file, Phrase position) {
  const std::string name = answer.text(0, dialect[file]);
  const auto offset = parse_int<std::uint64_t>(answer.text(0, dialect[position]));
  if (!offset && !name.empty()) return invalid_cell(answer, dialect[position]);
  return Coordinates{.file = name, .position = offset.value_or(0)};
}

/// MySQL reports 1 or 0, MariaDB the kind of position or No.
bool follows_by_gtid(const Dialect& dialect, const std::string& word) {
  return dialect.is_mysql() ? word == "1" : word != "No";
}

Result<std::string> shown_version(sql::Connection& connection, Deadline deadline) {
  if (std::string greeting = connection.server_version(); says_mariadb(greeting)) return greeting;
  const auto asked = connection.query(version_query, deadline);
  if (!asked) return asked.error();
  return std::string(asked->value());
}

/// `shown` is returned if the server cannot list its plugins, as with a full tmpdir.
Result<Version> built_version(sql::Connection& connection, Deadline deadline, std::optional<Version> shown = {}) {
  const auto asked = connection.query(
      "SELECT SUBSTRING_INDEX(PLUGIN_TYPE_VERSION, '.', 1) AS built "
      "FROM information_schema.PLUGINS WHERE PLUGIN_NAME = 'InnoDB'",
      deadline);
  if (!asked) return shown && asked.error().lacks_file() ? Result<Version>(*shown) : asked.error();
  const auto built = parse_int<unsigned>(asked->text(0, "built"));
  if (!built) return Error{Errc::invalid, "the server does not report its release"};
  return Version::of_number(*built);
}

}  // namespace

Result<Dialect> dialect_of(sql::Connection& connection, Deadline deadline) {
  const auto shown = shown_version(connection, deadline);
  if (!shown) return shown.error();
  const bool is_disguised = says_mariadb(*shown) && !says_mariadb(connection.server_version());
  if (!is_disguised) return Dialect::of(*shown);
  const auto built = built_version(connection, deadline);
  return built ? Dialect::of(*built) : built.error();
}

Result<Version> running_version(sql::Connection& connection, Deadline deadline) {
  const auto dialect = dialect_of(connection, deadline);
  if (!dialect) return dialect.error();
  if (dialect->is_mysql()) return dialect->version();
  const auto built = built_version(connection, deadline, dialect->version());
  return built ? Result<Version>(std::max(*built, dialect->version())) : built.error();
}

namespace {

/// Returns the accounts in the order in which they are tried.
std::vector<sql::Account> accounts_of(const Settings& settings) {
  std::vector<sql::Account> all{settings.control};
  if (!settings.user.empty() && settings.user != settings.control.user)
    if (const auto owner = Owner(settings).user())
      all.push_back({.user = settings.user, .password = {}, .system_user = *owner});
  if (settings.replication.user != settings.control.user) all.push_back(settings.replication);
  return all;
}

Result<sql::Connection> open_with_retries(const Settings& settings, const sql::Account& account, Deadline deadline) {
  std::optional<Error> full;
  for (Duration pause = 1ms;; pause = std::min<Duration>(2 * pause, 50ms)) {  // clients race for a free connection
    auto opened = sql::Connection::open(settings.local(), account, deadline);
    if (opened) return opened;
    if (opened.error().code == sql::no_free_connection) full = opened.error();
    // A later attempt may have run out of time, which says less.
    const bool again = opened.error().code == sql::no_free_connection && pause_for(pause, deadline.at());
    if (!again) return full && deadline.over() ? *full : opened.error();
  }
}

/// A login can succeed without any rights: as the anonymous user, or between CREATE USER and GRANT.
Result<void> check_rights(LocalServer& server, const Settings& settings, Deadline deadline) {
  if (!settings.promotable || server.connection().is_privileged()) return {};
  const auto shown = server.run(Phrase::show_replication, deadline);
  if (shown || shown.error().code != Errc::permission) return shown;
  return Error{Errc::permission, fmt::format("'{}' has no rights on the server", server.account().user)};
}

}  // namespace

Result<void> with_largest_packets(sql::Connection& connection, Deadline deadline,
                                  const std::function<void()>& connect) {
  const Duration timeout = deadline.left();
  const auto usual = connection.query("SELECT @@global.max_allowed_packet", deadline);
  if (!usual) return Error(usual.error());
  const auto bytes = parse_int<std::uint64_t>(usual->value());
  if (!bytes) return Error{Errc::invalid, "the server does not report its max_allowed_packet"};
  if (*bytes >= 1 << 30) {  // perhaps by another caller, which will also set it back
    connect();
    return {};
  }
  if (const auto raised = connection.query("SET GLOBAL max_allowed_packet = 1 << 30", deadline); !raised)
    return Error(raised.error());
  connect();
  const auto restored =
      connection.query(fmt::format("SET GLOBAL max_allowed_packet = {}", *bytes), Deadline::in(timeout));
  return restored ? Result<void>() : Error(restored.error());
}

Result<History> state_at(sql::Connection& connection, const Coordinates& place, Deadline deadline) {
  const auto row =
      connection.query(fmt::format("SELECT IFNULL(BINLOG_GTID_POS({}, {}), '?'), @@global.gtid_binlog_state AS known",
                                   connection.quoted(place.file), place.position),
                       deadline);
  if (!row) return Error(row.error());
  const auto position = parse_gtids(row->value()), known = parse_gtids(row->text(0, "known"));
  if (position && known) return History(state_up_to(position_of(*position), *known));
  return Error{Errc::not_found,
               fmt::format("the server does not know which transactions come before {} of its binary log {}",
                           place.position, place.file)};
}

Result<LocalServer> LocalServer::log_in(const Settings& settings, const sql::Account& account, Deadline deadline,
                                        bool retries) {
  auto opened = retries ? open_with_retries(settings, account, deadline)
                        : sql::Connection::open(settings.local(), account, deadline);
  if (!opened) return opened.error();
  const auto dialect = dialect_of(*opened, deadline);
  if (!dialect) return dialect.error();
  return LocalServer(std::move(*opened), *dialect, ProxyRoutes(settings.state_folder), account);
}

Result<LocalServer> LocalServer::connect(const Settings& settings, Deadline deadline, bool retries) {
  std::string refusal = settings.credentials_fault ? settings.credentials_fault->what : std::string{};
  std::vector<std::string> others;  // that were also refused
  std::optional<LocalServer> without_rights;
  for (const sql::Account& account : accounts_of(settings)) {
    auto server = log_in(settings, account, deadline, retries);
    const auto fit = server ? check_rights(*server, settings, deadline) : server.error();
    if (fit) {
      server->refusal_ = refusal;
      return server;
    }
    if (fit.error().code != Errc::permission) return fit.error();
    if (server && !without_rights) without_rights.emplace(std::move(*server));
    if (refusal.empty())
      refusal = fit.error().what;
    else
      others.push_back(account.user);
  }
  if (without_rights)  // enough for a probe, which must not take a primary for a replica
    if (const auto own = without_rights->variables(deadline); own && !own->read_only) {
      without_rights->refusal_ = refusal;
      return std::move(*without_rights);
    }
  return Error{Errc::permission,
               others.empty() ? refusal : fmt::format("{} (also refused: {})", refusal, join(others, ", "))};
}

sql::Reply LocalServer::ask(const std::string& statement, Deadline deadline) {
  if (meanwhile_) meanwhile_();
  return connection_.query(statement, deadline, 10ms, meanwhile_);
}

sql::Reply LocalServer::ask(const std::string& statement, Deadline deadline, const std::function<void()>& push) {
  return connection_.query(statement, deadline, 10ms, [&] {
    if (meanwhile_) meanwhile_();
    push();
  });
}

Result<void> LocalServer::run(const std::string& statement, Deadline deadline) {
  const auto answer = ask(statement, deadline);
  if (!answer) return answer.error();
  return {};
}

Result<Variables> variables_in(const sql::Table& answer) {
  const auto number = [&](std::string_view column) { return parse_int<std::uint32_t>(answer.text(0, column)); };
  const auto read_only = number("ro");
  if (!read_only) return Error{Errc::invalid, "the server did not say whether it is read-only"};
  const auto position = gtids_in(answer, "pos"), state = gtids_in(answer, "state"),
             replicated = gtids_in(answer, "slave_pos");
  for (const auto* const list : {&position, &state, &replicated})
    if (!*list) return list->error();
  const auto executed = GtidSet::parse(answer.text(0, "executed"));
  if (!executed) return invalid_cell(answer, "executed");
  return Variables{.read_only = *read_only != 0,
                   .log_bin = number("log_bin").value_or(0) != 0,
                   .server_id = number("id").value_or(0),
                   .binlog_position = *position,
                   .binlog_state = *state,
                   .replicated = *replicated,
                   .logs_updates = number("updates") != 0U,
                   .events = answer.text(0, "events") == "ON",
                   .relay_log_index = answer.text(0, "relay"),
                   .executed = *executed};
}

Result<Variables> LocalServer::variables(Deadline deadline) {
  const auto answer = ask("SELECT " + variable_columns(dialect_), deadline);
  return answer ? variables_in(*answer) : answer.error();
}

Sample LocalServer::sample(Deadline deadline, const SampleScope& scope) {
  const auto answer =
      ask("SELECT " + variable_columns(dialect_) + (scope.columns.empty() ? "" : ", ") + scope.columns, deadline);
  if (!answer) return {.failure = Error(answer.error())};
  auto own = variables_in(*answer);
  if (!own) return {.failure = Error{Errc::io, own.error().what}};  // Errc::invalid would mean a refused statement
  Sample sample{.variables = std::move(*own)};
  for (std::size_t i = 0; i < answer->columns.size(); ++i)
    sample.cells.emplace(answer->columns[i], answer->rows[0][i].value_or(""));
  if (!scope.reads_replication(sample)) return sample;
  auto status = replication(Phrase::show_connections, deadline);
  sample.replication_known = status.has_value();
  if (status)
    sample.replication = std::move(*status);
  else
    sample.failure = status.error();
  return sample;
}

Result<std::optional<Replication>> LocalServer::replication(Deadline deadline) {
  return replication(Phrase::show_replication, deadline);
}

Result<std::vector<Replication>> LocalServer::channels(Deadline deadline) {
  const auto answer = ask(std::string(dialect_[Phrase::show_connections]), deadline);
  if (!answer) return answer.error();
  std::vector<Replication> all;
  for (const auto& row : answer->rows) {
    auto one = replication_in({.columns = answer->columns, .rows = {row}}, dialect_);
    if (!one) return one.error();
    all.push_back(std::move(**one));
  }
  return all;
}

Result<std::optional<Replication>> LocalServer::replication(Phrase statement, Deadline deadline) {
  const auto answer = ask(std::string(dialect_[statement]), deadline);
  if (!answer) return answer.error();
  auto found = replication_in(*answer, dialect_);
  if (found && *found && (*found)->sql_errno != 0 && dialect_.is_mysql())  // its coordinator only refers to the workers
    if (const auto cause = ask("SELECT SUBSTRING(LAST_ERROR_MESSAGE, LOCATE('; ', LAST_ERROR_MESSAGE) + 1) FROM "
                               "performance_schema.replication_applier_status_by_worker WHERE LAST_ERROR_NUMBER = " +
                                   std::to_string((*found)->sql_errno),
                               deadline);
        cause && !cause->rows.empty())
      (*found)->sql_error = applier_error_in_words(trim(cause->value()));
  if (!found || !*found || (*found)->host != proxy_host) return found;
  Replication& status = **found;
  if (const auto route = routes_.at(status.port); route && is_alive(route->process))
    std::tie(status.proxy_port, status.host, status.port) = std::tuple(route->own_port, route->host, route->port);
  const std::string proxy = fmt::format("{}:{}", proxy_host, status.proxy_port);
  if (const std::size_t at = status.io_error.find(proxy); at != std::string::npos)
    status.io_error.replace(at, proxy.size(), fmt::format("{}:{}", status.host, status.port));
  return found;
}

Result<std::optional<Replication>> replication_in(const sql::Table& all, const Dialect& dialect) {
  if (all.rows.empty()) return std::optional<Replication>{};
  const std::string_view name = dialect.is_mysql() ? "Channel_Name" : "Connection_name";
  std::size_t row = all.rows.size() - 1;
  while (row > 0 && !all.text(row, name).empty()) --row;
  const sql::Table answer{.columns = all.columns, .rows = {all.rows[row]}};
  const auto text = [&](std::string_view column) { return answer.text(0, column); };
  const auto said = [&](Phrase column) { return answer.text(0, dialect[column]); };
  const auto number = [](const std::string& word) { return parse_int<unsigned>(word).value_or(0); };
  const auto size = [&](std::string_view column) { return parse_int<std::uint64_t>(text(column)).value_or(0); };
  const auto received = parse_gtids(dialect.is_mysql() ? "" : said(Phrase::received_gtids));
  const auto received_set = GtidSet::parse(dialect.is_mysql() ? said(Phrase::received_gtids) : "");
  if (!received || !received_set) return invalid_cell(answer, dialect[Phrase::received_gtids]);
  const auto received_to = coordinates_in(answer, dialect, Phrase::primary_log, Phrase::received_to);
  if (!received_to) return received_to.error();
  const auto applied_to = coordinates_in(answer, dialect, Phrase::applied_log, Phrase::applied_to);
  if (!applied_to) return applied_to.error();
  const auto replicated = gtids_in(answer, "Gtid_Slave_Pos");
  if (!replicated) return replicated.error();
  std::string gap;
  for (std::size_t each = 0; each < all.rows.size() && gap.empty(); ++each)
    gap = gap_in([&](std::string_view column) { return all.text(each, column); });
  const double period_s = std::strtod(text("Slave_heartbeat_period").c_str(), nullptr);
  return std::optional(Replication{
      .name = text(name),
      .host = said(Phrase::host),
      .port = number(said(Phrase::port)),
      .io = io_state(said(Phrase::receiver_runs)),
      .sql_running = said(Phrase::applier_runs) == "Yes",
      .by_gtid = follows_by_gtid(dialect, said(Phrase::follows_by)),
      .io_errno = number(text("Last_IO_Errno")),
      .sql_errno = number(text("Last_SQL_Errno")),
      .io_error = text("Last_IO_Error"),
      .sql_error = applier_error_in_words(text("Last_SQL_Error")),
      .received = *received,
      .behind_s = parse_int<long>(said(Phrase::behind)),
      .received_set = *received_set,
      .received_to = *received_to,
      .applied_to = *applied_to,
      .gap = gap,
      .primary_id = number(said(Phrase::primary_id)),
      .delay_s = number(text("SQL_Delay")),
      .all_read = said(Phrase::applier_state).contains("has read all relay log"),
      .primary_uuid = text("Source_UUID"),
      .relay_log = text("Relay_Log_File"),
      .relay_bytes = size("Relay_Log_Space") - std::min(size("Relay_Log_Space"), size("Relay_Log_Pos")),
      .replicated = *replicated,
      .heartbeats = parse_int<std::uint64_t>(text("Slave_received_heartbeats")).value_or(0),
      .heartbeat_period = std::chrono::milliseconds(period_s > 0 && period_s < 3600 ? std::lround(period_s * 1000) : 0),
  });
}

std::string variable_columns(const Dialect& dialect) {
  return fmt::format("{} AS ro, @@global.log_bin AS log_bin, @@global.server_id AS id, ", read_only_flag) +
         (dialect.is_mysql()
              ? "@@global.gtid_executed AS executed, @@global.log_replica_updates AS updates, @@global.relay_log_index "
                "AS relay, @@global.event_scheduler AS events"
              : "@@global.gtid_slave_pos AS slave_pos, @@global.gtid_binlog_pos AS pos, @@global.gtid_binlog_state AS "
                "state, @@global.log_slave_updates AS updates, @@global.relay_log_index AS relay, "
                "@@global.event_scheduler AS events");
}

std::string acknowledgement_status(const Dialect& dialect) {
  return fmt::format("{}_status", dialect[Phrase::semi_sync_replica]);
}

Result<sql::Table> ask_status(sql::Connection& connection, const Dialect& dialect, std::string_view pattern,
                              Deadline deadline) {
  auto answer = connection.query(fmt::format("{} '{}'", dialect[Phrase::status_like], pattern), deadline);
  if (!answer) return answer.error();
  sql::Table status;
  auto& values = status.rows.emplace_back();
  for (auto& row : answer->rows) {
    if (row.size() != 2 || !row[0]) return Error{Errc::invalid, "the server reported an invalid status variable"};
    status.columns.push_back(std::move(*row[0]));
    values.push_back(std::move(row[1]));
  }
  return status;
}

Result<PeerHistory> ask_history(sql::Connection& connection, const Dialect& dialect, Deadline deadline) {
  // A transaction whose commit completes meanwhile is in one of the sets only if they are read in this order.
  const auto answer = connection.query(
      fmt::format("SELECT {} AS waiting, {}", dialect[Phrase::waiting], variable_columns(dialect)), deadline);
  if (!answer) return answer.error();
  const auto acknowledges = ask_status(connection, dialect, acknowledgement_status(dialect), deadline);
  if (!acknowledges) return acknowledges.error();
  const auto variables = variables_in(*answer);
  if (!variables) return variables.error();
  const auto waiting = GtidSet::parse(answer->text(0, "waiting"));
  if (!waiting) return invalid_cell(*answer, "waiting");
  return PeerHistory{.state = {variables->history(), variables->executed.with(*waiting)},
                     .position = variables->position(),
                     .writable = !variables->read_only,
                     .logged = {variables->binlog_position, variables->executed},
                     .version = dialect.version(),
                     .server_id = variables->server_id,
                     .acknowledges = acknowledges->value() == "ON",
                     .written = variables->logged()};
}

Result<unsigned> LocalServer::row_lock_waits(Deadline deadline) {
  const auto status = ask_status(connection_, dialect_, "innodb_row_lock_current_waits", deadline);
  if (!status) return status.error();
  if (const auto waits = parse_int<unsigned>(status->value())) return *waits;
  return Error{Errc::invalid, "the server does not report Innodb_row_lock_current_waits"};
}

Result<History> LocalServer::applied(Deadline deadline) {
  const auto own = variables(deadline);
  return own ? Result<History>(own->position()) : own.error();
}

Result<Record> LocalServer::stored_record(std::string_view advice, Deadline deadline) {
  const auto row = ask("SELECT record FROM systole.record WHERE id = 1", deadline);
  if (!row && !row.error().is_missing_table()) return row.error();
  if (!row || row->rows.empty()) return Record{};
  if (const auto record = parse_record(row->value())) return *record;
  return Error{Errc::corrupt, fmt::format("the row in systole.record is damaged, {}", advice)};
}

Result<bool> LocalServer::follows_source(Deadline deadline) {
  const auto row = ask("SELECT 1 FROM systole.source_state WHERE stage NOT IN ('open', 'done')", deadline);
  if (!row && !row.error().is_missing_table()) return Error(row.error());
  return row && !row->rows.empty();
}

Result<std::vector<std::string>> LocalServer::threads(std::string_view condition, Deadline deadline) {
  const auto found = ask(fmt::format("SELECT ID FROM {} WHERE {}", dialect_[Phrase::sessions], condition), deadline);
  if (!found) return found.error();
  std::vector<std::string> ids;
  for (std::size_t row = 0; row < found->rows.size(); ++row) ids.push_back(found->text(row, "ID"));
  return ids;
}

Result<void> LocalServer::run(Phrase phrase, Deadline deadline) {
  return dialect_[phrase].empty() ? Result<void>() : run(std::string(dialect_[phrase]), deadline);
}

Result<unsigned> LocalServer::disconnect_clients(Deadline deadline, bool spare_waiters, unsigned long also_spare) {
  const auto threads = ask(client_threads(dialect_, spare_waiters), deadline);
  if (!threads) return threads.error();
  unsigned ended = 0;
  for (std::size_t row = 0; row < threads->rows.size(); ++row) {
    const std::string id = threads->text(row, "ID");
    if (id == std::to_string(also_spare)) continue;
    if (run("KILL CONNECTION " + id, deadline)) ++ended;  // it is not an error if the client has gone by itself
  }
  return ended;
}

/// If clients have taken all connections, this one has taken the reserved one. A limit that is higher by one makes
/// another reserved connection, and none for the clients.
Result<LocalServer> LocalServer::connect_again(const Settings& settings, Deadline deadline) {
  auto opened = connect(settings, deadline, false);
  if (opened || opened.error().code != sql::no_free_connection) return opened;
  const auto change_limit = [&](int by, Deadline until) {
    return run(fmt::format("SET GLOBAL max_connections = @@global.max_connections + {}", by), until);
  };
  const bool is_raised = change_limit(1, deadline).has_value();
  opened = connect(settings, deadline);
  constexpr Duration restoring_max = 2s;  // the login may have used up the deadline
  const auto restored = is_raised ? change_limit(-1, Deadline::in(restoring_max)) : Result<void>();
  return restored ? std::move(opened) : restored.error();
}

Result<void> LocalServer::make_read_only(const Settings& settings, Deadline deadline, bool spare_waiters) {
  auto helper = connect_again(settings, deadline);
  if (!helper) return helper.error();
  const Deadline grace = deadline.within(50ms);  // usually the statement needs less than a millisecond
  const unsigned long ours = connection_.thread_id();
  const auto push = [&] {
    if (grace.over()) [[maybe_unused]]
      const auto ended = helper->disconnect_clients(deadline, spare_waiters, ours);
  };
  const auto done = connection_.query(std::string(dialect_[Phrase::set_read_only]), deadline, 20ms, push);
  if (!done) return done.error();
  return {};
}

Result<void> LocalServer::kill_threads(std::string_view condition, Deadline deadline) {
  const auto found = threads(condition, deadline);
  if (!found) return found.error();
  for (const std::string& id : *found) static_cast<void>(run("KILL " + id, deadline));  // it may have ended already
  return {};
}

/// MySQL's semi-sync plugin crashes the server if the connection ends within one answer of the receiver's handshake.
Result<void> LocalServer::await_handshake(Deadline deadline) {
  for (const Deadline end = deadline.within(200ms);;) {
    const auto beginning =
        threads("COMMAND = 'Slave_IO' AND IFNULL(STATE, '') NOT RLIKE 'send event|relay log|econnect'", deadline);
    if (!beginning) return beginning.error();
    if (beginning->empty() || !pause_for(2ms, end.at())) return {};
  }
}

Result<void> LocalServer::stop_receiver(Deadline deadline) {
  if (const auto awaited = dialect_.is_mysql() ? await_handshake(deadline) : Result<void>(); !awaited) return awaited;
  // A semi-sync receiver that is woken from its wait asks the primary to close its side too, and waits again if the
  // primary is silent. KILL ends the first wait, and STOP SLAVE the second, if the receiver has got that far; otherwise
  // STOP SLAVE takes as long as the second wait. In MariaDB 11.8, neither statement wakes a receiver that is
  // connecting.
  const auto receivers = threads("COMMAND = 'Slave_IO'", deadline);
  if (!receivers) return receivers.error();
  const Deadline second_wait = deadline.within(50ms);
  bool waits = receivers->empty();  // the receiver has another COMMAND until it has connected once
  for (const std::string& id : *receivers) {
    if (!run("KILL " + id, deadline)) continue;  // it has ended by itself
    const auto still_there = [&] {
      const auto found = threads("ID = " + id, deadline);
      return found && !found->empty();
    };
    while ((waits = still_there()) && pause_for(2ms, second_wait.at())) {
    }
  }
  if (!waits) return run(Phrase::stop_receiver, deadline);
  const auto status = replication(deadline);  // only to stop sooner, so it may fail
  const auto pid = connection_.server_pid();
  const unsigned proxy = status && *status ? (*status)->proxy_port : 0;
  const Deadline until = Deadline::in(proxy != 0 ? 0ms : 100ms);  // behind a proxy, it waits for a greeting instead
  const auto stopped = connection_.query(std::string(dialect_[Phrase::stop_receiver]), deadline, 10ms, [&] {
    if (meanwhile_) meanwhile_();
    if (until.over() && pid && status && *status) end_connections_to(*pid, proxy != 0 ? proxy : (*status)->port);
  });
  return stopped ? Result<void>() : stopped.error();
}

Result<void> LocalServer::set_semi_sync(bool on, Deadline deadline) {
  const std::string_view name = dialect_[Phrase::semi_sync_source];
  if (!on) return run(fmt::format("SET GLOBAL {}_enabled=OFF", name), deadline);
  return run(fmt::format("SET GLOBAL {0}_wait_point='AFTER_SYNC', GLOBAL {1}=ON, GLOBAL {0}_timeout={2}, GLOBAL "
                         "{0}_enabled=ON",
                         name, dialect_[Phrase::semi_sync_alone], commit_wait_ms),
             deadline);
}

Result<void> LocalServer::set_may_acknowledge(bool may, Deadline deadline) {
  return run(fmt::format("SET GLOBAL {}_enabled={}", dialect_[Phrase::semi_sync_replica], may ? "ON" : "OFF"),
             deadline);
}

Result<std::uint32_t> LocalServer::take_fresh_server_id(Deadline deadline) {
  const auto known = variables(deadline);
  if (!known) return known.error();
  GtidList used = known->history();
  used.push_back({.domain = 0, .server = known->server_id, .sequence = 0});
  const std::uint32_t id = fresh_server_id(used, random_bits);
  if (const auto set = run(fmt::format("SET GLOBAL server_id={}", id), deadline); !set) return set.error();
  return id;
}

bool turns_away(const Sample& sample) {
  return !sample.variables && sample.failure &&
         (sample.failure->code == Errc::permission || sample.failure->code == sql::no_free_connection);
}

Sample gather(const Settings& settings, Deadline deadline, std::optional<LocalServer>* keep) {
  const Deadline bound = deadline.within(settings.sql_timeout);
  for (int attempts_left = 2;; --attempts_left) {
    auto server = LocalServer::connect(settings, bound);
    Sample sample = server ? server->sample(bound) : Sample{.failure = server.error()};
    if (keep != nullptr && sample.variables) keep->emplace(std::move(*server));
    if (!sample.failure || turns_away(sample) || attempts_left == 0 || !pause_for(20ms, bound.at())) return sample;
  }
}

CheckedServer checked_server(sql::Connection& connection, const Dialect& dialect, Deadline deadline) {
  const auto prepared = connection.query(std::string(dialect[Phrase::prepare_checks]), deadline);
  const auto ask = [&connection, prepared](const std::string& query, Deadline until) -> Result<Rows> {
    if (!prepared) return prepared.error();
    const auto answer = connection.query(query, until);
    if (!answer) {  // the error quotes the query, which can be longer than a report
      const std::string& what = answer.error().what;
      const std::size_t end = what.find("': ");
      return Error{answer.error().code, end == std::string::npos ? what : what.substr(end + 3)};
    }
    Rows rows;
    for (const auto& row : answer->rows) {
      rows.emplace_back();
      for (const auto& cell : row) rows.back().push_back(cell.value_or(""));
    }
    return rows;
  };
  return {ask, dialect, deadline};
}

CheckedServer checked_server(LocalServer& server, const Settings& settings, Deadline deadline) {
  CheckedServer checked = checked_server(server.connection(), server.dialect(), deadline);
  checked.own_users = own_users(settings);
  checked.replication_user = settings.replication.user;
  return checked;
}

std::vector<Finding> run_checks(LocalServer& server, const Settings& settings, Checks which, Deadline deadline) {
  return run_checks(checked_server(server, settings, deadline), which);
}

void warn_of_dangers(LocalServer& server, const Settings& settings, agents::Call& call, Deadline deadline) {
  // A query may end half a second after the deadline. With very many tables, the time is too short.
  for (const Finding& each : run_checks(server, settings, Checks::all, Deadline(deadline.at() - 500ms).within(2s)))
    call.log().line(each.severity == Severity::unknown ? Level::notice : Level::warning, each.text);
}

}  // namespace systole::mysql
