// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/server/events.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "agents/mysql/policy/event_states.hpp"
#include "agents/mysql/server/checks.hpp"
#include "agents/mysql/server/options.hpp"
#include "common/base/text.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql {

namespace {

constexpr const char* events_question =
    "SELECT EVENT_SCHEMA AS db, EVENT_NAME AS name, STATUS, UNIX_TIMESTAMP(LAST_ALTERED) AS altered, ORIGINATOR, "
    "DEFINER, CHARACTER_SET_CLIENT, COLLATION_CONNECTION, DATABASE_COLLATION, "
    "CONVERT_TZ(EXECUTE_AT, TIME_ZONE, '+00:00') <= NOW() AND "
    "(STATUS <> 'ENABLED' OR @@global.event_scheduler <> 'ON') AS due FROM information_schema.EVENTS";

/// Converts "app@web-1" to `app`@`web-1`. A user's name can contain an @, a host's cannot.
std::string account(std::string_view definer) {
  const std::size_t at = definer.rfind('@');
  if (at == std::string_view::npos) return sql_identifier(definer);
  return sql_identifier(definer.substr(0, at)) + "@" + sql_identifier(definer.substr(at + 1));
}

std::vector<EventState> states_in(const sql::Table& answer) {
  std::vector<EventState> all;
  for (std::size_t row = 0; row < answer.rows.size(); ++row)
    all.push_back({.schema = answer.text(row, "db"),
                   .name = answer.text(row, "name"),
                   .status = answer.text(row, "status") == "REPLICA_SIDE_DISABLED" ? "SLAVESIDE_DISABLED"
                                                                                   : answer.text(row, "status"),
                   .altered_s = parse_int<std::int64_t>(answer.text(row, "altered")).value_or(0),
                   .originator = parse_int<std::uint32_t>(answer.text(row, "originator")).value_or(0),
                   .is_due = answer.text(row, "due") == "1"});
  return all;
}

std::string is_event(LocalServer& server, const EventState& event) {
  return fmt::format("db = {} AND name = {}", server.quoted(event.schema), server.quoted(event.name));
}

/// Runs a statement as a client with these settings would. Fails if their character set lacks a character of it.
Result<void> run_in_character_set(LocalServer& server, const std::string& statement, const std::string& character_set,
                                  const std::string& collation, Deadline deadline) {
  const auto encoded = server.ask(
      fmt::format(
          "SELECT CAST(CONVERT({0} USING {1}) AS BINARY), CONVERT(CONVERT({0} USING {1}) USING utf8mb4) AS decoded",
          server.quoted(statement), character_set),
      deadline);
  if (!encoded) return encoded.error();
  if (encoded->text(0, "decoded") != statement) return Error{Errc::invalid, "a name does not fit the character set"};
  auto done = server.run(
      fmt::format("SET character_set_client = {}, collation_connection = {}", character_set, collation), deadline);
  if (done) done = server.run(encoded->value(), deadline);
  const auto reset = server.run("SET NAMES utf8mb4", deadline);
  return done ? reset : done;
}

/// Changes the status on this server only. ALTER EVENT also overwrites the event's version and character sets, so they
/// are set back. MySQL does not allow that, so there the change is replicated as a new version with the same character
/// sets. `row` is the event's in `events`.
///
/// A client may have replaced the event since it was read, and must not get the earlier definer's rights. On MySQL, the
/// caller's lock prevents that. On MariaDB, the event gets its definer back only if it is still the same.
Result<void> restore_event(LocalServer& server, const EventState& wanted, const sql::Table& events, std::size_t row,
                           Deadline deadline) {
  const auto before = [&](std::string_view column) { return server.quoted(events.text(row, column)); };
  const auto alter_as = [&](std::string_view definer) {
    return fmt::format("ALTER DEFINER={} EVENT {}.{} {}", account(definer), sql_identifier(wanted.schema),
                       sql_identifier(wanted.name),
                       wanted.status == "ENABLED"    ? "ENABLE"
                       : wanted.status == "DISABLED" ? "DISABLE"
                                                     : server.dialect()[Phrase::disable_on_replica]);
  };
  if (server.dialect().is_mysql())
    return run_in_character_set(server, alter_as(events.text(row, "DEFINER")), before("CHARACTER_SET_CLIENT"),
                                before("COLLATION_CONNECTION"), deadline);

  constexpr std::string_view no_account = "systole-none@invalid";
  constexpr std::string_view contents =
      "SHA2(CONCAT_WS(',', HEX(body), sql_mode, time_zone, QUOTE(execute_at), QUOTE(interval_value), "
      "QUOTE(interval_field), QUOTE(starts), QUOTE(ends)), 256)";
  const auto sum = server.ask(fmt::format("SELECT {} FROM mysql.event WHERE {} AND definer = {}", contents,
                                          is_event(server, wanted), before("DEFINER")),
                              deadline);
  if (!sum) return sum.error();
  if (sum->rows.empty()) return Error{Errc::old_version, "the event has changed"};
  // One block, which the server completes even if this process is killed.
  return server.run(
      fmt::format("SET STATEMENT sql_log_bin=0, lock_wait_timeout=5 FOR BEGIN NOT ATOMIC {0}; UPDATE mysql.event SET "
                  "modified = IF(status = {1}, FROM_UNIXTIME({2}), modified), originator = IF(status = {1}, {3}, "
                  "originator), definer = {4}, character_set_client = {5}, collation_connection = {6}, db_collation = "
                  "{7} WHERE {8} AND definer = '{9}' AND {10} = {11}; IF ROW_COUNT() = 0 THEN SIGNAL SQLSTATE '45000'; "
                  "END IF; END",
                  alter_as(no_account), server.quoted(wanted.status), wanted.altered_s, wanted.originator,
                  before("DEFINER"), before("CHARACTER_SET_CLIENT"), before("COLLATION_CONNECTION"),
                  before("DATABASE_COLLATION"), is_event(server, wanted), no_account, contents,
                  server.quoted(sum->value())),
      deadline);
}

Result<void> write_notes(LocalServer& server, const EventPlan& plan, bool has_table, Deadline deadline) {
  if (plan.note.empty() && plan.forget.empty()) return {};
  std::vector<std::string> statements;
  if (!has_table)
    statements = {"CREATE DATABASE IF NOT EXISTS systole",
                  "CREATE TABLE IF NOT EXISTS systole.events (db VARBINARY(192), name VARBINARY(192), status "
                  "VARCHAR(20) NOT NULL, altered BIGINT NOT NULL, originator INT UNSIGNED NOT NULL, PRIMARY KEY (db, "
                  "name)) ENGINE=InnoDB COMMENT='the states of scheduled events; kept by Systole'"};
  statements.emplace_back("START TRANSACTION");
  for (const EventState& event : plan.forget)
    statements.push_back("DELETE FROM systole.events WHERE " + is_event(server, event));
  for (const EventState& event : plan.note)
    statements.push_back(fmt::format("REPLACE INTO systole.events VALUES ({}, {}, {}, {}, {})",
                                     server.quoted(event.schema), server.quoted(event.name),
                                     server.quoted(event.status), event.altered_s, event.originator));
  statements.emplace_back("COMMIT");
  for (const std::string& statement : statements)
    if (const auto done = server.run(statement, deadline); !done) return done;
  return {};
}

}  // namespace

Result<std::string> events_digest(LocalServer& server, Deadline deadline) {
  const auto digest = server.ask(
      "/*M! SET STATEMENT lock_wait_timeout=0 FOR */ SELECT SUM(CRC32(CONCAT_WS(',', EVENT_SCHEMA, EVENT_NAME, STATUS, "
      "LAST_ALTERED, ORIGINATOR))) FROM information_schema.EVENTS",
      deadline);
  if (!digest) return digest.error();
  return digest->value();
}

Result<KeptEvents> keep_event_states(const Settings& settings, Deadline deadline) {
  // An older connection would have the server_id from before the promotion, and its statements would count as
  // replicated.
  auto server = LocalServer::connect(settings, deadline);
  if (!server) return server.error();
  const auto ready = server->run(
      "SET NAMES utf8mb4, SESSION time_zone='+00:00', SESSION lock_wait_timeout=0, SESSION innodb_lock_wait_timeout=0",
      deadline);
  if (!ready) return ready.error();
  // Beside an aggregate function, MariaDB 10.11 returns 0 for read_only, hence the subquery.
  const auto facts = server->ask(
      fmt::format("SELECT @@global.server_id AS id, {} AS closed, UNIX_TIMESTAMP() AS now, (SELECT COUNT(*) FROM "
                  "information_schema.TABLES WHERE TABLE_SCHEMA = 'systole' AND TABLE_NAME = 'events') AS tables",
                  read_only_flag),
      deadline);
  if (!facts) return facts.error();
  const bool closed = facts->text(0, "closed") == "1", has_table = facts->text(0, "tables") != "0";
  const auto id = parse_int<std::uint32_t>(facts->text(0, "id"));
  const auto now = parse_int<std::int64_t>(facts->text(0, "now"));
  if (!id || !now) return Error{Errc::invalid, "the server did not report its server_id and time"};
  const auto notes = has_table ? server->ask("SELECT * FROM systole.events", deadline) : sql::Table{};
  if (!notes) return notes.error();
  auto events = server->ask(events_question, deadline);
  const auto plan_now = [&] { return plan_events(states_in(*events), states_in(*notes), *id, closed ? 0 : *now); };
  // While the connection lasts, its lock keeps clients from changing events; see restore_event().
  if (events && server->dialect().is_mysql() && !closed && !plan_now().restore.empty()) {
    events = server->ask("LOCK INSTANCE FOR BACKUP", deadline);
    if (events) events = server->ask(events_question, deadline);
  }
  if (!events) return events.error();
  if (events->rows.empty()) return KeptEvents{};  // they may only be unreadable, so the notes stay
  const std::vector<EventState> states = states_in(*events);
  EventPlan plan = plan_now();
  KeptEvents kept{.complete = !plan.unsettled};
  const Deadline budget = deadline.within(deadline.left() / 2);
  for (const EventState& wanted : closed ? std::vector<EventState>{} : plan.restore) {
    const auto row = std::ranges::find_if(
        states, [&](const EventState& each) { return each.schema == wanted.schema && each.name == wanted.name; });
    if (!budget.over() && restore_event(*server, wanted, *events, std::size_t(row - states.begin()), deadline))
      continue;
    kept.complete = false;
    if (wanted.status == "ENABLED") plan.left_off.push_back(wanted);
  }
  if (const auto written = write_notes(*server, plan, has_table, deadline); !written) return written.error();
  std::vector<std::string> names;
  for (const EventState& event : plan.left_off) names.push_back(event.schema + "." + event.name);
  kept.left_off = named(std::move(names));
  return kept;
}

void keep_event_states(LocalServer& server, const Settings& settings, Deadline deadline, Log& log) {
  if (const auto digest = events_digest(server, deadline); digest && digest->empty()) return;
  const auto kept = keep_event_states(settings, deadline);
  if (!kept) return log.warning("cannot keep the states of scheduled events: {}", kept.error().what);
  if (!kept->left_off.empty())
    log.warning("these events stay off until ALTER EVENT enables or disables them: {}", kept->left_off);
}

void start_events(LocalServer& server, Deadline deadline, Log& log) {
  if (const auto on = server.run("SET GLOBAL event_scheduler=ON", deadline); !on)
    log.warning("scheduled events do not run: {}", on.error().what);
}

Result<void> stop_events(LocalServer& server, Deadline deadline) {
  return server.run("SET GLOBAL event_scheduler=OFF", deadline);
}

}  // namespace systole::mysql
