// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/follower_sql/tables.hpp"

#include <fmt/format.h>

#include <ctime>

#include "agents/mysql/server/server.hpp"
#include "common/base/text.hpp"

namespace systole::mysql {
namespace {

std::string assignments_of(const FollowProgress& progress) {
  return fmt::format(
      "position = {}, as_of_s = {}, applied_s = {}, done_steps = {}, pending = {}, fault = {}, defect = {}, "
      "obstacle = {}, proven_s = {}",
      bytes_literal(progress.position), progress.as_of_s, progress.applied_s, progress.done_steps,
      bytes_literal(progress.pending), bytes_literal(progress.fault), bytes_literal(progress.defect),
      bytes_literal(progress.obstacle), progress.proven_s);
}

}  // namespace

Result<sql::Connection> connect_to_primary(const Settings& settings) {
  const Deadline deadline = Deadline::in(short_statement);
  auto server = LocalServer::connect(settings, deadline);
  const auto named = server ? server->run("SET NAMES utf8mb4", deadline) : server.error();
  const auto now = named ? server->variables(deadline) : named.error();
  if (!now) return now.error();
  if (now->read_only) return Error{Errc::refused, "this node's server is not the primary"};
  return std::move(server->connection());
}

void SourceTables::create(const SourceAccess& access, std::int64_t delay_s) {
  for (const char* const table :
       {"source (id INT PRIMARY KEY, user BLOB, password BLOB, is_cluster BOOL)",
        "source_steps (id BIGINT UNSIGNED AUTO_INCREMENT PRIMARY KEY, list TINYINT, kind TINYINT, text LONGBLOB, "
        "context BLOB, db BLOB, time_s BIGINT, KEY (list, id))",
        "source_state (id INT PRIMARY KEY, writes BIGINT, stage BLOB, serial BIGINT, delay_s BIGINT, until_s BIGINT, "
        "position MEDIUMBLOB, as_of_s BIGINT, applied_s BIGINT, done_steps BIGINT, pending BLOB, fault BLOB, "
        "defect BLOB, obstacle BLOB, proven_s BIGINT, lock_name BLOB)"})
    own_.ask(fmt::format("CREATE TABLE IF NOT EXISTS systole.{} ENGINE = InnoDB", table));
  own_.ask(fmt::format("REPLACE systole.source VALUES (1, {}, {}, {})", bytes_literal(access.account.user),
                       bytes_literal(access.account.password), access.is_cluster));
  own_.ask(
      fmt::format("INSERT IGNORE systole.source_state SET id = 1, writes = 0, stage = '{}', serial = 0, delay_s = {}, "
                  "until_s = 0, lock_name = (SELECT SHA2(password, 224) FROM systole.source), {}",
                  to_string(FollowStage::copying), delay_s, assignments_of({})));
}

void SourceTables::drop() {
  own_.ask("DROP TABLE IF EXISTS systole.source_state, systole.source, systole.source_steps");
}

SourceAccess SourceTables::access(const Settings& settings) {
  SourceAccess access = parse_source_access(settings.source_access).value_or(SourceAccess());
  if (access.hosts.empty())
    own_.error.note({Errc::invalid, "the parameter source_access is invalid: run 'systole init --from' again"});
  const sql::Table row = own_.ask("SELECT * FROM systole.source");
  access.account = {row.text(0, "user"), row.text(0, "password") + settings.source_secret};
  return access;
}

Result<FollowState> SourceTables::load() {
  const auto row = own_.attempt("SELECT s.*, is_cluster FROM systole.source_state s, systole.source");
  if (own_.error.is_set()) return own_.error.result().error();
  if (row ? row->rows.empty() : row.error().is_missing_table())
    return Error{Errc::not_found, "this database follows no source"};
  if (!row) return Error(row.error());
  const auto text = [&](std::string_view name) { return without_controls(row->text(0, name)); };
  auto stage = parse_follow_stage(text("stage"));
  const auto number = [&](std::string_view name) {
    const auto value = parse_int<std::int64_t>(text(name)).value_or(-1);
    if (value < 0 || value > INT64_MAX / 2) stage.reset();
    return value;
  };
  FollowState state{
      {},
      number("serial"),
      number("delay_s"),
      number("until_s"),
      text("is_cluster") == "1",
      {text("position"), number("as_of_s"), number("applied_s"), static_cast<std::uint64_t>(number("done_steps")),
       text("pending"), text("fault"), text("defect"), text("obstacle"), number("proven_s")}};
  if (!stage) return Error{Errc::corrupt, "the row in systole.source_state is damaged"};
  state.stage = *stage;
  return state;
}

/// MariaDB would let root write to a server that has become a replica.
Result<void> SourceTables::update(const FollowState& state, const std::string& assignments) {
  own_.ask(fmt::format("UPDATE systole.source_state SET writes = writes + 1, {} WHERE serial = {} AND NOT {}",
                       assignments, state.serial, read_only_flag));
  const sql::Table after = own_.ask(fmt::format("SELECT ROW_COUNT(), {} AS ro", read_only_flag));
  if (own_.error.is_set() || after.value() == "1") return own_.error.result();
  if (after.text(0, "ro") != "0") return Error{Errc::refused, "this node's server is no longer the primary"};
  return Error{errc::conflict, "the stage has changed meanwhile"};
}

/// With the time, the serial also grows if this database is restored from a backup.
Result<void> SourceTables::change_stage(const FollowState& from, FollowStage to) {
  return update(from, fmt::format("stage = '{}', serial = {}, until_s = {}, {}", to_string(to),
                                  std::max<std::int64_t>(from.serial + 1, std::time(nullptr)), from.until_s,
                                  to == FollowStage::copying ? assignments_of({}) : "fault = ''"));
}

void SourceTables::store_progress(const FollowState& state) {
  if (const auto stored = update(state, assignments_of(state.progress)); !stored) own_.error.note(stored.error());
}

void SourceTables::add(StepList list, const ReplayStep& step) {
  own_.ask(fmt::format("INSERT systole.source_steps VALUES (NULL, {}, {}, {}, {}, {}, {})", static_cast<int>(list),
                       static_cast<int>(step.kind), bytes_literal(step.text), bytes_literal(step.context),
                       bytes_literal(step.schema), step.time_s));
}

ReplaySteps SourceTables::read(StepList list, std::uint64_t after, unsigned most) {
  const sql::Table all =
      own_.ask(fmt::format("SELECT * FROM systole.source_steps WHERE list = {} AND id > {} ORDER BY id LIMIT {}",
                           static_cast<int>(list), after, most));
  ReplaySteps steps;
  for (std::size_t i = 0; i < all.rows.size(); ++i) {
    const auto number = [&](std::string_view name) { return parse_int<std::int64_t>(all.text(i, name)).value_or(0); };
    steps.push_back({static_cast<ReplayStep::Kind>(number("kind")), all.text(i, "text"), all.text(i, "context"),
                     all.text(i, "db"), number("time_s"), static_cast<std::uint64_t>(number("id"))});
  }
  return steps;
}

void SourceTables::remove(StepList list, std::uint64_t up_to) {
  own_.ask(fmt::format("DELETE FROM systole.source_steps WHERE list = {} AND id <= {}", static_cast<int>(list), up_to));
}

}  // namespace systole::mysql
