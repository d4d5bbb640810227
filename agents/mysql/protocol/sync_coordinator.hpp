// SPDX-License-Identifier: GPL-2.0-or-later
// The decisions of the resident helper, as a state machine without I/O: step(now, event) returns effects. One helper
// runs beside each started instance. On the primary, it brings one replica in sync, which then receives every commit
// before it is acknowledged, and it writes this into the primary record. If the replica is lost, waiting writers
// continue only after the record no longer names it. On a replica, the helper leaves sync if the replica
// cannot keep it. The cluster manager decides which node is promoted, see may_promote().
//
// If the helper dies, waiting writers keep waiting, and nothing is lost. While the record names a replica, the helper
// must never turn off the semi-synchronous source: that would acknowledge writes that no other node has.
#pragma once

#include "agents/mysql/protocol/sync_roles.hpp"

namespace systole::mysql {

class SyncCoordinator {
 public:
  /// `own` is this node's copy of the record, as read from its disk.
  SyncCoordinator(SyncRules rules, Record own, Time begin);
  SyncCoordinator(const SyncCoordinator&) = delete;
  SyncCoordinator& operator=(const SyncCoordinator&) = delete;

  std::vector<SyncEffect> step(Time now, const SyncEvent& event);

  SyncState state() const;
  /// Returns whether the server is writable.
  bool leads() const { return view_.leads(); }
  bool has_several_replicas() const { return view_.has_several_replicas(); }
  const Record& record() const { return view_.record(); }
  /// By node, as they were last read.
  const std::map<std::string, Report>& reports() const { return view_.cluster.reports; }
  /// Returns whether the last attempt to read the record and the reports has succeeded.
  bool knows_cluster() const { return view_.cluster.shared.has_value(); }
  /// When the present state began, for display.
  Time since() const { return since_; }
  /// Input for may_promote() and is_eligible(). The caller must add must_follow and lacks, which depend on the datadir.
  PromotionFacts promotion_facts() const { return view_.promotion_facts(); }
  /// Returns whether the server has been applying a backlog, without a primary, ever since this helper began. That is
  /// the case after a postponed promotion, and may be after a start.
  bool is_draining() const { return replica_.is_draining(); }
  /// Returns whether a promotion would have to wait for that, or for the start of a node that may have more.
  bool would_promotion_wait() const;
  /// Returns whether the primary wants to hand its role over to this replica.
  bool is_successor() const;
  /// Returns until when no step is needed, as long as the server does not change; nullopt if something is under way.
  std::optional<Time> idle_until(Time now) const;

 private:
  void on(Time now, const ServerView& seen, SyncEffects& out);
  void on(Time now, const ClusterView& seen, SyncEffects& out);
  void on(Time now, const WriteEnded& ended, SyncEffects& out);
  void on(Time now, const BarrierEnded& ended, SyncEffects& out) { primary_.on(now, ended, out); }
  void on(Time now, const Confirmed& confirmed, SyncEffects& out) { primary_.on(now, confirmed, out); }
  void on(Time now, const OperatorConfirmation& word, SyncEffects& out);

  void agree_on_record(SyncEffects& out);
  void read(Time now, SyncEffects& out);
  Report report() const;
  void publish(SyncEffects& out);
  void note_role(Time now, bool writable);
  void note_state(Time now);

  SyncView view_;
  // Both exist all the time, because an invalid proof or a release outlasts a demotion.
  PrimarySync primary_;
  ReplicaSync replica_{view_};
  bool tail_undecided_ = false;  // it was writable, and may still have unacknowledged transactions
  SyncState last_state_ = SyncState::replica;
  Time since_;
  std::optional<Report> published_;
};

}  // namespace systole::mysql
