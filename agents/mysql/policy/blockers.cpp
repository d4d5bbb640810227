// SPDX-License-Identifier: GPL-2.0-or-later
// The server says exactly who has locked which object, but not reliably in which mode. So the most likely of these
// sessions are ended first, and the others only if the wait continues.
#include "agents/mysql/policy/blockers.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <tuple>
#include <utility>

#include "common/base/text.hpp"

namespace systole::mysql {

namespace {

using SessionState = Session::State;

constexpr Duration calm_after = 3s;  // without a wait; shorter pauses do not renew the grace
constexpr Duration named_after = 1s, offence_remembered = 30s, deadlocked_after = 5s;
constexpr unsigned extra_connections_needed = 2;  // by a replica: for its questions, and for its receiver

bool can_be_ended(const Session& session, const SeenSessions& seen) {
  return session.kind == Session::Kind::client && !session.ours && session.state != SessionState::killed &&
         (seen.read_only || session.state != SessionState::committing);
}

bool waits_for_lock(const Session& session) {
  return session.state == SessionState::for_lock || session.state == SessionState::for_table ||
         session.state == SessionState::for_backup;
}

/// Whether the lock is more than that of a snapshot or of an ordinary write, which only stand in the way of DDL.
bool is_strong(const MetadataLock& lock, const Session& owner) {
  return lock.type != "BACKUP_TRANS_DML" && !(lock.type == "SHARED_READ" && owner.reads_snapshot);
}

bool names_row_blockers(const Session& waiter, const SeenSessions& seen) {
  return !waiter.row_blockers.empty() && std::ranges::all_of(waiter.row_blockers, [&](SessionId id) {
    return id == 0 || std::ranges::find(seen.all, id, &Session::id) != seen.all.end();
  });
}

/// Returns the objects for which the session waits, as far as the server reports them.
std::vector<std::string> awaited_by(const Session& waiter) {
  std::vector<std::string> objects;
  if (waiter.state == SessionState::for_backup) objects.emplace_back("BACKUP");  // MySQL has several such objects
  const bool is_pending = waiter.state == SessionState::for_lock || waiter.state == SessionState::for_backup;
  for (const MetadataLock& lock : waiter.locks)
    if (is_pending ? !lock.granted : lock.object.starts_with("TABLE ")) objects.push_back(lock.object);
  return objects;
}

enum class Suspicion { none, possible, weak_lock, strong_lock, named };

/// `hidden_row_wait`: a thread waits for a row, and InnoDB's cache does not show which one.
Suspicion suspicion_of(const Session& other, const Session& waiter, const SeenSessions& seen, bool hidden_row_wait) {
  const bool for_row = waiter.state == SessionState::running && seen.row_waits > 0;
  if (for_row && names_row_blockers(waiter, seen))
    return std::ranges::count(waiter.row_blockers, other.id) > 0 ? Suspicion::named : Suspicion::none;
  if (for_row ? !hidden_row_wait : !waits_for_lock(waiter)) return Suspicion::none;
  if (!seen.shows_locks) return !for_row || other.locks_rows ? Suspicion::possible : Suspicion::none;
  const std::vector<std::string> objects = awaited_by(waiter);
  Suspicion most = Suspicion::none;
  for (const MetadataLock& lock : other.locks) {
    if (!lock.granted || !has(objects, lock.object)) continue;
    if (is_strong(lock, other)) return Suspicion::strong_lock;
    if (!for_row) most = Suspicion::weak_lock;
  }
  return most;
}

struct Suspect {
  const Session* session;
  Suspicion suspicion;
};

std::vector<Suspect> suspects_in(const SeenSessions& seen) {
  const auto shown = std::ranges::count_if(seen.all, [&](const Session& s) { return names_row_blockers(s, seen); });
  std::vector<const Session*> waiters;
  for (const Session& session : seen.all)
    if (session.works) waiters.push_back(&session);
  std::vector<Suspect> all;
  for (const Session& other : seen.all) {
    if (!can_be_ended(other, seen)) continue;
    Suspicion most = Suspicion::none;
    for (const Session* const waiter : waiters)
      if (waiter != &other) most = std::max(most, suspicion_of(other, *waiter, seen, seen.row_waits > shown));
    if (most != Suspicion::none) all.push_back({&other, most});
  }
  return all;
}

}  // namespace

std::string to_string(const Session& session) {
  return fmt::format("session {} ({}@{})", session.id, session.user, session.host.substr(0, session.host.rfind(':')));
}

std::vector<Session> in_the_way_of_writers(const SeenSessions& seen) {
  std::vector<Session> all;
  for (const Session& session : seen.all) {
    const auto excludes = [&](const MetadataLock& lock) {
      return !lock.object.starts_with("USER ") && is_strong(lock, session);
    };
    const bool unknown = !seen.shows_locks && !session.reads_snapshot;
    if (can_be_ended(session, seen) && (unknown || session.locks_rows || std::ranges::any_of(session.locks, excludes)))
      all.push_back(session);
  }
  return all;
}

std::vector<Session> in_the_way_of_logins(const SeenSessions& seen) {
  std::vector<Session> ordinary, extra;
  unsigned ordinary_count = 0, extra_count = 0;
  std::map<std::string, unsigned> of_user;
  for (const Session& session : seen.all) {
    if (session.kind != Session::Kind::client) continue;
    ++(session.on_extra_port ? extra_count : ordinary_count);
    ++of_user[session.user];
    if (can_be_ended(session, seen) && !(session.on_extra_port && session.like_ours))
      (session.on_extra_port ? extra : ordinary).push_back(session);
  }
  if (extra_count + extra_connections_needed <= seen.extra_connections_max) extra.clear();
  if (ordinary_count <= seen.connections_max || ordinary.empty()) return extra;
  const auto is_stranger = [](const Session& each) {
    return each.state == SessionState::logging_in && each.locks.empty();
  };
  if (std::ranges::any_of(ordinary, is_stranger)) {
    std::ranges::copy_if(ordinary, std::back_inserter(extra), is_stranger);
    return extra;
  }
  // One is enough: the server gives the connection beyond max_connections only to privileged accounts.
  extra.push_back(*std::ranges::max_element(ordinary, {}, [&](const Session& session) {
    return std::tuple(!session.like_ours, of_user[session.user], session.state == SessionState::idle,
                      !session.locks_rows, session.locks.empty(), session.id);
  }));
  return extra;
}

unsigned clients_share(unsigned connections_max) {
  constexpr unsigned needed = 10;  // by both helpers, a receiver, the archiver and a copy
  return connections_max - std::min(needed, connections_max / 4);
}

std::vector<Session> beyond_clients_share(const SeenSessions& seen) {
  std::map<std::string, std::size_t> of_user;
  std::vector<Session> idle;
  std::size_t count = 0;  // also the cluster's own: those of a node that has lost its power stay for hours
  for (const Session& session : seen.all) {
    if (session.state == SessionState::logging_in) continue;  // or a stranger could have any session ended
    if (session.kind == Session::Kind::client && session.state != SessionState::killed) ++count;
    if (session.like_ours || !can_be_ended(session, seen)) continue;
    ++of_user[session.user];
    // Outside of a transaction, an idle session has this lock from MariaDB's LOCK TABLES.
    const bool only_reads = std::ranges::all_of(
        session.locks, [&](const MetadataLock& lock) { return lock.type == "SHARED_READ" && session.reads_snapshot; });
    if (session.state == SessionState::idle && only_reads && !session.locks_rows) idle.push_back(session);
  }
  const auto busiest = std::ranges::max_element(of_user, {}, [](const auto& each) { return each.second; });
  // An account's only session is not part of a pool.
  std::erase_if(idle, [&](const Session& session) { return busiest->second == 1 || session.user != busiest->first; });
  std::ranges::sort(idle, std::greater{}, [](const Session& each) { return std::pair(!each.reads_snapshot, each.id); });
  idle.resize(std::min(idle.size(), count - std::min<std::size_t>(count, clients_share(seen.connections_max))));
  return idle;
}

std::vector<Session> Blockers::step(Time now, const SeenSessions& seen, Duration grace) {
  std::erase_if(offences_, [&](const auto& each) { return now - each.second.at >= offence_remembered; });
  const bool was_prepared = prepared_;
  prepared_ = seen.row_waits > 0 && std::ranges::any_of(seen.all, [](const Session& session) {
                return session.works && std::ranges::count(session.row_blockers, SessionId{0}) > 0;
              });
  if (std::exchange(replicated_, seen.replicated) != seen.replicated || !was_prepared) progressed_at_ = now;
  deadlocked_ = prepared_ && now - progressed_at_ >= deadlocked_after;
  const std::vector<Suspect> suspects = suspects_in(seen);
  const std::vector<SessionId> before = std::exchange(suspects_, {});
  const bool was_blocked = std::exchange(blocked_, !suspects.empty());
  if (!blocked_) {
    if (now - blocked_at_ >= calm_after) waited_ = {};
    return {};
  }
  if (was_blocked) waited_ += now - blocked_at_;
  blocked_at_ = now;
  const auto lasts = [&](const Suspect& each) { return std::ranges::count(before, each.session->id) > 0; };
  // Without evidence against it, a session with the agent's account may be a monitor, whose failure restarts the
  // server.
  const auto may_be_monitor = [](const Suspect& each) {
    return each.suspicion == Suspicion::possible && each.session->like_ours;
  };
  const auto rank = [&](const Suspect& each) {
    return std::tuple(each.suspicion, !may_be_monitor(each), !waits_for_lock(*each.session), lasts(each));
  };
  const Suspect& first = *std::ranges::max_element(suspects, {}, rank);
  culprit_ = first.suspicion == Suspicion::possible ? "a session with a lock" : to_string(*first.session);
  std::vector<Session> ended;
  for (const Suspect& each : suspects) {
    suspects_.push_back(each.session->id);
    if (waited_ < grace || rank(each) != rank(first) || (may_be_monitor(each) && !lasts(each))) continue;
    ended.push_back(*each.session);
    if (!seen.read_only || each.session->like_ours) continue;
    Offence& offence = offences_.try_emplace(each.session->user, Offence{.at = now}).first->second;
    offence = {.at = now, .repeated = offence.repeated || offence.at < now};
  }
  return ended;
}

std::string Blockers::culprit() const {
  return waited_ >= named_after ? culprit_ : std::string{};
}

std::vector<std::string> Blockers::barred(Time now) const {
  std::vector<std::string> users;
  for (const auto& [user, offence] : offences_)
    if (offence.repeated && now - offence.at < offence_remembered) users.push_back(user);
  return users;
}

}  // namespace systole::mysql
