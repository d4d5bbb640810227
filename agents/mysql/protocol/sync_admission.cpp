// SPDX-License-Identifier: GPL-2.0-or-later
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "agents/mysql/protocol/replica_ranking.hpp"
#include "agents/mysql/protocol/sync_roles.hpp"
#include "common/base/coverage_marks.hpp"
#include "common/base/text.hpp"

namespace systole::mysql {

namespace {

// How long an advantage must last. Each change doubles these.
constexpr Duration preferred_for = 10s, faster_for = 60s;
constexpr unsigned succession_doublings_max = 10;
constexpr Duration successions_remembered = 24h;

/// A sample checks where a reader comes from, and a confirmation only its account, so only the ids are compared.
bool are_same_connections(const std::vector<Reader>& before, const std::vector<Reader>& now) {
  const auto is_in = [](const std::vector<Reader>& all, const Reader& one) {
    return std::ranges::count(all, one.id, &Reader::id) > 0;
  };
  return std::ranges::all_of(before, [&](const Reader& each) { return is_in(now, each); }) &&
         std::ranges::all_of(now, [&](const Reader& each) { return !each.from_node || is_in(before, each); });
}

}  // namespace

/// Requests rely on the replica in sync, so there is no challenger while one is open.
std::string Succession::challenger() const {
  const Report* const present = view_.report_of(view_.record().in_sync);
  const auto has_request = [](const auto& each) { return each.second.tasks.request.has_value(); };
  if (present == nullptr || !present->merits.preference || view_.server.tasks.request ||
      std::ranges::any_of(view_.cluster.reports, has_request))
    return {};
  return view_.best_replica([&](const std::string& node) {
    const Report& report = *view_.report_of(node);
    return view_.is_sound(node) && report.merits.preference && report.sequence >= view_.record().sequence &&
           advantage_of(report, *present) != Advantage::none;
  });
}

void Succession::review(Time now, SyncEffects& out) {
  const std::string before = std::exchange(preferred_, ""), &present = view_.record().in_sync;
  const auto prefer = [&](const std::string& node, std::string_view why) {
    preferred_ = node;
    if (node != before)
      out.push_back(Say{.text = fmt::format("{} is to be in sync instead of {}: {}", node, present, why)});
  };
  if (const std::string found = challenger(); std::exchange(challenger_, found) != found) challenged_at_ = now;
  if (const auto& request = view_.server.tasks.request; request && request->stage == AdminRequest::Stage::syncing &&
                                                        request->by != served_ && request->node != present &&
                                                        view_.is_fit(request->node))
    return prefer(request->node, "a switchover to it was requested");
  if (challenger_.empty()) return;
  if (now - changed_at_ >= successions_remembered) changes_ = 0;
  const Advantage advantage = advantage_of(*view_.report_of(challenger_), *view_.report_of(present));
  const Duration needed = advantage == Advantage::preference ? preferred_for : faster_for;
  if (now - challenged_at_ >= needed * (1U << changes_)) prefer(challenger_, to_string(advantage));
}

std::string Succession::take(Time now) {
  const bool is_unasked = !std::exchange(challenger_, "").empty();
  if (preferred_.empty()) return {};
  if (is_unasked) {
    changes_ = std::min(changes_ + 1, succession_doublings_max);
    changed_at_ = now;
  } else if (view_.server.tasks.request) {
    served_ = view_.server.tasks.request->by;
  }
  return std::exchange(preferred_, "");
}

Admission::Admission(SyncView& view, Time begin)
    : view_(view),
      invited_at_(begin),  // an earlier helper may have invited a replica
      next_attempt_(begin),
      next_ending_(begin),
      back_off_(view.rules.back_off_first) {}

void Admission::end(std::string in_sync) {
  joining_ = Joining::no;
  invited_ = std::move(in_sync);
  turn_ends_.reset();
  tried_.clear();
}

void Admission::note_progress(Time now) {
  if (const Report* const replica = view_.report_of(invited_))
    if (std::exchange(receiving_seen_, replica->receiving) != replica->receiving) progress_at_ = now;
}

bool Admission::is_ready(Time now, bool has_outsiders, SyncEffects& out) {
  if (!invite(now, has_outsiders, out)) return false;
  // Exactly one replica may acknowledge, because an acknowledgement does not say which one sent it.
  if (now < std::max(next_attempt_, next_ending_) || view_.server.clients != 1) return false;
  // Commits wait during an attempt. A replica that has died keeps its last report and its connection for a while.
  if (view_.report_of(invited_)->sequence < view_.record().sequence) return false;
  // The replica that was invited before may not know yet that it no longer is.
  return !view_.has_several_replicas() || now >= invited_at_ + 2 * view_.rules.ack_permit_ttl;
}

void Admission::commit_barrier(SyncEffects& out) {
  joining_ = Joining::barrier;
  barrier_readers_ = view_.server.readers;
  out.push_back(CommitBarrier{});
}

void Admission::back_off(Time now) {
  next_attempt_ = now + back_off_;
  back_off_ = std::min(back_off_ * 2, view_.rules.back_off_last);
}

/// Selects the replica to bring in sync, and returns whether it is ready. An acknowledging connection from before the
/// invitation may be dead, or that of another replica, so all connections are closed first, unless an outsider has one.
/// With three instances, that is repeated while the server counts more than one. No writer waits for any of them.
bool Admission::invite(Time now, bool has_outsiders, SyncEffects& out) {
  const std::string chosen = candidate(now);
  const bool another = chosen != invited_;
  if (another) invited_at_ = now;
  if (another || !turn_ends_) turn_ends_ = std::max(now, next_attempt_) + view_.rules.join_lag;
  invited_ = chosen;
  if (!view_.is_fit(invited_)) return false;
  const bool too_many = another ? view_.server.clients > 0 : view_.has_several_replicas() && view_.server.clients > 1;
  if (!too_many || has_outsiders || now < next_ending_) return true;
  next_ending_ = now + 2 * view_.rules.ack_permit_ttl;
  out.push_back(EndStreams{});
  return false;
}

/// Returns the replica to invite: the last one while it is fit and its turn lasts, or else the best one. To accept an
/// invitation, a replica restarts its receiver, and does not stream meanwhile. So that alone does not end the
/// invitation.
std::string Admission::candidate(Time now) {
  if (now < invites_from_) return {};
  if (std::string preferred = succession_.take(now); view_.is_fit(preferred)) return preferred;
  const auto is_untried = [&](const std::string& node) { return node != invited_ && !tried_.contains(node); };
  if (view_.best_replica(is_untried).empty()) tried_.clear();
  std::string next = view_.best_replica(is_untried);
  if (view_.is_fit(invited_) && (next.empty() || now < turn_ends_.value_or(never))) return invited_;
  const Report* const reported = view_.report_of(invited_);
  const bool reconnects = reported != nullptr && reported->kind == Report::Kind::replica && !reported->streams &&
                          reported->why_incomplete.empty() && view_.is_member(invited_);
  if (reconnects && now < invited_at_ + view_.rules.join_lag) return invited_;
  if (next.empty() && reconnects) return invited_;
  tried_.insert(invited_);
  return next;
}

void Admission::on(Time now, const BarrierEnded& ended, SyncEffects& out) {
  if (joining_ != Joining::barrier) return;
  // An invited replica without a proxy flushes each event, and may never catch up while commits do not wait for it.
  if (!ended.acknowledged && back_off_ > 2 * view_.rules.back_off_first) invites_from_ = now + back_off_;
  if (!ended.acknowledged) return give_up(now, "it does not acknowledge", out);
  joining_ = Joining::confirm;
  confirming_ = confirm_due_ = false;
  barrier_at_ = now;
}

/// The invited replica acknowledges already, so no writer waits while it applies what it has received.
void Admission::confirm(Time now, SyncEffects& out) {
  if (view_.server.clients != 1 || is_late(now)) return give_up(now, "it no longer acknowledges writes", out);
  if (confirming_ || !confirm_due_) return;
  confirming_ = true;
  confirm_due_ = false;
  out.push_back(Confirm{invited_});
}

bool Admission::on(Time now, const Confirmed& confirmed, SyncEffects& out) {
  if (joining_ != Joining::confirm) return false;
  confirming_ = false;
  if (!confirmed.in_sync) {
    if (now - barrier_at_ < view_.rules.join_lag) return false;  // ask again
    // Such an attempt keeps no writer waiting, so the next one can follow soon, in case the cause was removed.
    if (!confirmed.why_not.empty()) back_off_ = std::min(back_off_, view_.rules.back_off_unasked);
    give_up(now, confirmed.why_not.empty() ? "it does not apply the received transactions in time" : confirmed.why_not,
            out);
    return false;
  }
  // While the replica had no connection, another reader may have acknowledged writes that follow the barrier. The
  // replica still says that it acknowledges then.
  if (!are_same_connections(barrier_readers_, confirmed.readers)) {
    give_up(now, "a replica has disconnected since the barrier", out);
    return false;
  }
  joining_ = Joining::no;
  back_off_ = view_.rules.back_off_first;
  return true;
}

/// A replica acknowledges a transaction at its end, so a commit may wait for as long as more of it arrives there. The
/// news of that is late itself, hence the double timeout.
bool Admission::is_late(Time now) const {
  return view_.server.longest_wait >= view_.rules.ack_timeout &&
         (!progress_at_ || now - *progress_at_ >= 2 * view_.rules.ack_timeout);
}

void Admission::give_up(Time now, std::string_view why, SyncEffects& out) {
  cover("joining given up");
  joining_ = Joining::no;
  out.push_back(
      Say{.level = Say::Level::warning,
          .text = fmt::format("{} is not in sync yet: {}. Retrying in {} s", invited_, why, to_ms(back_off_) / 1000)});
  back_off(now);
}

}  // namespace systole::mysql
