// SPDX-License-Identifier: GPL-2.0-or-later
// Each function checks the most dangerous case first, which is to acknowledge too much.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "agents/mysql/protocol/sync_roles.hpp"
#include "common/base/coverage_marks.hpp"
#include "common/base/text.hpp"

namespace systole::mysql {

namespace {

constexpr Duration complaint_every = 60s, question_every = 5s;
constexpr Duration silence_noticed_after = 2s;  // in addition to ack_timeout and the shortest back-off

}  // namespace

PrimarySync::PrimarySync(SyncView& view, Time begin)
    : view_(view), admission_(view, begin), proof_(view, admission_), next_complaint_(begin) {}

void PrimarySync::note_sample(Time now, const ServerView& before, SyncEffects& out) {
  if (view_.server.answers && view_.server.source_on != before.source_on) proof_.restart_count();
  admission_.note_sample();
  proof_.prove(now, out);
}

void PrimarySync::note_cluster(Time now) {
  proof_.read_last_report();
  admission_.note_progress(now);
  note_release();
}

void PrimarySync::note_stored(Time now, const Record& record, SyncEffects& out) {
  stored_ = record;
  if (record.in_sync.empty()) left_at_ = now;
  if (const Evidence by = std::exchange(released_by_, Evidence::none); by != Evidence::none) {
    cover(fmt::format("release: {}", to_string(by)));
    out.push_back(Say{
        .level = Say::Level::warning,
        .text = fmt::format("the in-sync replica {} no longer acknowledges writes; the primary continues without it: "
                            "{}",
                            admission_.invited(), to_string(by))});
  }
  note_release();
}

void PrimarySync::on(Time now, const Confirmed& confirmed, SyncEffects& out) {
  if (!admission_.on(now, confirmed, out)) return;
  proof_.vouch();
  const Record& before = view_.record();
  if (before.primary != view_.rules.self || !before.in_sync.empty()) return;  // the record has changed meanwhile
  view_.write(with_in_sync(before, admission_.invited(), view_.identity_of(admission_.invited())), true, out);
}

void PrimarySync::rest(SyncEffects& out) {
  admission_.end("");
  stalled_since_.reset();
  if (view_.record().primary != view_.rules.self || view_.record().in_sync.empty()) proof_.reset();
  view_.hold_writes(false, out);
}

void PrimarySync::describe(Report& report) const {
  const ServerView& server = view_.server;
  report.kind = Report::Kind::primary;
  report.outsiders = words_for_report(proof_.outsiders());
  // Not for a replica that is only reconnecting: if this node died then, that replica would leave sync.
  report.stalled = stalled_since_ && server.holds_writes;
  report.invites = admission_.invited();
  report.prefers = admission_.succession().preferred();
  report.locked = server.locked;
  report.blocked = server.blocked;
}

void PrimarySync::lead(Time now, SyncEffects& out) {
  if (proof_.is_invalid()) view_.hold_writes(true, out);
  if (!view_.read_at || *view_.read_at < *view_.led_since) {
    view_.next_read = now;  // read the record that the promotion has just written
    return;
  }
  const Record& now_true = view_.record();
  if (now_true.exists() && now_true.primary != view_.rules.self) {
    // Making it read-only would have to wait for blocked commits, and a clean shutdown would acknowledge them.
    out.push_back(KillServer{fmt::format("{} was promoted ({}): this server must no longer acknowledge writes",
                                         now_true.primary, to_string(now_true))});
    return;
  }
  if (!now_true.exists()) {
    // The server was promoted before there were records. Write the first one only if the cluster is known to have none.
    if (view_.cluster.shared)
      view_.write(after_promotion_of(view_.rules.self, Record{}, view_.rules.identity), false, out);
    return;
  }
  if (now_true.rewinds < proof_.rewinds() && view_.leaving.empty()) view_.write(with_rewind(now_true), true, out);
  if (view_.record().in_sync.empty()) return lead_alone(now, out);
  lead_in_sync(now, out);
}

void PrimarySync::lead_alone(Time now, SyncEffects& out) {
  stalled_since_.reset();
  if (!proof_.is_invalid()) view_.hold_writes(false, out);
  if (admission_.is_past_barrier() && !view_.writing) return admission_.confirm(now, out);
  if (admission_.is_under_way() || view_.writing) return;
  if (!go_alone(now, out) || proof_.restore_history(out)) return;
  if (!admission_.is_ready(now, !proof_.outsiders().empty(), out)) return;
  set_source(true, out);
  admission_.commit_barrier(out);
}

/// Turns the source off, so that the primary continues without a replica. Returns false if this must wait.
///
/// It is not enough that the record, as read, names no replica: a leader shows a change before any other node has
/// stored it, and a restarted daemon finds it on its disk. Only a confirmed write proves that the cluster has stored
/// it. If no majority has, the evidence is checked again: storing may have taken long, and meanwhile the replica may
/// have returned, acknowledged writes, and failed again with the older record.
bool PrimarySync::go_alone(Time now, SyncEffects& out) {
  if (!view_.server.source_on && !view_.leaving.empty()) restore_source(now, out);  // no helper has turned it off
  if (view_.server.source_on && stored_ != view_.record() && !renounced_) {
    view_.write(with_in_sync(view_.record(), ""), false, out);
    return false;
  }
  if (!view_.leaving.empty() && !is_out(view_.leaving)) {
    view_.next_read = std::min(view_.next_read, now);
    return false;
  }
  if (!view_.leaving.empty()) {
    view_.leaving.clear();
    view_.own = newer(view_.own, view_.record());
    out.push_back(KeepOwn{view_.own});  // not earlier: a new helper must also check the evidence
  }
  if (view_.server.source_on) set_source(false, out);
  stored_ = view_.record();  // the source is off because of this record, even if an earlier helper did it
  proof_.reset();
  view_.hold_writes(false, out);
  return true;
}

bool PrimarySync::is_out(const std::string& node) const {
  if (view_.cluster.majority || renounced_) return true;
  if (view_.reading || view_.asked_at < left_at_) return false;
  Record before = view_.record();
  before.in_sync = node;
  const bool word = view_.confirmed && view_.confirmed->epoch == before.epoch && view_.confirmed->in_sync == node;
  return may_release({.self = view_.rules.self,
                      .durability = view_.durability(),
                      .shared = before,
                      .own = before,
                      .other = what_is_known_of(node, view_.cluster, view_.record()),
                      .operator_confirmed = word}) != Evidence::none;
}

/// Notes when the cluster's record no longer names the replica that this node's copy still names. As soon as that
/// replica has such a record on its own disk, it can never count as in sync again, and no other evidence is needed.
void PrimarySync::note_release() {
  const auto& shared = view_.cluster.shared;
  if (shared && !shared->in_sync.empty()) view_.leaving.clear();
  const bool left = shared && view_.own.primary == view_.rules.self && !view_.own.in_sync.empty() &&
                    shared->epoch == view_.own.epoch && shared->primary == view_.rules.self &&
                    shared->in_sync.empty() && is_newer(*shared, view_.own);
  if (left && view_.leaving.empty()) left_by_ = *shared;
  if (left) view_.leaving = view_.own.in_sync;
  const Report* const reported = view_.report_of(view_.leaving);
  const bool knows = reported != nullptr && view_.is_member(view_.leaving) &&
                     std::tie(reported->epoch, reported->sequence) >= std::tie(left_by_.epoch, left_by_.sequence);
  renounced_ = !view_.leaving.empty() && (renounced_ || knows);
}

void PrimarySync::lead_in_sync(Time now, SyncEffects& out) {
  admission_.end(view_.record().in_sync);
  admission_.succession().review(now, out);
  if (!view_.server.source_on) restore_source(now, out);
  const bool must_leave = proof_.is_invalid() || admission_.is_late(now);
  if (!must_leave && view_.server.clients > 0) {
    stalled_since_.reset();
    view_.hold_writes(false, out);

    return;
  }
  if (!stalled_since_) {
    stalled_since_ = now;
    next_complaint_ = now + complaint_every;
    view_.next_read = now;
  }
  if (!must_leave && now - *stalled_since_ < view_.rules.ack_timeout) return;
  view_.hold_writes(true, out);  // writers wait anyway, and no sample is taken while the record is being stored
  release(now, out);
}

void PrimarySync::release(Time now, SyncEffects& out) {
  const bool fresh = view_.read_at && *view_.read_at >= *stalled_since_;
  if (!fresh || view_.writing) return;
  const Evidence by = may_release(view_.promotion_facts());
  if (by == Evidence::none) {
    ask_stopped(now, out);
    return complain(now, out);
  }
  released_by_ = by;
  // A replica whose connection was cut silently looks fit until it misses the heartbeats, and an attempt stalls
  // writers.
  const bool is_silent = view_.server.clients > 0 && admission_.is_late(now);
  admission_.back_off(is_silent ? now + silence_noticed_after : now);
  view_.write(with_in_sync(view_.record(), ""), false, out);
}

/// A replica that was stopped while there was no primary has stayed in sync, because it might have been the one
/// to take over. Only its own node can change that, and nothing of the agent runs there any more. Its stop may
/// have failed to publish that, but a helper would have left sync within seconds.
void PrimarySync::ask_stopped(Time now, SyncEffects& out) {
  const std::string& replica = view_.record().in_sync;
  const Report* const reported = view_.report_of(replica);
  const bool is_down = reported != nullptr && reported->kind == Report::Kind::down;
  if (now < next_question_ || !view_.is_member(replica) ||
      (!is_down && now - *stalled_since_ < 5 * view_.rules.ack_timeout))
    return;
  next_question_ = now + question_every;
  out.push_back(AskStopped{replica});
}

void PrimarySync::complain(Time now, SyncEffects& out) {
  if (now < next_complaint_) return;
  next_complaint_ = now + complaint_every;
  out.push_back(
      Say{.level = Say::Level::error,
          .text = fmt::format("commits are waiting: the in-sync replica {} does not acknowledge them, and nothing "
                              "proves that it is out of service. Repair it, switch it on or fence it, or run 'systole "
                              "mysql force' here if it is gone for good. Restarting this server does not help",
                              view_.record().in_sync)});
}

void PrimarySync::set_source(bool on, SyncEffects& out) {
  proof_.restart_count();
  view_.set_source(on, out);
}

void PrimarySync::restore_source(Time now, SyncEffects& out) {
  set_source(true, out);
  proof_.invalidate(now, "rpl_semi_sync_master_enabled was off, and is on again", out);
}

}  // namespace systole::mysql
