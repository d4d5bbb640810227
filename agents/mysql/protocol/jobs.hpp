// SPDX-License-Identifier: GPL-2.0-or-later
// What may run beside a server in each state of its instance, and the lock for changing that server (ADR 67).
#pragma once

#include <array>
#include <initializer_list>
#include <memory>
#include <string>
#include <string_view>

#include "common/base/time.hpp"

namespace systole::mysql {

enum class InstanceState {
  // An operation is running, and the helper is not.
  starting,
  changing_role,
  reloading,  // for new parameters, a new version or another manager
  stopping,
  // The helper names one of these after each sample.
  stopped,       // the server's process has ended
  unresponsive,  // the server does not answer
  primary,       // it is writable
  replica,       // it is a complete copy, and applies what it receives
  detached,      // it is read-only, and not such a replica
};

/// A background process. Each can be killed at any moment.
enum class Job {
  helper,
  start,        // continues a start that takes longer than its action (ADR 62)
  start_watch,  // has a failed start tried again when its cause may be gone
  repair,       // makes the server follow its primary, if necessary by a rollback or a new copy
  replacement,  // fetches a new copy for a server that does not start
  comparison,   // compares a replica's data with the primary's
  removal,      // deletes databases that are no longer needed
  donor,        // sends a copy to another node
  proxy,        // flushes the relay log before acknowledgements pass (ADR 63)
  upgrade,      // rebuilds the tables of an older release series
  archiver,     // appends the primary's transactions to this node's backups
  backup,       // takes a backup, and tests it
  restore,      // carries out a request of that kind
  follower,     // applies the transactions of a source outside the cluster (ADR 88)
};

class InstanceStates {
 public:
  constexpr InstanceStates(std::initializer_list<InstanceState> states) {
    for (const InstanceState state : states) bits_ |= 1U << static_cast<unsigned>(state);
  }
  constexpr bool contains(InstanceState state) const { return (bits_ >> static_cast<unsigned>(state) & 1U) != 0; }

 private:
  unsigned bits_ = 0;
};

struct JobSpec {
  Job job;
  std::string_view name;            // in the log, and of its pid file
  InstanceStates states;            // it is ended in any other state
  Duration timeout = {};            // the helper ends a job that runs longer; zero: no limit
  bool keeps_capabilities = false;  // else it has only those that it needs for the server and its files
};

/// In the order of Job. The helper comes first, because it would start the others again after they were ended.
inline constexpr std::array job_table = [] {
  using enum InstanceState;
  return std::array<JobSpec, 14>{{
      {Job::helper, "helper", {stopped, unresponsive, primary, replica, detached}},
      {Job::start, "start", {starting, reloading, stopped, unresponsive, primary, replica, detached}, {}, true},
      {Job::start_watch, "start-watch", {stopping, stopped}},
      {Job::repair, "repair", {unresponsive, replica, detached}, 48h},
      {Job::replacement, "replacement", {starting, stopping, stopped}, 48h},
      {Job::comparison, "comparison", {unresponsive, primary, replica, detached}},
      {Job::removal, "removal", {reloading, unresponsive, primary, replica, detached}, 24h},
      {Job::donor, "donor", {changing_role, reloading, unresponsive, primary, replica, detached}, 24h},
      {Job::proxy, "proxy", {starting, changing_role, reloading, stopping, unresponsive, replica, detached}},
      {Job::upgrade, "upgrade", {reloading, unresponsive, primary, replica, detached}, 24h},
      {Job::archiver, "archiver", {changing_role, stopped, unresponsive, primary, replica, detached}},
      {Job::backup, "backup", {unresponsive, primary, replica, detached}, 72h},
      {Job::restore,
       "restore",
       {starting, changing_role, reloading, stopping, stopped, unresponsive, primary, replica, detached},
       72h},
      {Job::follower, "follower", {unresponsive, primary}},
  }};
}();

constexpr const JobSpec& spec_of(Job job) {
  return job_table[static_cast<std::size_t>(job)];
}

struct JobStatus {
  enum class Kind {
    none,  // it was never started, or was ended on purpose
    runs,
    frozen,  // by a signal
    exited,  // by itself, or killed by another program
  };
  Kind kind = Kind::none;
  int pid = 0;
  bool is_alive() const { return kind == Kind::runs || kind == Kind::frozen; }
};

/// The proof that this process holds the instance's lock, which it does until this object or the process ends. Every
/// call that changes replication, grants write access or replaces data needs it. Closing or ending a server does not,
/// because that is safe at any moment, and must not wait.
class Lock {
 public:
  /// Only for Host::try_lock().
  explicit Lock(std::shared_ptr<void> holder) : holder_(std::move(holder)) {}
  Lock(Lock&&) = default;
  Lock& operator=(Lock&&) = default;

 private:
  std::shared_ptr<void> holder_;
};

/// What other processes ask of the job `repair`, or of `replacement` while no server runs.
struct RepairRequest {
  bool is_due = false;           // the helper is to start the job; it clears this
  bool wants_reconnect = false;  // set replication up again although it works, as with a new password
  bool wants_copy = false;       // an administrator wants a new copy
  std::string reason = {};       // why the database is to be replaced although it seems complete; "": it is not
  std::string refusal = {};      // why the last request for a copy or for an upgrade has failed
  std::string by = {};           // AdminRequest::by of that request
  bool operator==(const RepairRequest&) const = default;
};

/// How far the job `repair` has come, or how it has ended.
struct RepairProgress {
  enum class Kind {
    none,
    rejoining,        // errant transactions are being rolled back
    copying,          // a new copy is needed, and the job waits before it asks for one, or is completing it
    awaits_donor,     // it has asked for that copy
    awaits_stop,      // the copy is ready, and a session of the job keeps all writers out of the old database
    awaits_decision,  // a new copy is needed, but only a person may begin it
    blocked,          // the server cannot follow, and neither waiting nor a restart helps
    failed,           // it has diverged, and the agent is not allowed to repair that
  };
  Kind kind = Kind::none;
  std::string text = {};      // the present step, or why there is none
  std::string since = {};     // local date and time
  std::string obstacle = {};  // why the last attempts failed; "" as soon as a copy arrives
  bool operator==(const RepairProgress&) const = default;

  bool is_copying() const { return kind == Kind::copying || kind == Kind::awaits_donor || kind == Kind::awaits_stop; }
  bool is_under_way() const { return kind == Kind::rejoining || is_copying(); }
  bool needs_copy() const { return kind == Kind::awaits_decision || is_copying(); }
};

struct Repairs {
  RepairRequest request = {};
  RepairProgress progress = {};
  std::uint64_t rewinds_before_copy = 0;  // of the record, when the last complete copy was begun
  /// How often clients may have written to this replica since the primary was last found to have its history.
  /// Replication can run although they have, so nothing else would start the job again.
  std::uint64_t doubts = 0;
  bool operator==(const Repairs&) const = default;

  /// Returns whether the job has something left to do, or to check again.
  bool is_open() const {
    return request.wants_copy || request.wants_reconnect || progress.kind != RepairProgress::Kind::none;
  }
};

}  // namespace systole::mysql
