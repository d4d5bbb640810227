// SPDX-License-Identifier: GPL-2.0-or-later
// Makes this database a copy of a source outside the cluster, keeps it one, and opens it at the cutover (ADR 88). Its
// state is in the database itself, and is committed with the data. So it can be killed at any moment, and continue on
// whichever server is the primary then. It reaches the world only through its ports.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "agents/mysql/follower/replay.hpp"
#include "agents/mysql/protocol/source_report.hpp"
#include "common/base/time.hpp"

namespace systole::mysql {

/// Only the follower changes this. Times are in seconds since 1970.
struct FollowProgress {
  std::string position = {};     // the SourcePosition up to which all is applied or queued; "": there is no copy
  std::int64_t as_of_s = 0;      // see FollowReport
  std::int64_t applied_s = 0;    // the time of the last transaction that was applied
  std::uint64_t done_steps = 0;  // of the next one, if that commits in parts
  std::string pending = {};      // a GTID that exists if one more step is done
  std::string fault = {}, defect = {};
  std::string obstacle = {};  // what stops a cutover and needs an administrator, although no row differs
  std::int64_t proven_s = 0;  // when it was last compared; 0: a later event can have made it differ (ADR 76)
  bool operator==(const FollowProgress&) const = default;
};

struct FollowState {
  FollowStage stage = FollowStage::copying;
  std::int64_t serial = 0;  // grows with each change of the stage
  std::int64_t delay_s = 0;
  std::int64_t until_s = 0;        // the opening drops the queue from this time on; 0: nothing
  bool source_is_cluster = false;  // and closes itself when it learns of a cutover
  FollowProgress progress = {};
};
/// It has no name. An obstacle is reported as a defect.
FollowReport report_of(const FollowState& state);

/// What the follower shares with the commands.
class FollowStore {
 public:
  virtual ~FollowStore() = default;
  virtual Result<FollowState> load() = 0;
  /// Also stores `until_s`. With `copying`, the progress is forgotten. errc::conflict: the serial has changed.
  virtual Result<void> change_stage(const FollowState& from, FollowStage to) = 0;
};

using Checksums = std::map<std::string, std::string>;  // by a name for messages
/// Of an object that a copy need not have.
inline constexpr const char* any_checksum = "any";

/// After an error, the caller must reset() before it continues.
class FollowerPort {
 public:
  virtual ~FollowerPort() = default;
  /// Since 1970.
  virtual Duration time() = 0;
  /// Rolls this database's transaction back, and disconnects from the source.
  virtual void reset() = 0;

  /// Replaces all data by a snapshot of the source, and returns the position of that.
  virtual Result<std::string> copy() = 0;
  /// Takes the source's accounts over, with the right to read. Their other privileges, scheduled events and
  /// settings are kept for the cutover. Returns false if the source has locked the accounts for a cutover.
  virtual Result<bool> copy_accounts() = 0;
  /// Lets receive() go from this position to what the source has committed now. Returns the checksums at that end, if
  /// they are wanted.
  virtual Result<Checksums> begin_round(const std::string& position, bool with_checksums) = 0;
  /// Returns no steps at the end of the round. errc::archive_ended: the source no longer has that part of its log.
  virtual Result<ReplaySteps> receive() = 0;
  /// Returns whether the source is closed. One that is a cluster gets the state, and stays closed in this stage.
  virtual Result<bool> report(const FollowState& state) = 0;

  // The next two are a part of the transaction that commit() ends.
  virtual Result<void> change(const ReplayStep& step) = 0;
  virtual Result<void> enqueue(const ReplayStep& step) = 0;
  /// Returns some of the steps that follow this id.
  virtual Result<ReplaySteps> queued(std::uint64_t after) = 0;
  /// Stores the progress, and removes the queue up to this id. errc::conflict: the serial has changed.
  virtual Result<void> commit(const FollowState& state, std::uint64_t dequeued) = 0;
  /// Returns a GTID that will exist only if define() has run with it.
  virtual Result<std::string> unused_gtid() = 0;
  virtual Result<void> define(const ReplayStep& step, const std::string& gtid) = 0;
  virtual Result<bool> exists(const std::string& gtid) = 0;
  virtual Result<Checksums> checksums() = 0;
  /// Lets clients write. Returns what the server has refused of the privileges and events. It can be repeated.
  virtual Result<std::string> open() = 0;
};

class Follower {
 public:
  /// `may_copy_again`: if a part of the source's log is missing, the data is replaced without an administrator.
  Follower(FollowStore& store, FollowerPort& port, bool may_copy_again)
      : store_(store), port_(port), may_copy_again_(may_copy_again) {}
  /// Does what is due. An error means that not even the fault could be stored.
  Result<void> poll();

 private:
  Result<void> load();
  Result<void> advance();
  std::string why_cutover_ends();
  Result<void> give_up(const std::string& obstacle);
  Result<void> copy();
  Result<void> follow();
  Result<void> compare_if_due();
  Result<void> prepare_cutover();
  Result<void> open();
  Result<void> fail(const Error& error);
  Result<void> copy_accounts();
  Result<void> run_round(bool compares);
  Result<void> take(ReplayStep& step);
  Result<void> apply_queue(std::int64_t before_s);
  Result<void> apply(const ReplayStep& step);
  Result<void> commit();

  FollowStore& store_;
  FollowerPort& port_;
  const bool may_copy_again_;
  FollowState state_;
  FollowProgress stored_;
  std::uint64_t steps_ = 0;  // of the present transaction
  std::uint64_t dequeued_ = 0;
  std::int64_t applying_s_ = 0;               // the time of the last step from the queue
  std::string format_;                        // the context of the last change
  bool has_accounts_ = false;                 // as the source has them now
  std::string why_no_accounts_;               // if that may last
  std::string why_uncompared_;                // once that has lasted
  std::optional<Duration> uncompared_since_;  // the first of the comparisons that have failed in a row
  unsigned failures_ = 0;
  Duration committed_{}, reported_{}, failed_{}, pause_{}, asked_{};
  Duration worked_{}, staged_ = port_.time();  // its last round without a fault, and the last change of the stage
  Duration compared_ = port_.time(), rest_{};
};

/// Carries a cutover out or cancels it, for a command. After an interruption, either can be done again.
class Cutover {
 public:
  struct Actions {
    /// These two are for a source that is not a cluster, and can be repeated.
    std::function<Result<void>()> close_source, reopen_source;
    /// Waits for a moment. An error cancels the cutover, unless it is too late for that.
    std::function<Result<void>(const FollowState&)> wait;
  };
  Cutover(FollowStore& store, Actions actions) : store_(store), actions_(std::move(actions)) {}

  /// Succeeds when clients can write. An error also says whether the source is open.
  Result<void> run();
  /// Errc::refused: it is too late.
  Result<void> cancel();

 private:
  Result<void> attempt();

  FollowStore& store_;
  const Actions actions_;
};

}  // namespace systole::mysql
