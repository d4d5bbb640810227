// SPDX-License-Identifier: GPL-2.0-or-later
// The operation stop, and what an instance does while its server is not running.
#include <fmt/format.h>

#include "agents/mysql/protocol/lock.hpp"
#include "agents/mysql/protocol/operations.hpp"
#include "agents/mysql/protocol/records.hpp"
#include "common/base/probe.hpp"

namespace systole::mysql::operations {
namespace {

/// Limits a step before the server is told to end, so that an unresponsive manager or server leaves time to kill it.
Time early(const Instance& it, Duration usual, Time deadline) {
  return it.within(std::min(usual, it.left_until(deadline) / 4));
}

/// A clean shutdown would commit waiting transactions on this node alone. After SIGKILL they stay undecided, and are
/// removed if another node is promoted meanwhile.
bool may_have_waiting_commits(const Instance& it, Time deadline) {
  const auto own = it.state.read();
  if (own && (own->primary != it.self() || own->in_sync.empty())) return false;
  const SeenServer seen = it.server.sample(early(it, it.rules.ack_timeout, deadline));
  if (seen.answers && seen.longest_wait == Duration::zero()) return false;
  it.warn(fmt::format("commits are waiting for the replica{}: killing the server, so that none of them is acknowledged",
                      own ? " " + own->in_sync : ""));
  return true;
}

/// That no commit waits now proves nothing about the next moment, unless the server is read-only.
bool may_acknowledge_alone(const Instance& it, Time deadline) {
  if (!it.server.acknowledges_at_shutdown()) return false;
  const auto closed = it.server.close(early(it, it.rules.ack_timeout + 1s, deadline));
  if (!closed) it.warn("killing the server, because it could not be made read-only: " + closed.error().what);
  return !closed;
}

/// The primary's notice outlives its machine by the deadtime. A replica that left the record then could not take over.
bool is_serving(const Instance& it, const std::string& primary, Time deadline) {
  const auto peer = it.server.ask_peer(primary, it.within(2s, deadline));
  return peer ? peer->writable : peer.error().code == Errc::too_big || peer.error().code == Errc::permission;
}

/// The helper has ended, and a shutdown can take minutes. Meanwhile the notice must not show a primary.
void withdraw_role(const Instance& it, Time deadline) {
  if (const auto own = it.state.read(); own && own->primary != it.self()) return;
  const auto notices = it.manager.notices(deadline);
  if (!notices || !notices->contains(it.self()) || notices->at(it.self()).kind != Notice::Kind::primary) return;
  Notice notice = notices->at(it.self());
  notice.kind = Notice::Kind::replica;
  it.warn_unless(it.manager.publish(notice, deadline), "the status may still show this node as the primary");
}

/// The repair's session keeps writers out of a database whose archive is complete, so the server must end first. A
/// clean shutdown could end that session before theirs.
void end_replaced_server(const Instance& it, Time deadline) {
  const auto repairs = it.state.repairs();
  if (!repairs || repairs->progress.kind != RepairProgress::Kind::awaits_stop) return;
  it.warn_unless(it.host.kill_jobs({Job::helper}), "the resident helper");  // it would report a failure
  if (!it.server.kill()) return;
  probe("stop for a new copy");
  for (auto runs = it.server.is_running(); (!runs || *runs) && it.host.pause(5ms, deadline);)
    runs = it.server.is_running();
}

/// See Manager::set_banned(). A primary's ban lasts until its replica has taken over.
void end_ban(const Instance& it, Time deadline) {
  if (const auto own = it.state.read(); own && own->exists() && own->primary != it.self())
    it.warn_unless(it.manager.set_banned(it.self(), false, it.within(tool_timeout, deadline)),
                   "the database may be started here only later");
}

bool can_take_over(const DatabaseFacts& facts) {
  const auto replica = facts.notices.find(facts.record.in_sync);
  return replica != facts.notices.end() && replica->second.kind == Notice::Kind::replica &&
         replica->second.behind_s == 0 && !obstacle_to_takeover(facts, "", facts.record.in_sync);
}

}  // namespace

Reply stop(const Instance& it, const Request& request) {
  const Time deadline = request.deadline;
  end_replaced_server(it, early(it, 2s, deadline));
  const auto lock = seize_lock(it, InstanceState::stopping, early(it, 1s, deadline));
  if (!lock) it.warn("stopping the server without the lock: " + lock.error().what);
  bool kills = false;
  if (const auto runs = it.server.is_running(); !runs || *runs) {
    const Time soon = early(it, tool_timeout, deadline);
    give_up_place(it, WhenToLeave::primary_serves, soon,
                  [&](const std::string& primary) { return is_serving(it, primary, soon); });
    kills = may_have_waiting_commits(it, deadline) || may_acknowledge_alone(it, deadline);
    if (!kills) withdraw_role(it, early(it, 1s, deadline));
  }
  if (const auto ended = it.server.shut_down(kills, deadline); !ended) return failure(ended.error().what);
  withdraw_score(it, deadline);
  publish_down(it, deadline);
  end_ban(it, deadline);
  return {};
}

/// A node that the record names as the primary keeps its score. Its server resumes as the primary at the next start,
/// which commits transactions that were never acknowledged. If another node were promoted meanwhile, it would lack
/// them.
void withdraw_score(const Instance& it, Time deadline) {
  if (const auto own = it.state.read(); own && own->primary != it.self())
    it.warn_unless(it.manager.set_score(std::nullopt, it.within(tool_timeout, deadline)),
                   "the promotion score could not be set");
}

void probe_stopped(const Instance& it, Time deadline) {
  publish_down(it, it.within(tool_timeout, deadline));
  give_up_place(it, WhenToLeave::commits_wait, it.within(tool_timeout, deadline));
}

/// This decides only where the database runs next. Whether that node has every acknowledged write is checked again when
/// it is promoted.
void step_aside(const Instance& it, Time deadline) {
  const auto own = it.state.read();
  if (!own || own->primary != it.self() || own->in_sync.empty()) return;
  const Time soon = it.within(tool_timeout, deadline);
  const auto facts = facts_with(it.manager, *own, soon);
  if (!facts || !can_take_over(*facts)) return;
  if (const auto banned = it.manager.set_banned(it.self(), true, soon); !banned)
    return it.warn("restarting the server here: " + banned.error().what);
  probe("the in-sync replica takes over from an ended server");
  it.note(fmt::format("the server has ended; {} has every acknowledged write and takes over", own->in_sync));
}

}  // namespace systole::mysql::operations
