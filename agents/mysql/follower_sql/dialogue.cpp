// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/follower_sql/dialogue.hpp"

#include <fmt/format.h>

#include "agents/mysql/backup/row_copy.hpp"
#include "agents/mysql/sql/literal.hpp"
#include "agents/mysql/sql/process_list.hpp"
#include "common/base/text.hpp"

namespace systole::mysql {
namespace {

/// Locks, a kill, a shutdown and read_only say nothing about the statement.
bool is_interruption(const sql::Failure& failure) {
  return std::ranges::contains(std::array{1205U, 1213U, 1317U, 1927U, 1053U, 1290U, 1836U}, failure.number);
}

sql::Table noted(sql::Reply reply, FirstError& error) {
  if (!reply) error.note(is_interruption(reply.error()) ? Error{Errc::io, reply.error().what} : reply.error());
  return reply ? std::move(*reply) : sql::Table();
}

}  // namespace

sql::Table Dialogue::ask(const std::string& statement, Duration longer) {
  if (error.is_set()) return {};
  return noted(connection.query(statement, Deadline::in(std::max(timeout, longer))), error);
}

sql::Table Dialogue::script(const std::string& statements, Duration longer) {
  return error.is_set() ? sql::Table()
                        : noted(connection.script(statements, Deadline::in(std::max(timeout, longer))), error);
}

sql::Reply Dialogue::attempt(const std::string& statement) {
  constexpr std::array<unsigned, 3> full_or_local{1021, 1114, 0};  // a full disk, or no error of the server
  if (error.is_set()) return sql::Table();
  sql::Reply reply = connection.query(statement, Deadline::in(timeout));
  if (!reply && (connection.is_broken() || is_interruption(reply.error()) ||
                 std::ranges::contains(full_or_local, reply.error().number)))
    error.note({Errc::io, reply.error().what});
  return reply;
}

std::string bytes_literal(std::string_view bytes) {
  return "_binary" + sql_literal(bytes);
}

void take_turn(Dialogue& own, std::string_view name) {
  const Deadline deadline = Deadline::in(own.timeout);
  while (!own.error.is_set() && own.ask(fmt::format("SELECT GET_LOCK('{}', 1)", name)).value() != "1") {
    const sql::Table other = own.ask(fmt::format(
        "SELECT ID FROM {} WHERE ID = IS_USED_LOCK('{}') AND CONCAT(USER, '@', HOST) <> USER()", process_list, name));
    if (!other.rows.empty()) static_cast<void>(own.attempt("KILL CONNECTION " + other.value()));
    if (deadline.over()) own.error.note({Errc::timeout, fmt::format("another session has the lock '{}'", name)});
  }
}

void prepare_for_copies(Dialogue& own) {
  static_cast<void>(own.attempt("ROLLBACK"));  // it also gives up a GTID that no statement has used
  own.ask("SET /*M! server_id = @@global.server_id */ /*!80000 gtid_next = AUTOMATIC */");
  own.ask(std::string(exact_reading) + exact_writing +
          ", timestamp = DEFAULT, foreign_key_checks = 0, auto_increment_increment = 1, auto_increment_offset = 1, "
          "innodb_strict_mode = 0, "
          "lc_time_names = en_US /*M! , sql_if_exists = 0, binlog_annotate_row_events = 0, binlog_alter_two_phase = 0, "
          "system_versioning_alter_history = KEEP */ /*M!110201 , character_set_collations = '' */ "
          "/*!80400 , restrict_fk_on_non_standard_key = 0 */");
}

sql::Reply run_step(Dialogue& own, const ReplayStep& step, const History& gtid) {
  // If the schema does not exist, the statement does not depend on it.
  const auto used = step.schema.empty() ? sql::Table() : own.attempt("USE " + sql_identifier(step.schema));
  if (!used && !used.error().is_missing_table()) return used;
  if (const auto set = step.context.empty() ? sql::Table() : own.attempt(step.context); !set) return set;
  if (!gtid.empty())
    own.ask(gtid.list.empty() ? fmt::format("SET gtid_next = '{}'", to_string(gtid))
                              : fmt::format("SET server_id = {}", gtid.list.front().server));
  sql::Reply reply = own.attempt(step.text);
  if (!step.context.empty() || !gtid.empty()) prepare_for_copies(own);
  return reply;
}

std::vector<RefusedStep> run_in_any_order(Dialogue& own, ReplaySteps steps) {
  std::vector<RefusedStep> refused;
  for (std::size_t before = 0; std::exchange(before, steps.size()) != steps.size();) {
    refused.clear();
    for (const ReplayStep& step : std::exchange(steps, {}))
      if (const auto reply = run_step(own, step); !reply) {
        steps.push_back(step);
        if (step.kind != ReplayStep::Kind::attempt) refused.push_back({step, reply.error()});
      }
  }
  return refused;
}

}  // namespace systole::mysql
