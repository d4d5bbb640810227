// SPDX-License-Identifier: GPL-2.0-or-later
// While nothing waits, this takes one or two cheap queries per second.
#include "agents/mysql/helper/session_watch.hpp"

#include <fmt/format.h>
#include <algorithm>
#include <set>
#include <utility>

#include "agents/kit/manager.hpp"
#include "agents/mysql/protocol/source_report.hpp"
#include "agents/mysql/server/checks.hpp"
#include "agents/mysql/server/events.hpp"
#include "agents/mysql/server/manifest.hpp"
#include "agents/mysql/sql/process_list.hpp"
#include "agents/mysql/workers/disk_check.hpp"
#include "common/base/text.hpp"
#include "common/net/sockets.hpp"

namespace systole::mysql {

namespace {

constexpr Duration sessions_every = 1s, sessions_timeout = 1s;
/// How long a session may hold up a replica, or take the cluster's connections, while no replica is in sync.
constexpr Duration one_copy_grace = 2s;

/// The server does not say which port a client has used.
Result<void> note_extra_port(SeenSessions& seen, unsigned port, Deadline deadline) {
  if (port == 0) return {};
  auto table = net::TcpTable::open(deadline.at());
  const auto connections = table ? table->list({net::TcpState::established}) : table.error();
  if (!connections) return connections.error();
  std::set<unsigned> ports;
  for (const net::TcpConnection& each : *connections)
    if (each.local.port == port) ports.insert(each.remote.port);
  for (Session& session : seen.all)
    if (const auto own = parse_int<unsigned>(session.host.substr(session.host.rfind(':') + 1)))
      session.on_extra_port = ports.contains(*own);
  return {};
}

}  // namespace

void SessionWatch::step(const ServerView& seen, Need need) {
  if (seen.writable && seen.longest_wait < 100ms) free_clients(seen);  // commits that hang come first
  const Time now = boot_time();
  const bool sessions_due = now >= next_check_ && (need.is_urgent || !seen.writable || may_be_limited_);
  // While commits wait, the helper must not wait with them.
  const bool events_due = now >= next_events_ && seen.writable && seen.longest_wait == Duration::zero();
  if (!sessions_due && !events_due) return;
  const Deadline deadline = Deadline::in(sessions_timeout);
  const auto server = sessions_due ? sampler_.connect(deadline) : sampler_.spare(deadline);
  const auto done = !server        ? server.error()
                    : sessions_due ? watch_sessions(**server, seen, need, deadline)
                                   : watch_event_states(**server, deadline);
  // Thousands of sessions or events must not take all of the helper's time.
  const Duration pause = sessions_due && applier_.blockers().holds_up() ? Duration::zero() : sessions_every;
  (sessions_due ? next_check_ : next_events_) = boot_time() + std::max(pause, 4 * (boot_time() - now));
  if (!sessions_due) events_failures_ = !done && done.error().code == Errc::invalid ? events_failures_ + 1 : 0;
  if (!sessions_due && events_failures_ == 1) events_error_ = done.error().what;
  if (!done && std::exchange(complaint_, done.error().what) != done.error().what)
    log_.warning("cannot check the server's {}: {}", sessions_due ? "sessions" : "scheduled events", complaint_);
}

void SessionWatch::force_entry() {
  if (boot_time() < next_entry_) return;
  const auto server = sampler_.force_entry(log_, Deadline::in(sessions_timeout));
  next_entry_ = boot_time() + sessions_every;
  if (!server && server.error().code == sql::no_free_connection &&
      std::exchange(complaint_, server.error().what) != server.error().what)
    log_.warning("the helper cannot log in: {}", complaint_);
}

/// Ends the sessions behind which clients wait because of the cluster's own work. Either wait could last for hours.
void SessionWatch::free_clients(const ServerView& seen) {
  const Time now = boot_time();
  if (now < next_freeing_) return;
  // To hold writes, the helper flushes the tables. On MySQL, no client can then open one until the statements that were
  // reading it have ended. Ending the hold does not change that. Our flush does not begin while a write runs, so a
  // write can only be in the way of someone else's.
  if (const Duration since = now - sampler_.held_at(); since > sessions_every && seen.longest_statement >= since)
    end_holders(
        "Waiting for table flush",
        fmt::format("TIME_MS >= {} AND STATE <> '' AND NOT EXISTS (SELECT 1 FROM {} WHERE PROCESSLIST_ID = ID AND "
                    "OBJECT_TYPE = 'GLOBAL')",
                    to_ms(since), locks_and_owners),
        "its query began before writes were held for the replica");
  // A remote copy reads a table in one statement. An ALTER or TRUNCATE waits for that, and all others wait behind it.
  if (seen.blocked)
    end_holders("Waiting for table metadata lock", fmt::format("LOCATE('{}', USER) = 1", follower_prefix),
                "it belongs to a remote copy");
}

/// Ends the sessions that meet the condition and read a table for which others wait in this state. After a write, a
/// query reuses that lock. A commit has closed its tables, so it is not in the way.
void SessionWatch::end_holders(std::string_view state, const std::string& condition, std::string_view why) {
  const Time begin = boot_time();
  const Deadline deadline = Deadline::in(sessions_timeout);
  const auto find = [&](LocalServer& server) {
    return server.ask(
        fmt::format(
            "SELECT ID, USER, HOST FROM {2} WHERE {0} AND COMMAND <> 'Killed' AND IFNULL(STATE, '') NOT RLIKE "
            "'^(Waiting for|Commit)' AND ID IN "
            "(SELECT PROCESSLIST_ID FROM (SELECT DISTINCT OBJECT_TYPE, OBJECT_SCHEMA, OBJECT_NAME FROM {1} WHERE "
            "OBJECT_TYPE = 'TABLE' AND PROCESSLIST_ID IN (SELECT ID FROM {2} WHERE STATE = '{3}')) AS awaited JOIN "
            "({1}) USING (OBJECT_TYPE, OBJECT_SCHEMA, OBJECT_NAME) WHERE LOCK_STATUS = 'GRANTED' AND LOCK_TYPE IN "
            "('SHARED_READ', 'SHARED_WRITE'))",
            condition, locks_and_owners, server.dialect()[Phrase::sessions], state),
        deadline);
  };
  const auto server = sampler_.connect(deadline);
  const auto found = server ? find(**server) : sql::Failure(server.error());
  next_freeing_ = boot_time() + std::max(sessions_every, 4 * (boot_time() - begin));
  if (!found) {
    if (std::exchange(complaint_, found.error().what) != found.error().what)
      log_.warning("cannot check why clients wait for a table: {}", complaint_);
    return;
  }
  std::vector<Session> holders;
  for (std::size_t i = 0; i < found->rows.size(); ++i)
    holders.push_back(
        {parse_int<SessionId>(found->text(i, "ID")).value_or(0), found->text(i, "USER"), found->text(i, "HOST")});
  report_ended(clients_.end(**server, holders, deadline), fmt::format("other clients: {}", why));
}

/// Their owner, such as a nightly dump, may not tell anyone.
void SessionWatch::report_ended(const std::vector<Session>& sessions, std::string_view held_up) {
  std::vector<std::string> names;
  for (const Session& session : sessions) names.push_back(without_controls(to_string(session)));
  if (!names.empty())
    agents::report_event(call_, fmt::format("ended {}, which held up {}", named(names), held_up), true);
}

void SessionWatch::add_findings(ServerView& seen) const {
  (seen.writable ? seen.events_off : seen.held_up_by) = seen.writable ? events_off_ : applier_.blockers().culprit();
  seen.at_max_connections = seen.at_max_connections || (seen.answers && limit_.is_reached());
  constexpr unsigned failures_tolerated = 10;
  if (seen.writable && events_failures_ > failures_tolerated && seen.checks.unchecked.empty())
    seen.checks.unchecked = words_for_report("scheduled events may be off, as they cannot be read: " + events_error_);
}

void SessionWatch::handle_full_disk(const ServerProcess& process, const ServerView& seen) {
  const unsigned long waits = sampler_.waits_for_room();
  if (waits == 0 || !has_room_again(process.pid(), sampler_.log())) return;
  // A replica would need a new copy after half a statement, or if it exits while it flushes lazily.
  if (!seen.writable && (seen.flushes_lazily || !has_room_again(process.pid(), settings_.datadir + "/"))) return;
  log_.warning(
      "the disk of the binary log was full and has free space again: closing connection {}, whose commit would block "
      "all others for up to a minute",
      waits);
  if (const auto ended = sampler_.end_connection(waits, sessions_timeout); !ended)
    log_.warning("the connection: {}", ended.error().what);
}

/// Does what `limit_` has decided.
Result<void> SessionWatch::make_room(LocalServer& server, const ServerView& view, Deadline deadline) {
  const auto share = limit_.share();
  if (!share && !may_be_limited_) return {};
  if (!std::exchange(may_be_limited_, true))
    agents::report_event(
        call_, fmt::format("max_connections are open: until the replica is in sync, clients get only {}", *share),
        true);
  if (const auto limited = logins_.limit_clients(server, share, deadline); !limited) return limited;
  may_be_limited_ = share.has_value();
  if (!limit_.needs_room() || std::ranges::any_of(view.readers, &Reader::from_node)) return {};
  auto seen = logins_.read(server, deadline);
  if (!seen || !seen->shows_locks) return seen ? Result<void>() : seen.error();
  const auto owners = server.ask(
      fmt::format("SELECT DISTINCT PROCESSLIST_ID FROM {} WHERE OBJECT_TYPE = 'USER LEVEL LOCK'", locks_and_owners),
      deadline);
  if (!owners) return owners.error();
  std::set<std::optional<std::string>> ids;
  for (const auto& row : owners->rows) ids.insert(row.at(0));
  for (Session& session : seen->all)  // read() leaves those locks out
    if (ids.contains(std::to_string(session.id))) session.locks.push_back({"USER LEVEL LOCK", "EXCLUSIVE"});
  limit_.note_ended(logins_.end(server, beyond_clients_share(*seen), deadline).size());
  return {};
}

Result<void> SessionWatch::watch_sessions(LocalServer& server, const ServerView& view, Need need, Deadline deadline) {
  const bool writable = view.writable, urgent = need.is_urgent;
  const Dialect& dialect = server.dialect();
  const auto signs = server.ask(
      fmt::format(
          "SELECT COUNT(*) AS threads, @@global.max_connections AS most, {} AS extra, "
          "SUM(COMMAND IN ('Slave_SQL', 'Slave_worker') AND (STATE LIKE '%lock' OR STATE LIKE '%flush')) AS waits, "
          "GROUP_CONCAT(IF(LOCATE('{}', USER) = 1, ID, NULL) SEPARATOR ' ') AS copies FROM {}",
          dialect[Phrase::extra_connections], follower_prefix, dialect[Phrase::sessions]),
      deadline);
  if (!signs) return signs.error();
  // A remote copy reads only the primary. A session here would outlast the removal of its account.
  for (const std::string& id : words(writable ? "" : signs->text(0, "copies")))
    static_cast<void>(server.run("KILL CONNECTION " + id, deadline));
  const auto row_waits = writable ? 0U : server.row_lock_waits(deadline);
  if (!row_waits) return row_waits.error();
  const auto number = [&](std::string_view column) { return parse_int<unsigned>(signs->text(0, column)).value_or(0); };
  limit_.step(boot_time(), {.is_awaited = need.awaits_login && settings_.extra_port == 0,
                            .has_refused = view.at_max_connections,
                            .open = number("threads"),
                            .connections_max = number("most")});
  if (const auto made = make_room(server, view, deadline); !made)
    log_.warning("cannot make room for the replica: {}", made.error().what);
  const bool may_be_full = number("threads") > number("most") ||
                           (urgent && settings_.extra_port != 0 && number("threads") >= number("extra"));
  const bool may_be_held_up = !writable && (number("waits") > 0 || *row_waits > 0);
  auto seen = may_be_full || may_be_held_up ? applier_.read(server, deadline) : SeenSessions{};
  if (!seen) return seen.error();
  if (std::exchange(was_urgent_, urgent) && !urgent) applier_.restart();  // also admits the refused users
  // A replica that is not needed now can wait for a backup, but not until it is too far behind to take over.
  applier_.enforce(server, *seen, urgent ? one_copy_grace : std::chrono::seconds(settings_.max_slave_lag_s), deadline);
  // A transaction that crash recovery is still rolling back has no session either.
  const auto prepared = applier_.blockers().is_deadlocked() ? server.ask("XA RECOVER", deadline) : sql::Table{};
  if (!prepared) return prepared.error();
  constexpr const char* blocked = "a prepared XA transaction blocks its applier; give each table a primary key";
  const auto marked = prepared->rows.empty() ? Result<void>() : IncompleteMark(settings_).set_once(blocked);
  const auto noted = may_be_full ? note_extra_port(*seen, settings_.extra_port, deadline) : Result<void>();
  std::vector<Session> crowd = in_the_way_of_logins(*seen);
  std::erase_if(crowd, [&](const Session& session) { return !urgent && session.on_extra_port; });
  if (crowd.empty()) {
    crowded_since_.reset();
  } else if (!crowded_since_) {
    crowded_since_ = boot_time();
  } else if (boot_time() - *crowded_since_ >= one_copy_grace) {
    const auto ended = logins_.end(server, crowd, deadline);
    if (!ended.empty() && boot_time() >= next_crowd_event_) {  // a pool returns at once
      next_crowd_event_ = boot_time() + 1h;
      report_ended(ended, "the cluster's own logins: all connections are open. The log names further ones");
    }
  }
  return marked ? noted : marked;
}

Result<void> SessionWatch::watch_event_states(LocalServer& server, Deadline deadline) {
  const auto digest = events_digest(server, deadline);
  if (!digest) return digest.error();
  if (*digest == kept_digest_) return {};
  const auto kept = digest->empty() ? KeptEvents{} : keep_event_states(settings_, deadline);
  if (!kept) return kept.error();
  events_off_ = kept->left_off;
  kept_digest_ = kept->complete ? std::optional(*digest) : std::nullopt;
  return {};
}

}  // namespace systole::mysql
