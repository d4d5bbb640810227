// SPDX-License-Identifier: GPL-2.0-or-later
// The part of SyncCoordinator that proves at every sample of a primary what "in sync" relies on: only the cluster's
// replica can acknowledge, every commit waits for it, and the history continues. If a proof fails, the replica may lack
// acknowledged writes. It then loses its place, and gets it back only by a new barrier. See ADR 44.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "agents/mysql/protocol/sync_coordinator.hpp"
#include "common/base/probe.hpp"
#include "common/base/text.hpp"

namespace systole::mysql {

namespace {

constexpr Duration outsider_remembered = 5s;  // it may only be reconnecting

/// Returns a transaction that the server applied as a replica, and after which its binary log does not continue.
std::optional<std::string> first_not_continued(const SeenServer& server) {
  const GtidList& logged = server.logged.list;
  for (const Gtid& gtid : server.replicated) {
    const bool is_logged = logged.empty() || std::ranges::count(logged, gtid.domain, &Gtid::domain) > 0;
    if (is_logged && !contains(logged, {gtid})) return to_string(gtid);
  }
  return std::nullopt;
}

}  // namespace

void SyncCoordinator::prove(Time now, Effects& out) {
  if (!leads()) {
    counted_.reset();
    return history_.reset();
  }
  if (!server_.answers) return;
  check_readers(now, out);
  watch_for_lone_commits(now, out);
  check_history(now, out);
}

void SyncCoordinator::check_readers(Time now, Effects& out) {
  Acknowledgers::Verdict verdict = acknowledgers_.sample(server_.clients, server_.readers);
  if (now - outsiders_seen_at_ >= outsider_remembered) outsiders_.clear();
  if (verdict.proven) return unproven_since_.reset();
  // During an attempt, the confirmation shows who a single acknowledging reader is.
  const bool is_crowded = server_.clients > 1;
  if (is_crowded || joining_ == Joining::no)
    doubt(now, "another reader of the binary log may have acknowledged writes", out);
  if (!unproven_since_) unproven_since_ = now;
  // A dead connection of a replica is counted for a while. One that stays is another program on its machine.
  if (is_crowded && verdict.outsiders.empty() && rules_.instances < 3 && now - *unproven_since_ >= rules_.join_lag)
    for (const Reader& reader : server_.readers)
      if (!has(verdict.outsiders, reader.host)) verdict.outsiders.push_back(reader.host);
  if (verdict.outsiders.empty() || (!is_crowded && !doubts_ && is_fit(invited_))) return;
  const bool is_new = outsiders_.empty();
  outsiders_ = join(verdict.outsiders, " or ");
  outsiders_seen_at_ = now;
  if (is_crowded) next_attempt_ = std::max(next_attempt_, now + outsider_remembered);
  if (!is_new) return;
  probe("outside replica noticed");
  out.push_back(
      Say{.level = Say::Level::warning,
          .text = fmt::format("a semi-synchronous replica outside the cluster is connected from {}: no replica "
                              "can be in sync until semi-sync is off there",
                              outsiders_)});
}

/// Finds commits that were acknowledged although no replica has them, for example after KILL QUERY of a waiting
/// session. The counters also show what was changed and changed back between two samples.
void SyncCoordinator::watch_for_lone_commits(Time now, Effects& out) {
  if (!server_.source_on || (record().in_sync.empty() && joining_ != Joining::confirm)) return counted_.reset();
  const auto before = std::exchange(counted_, Counters{.alone = server_.alone, .lapses = server_.lapses});
  if (!before) return;
  const bool is_alone = server_.alone > before->alone;
  if (is_alone && !doubts_ && !record().in_sync.empty()) {
    probe("lone commits noticed");
    out.push_back(Say{.level = Say::Level::error,
                      .text = fmt::format("{} commits were acknowledged that no replica has: a client killed the query "
                                          "of a waiting session, or an administrator switched semi-sync off",
                                          server_.alone - before->alone)});
  }
  if (server_.lapses > before->lapses) return doubt(now, "semi-sync was switched off, or has timed out", out);
  if (is_alone) doubt(now, "commits did not wait for it", out);
}

/// The binary log of a primary only grows, and its gtid_slave_pos stays as it was at the promotion.
void SyncCoordinator::check_history(Time now, Effects& out) {
  const auto lost = history_ ? first_lost(history_->logged, server_.logged) : first_not_continued(server_);
  const auto unlogged = history_ ? diverged(server_.purged, history_->logged) : std::nullopt;
  if (!history_) history_ = {.logged = {}, .replicated = server_.replicated};
  history_->logged = server_.logged;
  if (lost || unlogged) {
    *history_ = {.logged = server_.logged, .replicated = {}, .rewound = true};
    rewinds_ = record().rewinds + 1;
  }
  if (unlogged) {
    out.push_back(Say{.level = Say::Level::warning,
                      .text = fmt::format("the transactions {} are in no binary log, as after loading a dump. All "
                                          "replicas need a new copy; make dumps with --set-gtid-purged=OFF instead",
                                          *unlogged)});
    doubt(now, "gtid_purged was set on the primary", out);
  } else if (lost) {
    out.push_back(Say{.level = Say::Level::warning,
                      .text = fmt::format("the history went backwards: the binary log no longer has transaction {}, as "
                                          "after RESET MASTER. All replicas need a new copy; to free disk space, use "
                                          "PURGE BINARY LOGS instead",
                                          *lost)});
    doubt(now, "the history went backwards", out);
  } else if (server_.log_closed && !std::exchange(history_->closed, true)) {
    rewinds_ = record().rewinds + 1;
    out.push_back(Say{.level = Say::Level::error,
                      .text = "the server has closed its binary log after an error, see its own log. All replicas lack "
                              "the writes since then, and need a new copy"});
    doubt(now, "the binary log is closed", out);
  } else if (position_of(server_.replicated) != position_of(history_->replicated)) {
    doubt(now, "gtid_slave_pos was set on the primary", out);
  }
}

/// Returns whether the history is not sound yet. Call this only while commits wait for no replica.
bool SyncCoordinator::repair_history(Effects& out) {
  if (history_ && history_->closed) {
    // The restart hides the gap in the log, so the cluster's record must show it first.
    if (cluster_.shared && cluster_.shared->rewinds >= rewinds_)
      out.push_back(KillServer{"the server must be restarted, because only that opens its binary log again"});
    return true;
  }
  if (history_ && (history_->rewound || position_of(server_.replicated) != position_of(history_->replicated))) {
    out.push_back(
        RepairHistory{.replicated = history_->replicated, .rewound = std::exchange(history_->rewound, false)});
    server_.replicated = history_->replicated;  // if that fails, the next sample shows it
    return true;
  }
  return record().rewinds < rewinds_;
}

void SyncCoordinator::doubt(Time now, std::string_view why, Effects& out) {
  if (joining_ != Joining::no) return give_up_joining(now, why, out);
  const std::string& replica = leaving_.empty() ? record().in_sync : leaving_;
  if (doubts_ || record().primary != rules_.self || replica.empty()) return;
  doubts_ = true;
  hold_writes(true, out);
  out.push_back(Say{.level = Say::Level::warning, .text = fmt::format("{} must leave sync: {}", replica, why)});
}

/// The cause of a doubt may be gone, so only the last report tells a new helper of it.
void SyncCoordinator::inherit_doubt() {
  if (!may_inherit_ || (!cluster_.shared && cluster_.reports.empty())) return;  // the read may have failed
  may_inherit_ = false;
  const Report* const last = report_of(rules_.self);
  if (last != nullptr && inherits_doubt(*last, own_)) doubts_ = true;
}

void SyncCoordinator::hold_writes(bool on, Effects& out) {
  if (server_.answers && std::exchange(server_.holds_writes, on) != on) out.push_back(HoldWrites{on});
}

}  // namespace systole::mysql
