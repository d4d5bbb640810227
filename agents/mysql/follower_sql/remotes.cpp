// SPDX-License-Identifier: GPL-2.0-or-later
// `reopening` is stored before the closure, and removed after its end. `is_closed` is true only in between, and becomes
// false only while the copy does not want a closure. Only supervise() closes and reopens, so there is no lock.
#include "agents/mysql/follower_sql/remotes.hpp"

#include <fmt/format.h>

#include <ctime>

#include "agents/mysql/backup/store.hpp"
#include "agents/mysql/follower_sql/dump.hpp"
#include "agents/mysql/follower_sql/tables.hpp"
#include "agents/mysql/sql/literal.hpp"
#include "common/base/text.hpp"
#include "common/os/files.hpp"

namespace systole::mysql {
namespace {

constexpr std::string_view wants_closure = "stage IN ('closing', 'draining', 'opening', 'open')";

void update_remote(Dialogue& server, const std::string& name, std::string_view assignments,
                   std::string_view only_if = "1") {
  server.ask(fmt::format("UPDATE systole.remotes SET {} WHERE name = {} AND {} AND NOT {}", assignments,
                         sql_literal(name), only_if, read_only_flag));
}

/// A copy can change only its own row, and not after it has taken over.
std::string view_of_remote(const std::string& name) {
  return "systole." + sql_identifier("remote_" + name);
}

}  // namespace

Error restored_before_cutover() {
  return {Errc::refused,
          "it was restored to a moment before its cutover: 'systole mysql cutover --force' opens it again"};
}

/// The serial keeps a statement from taking effect that has waited behind a dead link.
bool report_to_cluster(Dialogue& source, const std::string& user, const FollowState& state) {
  const std::string name = user.substr(std::min(user.size(), follower_prefix.size()));
  const FollowReport progress = report_of(state);
  source.ask(fmt::format(
      "UPDATE {0} SET serial = {1}, stage = '{2}', as_of_s = {3} * (UNIX_TIMESTAMP() - {4}), delay_s = {5}, "
      "fault = {6}, defect = {7}, expires_s = NULL WHERE serial <= {1} AND NOT {8}",
      view_of_remote(name), state.serial, to_string(state.stage), progress.as_of_s != 0,
      std::time(nullptr) - progress.as_of_s, state.delay_s, bytes_literal(progress.fault),
      bytes_literal(progress.defect), read_only_flag));
  const sql::Table row = source.ask(
      fmt::format("SELECT is_closed AND (serial = {} OR stage = 'open'), stage FROM systole.remotes WHERE name = {}",
                  state.serial, sql_literal(name)));
  if (row.text(0, "stage") == "open" && state.stage < FollowStage::open) source.error.note(restored_before_cutover());
  return row.value() == "1";
}

std::optional<std::string> closures_of(Dialogue& source) {
  const sql::Table sums = source.ask("SELECT SUM(reopening <> ''), SUM(closures) AS n FROM systole.remotes");
  return sums.value() == "0" ? std::optional(sums.text(0, "n")) : std::nullopt;
}

Result<std::string> server_known_as(const NodeAddress& server, const PeerTls& peers) {
  const std::string file = peers.towards(server.node).ca;  // none if the server has the administrator's certificate
  const auto certificate = file.empty() ? std::string() : read_file(file);
  if (!certificate) return certificate.error();
  return server.node + "=" + Digest().add(server.host + "\n").add(*certificate).finish();
}

void Remotes::add(const std::string& name, const std::string& password, const Version& version,
                  const std::vector<std::string>& servers) {
  own_.ask(
      "CREATE TABLE IF NOT EXISTS systole.remotes (name VARBINARY(32) PRIMARY KEY, serial BIGINT, stage VARBINARY(16), "
      "as_of_s BIGINT, delay_s BIGINT, fault BLOB, defect BLOB, is_closed BOOL, closures INT, reopening MEDIUMBLOB, "
      "expires_s BIGINT, servers BLOB) ENGINE = InnoDB");
  if (const auto other = own_.ask(fmt::format("SELECT name FROM systole.remotes WHERE {}", wants_closure));
      !other.rows.empty())
    return own_.error.note(
        {Errc::refused, fmt::format("this database is closed, because {} takes over", other.value())});
  const std::string user = std::string(follower_prefix) + name;
  provide_reader(own_, version, {user, password}, true);
  end_sessions_of(own_, user);
  own_.ask(fmt::format(
      "INSERT systole.remotes VALUES ({0}, 0, '', 0, 0, 'it has not connected yet', '', 0, 0, '', {1}, {2}) "
      "ON DUPLICATE KEY UPDATE serial = 0, expires_s = {1}, servers = {2}",
      sql_literal(name), std::time(nullptr) + remote_invitation_lasts / 1s, sql_literal(join(servers, " "))));
  own_.ask(
      fmt::format("CREATE OR REPLACE VIEW {} AS SELECT serial, stage, as_of_s, delay_s, fault, defect, expires_s "
                  "FROM systole.remotes WHERE name = {} AND stage <> 'open'",
                  view_of_remote(name), sql_literal(name)));
  own_.ask(fmt::format("GRANT UPDATE ON {} TO {}", view_of_remote(name), sql_literal(user)));
  provide_catalog(own_);
  own_.ask("GRANT EXECUTE ON systole.* TO " + sql_literal(user));
}

std::int64_t Remotes::delay_of(const std::string& name) {
  const sql::Table row = own_.ask("SELECT delay_s FROM systole.remotes WHERE name = " + sql_literal(name));
  return parse_int<std::uint32_t>(row.value()).value_or(0);
}

void Remotes::drop_account(const std::string& name) {
  const std::string user = std::string(follower_prefix) + name;
  // Its sessions can lock the tables of the accounts, and it can open new ones until the end.
  auto second = own_.error.is_set() ? own_.error.result().error() : connect_to_primary(settings_);
  if (!second) return own_.error.note(second.error());
  Dialogue watcher{std::move(*second), own_.error};
  const auto dropped = own_.connection.query("DROP USER IF EXISTS " + sql_literal(user), Deadline::in(own_.timeout),
                                             200ms, [&] { end_sessions_of(watcher, user); });
  if (!dropped) own_.error.note(dropped.error());
  end_sessions_of(own_, user);
}

void Remotes::remove(const std::string& name) {
  drop_account(name);
  // A restore can have removed the table.
  if (const auto found = own_.attempt("SELECT 1 FROM systole.remotes"); !found && found.error().is_missing_table())
    return;
  const std::string its_row = "FROM systole.remotes WHERE name = " + sql_literal(name);
  constexpr unsigned lock_wait_timeout = 1205;
  own_.ask("SET innodb_lock_wait_timeout = 10");
  if (const auto free = own_.connection.query("SELECT 1 " + its_row + " FOR UPDATE", Deadline::in(own_.timeout));
      !free && free.error().number == lock_wait_timeout)
    own_.error.note({Errc::refused,
                     "a transaction has locked its row in systole.remotes. If XA RECOVER lists one that no application "
                     "has prepared, end it with XA ROLLBACK, and run this again"});
  update_remote(own_, name, "stage = ''");
  for (const Deadline deadline = Deadline::in(own_.timeout); !own_.ask("SELECT reopening " + its_row).value().empty();)
    if (!pause_for(100ms, deadline.at()))
      own_.error.note({Errc::timeout, "the database is still closed: see 'systole status', and run this again"});
  own_.ask("DELETE " + its_row);
  own_.ask("DROP VIEW IF EXISTS " + view_of_remote(name));
}

void Remotes::reopen(const std::string& name) {
  update_remote(own_, name, "is_closed = 0", fmt::format("NOT {}", wants_closure));
  const sql::Table row =
      own_.ask("SELECT reopening FROM systole.remotes WHERE NOT is_closed AND name = " + sql_literal(name));
  if (row.value().empty()) return;
  own_.script(row.value());
  update_remote(own_, name, "reopening = ''");
}

/// Only one copy at a time gets the closure, so two cannot take over.
std::vector<FollowReport> Remotes::supervise(const NodeAddress& replica) {
  const sql::Table all =
      own_.ask(fmt::format("SELECT *, {} AS wants, expires_s < UNIX_TIMESTAMP() AND NOT {} AS expired "
                           "FROM systole.remotes ORDER BY reopening = '', wants DESC, name",
                           wants_closure, read_only_flag));
  const std::string name = all.text(0, "name");
  if (all.text(0, "wants") != "1") {
    if (!all.text(0, "reopening").empty()) reopen(name);
  } else if (!has_closed_ || all.text(0, "is_closed") != "1") {
    const Closure closure = plan_closure(own_, settings_, true);
    update_remote(own_, name,
                  fmt::format("closures = closures + 1, reopening = CONCAT_WS('; ', {}, NULLIF(reopening, ''))",
                              bytes_literal(closure.reopening())),
                  wants_closure);
    if (own_.ask("SELECT ROW_COUNT()").value() != "1") own_.error.note({Errc::refused, "the cutover was cancelled"});
    own_.script(closure.closing());
    end_client_sessions(own_, settings_, true);
    update_remote(own_, name, "is_closed = 1");
    has_closed_ = !own_.error.is_set();
  }
  const auto server = replica.node.empty() ? std::string() : server_known_as(replica, settings_.peers);
  std::vector<FollowReport> reports;
  for (std::size_t i = 0; i < all.rows.size(); ++i) {
    if (all.text(i, "expired") == "1") {
      drop_account(all.text(i, "name"));
      update_remote(own_, all.text(i, "name"),
                    "expires_s = NULL, fault = CONCAT('its password has expired unused: run ''systole node add "
                    "--remote ', name, '''')");
    }
    const auto seconds = [&](std::string_view column) {
      return parse_int<std::uint32_t>(all.text(i, column)).value_or(0);
    };
    reports.push_back({all.text(i, "name"), true, parse_follow_stage(all.text(i, "stage")), seconds("as_of_s"),
                       seconds("delay_s"), all.text(i, "fault"), all.text(i, "defect")});
    if (reports.back().stage == FollowStage::done) reports.back().stage.reset();  // it would hide from the status
    if (!server && reports.back().fault.empty())
      reports.back().fault =
          fmt::format("whether it could follow {} is unknown: {}", replica.node, server.error().what);
    if (server && !server->empty() && !has(words(all.text(i, "servers")), *server))
      reports.back().unknown_node = replica.node;
  }
  return reports;
}

}  // namespace systole::mysql
