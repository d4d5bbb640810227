// SPDX-License-Identifier: GPL-2.0-or-later
// Keeps the record true between operations: it gives each sample of the server to the SyncCoordinator, performs the
// effects through the ports, and returns their results as events. Each call has a time limit, so that the next sample
// follows within seconds even if something hangs. The resident helper runs it.
#pragma once

#include <optional>
#include <string>

#include "agents/mysql/protocol/high_water.hpp"
#include "agents/mysql/protocol/ports.hpp"
#include "agents/mysql/protocol/replica_ranking.hpp"

namespace systole::mysql {

class SyncDriver {
 public:
  /// `instance` must outlive this object. `identity` and `own` were read from the disk, and are valid for its whole
  /// life.
  SyncDriver(const Instance& instance, std::string identity, Record own);

  /// What a step has found out for the helper's other duties.
  struct Outcomes {
    std::optional<ClusterView> cluster = {};  // if it was read
    std::string complaint = {};               // the last error that was logged
    std::string undone = {};                  // a change by hand that was reverted
  };
  /// Call this after each sample, about ten times a second.
  Outcomes step(ServerView seen);

  /// Publishes the promotion score if it has changed, and now and then again, because the cluster may have lost it.
  /// `gives_way`: another node should be promoted, because this one cannot write.
  void publish_score(const std::string& why_incomplete, bool gives_way);

  /// Asks another node's server, and notes why that has failed.
  Result<PeerHistory> ask(const std::string& node);
  /// Why the last question failed.
  const std::optional<Fault>& not_asked() const { return not_asked_; }
  void forget_question() { not_asked_.reset(); }

  const SyncCoordinator& sync() const { return sync_; }

 private:
  using Answer = std::optional<SyncEvent>;
  void feed(SyncEvent first);
  Answer act(const ReadCluster&);
  Answer act(const SetSource& set);
  Answer act(const CommitBarrier&);
  Answer act(const Confirm& confirm);
  Answer act(const WriteRecord& write);
  Answer act(const KeepOwn& keep);
  Answer act(const Acknowledge& set);
  Answer act(const EndStreams&);
  Answer act(const StopFollowing&);
  Answer act(const Flush& flush);
  Answer act(const FlushLazily& flush);
  Answer act(const HoldWrites& hold);
  Answer act(const RepairHistory& repair);
  Answer act(const AskStopped& ask);
  Answer act(const RevokeAckOnReconnect&);
  Answer act(const KillServer& kill);
  Answer act(const Publish& publish);
  Answer act(const Say& line);
  /// Calls `change` with the lock. While a repair has it, nothing is done, and a later sample decides again.
  Answer with_lock(const std::string& what, const std::function<Result<void>(const Lock&)>& change);
  Answer done(const Result<void>& result, const std::string& what);
  Freshness age_of_reports();
  void measure_merits();
  void keep_mark(const ServerView& seen);
  void give_up_takeover(const ServerView& seen);
  bool alone_acknowledges(const std::string& node);
  Time quickly() const { return instance_.within(instance_.rules.ack_timeout); }
  Time soon() const { return instance_.within(tool_timeout); }

  const Instance& instance_;
  std::string identity_;
  SyncCoordinator sync_;
  Time next_work_check_;
  Outcomes outcomes_;
  std::map<std::string, std::pair<std::int64_t, Time>> stamps_;  // by node: Age::stamp_s, and when it was first seen
  ReplicaRank merits_;
  AnswerMeter answers_;
  Time next_merits_{};
  History barrier_;
  std::optional<std::string> old_mark_;  // from before this helper; nullopt: not read yet
  bool is_below_mark_ = false, has_mark_failed_ = false;
  MarkMaker marks_;
  std::optional<Fault> not_asked_;
  std::optional<Record> confirmation_;  // the last one of the operator
  bool has_new_confirmation_ = false;
  std::optional<Record> not_kept_;  // could not be written to this node's copy of the record
  Time next_keeping_{};
  std::optional<Time> let_return_at_;
  Time next_return_{};
  std::optional<int> score_;  // as the cluster has it; nullopt: unknown
  Time next_score_{};
  std::string score_complaint_;
};

}  // namespace systole::mysql
