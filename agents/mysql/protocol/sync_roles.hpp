// SPDX-License-Identifier: GPL-2.0-or-later
// The parts of the SyncCoordinator, by role. They all refer to its SyncView.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "agents/mysql/protocol/sync_events.hpp"

namespace systole::mysql {

using SyncEffects = std::vector<SyncEffect>;

/// What both roles know of the server and the cluster, and the effects that change this knowledge.
struct SyncView {
  SyncRules rules;
  Record own;  // this node's copy
  ServerView server = {};
  std::optional<Time> led_since = {};  // since when the server is writable, by its own answers
  ClusterView cluster = {};
  bool reading = false;              // the cluster has not answered yet
  Time asked_at = {};                // when it was last asked
  std::optional<Time> read_at = {};  // when it has answered; nullopt: `cluster` must not be relied on
  Time next_read = {};
  std::optional<WriteRecord> writing = {};
  std::optional<Record> confirmed = {};   // see OperatorConfirmation
  std::string leaving = {};               // the replica that the cluster's record no longer names, but `own` does
  std::function<Report()> publish_first;  // returns SetSource::first

  const Record& record() const;
  bool leads() const { return led_since.has_value(); }
  bool is_in_sync_replica() const { return !leads() && is_in_sync(record(), rules.self, rules.identity); }
  Durability durability() const { return durability_in_force(rules.durability, cluster.unguarded); }
  PromotionFacts promotion_facts() const;
  /// nullptr: the node has published nothing.
  const Report* report_of(const std::string& node) const;
  std::string identity_of(const std::string& node) const;
  bool is_member(const std::string& node) const;
  /// Returns whether the primary serves with a newer release series than this server's (ADR 54).
  bool has_newer_primary() const;
  /// Returns whether the node's replica could be brought in sync.
  bool is_fit(const std::string& node) const;
  /// Returns whether it also reports nothing that would make it a bad primary.
  bool is_sound(const std::string& node) const;
  /// Chooses among the fit ones; "": none is eligible.
  std::string best_replica(const std::function<bool(const std::string&)>& is_eligible) const;
  /// The reports count, too, because a helper is not restarted when a further node joins.
  bool has_several_replicas() const { return rules.instances > 2 || cluster.reports.size() > 2; }

  /// Does nothing while another write is under way, or while the cluster's record is unknown.
  void write(const Record& wanted, bool own_first, SyncEffects& out);
  void set_source(bool on, SyncEffects& out);
  void hold_writes(bool on, SyncEffects& out);
};

/// Decides when the in-sync replica should leave sync in favour of another one (ADR 85).
class Succession {
 public:
  explicit Succession(const SyncView& view) : view_(view) {}

  /// See Report::prefers.
  const std::string& preferred() const { return preferred_; }
  /// Call this while a replica is in sync.
  void review(Time now, SyncEffects& out);
  /// Call this while none is. Returns the preferred one, once.
  std::string take(Time now);

 private:
  std::string challenger() const;

  const SyncView& view_;
  std::string preferred_, challenger_;
  Time challenged_at_{}, changed_at_{};
  unsigned changes_ = 0;  // that no request has asked for, since the last day without any
  std::string served_;    // AdminRequest::by: a request ends the redundancy only once
};

/// The way of a replica into sync: the primary invites it, commits a barrier, and has it confirm that barrier.
class Admission {
 public:
  Admission(SyncView& view, Time begin);

  /// The replica that may acknowledge; "": none.
  const std::string& invited() const { return invited_; }
  bool is_under_way() const { return joining_ != Joining::no; }
  bool is_past_barrier() const { return joining_ == Joining::confirm; }
  /// Returns whether a commit has waited too long for the invited replica.
  bool is_late(Time now) const;

  Succession& succession() { return succession_; }
  const Succession& succession() const { return succession_; }

  void note_sample() { confirm_due_ = true; }
  void note_progress(Time now);
  /// Invites a replica, and returns whether the barrier can be committed now.
  bool is_ready(Time now, bool has_outsiders, SyncEffects& out);
  void commit_barrier(SyncEffects& out);
  void on(Time now, const BarrierEnded& ended, SyncEffects& out);
  void confirm(Time now, SyncEffects& out);
  /// Returns whether the replica is in sync.
  bool on(Time now, const Confirmed& confirmed, SyncEffects& out);

  /// Ends an attempt, because the record names a replica, or because this server is no longer the primary.
  void end(std::string in_sync);
  void give_up(Time now, std::string_view why, SyncEffects& out);
  /// Delays the next attempt, each time for longer.
  void back_off(Time now);
  void postpone(Time until) { next_attempt_ = std::max(next_attempt_, until); }

 private:
  bool invite(Time now, bool has_outsiders, SyncEffects& out);
  std::string candidate(Time now);

  SyncView& view_;
  std::string invited_;
  Time invited_at_;
  Succession succession_{view_};
  std::optional<Time> turn_ends_;  // of the invited replica, if another one is fit
  std::set<std::string> tried_;    // these have not got in sync in their turn
  enum class Joining { no, barrier, confirm } joining_ = Joining::no;
  bool confirming_ = false;   // the answer has not come yet
  bool confirm_due_ = false;  // the replica is asked at most once per sample
  Time barrier_at_;
  std::vector<Reader> barrier_readers_;  // before the barrier was committed
  Time next_attempt_, next_ending_;
  Time invites_from_{};
  Duration back_off_;
  std::uint64_t receiving_seen_ = 0;  // Report::receiving of the invited replica
  std::optional<Time> progress_at_;   // when that was last seen to change
};

/// Proves at every sample of a primary what "in sync" relies on: only the cluster's replica can acknowledge, every
/// commit waits for it, and the history continues. If a proof fails, the replica may lack acknowledged writes. It must
/// then leave the record, and returns only by a new barrier (ADR 44).
class SyncProof {
 public:
  SyncProof(SyncView& view, Admission& admission)
      : view_(view),
        admission_(admission),
        may_inherit_(view.own.primary == view.rules.self && !view.own.in_sync.empty()) {}

  /// See Report::sync_unproven. It lasts until commits no longer depend on that replica.
  bool is_invalid() const { return is_invalid_; }
  /// Returns whether the report of an earlier helper may say sync_unproven, and is not read yet.
  bool awaits_last_report() const { return may_inherit_ && !is_invalid_; }
  /// See Report::outsiders.
  const std::string& outsiders() const { return outsiders_; }
  /// The record must count at least so many.
  std::uint64_t rewinds() const { return rewinds_; }

  void prove(Time now, SyncEffects& out);
  bool restore_history(SyncEffects& out);
  void invalidate(Time now, std::string_view why, SyncEffects& out);
  void read_last_report();
  void reset() { is_invalid_ = false; }
  /// Call this when the source was turned on or off.
  void restart_count() { counted_.reset(); }
  /// See Acknowledgers::vouch().
  void vouch();

 private:
  void check_readers(Time now, SyncEffects& out);
  void watch_for_lone_commits(Time now, SyncEffects& out);
  void check_history(Time now, SyncEffects& out);

  SyncView& view_;
  Admission& admission_;
  bool is_invalid_ = false, may_inherit_;
  struct Counters {
    std::uint64_t alone, lapses;
  };
  std::optional<Counters> counted_;  // at the last sample, if commits had to wait for a replica
  Acknowledgers acknowledgers_;
  std::optional<Time> unproven_since_;
  std::string outsiders_;
  Time outsiders_seen_at_{};
  struct Continuity {
    History logged;        // at the last sample
    GtidList replicated;   // as it must stay
    bool rewound = false;  // and not repaired yet
    bool closed = false;   // see ServerView::log_closed
  };
  std::optional<Continuity> history_;
  std::uint64_t rewinds_ = 0;
};

/// Decides when commits wait for a replica, and when the primary continues without it.
class PrimarySync {
 public:
  PrimarySync(SyncView& view, Time begin);

  bool is_stalled() const { return stalled_since_.has_value(); }
  bool is_admitting() const { return admission_.is_under_way(); }
  const SyncProof& proof() const { return proof_; }
  void describe(Report& report) const;

  // The view has each event already.
  void note_sample(Time now, const ServerView& before, SyncEffects& out);
  void note_cluster(Time now);
  void note_stored(Time now, const Record& record, SyncEffects& out);
  void on(Time now, const BarrierEnded& ended, SyncEffects& out) { admission_.on(now, ended, out); }
  void on(Time now, const Confirmed& confirmed, SyncEffects& out);

  /// Call this after each event while the server is writable and answers, and rest() while it is read-only.
  void lead(Time now, SyncEffects& out);
  void rest(SyncEffects& out);

 private:
  void lead_alone(Time now, SyncEffects& out);
  bool go_alone(Time now, SyncEffects& out);
  bool is_out(const std::string& node) const;
  void note_release();
  void lead_in_sync(Time now, SyncEffects& out);
  void release(Time now, SyncEffects& out);
  void ask_stopped(Time now, SyncEffects& out);
  void complain(Time now, SyncEffects& out);
  void set_source(bool on, SyncEffects& out);
  void restore_source(Time now, SyncEffects& out);

  SyncView& view_;
  Admission admission_;
  SyncProof proof_;
  std::optional<Time> stalled_since_;
  std::optional<Record> stored_;           // the last record that the cluster is known to have stored
  Evidence released_by_ = Evidence::none;  // why the replica is being removed from the record
  Time left_at_{};                         // when this node had removed it
  Record left_by_;                         // the first record seen that no longer names it
  bool renounced_ = false;                 // it has such a record on its own disk
  Time next_question_{}, next_complaint_;
};

/// Decides whether a replica acknowledges, and whether it stays in sync.
class ReplicaSync {
 public:
  explicit ReplicaSync(SyncView& view) : view_(view) {}

  /// See SyncCoordinator::is_draining().
  bool is_draining() const { return is_draining_ && view_.record().primary != view_.rules.self; }
  /// Returns whether the cluster should be read more often than usual.
  bool is_urgent() const;
  /// `was_behind`: by the last report.
  void describe(Report& report, bool was_behind) const;

  /// The view has the sample already.
  void note_sample(Time now, const ServerView& before);
  /// Call this after each event while the server is read-only.
  void decide(Time now, SyncEffects& out);

 private:
  bool must_flush() const;
  void flush(bool may_acknowledge, SyncEffects& out);
  bool may_flush_lazily() const;
  void acknowledge(Time now, bool wanted, SyncEffects& out);
  void stay_in_sync(Time now, const Report* primary, SyncEffects& out);
  void check_whether_heard(bool waits_in_vain, SyncEffects& out);
  void leave_sync(std::string_view why, SyncEffects& out);
  void note_received();
  void note_backlog(Time now);
  unsigned behind_in_steps(bool was) const;

  SyncView& view_;
  bool is_draining_ = true;  // unknown until the server has answered
  unsigned failover_s_ = 0;  // these two are in the report, and change less often than the samples
  std::uint64_t receiving_ = 0;
  Time next_receiving_{};
  History received_;  // the most that it had while in sync with the primary of received_epoch_
  std::uint64_t received_epoch_ = 0;
  bool has_flushed_ = false;    // since it may acknowledge
  bool sets_flushing_ = false;  // until then, sync_relay_log is left to the server's configuration
  Time silent_since_{};         // when the server was last seen to have stopped acknowledging
  std::optional<Time> broken_since_;
  std::optional<Time> unheard_since_;  // it receives and acknowledges, but the primary still waits for it
  std::optional<Time> restarted_at_;   // the receiver, because the primary asked for it
};

}  // namespace systole::mysql
