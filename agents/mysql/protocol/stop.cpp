// SPDX-License-Identifier: GPL-2.0-or-later
// The operation stop, and what an instance does while its server is not running.
#include <fmt/format.h>

#include "agents/mysql/protocol/lock.hpp"
#include "agents/mysql/protocol/operations.hpp"
#include "agents/mysql/protocol/record_access.hpp"
#include "common/base/coverage_marks.hpp"
#include "common/base/text.hpp"

namespace systole::mysql::operations {
namespace {

/// Limits a step before the server is told to end, so that an unresponsive manager or server leaves time to kill it.
Time early(const Instance& instance, Duration usual, Time deadline) {
  return instance.within(std::min(usual, instance.left_until(deadline) / 4));
}

/// A clean shutdown would commit waiting transactions on this node alone. After SIGKILL they stay undecided, and are
/// removed if another node is promoted meanwhile.
bool may_have_waiting_commits(const Instance& instance, Time deadline) {
  const auto own = instance.state.read();
  if (own && (own->primary != instance.self() || own->in_sync.empty())) return false;
  const ServerView seen = instance.server.sample(early(instance, instance.rules.ack_timeout, deadline));
  if (seen.answers && seen.longest_wait == Duration::zero()) return false;
  instance.warn(
      fmt::format("commits are waiting for the replica{}: killing the server, so that none of them is acknowledged",
                  own ? " " + own->in_sync : ""));
  return true;
}

/// That no commit waits now proves nothing about the next moment, unless the server is read-only.
bool may_acknowledge_alone(const Instance& instance, Time deadline) {
  if (!instance.server.acknowledges_at_shutdown()) return false;
  const auto closed = instance.server.close(early(instance, instance.rules.ack_timeout + 1s, deadline));
  if (!closed) instance.warn("killing the server, because it could not be made read-only: " + closed.error().what);
  return !closed;
}

/// The helper has ended, and a shutdown can take minutes. Meanwhile the report must not show a primary.
void withdraw_role(const Instance& instance, Time deadline) {
  if (const auto own = instance.state.read(); own && own->primary != instance.self()) return;
  const auto reports = instance.manager.reports(deadline);
  if (!reports || !reports->contains(instance.self()) || reports->at(instance.self()).kind != Report::Kind::primary)
    return;
  Report report = reports->at(instance.self());
  report.kind = Report::Kind::replica;
  instance.warn_unless(instance.manager.publish(report, deadline),
                       "the status may still show this node as the primary");
}

/// The repair's session keeps writers out of a database whose archive is complete, so the server must end first. A
/// clean shutdown could end that session before theirs.
void end_replaced_server(const Instance& instance, Time deadline) {
  const auto repairs = instance.state.repairs();
  if (!repairs || repairs->progress.kind != RepairProgress::Kind::awaits_stop) return;
  instance.warn_unless(instance.host.kill_jobs({Job::helper}), "the resident helper");  // it would report a failure
  if (!instance.server.kill()) return;
  cover("stop for a new copy");
  for (auto runs = instance.server.is_running(); (!runs || *runs) && instance.host.pause(5ms, deadline);)
    runs = instance.server.is_running();
}

/// See Manager::set_banned(). A primary's ban lasts until its replica has taken over, if one can.
void end_ban(const Instance& instance, Time deadline) {
  const auto own = instance.state.read();
  if (!own || !own->exists() ||
      (own->primary == instance.self() && !own->in_sync.empty() && !has_left_cluster(instance, own->in_sync, deadline)))
    return;
  // The primary lifts a forgotten ban only if this node has published a report, which may have failed, too.
  const Time end = instance.within(tool_timeout, deadline);
  auto lifted = instance.manager.set_banned(instance.self(), false, end);
  if (!lifted && instance.host.pause(100ms, end)) lifted = instance.manager.set_banned(instance.self(), false, end);
  instance.warn_unless(lifted, "the database may be started here only later");
}

void hand_over(const Instance& instance, Time deadline) {
  const auto own = instance.state.read();
  if (!own || own->primary != instance.self() || own->in_sync.empty()) return;
  if (const auto unproven = is_still_unproven(instance, *own, deadline); unproven && !*unproven)
    instance.warn_unless(instance.manager.hand_over(*own, deadline), own->in_sync + " may have to wait for this node");
}

bool can_take_over(const DatabaseFacts& facts) {
  const auto replica = facts.reports.find(facts.record.in_sync);
  return replica != facts.reports.end() && replica->second.kind == Report::Kind::replica &&
         replica->second.behind_s == 0 && !obstacle_to_takeover(facts, "", facts.record.in_sync);
}

}  // namespace

bool is_replication_stuck(const Instance& instance, Duration timeout, Time deadline) {
  if (!instance.server.applied(early(instance, instance.rules.ack_timeout, deadline))) return false;
  const auto status = instance.server.status(early(instance, timeout, deadline));
  if (status || status.error().code != Errc::timeout) return false;
  instance.warn("killing the server, because its replication hangs");
  return true;
}

Reply stop(const Instance& instance, const Request& request) {
  const Time deadline = request.deadline;
  end_replaced_server(instance, early(instance, 2s, deadline));
  const auto lock = seize_lock(instance, InstanceState::stopping, early(instance, 1s, deadline));
  if (!lock) instance.warn("stopping the server without the lock: " + lock.error().what);
  bool kills = false;
  if (const auto runs = instance.server.is_running(); !runs || *runs) {
    const Time soon = early(instance, tool_timeout, deadline);
    leave_sync(instance, WhenToLeave::primary_serves, soon,
               [&](const std::string& primary) { return is_serving(instance, primary, soon); });
    kills = may_have_waiting_commits(instance, deadline) || may_acknowledge_alone(instance, deadline) ||
            is_replication_stuck(instance, instance.sql_timeout, deadline);
    if (!kills) withdraw_role(instance, early(instance, 1s, deadline));
  }
  if (const auto ended = instance.server.shut_down(kills, deadline); !ended) return failure(ended.error().what);
  withdraw_score(instance, deadline);
  publish_down(instance, deadline);
  hand_over(instance, instance.within(tool_timeout, deadline));
  end_ban(instance, deadline);
  return {};
}

/// A node that the record names as the primary keeps its score. Its server resumes as the primary at the next start,
/// which commits transactions that were never acknowledged. If another node were promoted meanwhile, it would lack
/// them. Without any score, a constraint for another node would win, and the primary would be demoted in vain.
void withdraw_score(const Instance& instance, Time deadline) {
  if (const auto own = instance.state.read(); own && own->primary != instance.self())
    instance.warn_unless(instance.manager.set_score(own->exists() ? std::optional(score_never) : std::nullopt,
                                                    instance.within(tool_timeout, deadline)),
                         "the promotion score could not be set");
}

void probe_stopped(const Instance& instance, Time deadline) {
  if (!primary_to_follow(instance, instance.within(tool_timeout, deadline)).empty())  // see withdraw_score()
    instance.warn_unless(instance.manager.set_score(score_never, instance.within(tool_timeout, deadline)),
                         "the promotion score could not be set");
  publish_down(instance, instance.within(tool_timeout, deadline));
  leave_sync(instance, WhenToLeave::commits_wait, instance.within(tool_timeout, deadline));
  end_ban(instance, deadline);  // the server may have been ended without a stop
}

/// This decides only where the database runs next. Whether that node has every acknowledged write is checked again when
/// it is promoted.
void step_aside(const Instance& instance, Time deadline) {
  const auto own = instance.state.read();
  if (!own || own->primary != instance.self() || own->in_sync.empty()) return;
  const Time soon = instance.within(tool_timeout, deadline);
  const auto facts = facts_with(instance.manager, instance.self(), *own, soon);
  if (!facts || !can_take_over(*facts)) return;
  if (const auto banned = instance.manager.set_banned(instance.self(), true, soon); !banned)
    return instance.warn("restarting the server here: " + banned.error().what);
  cover("the in-sync replica takes over from an ended server");
  instance.note(fmt::format("the server has failed; {} has every acknowledged write and takes over", own->in_sync));
}

}  // namespace systole::mysql::operations
