// SPDX-License-Identifier: GPL-2.0-or-later
// None of the statements here opens a table that a session could lock.
#include "agents/mysql/server/sessions.hpp"

#include <fmt/format.h>

#include <ctime>
#include <map>

#include "agents/mysql/protocol/source_report.hpp"
#include "agents/mysql/sql/process_list.hpp"
#include "common/base/text.hpp"

namespace systole::mysql {

namespace {

constexpr Duration calm_check_interval = 100ms, blocked_check_interval = 20ms, check_timeout = 2s;
/// InnoDB renews its cache of transactions only if no session has read it for 100 ms.
constexpr Duration transactions_every = 150ms;
constexpr Duration refusal_lasts = 5s;

std::string is_user(const std::string& user) {
  std::string digits;
  for (const char c : user + "@") digits += fmt::format("{:02X}", static_cast<unsigned char>(c));
  return fmt::format("HEX(USER()) LIKE '{}%'", digits);
}

Session::Kind kind_of_thread(const std::string& command) {
  if (command == "Slave_SQL" || command == "Slave_worker") return Session::Kind::applier;
  return command == "Slave_IO" || command == "Daemon" ? Session::Kind::server : Session::Kind::client;
}

Session::State state_of_thread(const std::string& command, const std::string& state) {
  using State = Session::State;
  if (command == "Killed") return State::killed;
  if (command == "Sleep") return State::idle;
  if (state == "Commit" || state == "Waiting for semi-sync ACK from slave") return State::committing;
  if (state == "Waiting for backup lock" || state.ends_with("global read lock")) return State::for_backup;
  if (state == "Waiting for table level lock" || state == "Waiting for table flush") return State::for_table;
  return state == "User lock" || state.ends_with("metadata lock") ? State::for_lock : State::running;
}

/// A scheduled event has the command Connect, too, but no port. MySQL shows neither a user nor a host yet, and a thread
/// from its cache may still show Sleep.
bool is_logging_in(const std::string& command, const Session& session) {
  if (session.user.empty() && session.host.empty()) return command == "Connect" || command == "Sleep";
  return command == "Connect" && session.host.contains(':');
}

template <class N>
N number_in(const sql::Table& table, std::size_t row, std::string_view column) {
  return parse_int<N>(table.text(row, column)).value_or(0);
}

std::map<SessionId, Session*> by_id(SeenSessions& seen) {
  std::map<SessionId, Session*> all;
  for (Session& session : seen.all) all[session.id] = &session;
  return all;
}

/// The query's own lock proves that the server reports locks. Without that, or without the privilege, they are unknown.
/// Any account can take millions of locks by GET_LOCK(), of which only that of a rejoin can hold us up.
Result<void> read_locks(LocalServer& server, SeenSessions& seen, Deadline deadline) {
  const auto locks = server.ask(
      fmt::format(
          "SELECT PROCESSLIST_ID AS id, CONCAT_WS(' ', OBJECT_TYPE, OBJECT_SCHEMA, OBJECT_NAME) AS object, LOCK_TYPE, "
          "LOCK_STATUS FROM {} WHERE OBJECT_TYPE <> 'USER LEVEL LOCK' OR '{}' IN (OBJECT_SCHEMA, OBJECT_NAME)",
          locks_and_owners, rejoin_lock),
      deadline);
  if (!locks && locks.error().code != Errc::invalid && locks.error().code != Errc::permission) return locks.error();
  seen.shows_locks = locks && !locks->rows.empty();
  const auto sessions = by_id(seen);
  for (std::size_t row = 0; locks && row < locks->rows.size(); ++row)
    if (const auto owner = sessions.find(number_in<SessionId>(*locks, row, "id")); owner != sessions.end())
      owner->second->locks.push_back({.object = locks->text(row, "object"),
                                      .type = locks->text(row, "LOCK_TYPE"),
                                      .granted = locks->text(row, "LOCK_STATUS") != "PENDING"});
  return {};
}

std::string is_any_user(const std::vector<std::string>& users) {
  std::vector<std::string> tests;
  for (const std::string& user : users) tests.push_back(is_user(user));
  return join(tests, " OR ");
}

/// The server has no switch that refuses logins, so init_connect fails under this condition. It includes the
/// time, so that it expires even if this process is killed. Accounts with CONNECTION ADMIN are exempt from it.
Result<void> refuse_logins(LocalServer& server, const std::string& condition, Duration span, Deadline deadline) {
  const auto present = server.ask("SELECT @@global.init_connect", deadline);
  if (!present) return present.error();
  const std::time_t now = std::time(nullptr);
  const std::string refusal =
      fmt::format("{}UNIX_TIMESTAMP() BETWEEN {} AND {} AND ({}){}", server.dialect()[Phrase::refuse_if], now - 1,
                  now + to_ms(span) / 1000, condition, server.dialect()[Phrase::refuse_end]);
  const std::string text = (condition.empty() ? "" : refusal) + server.dialect().without_refusal(present->value());
  if (text == present->value()) return {};
  return server.run("SET GLOBAL init_connect=" + server.quoted(text), deadline);
}

}  // namespace

Result<SeenSessions> SessionGuard::read(LocalServer& server, Deadline deadline) {
  const Dialect& dialect = server.dialect();
  const auto threads =
      server.ask(fmt::format("SELECT ID, USER, HOST, COMMAND, STATE, {} AS ro, @@global.max_connections AS most, "
                             "{} AS replicated, {} AS extra FROM {}",
                             read_only_flag, dialect[Phrase::replicated], dialect[Phrase::extra_connections],
                             dialect[Phrase::sessions]),
                 deadline);
  if (!threads) return threads.error();
  const auto row_waits = server.row_lock_waits(deadline);
  if (!row_waits) return row_waits.error();
  SeenSessions seen{.read_only = threads->text(0, "ro") == "1",
                    .row_waits = *row_waits,
                    .replicated = threads->text(0, "replicated"),
                    .connections_max = number_in<unsigned>(*threads, 0, "most"),
                    .extra_connections_max = number_in<unsigned>(*threads, 0, "extra")};
  for (std::size_t row = 0; row < threads->rows.size(); ++row) {
    const std::string command = threads->text(row, "COMMAND");
    Session session{.id = number_in<SessionId>(*threads, row, "ID"),
                    .user = threads->text(row, "USER"),
                    .host = threads->text(row, "HOST"),
                    .kind = kind_of_thread(command),
                    .state = state_of_thread(command, threads->text(row, "STATE"))};
    if (is_logging_in(command, session)) session.state = Session::State::logging_in;
    session.works = session.kind == Session::Kind::applier;
    session.ours = session.id == server.session_id();
    session.like_ours = session.state != Session::State::logging_in &&
                        has({settings_.control.user, settings_.user, settings_.replication.user}, session.user);
    seen.all.push_back(std::move(session));
  }
  if (const auto added = read_locks(server, seen, deadline); !added) return added.error();
  if (const auto added = read_transactions(server, seen, deadline); !added) return added.error();
  return seen;
}

Result<void> SessionGuard::read_transactions(LocalServer& server, SeenSessions& seen, Deadline deadline) {
  if (boot_time() - transactions_at_ >= transactions_every) {
    auto answer = server.ask(
        fmt::format(
            "SELECT own.trx_mysql_thread_id AS id, own.trx_lock_structs AS locks, other.trx_mysql_thread_id AS blocker "
            "FROM information_schema.INNODB_TRX AS own LEFT JOIN {} LEFT JOIN "
            "information_schema.INNODB_TRX AS other ON other.trx_id = blocking_trx_id AND other.trx_lock_structs > 0",
            server.dialect()[Phrase::lock_waits]),
        deadline);
    // This shows only the waits, so a session with a snapshot counts as one with locks. The list of all locks can be
    // too long to read. An implicit lock is listed as the waiter's.
    if (!answer && answer.error().number == er_cannot_convert_string)
      answer = server.ask(
          "SELECT own.PROCESSLIST_ID AS id, 1 AS locks, IFNULL(other.PROCESSLIST_ID, 0) AS blocker FROM "
          "performance_schema.data_lock_waits JOIN performance_schema.threads AS own ON own.THREAD_ID = "
          "REQUESTING_THREAD_ID LEFT JOIN performance_schema.threads AS other ON other.THREAD_ID = BLOCKING_THREAD_ID "
          "WHERE BLOCKING_THREAD_ID <> REQUESTING_THREAD_ID",
          deadline);
    if (!answer) return answer.error();
    transactions_ = std::move(*answer);
    transactions_at_ = boot_time();
  }
  const auto sessions = by_id(seen);
  for (std::size_t row = 0; row < transactions_.rows.size(); ++row) {
    const auto found = sessions.find(number_in<SessionId>(transactions_, row, "id"));
    if (found == sessions.end()) continue;
    Session& session = *found->second;
    session.locks_rows = transactions_.text(row, "locks") != "0";
    session.reads_snapshot = !session.locks_rows;
    if (const auto blocker = parse_int<SessionId>(transactions_.text(row, "blocker")))
      session.row_blockers.push_back(*blocker);
  }
  return {};
}

void SessionGuard::enforce(LocalServer& server, const SeenSessions& seen, Duration grace, Deadline deadline) {
  const std::vector<Session> ended = blockers_.step(boot_time(), seen, grace);
  refuse(server, blockers_.barred(boot_time()), deadline);  // first, because their clients reconnect at once
  end(server, ended, deadline);
}

std::vector<Session> SessionGuard::end(LocalServer& server, const std::vector<Session>& sessions, Deadline deadline) {
  constexpr unsigned has_ended_by_itself = 1094;
  std::vector<Session> ended;
  for (const Session& session : sessions) {
    if (const auto killed = server.ask(fmt::format("KILL CONNECTION {}", session.id), deadline)) {
      log_.warning("ended {}, which held up {}", to_string(session), work_);
      ended.push_back(session);
    } else if (killed.error().number != has_ended_by_itself && std::exchange(unended_, session.id) != session.id) {
      log_.warning("cannot end {}, which holds up {}: {}", to_string(session), work_, killed.error().what);
    }
  }
  return ended;
}

Result<void> SessionGuard::clear_the_way_for_writers(LocalServer& server, Deadline deadline) {
  const auto seen = read(server, deadline);
  if (!seen) return seen.error();
  end(server, in_the_way_of_writers(*seen), deadline);
  return refuse_logins(server, {}, {}, deadline);  // that of another process may not have expired yet
}

Result<void> SessionGuard::limit_clients(LocalServer& server, std::optional<unsigned> most, Deadline deadline) {
  if (!most) return refuse_logins(server, {}, {}, deadline);
  const std::string condition = fmt::format("NOT ({} OR LOCATE('{}', USER()) = 1) AND {} > {}",
                                            is_any_user({settings_.replication.user, settings_.control.user}),
                                            follower_prefix, server.dialect()[Phrase::open_connections], *most);
  return refuse_logins(server, condition, refusal_lasts, deadline);
}

void SessionGuard::refuse(LocalServer& server, const std::vector<std::string>& users, Deadline deadline) {
  if (users == refused_ && (users.empty() || boot_time() < renew_refusal_at_)) return;
  if (users != refused_ && !users.empty())
    log_.warning("refusing the logins of {} for now, because their sessions held up {} repeatedly", join(users, ", "),
                 work_);
  if (const auto written = refuse_logins(server, is_any_user(users), refusal_lasts, deadline); !written)
    log_.warning("cannot change which users are refused: {}", written.error().what);
  refused_ = users;
  renew_refusal_at_ = boot_time() + refusal_lasts / 3;
}

Result<void> refuse_on_replica(LocalServer& server, const std::vector<std::string>& users, Duration span,
                               Deadline deadline) {
  return refuse_logins(server, fmt::format("{} AND ({})", read_only_flag, is_any_user(users)), span, deadline);
}

BlockerKiller::BlockerKiller(LocalServer& server, const Settings& settings, SessionGuard& guard, Duration grace)
    : server_(server),
      settings_(settings),
      guard_(guard),
      grace_(grace),
      next_check_(boot_time() + calm_check_interval) {
  if (auto opened = server_.connect_again(settings_, Deadline::in(check_timeout))) second_.emplace(std::move(*opened));
  server_.meanwhile([this] { check_sessions(); });
}

BlockerKiller::~BlockerKiller() {
  server_.meanwhile({});
  if (second_) guard_.admit_all(*second_, Deadline::in(check_timeout));
}

void BlockerKiller::check_sessions() {
  if (boot_time() < next_check_) return;
  const Deadline deadline = Deadline::in(check_timeout);
  if (!second_)
    if (auto opened = LocalServer::connect(settings_, deadline, false)) second_.emplace(std::move(*opened));
  if (second_) {
    if (auto seen = guard_.read(*second_, deadline)) {
      for (Session& session : seen->all)
        if (session.id == server_.session_id()) session.ours = session.works = true;
      guard_.enforce(*second_, *seen, grace_, deadline);
    } else {
      second_.reset();
    }
  }
  next_check_ = boot_time() + (guard_.blockers().holds_up() ? blocked_check_interval : calm_check_interval);
}

}  // namespace systole::mysql
