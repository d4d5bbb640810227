// SPDX-License-Identifier: GPL-2.0-or-later
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "agents/mysql/protocol/sync_roles.hpp"
#include "common/base/coverage_marks.hpp"
#include "common/base/text.hpp"

namespace systole::mysql {

namespace {

constexpr Duration outsider_remembered = 5s;  // it may only be reconnecting

/// Returns a transaction that the server applied as a replica, and after which its binary log does not continue.
std::optional<std::string> first_not_continued(const ServerView& server) {
  const GtidList& logged = server.logged.list;
  for (const Gtid& gtid : server.replicated) {
    const bool is_logged = logged.empty() || std::ranges::count(logged, gtid.domain, &Gtid::domain) > 0;
    if (is_logged && !contains(logged, {gtid})) return to_string(gtid);
  }
  return std::nullopt;
}

}  // namespace

void SyncProof::prove(Time now, SyncEffects& out) {
  if (!view_.leads()) {
    counted_.reset();
    return history_.reset();
  }
  if (!view_.server.answers) return;
  check_readers(now, out);
  watch_for_lone_commits(now, out);
  check_history(now, out);
}

void SyncProof::check_readers(Time now, SyncEffects& out) {
  Acknowledgers::Verdict verdict = acknowledgers_.sample(view_.server.clients, view_.server.readers);
  if (now - outsiders_seen_at_ >= outsider_remembered) outsiders_.clear();
  if (verdict.proven) return unproven_since_.reset();
  // During an attempt, the confirmation shows who a single acknowledging reader is.
  const bool is_crowded = view_.server.clients > 1;
  if (is_crowded || !admission_.is_under_way())
    invalidate(now, "another reader of the binary log may have acknowledged writes", out);
  if (!unproven_since_) unproven_since_ = now;
  // A dead connection of a replica is counted for a while. One that stays is another program on its machine.
  if (is_crowded && verdict.outsiders.empty() && !view_.has_several_replicas() &&
      now - *unproven_since_ >= view_.rules.join_lag)
    for (const Reader& reader : view_.server.readers)
      if (!has(verdict.outsiders, reader.host)) verdict.outsiders.push_back(reader.host);
  if (verdict.outsiders.empty() || (!is_crowded && !is_invalid_ && view_.is_fit(admission_.invited()))) return;
  const bool is_new = outsiders_.empty();
  outsiders_ = join(verdict.outsiders, " or ");
  outsiders_seen_at_ = now;
  if (is_crowded) admission_.postpone(now + outsider_remembered);
  if (!is_new) return;
  cover("outside replica noticed");
  out.push_back(
      Say{.level = Say::Level::warning,
          .text = fmt::format("a semi-synchronous replica outside the cluster is connected from {}: no replica "
                              "can be in sync until semi-sync is off there",
                              outsiders_)});
}

/// Finds commits that were acknowledged although no replica has them, for example after KILL QUERY of a waiting
/// session. The counters also show what was changed and changed back between two samples.
void SyncProof::watch_for_lone_commits(Time now, SyncEffects& out) {
  if (!view_.server.source_on || (view_.record().in_sync.empty() && !admission_.is_past_barrier()))
    return counted_.reset();
  const auto before = std::exchange(counted_, Counters{.alone = view_.server.alone, .lapses = view_.server.lapses});
  if (!before) return;
  const bool is_alone = view_.server.alone > before->alone;
  if (is_alone && !is_invalid_ && !view_.record().in_sync.empty()) {
    cover("lone commits noticed");
    out.push_back(Say{.level = Say::Level::error,
                      .text = fmt::format("{} commits were acknowledged that no replica has: a client killed the query "
                                          "of a waiting session, or an administrator switched semi-sync off",
                                          view_.server.alone - before->alone)});
  }
  if (view_.server.lapses > before->lapses) return invalidate(now, "semi-sync was switched off, or has timed out", out);
  if (is_alone) invalidate(now, "commits did not wait for it", out);
}

/// The binary log of a primary only grows, and its gtid_slave_pos stays as it was at the promotion.
void SyncProof::check_history(Time now, SyncEffects& out) {
  const auto lost = history_ ? first_lost(history_->logged, view_.server.logged) : first_not_continued(view_.server);
  const auto unlogged = history_ ? diverged(view_.server.purged, history_->logged) : std::nullopt;
  if (!history_) history_ = {.logged = {}, .replicated = view_.server.replicated};
  history_->logged = view_.server.logged;
  if (lost || unlogged) {
    *history_ = {.logged = view_.server.logged, .replicated = {}, .rewound = true};
    rewinds_ = view_.record().rewinds + 1;
  }
  if (unlogged) {
    out.push_back(Say{.level = Say::Level::warning,
                      .text = fmt::format("the transactions {} are in no binary log, as after loading a dump. All "
                                          "replicas need a new copy; make dumps with --set-gtid-purged=OFF instead",
                                          *unlogged)});
    invalidate(now, "gtid_purged was set on the primary", out);
  } else if (lost) {
    out.push_back(Say{.level = Say::Level::warning,
                      .text = fmt::format("the history went backwards: the binary log no longer has transaction {}, as "
                                          "after RESET MASTER. All replicas need a new copy; to free disk space, use "
                                          "PURGE BINARY LOGS instead",
                                          *lost)});
    invalidate(now, "the history went backwards", out);
  } else if (view_.server.log_closed && !std::exchange(history_->closed, true)) {
    rewinds_ = view_.record().rewinds + 1;
    out.push_back(Say{.level = Say::Level::error,
                      .text = "the server has closed its binary log after an error, see its own log. All replicas lack "
                              "the writes since then, and need a new copy"});
    invalidate(now, "the binary log is closed", out);
  } else if (position_of(view_.server.replicated) != position_of(history_->replicated)) {
    invalidate(now, "gtid_slave_pos was set on the primary", out);
  }
}

/// Returns whether the history is not sound yet. Call this only while commits wait for no replica.
bool SyncProof::restore_history(SyncEffects& out) {
  if (history_ && history_->closed) {
    // The restart hides the gap in the log, so the cluster's record must show it first.
    if (view_.cluster.shared && view_.cluster.shared->rewinds >= rewinds_)
      out.push_back(KillServer{"the server must be restarted, because only that opens its binary log again"});
    return true;
  }
  if (history_ && (history_->rewound || position_of(view_.server.replicated) != position_of(history_->replicated))) {
    out.push_back(
        RepairHistory{.replicated = history_->replicated, .rewound = std::exchange(history_->rewound, false)});
    view_.server.replicated = history_->replicated;  // if that fails, the next sample shows it
    return true;
  }
  return view_.record().rewinds < rewinds_;
}

void SyncProof::invalidate(Time now, std::string_view why, SyncEffects& out) {
  if (admission_.is_under_way()) return admission_.give_up(now, why, out);
  const std::string& replica = view_.leaving.empty() ? view_.record().in_sync : view_.leaving;
  if (is_invalid_ || view_.record().primary != view_.rules.self || replica.empty()) return;
  is_invalid_ = true;
  view_.hold_writes(true, out);
  out.push_back(Say{.level = Say::Level::warning, .text = fmt::format("{} must leave sync: {}", replica, why)});
}

/// What has invalidated the proof may be gone, so only the last report tells a new helper of it.
void SyncProof::read_last_report() {
  if (!may_inherit_ || (!view_.cluster.shared && view_.cluster.reports.empty())) return;  // the read may have failed
  may_inherit_ = false;
  const Report* const last = view_.report_of(view_.rules.self);
  if (last != nullptr && stays_unproven(*last, view_.own)) is_invalid_ = true;
}

void SyncProof::vouch() {
  acknowledgers_.vouch();
  outsiders_.clear();
}

}  // namespace systole::mysql
