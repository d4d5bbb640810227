// SPDX-License-Identifier: GPL-2.0-or-later
#include <fmt/format.h>

#include <algorithm>

#include "agents/mysql/protocol/sync_roles.hpp"

namespace systole::mysql {

void ReplicaSync::note_sample(Time now, const ServerView& before) {
  const ServerView& seen = view_.server;
  if (seen.answers && !seen.acknowledges && before.acknowledges) silent_since_ = now;
  if (seen.answers && (!seen.applies || seen.streams)) is_draining_ = false;
  note_received();
  note_backlog(now);
  const bool flows = seen.alive && seen.answers && seen.streams && !seen.applier_failed;
  broken_since_ = flows || view_.leads() ? std::nullopt : std::optional(broken_since_.value_or(now));
}

bool ReplicaSync::is_urgent() const {
  const Report* const primary = view_.report_of(view_.record().primary);
  const bool awaits_turn = !view_.leads() && primary != nullptr && primary->tasks.request;
  return awaits_turn || unheard_since_ || (broken_since_ && view_.record().in_sync == view_.rules.self);
}

void ReplicaSync::describe(Report& report, bool was_behind) const {
  const ServerView& server = view_.server;
  report.kind = Report::Kind::replica;
  report.streams =
      server.answers && server.streams && !server.applier_failed && !server.delays && server.why_incomplete.empty();
  report.stands_still =
      server.answers && server.receiver_is_stopped && !server.applies && view_.record().in_sync == view_.rules.self;
  report.uncovered = words_for_report(server.uncovered);
  report.why_incomplete = words_for_report(server.why_incomplete);
  report.compared = server.compared;
  report.omitted = words_for_report(server.omitted);
  report.behind_s = behind_in_steps(was_behind);
  report.failover_s = failover_s_;
  const Duration limit = view_.rules.failover_time_max;
  report.is_too_slow = limit > 0s && std::chrono::seconds(failover_s_) > limit;
  if (is_draining() && server.answers)
    report.progress =
        fmt::format("is applying the writes that it has received, which needs {} s or more", std::max(failover_s_, 1U));
  report.merits = server.merits;
  report.receiving = receiving_;
  report.wants_copy = server.wants_copy;
  report.repairs_itself = server.repairs_itself && (server.fault || !server.why_incomplete.empty());
}

void ReplicaSync::decide(Time now, SyncEffects& out) {
  const Record& now_true = view_.record();
  // Permission to acknowledge is valid only for the present connection: after a reconnect, another replica may be in
  // sync. This node's copy of the record alone may be old. If two replicas acknowledge, writes can be lost.
  const bool may_be_replaced = !view_.cluster.shared || (view_.has_several_replicas() && !view_.is_in_sync_replica());
  if (view_.server.answers && view_.server.will_acknowledge && (view_.server.acknowledges || may_be_replaced))
    out.push_back(RevokeAckOnReconnect{});
  if (view_.server.answers && view_.server.flushes_lazily != may_flush_lazily()) {
    out.push_back(FlushLazily{!view_.server.flushes_lazily});
    view_.server.flushes_lazily = true;  // until a sample shows otherwise
  }
  if (!now_true.exists() || now_true.primary == view_.rules.self || !view_.cluster.shared || !view_.read_at) return;
  const bool in_sync = is_in_sync(now_true, view_.rules.self, view_.rules.identity);
  const Report* const primary = view_.report_of(now_true.primary);
  const bool is_invited = primary != nullptr && primary->kind == Report::Kind::primary &&
                          primary->epoch == now_true.epoch && primary->invites == view_.rules.self;
  flush(in_sync || is_invited || view_.server.acknowledges, out);
  if (view_.server.streams && view_.server.source_on) {  // its applier would wait for an acknowledgement forever
    out.push_back(Say{.level = Say::Level::warning,
                      .text = "rpl_semi_sync_master_enabled was turned on for this replica, and is off again"});
    view_.set_source(false, out);
  }
  const bool is_named = now_true.in_sync == view_.rules.self;  // possibly with another database
  if (is_named && primary != nullptr && says_unproven(*primary, now_true)) return leave_sync(unproven_by_primary, out);
  if (in_sync) return stay_in_sync(now, primary, out);
  if (is_named && primary != nullptr && primary->kind == Report::Kind::primary && view_.is_member(now_true.primary))
    return leave_sync("the primary record refers to another database than the one on this node", out);
  // The receiver has reconnected by itself, to a primary that was restarted with new packages.
  if (view_.server.streams && view_.has_newer_primary()) return out.push_back(StopFollowing{});
  // Another restart would only interrupt a receiver that is still connecting.
  if (!is_invited || view_.server.streams) acknowledge(now, is_invited, out);
}

bool ReplicaSync::must_flush() const {
  return flushes_relay_log(view_.rules.flushes, view_.durability());
}

void ReplicaSync::flush(bool may_acknowledge, SyncEffects& out) {
  sets_flushing_ = sets_flushing_ || must_flush();
  if (!sets_flushing_ || !view_.server.answers) return;
  const bool on = must_flush() && may_acknowledge;
  if (view_.server.flushes != on) out.push_back(Flush{on});
  if (on && has_flushed_ && !view_.server.flushes)
    out.push_back(Say{.level = Say::Level::warning, .text = "sync_relay_log was changed, and is 1 again"});
  has_flushed_ = on && view_.server.flushes;
}

/// A primary invites a replica for as long as it may still record it as in sync. One of an older series could not
/// give it a new copy after a crash.
bool ReplicaSync::may_flush_lazily() const {
  const ServerView& server = view_.server;
  const Record& record = view_.record();
  const Report* const primary = view_.report_of(record.primary);
  if (!view_.rules.lazy_from || server.unapplied < *view_.rules.lazy_from / (server.flushes_lazily ? 10 : 1))
    return false;
  if (!server.streams || primary == nullptr || is_older(primary->release, server.release)) return false;
  if (server.acknowledges || server.will_acknowledge || record.in_sync == view_.rules.self) return false;
  return view_.cluster.shared && primary->kind == Report::Kind::primary && primary->epoch == record.epoch &&
         primary->sequence == record.sequence && primary->invites != view_.rules.self;
}

/// A replica starts to acknowledge only if a sample shows that it flushes, and if the cluster was asked after the
/// replica last stopped acknowledging.
void ReplicaSync::acknowledge(Time now, bool wanted, SyncEffects& out) {
  if (!view_.server.alive || !view_.server.answers || view_.server.acknowledges == wanted) return;
  if (!wanted) return out.push_back(Acknowledge{.on = false});
  if (view_.server.flushes_lazily || (must_flush() && !view_.server.flushes)) return;
  // With two instances, no other replica can have been invited meanwhile, so a slow machine gets more time.
  const Time until = view_.asked_at + (view_.has_several_replicas() ? 1 : 10) * view_.rules.ack_permit_ttl;
  if (!view_.reading && view_.asked_at > silent_since_ && now <= until)
    return out.push_back(Acknowledge{.on = true, .until = until});
  view_.next_read = std::min(view_.next_read, now);
}

void ReplicaSync::stay_in_sync(Time now, const Report* primary, SyncEffects& out) {
  if (!view_.server.why_incomplete.empty()) return leave_sync(view_.server.why_incomplete, out);
  if (view_.server.answers && !contains(view_.server.received, received_))
    return leave_sync("a restart or reset of replication has discarded transactions that it had received", out);
  if (view_.server.streams) acknowledge(now, true, out);
  const bool primary_lives =
      primary != nullptr && primary->kind == Report::Kind::primary && view_.is_member(view_.record().primary);
  const bool is_current =
      primary_lives && primary->epoch == view_.record().epoch && primary->sequence == view_.record().sequence;
  const bool waits = is_current && primary->stalled;
  check_whether_heard(waits && !broken_since_ && view_.server.acknowledges, out);
  if (primary_lives && view_.server.delays) return leave_sync("MASTER_DELAY would delay a failover", out);
  if (primary_lives && view_.server.is_below_mark) return leave_sync(fmt::format("it {}", below_mark_words), out);
  if (view_.has_newer_primary()) return leave_sync("the primary runs a newer release series", out);
  if (is_current && !broken_since_ && view_.is_fit(primary->prefers))
    return leave_sync(primary->prefers + " takes its place", out);
  // A replica stays in sync if its primary is gone, because it is the one to be promoted.
  if (!primary_lives || !broken_since_ || (view_.server.primary_is_silent && !waits)) return restarted_at_.reset();
  if (!view_.server.alive) return leave_sync("its server has exited", out);
  if (view_.server.applier_failed) return leave_sync("its applier stopped with an error", out);
  if (!waits || now - *broken_since_ < view_.rules.ack_timeout) return;
  if (!restarted_at_) {
    restarted_at_ = now;
    if (!view_.server.answers || (must_flush() && !view_.server.flushes)) return;
    out.push_back(Say{.text = "the primary is waiting for this replica: restarting the receiver"});
    return out.push_back(Acknowledge{.on = true});
  }
  if (now - *restarted_at_ >= view_.rules.ack_timeout) leave_sync("it receives no transactions", out);
}

/// Detects acknowledgements that were lost with their connection. They are not sent again, and two commits that wait
/// for them block all others. Only a change of the record can release these.
void ReplicaSync::check_whether_heard(bool waits_in_vain, SyncEffects& out) {
  if (!waits_in_vain || !view_.read_at) return unheard_since_.reset();
  if (!unheard_since_) unheard_since_ = *view_.read_at;
  if (*view_.read_at - *unheard_since_ >= 2 * view_.rules.ack_timeout)
    leave_sync("the primary is waiting for acknowledgements that were lost with their connection", out);
}

void ReplicaSync::leave_sync(std::string_view why, SyncEffects& out) {
  if (view_.writing || !view_.cluster.shared || !view_.read_at) return;
  out.push_back(Say{.level = Say::Level::warning, .text = fmt::format("this replica is no longer in sync: {}", why)});
  view_.write(with_in_sync(view_.record(), ""), true, out);
}

/// Remembers how much this replica has received, and so may have acknowledged, since it is in sync with this primary.
void ReplicaSync::note_received() {
  if (!view_.is_in_sync_replica() || received_epoch_ != view_.record().epoch) received_ = {};
  received_epoch_ = view_.record().epoch;
  if (view_.is_in_sync_replica()) received_ = merged(received_, view_.server.received);
}

/// Returns the lag in steps that double, and 0 again only below half of the limit, because each change is sent to all
/// nodes.
unsigned ReplicaSync::behind_in_steps(bool was) const {
  const Duration bound = view_.rules.apply_lag_max;

  if (bound <= 0ns || view_.server.behind <= (was ? bound / 2 : bound)) return 0;
  Duration step = bound;
  while (step * 2 <= view_.server.behind) step *= 2;
  return static_cast<unsigned>(std::max<std::int64_t>(1, to_ms(step) / 1000));
}

void ReplicaSync::note_backlog(Time now) {
  const auto time = std::chrono::round<std::chrono::seconds>(view_.rules.lost_after + view_.server.apply_time);
  const auto seconds = static_cast<unsigned>(std::max<std::int64_t>(time.count(), view_.rules.lost_after > 0s ? 1 : 0));
  const unsigned high = std::max(seconds, failover_s_), low = std::min(seconds, failover_s_);
  if (view_.server.answers && (view_.server.apply_time == 0s || 4 * low <= 3 * high)) failover_s_ = seconds;
  if (now < next_receiving_ || receiving_ == view_.server.receiving) return;
  receiving_ = view_.server.receiving;
  next_receiving_ = now + view_.rules.ack_timeout / 4;
}

}  // namespace systole::mysql
