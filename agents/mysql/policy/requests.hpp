// SPDX-License-Identifier: GPL-2.0-or-later
// Carries out an administrator's request (admin_request.hpp). Whether it may begin, and what comes next, is a function
// of the request and of what the nodes report now, so a new helper continues it.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "agents/mysql/protocol/admin_request.hpp"
#include "agents/mysql/protocol/ports.hpp"

namespace systole::mysql {

/// Returns the id of the constraint by which the primary returns to its home, also after a switchover.
inline std::string home_constraint(const std::string& resource) {
  return resource + "-home";
}

/// Returns why the nodes other than the primary's cannot take over.
std::vector<Obstacle> obstacles_to_takeover(const DatabaseFacts& facts, std::string_view resource);

/// Returns the node that can become the primary now: `wanted`, or any if that is "". The error says why none can. This
/// is also the condition for a step that takes a replica out of service.
Result<std::string> switch_target(const DatabaseFacts& facts, std::string_view resource, const std::string& wanted);
/// The same, but `wanted` may also be a healthy replica that must get in sync first.
Result<std::string> eventual_target(const DatabaseFacts& facts, std::string_view resource, const std::string& wanted);

/// Returns whether the node reports that its replica cannot continue as it is.
bool needs_copy(const DatabaseFacts& facts, const std::string& node);
/// Fails if the database on the node must not be replaced by a copy of the primary's now.
Result<void> may_reseed(const DatabaseFacts& facts, const std::string& node);

/// Returns the request for `systole mysql force`. It is valid only for this record, and this database on the node.
AdminRequest force_request(const DatabaseFacts& facts, const std::string& node, bool restored);

struct RequestFacts {
  std::string self;  // the node that has the request
  DatabaseFacts database;
  std::int64_t now_s = 0;
  /// In Stage::checking: what speaks against the switchover or the copy; "": nothing; nullopt: not known yet.
  std::optional<std::string> objection = {};
};

/// Returns the request in its next stage, or as it is.
AdminRequest next_step(AdminRequest request, const RequestFacts& facts);

/// Returns a node's current request after its helper has found `filed` in the inbox. One runs at a time, so `filed` is
/// dropped if another one is open, and fails if it would disturb a change of the settings.
AdminRequest admit_request(AdminRequest filed, const std::optional<AdminRequest>& current, bool is_changing_settings);
/// Returns false also for an open request that no helper has continued in time, or whose primary has yielded.
bool is_under_way(const AdminRequest& request, const Record& record, std::int64_t now_s);
/// Returns restoring_node() if its request is under way, or else "".
std::string node_that_restores(const DatabaseFacts& facts, std::int64_t now_s);
/// Returns AdminRequest::by of a reported request that restarts or copies servers, or else "". See
/// CheckReport::examined_for.
std::string requester_of_restart(const std::map<std::string, Report>& reports);

/// Errc::exists: a node reports a request that is in the way of `wanted`.
Result<void> check_turn(const AdminRequest& wanted, const DatabaseFacts& facts);
/// The dry run: fails with the reason if the request could not take its first step now.
Result<void> may_begin(AdminRequest request, const DatabaseFacts& facts);

/// What only requests need of the machine, beside the ports of the Instance.
class RequestPort {
 public:
  virtual ~RequestPort() = default;
  /// Checks whether the request's switchover would be short and would end no long transaction, or whether its copy can
  /// be made. Begins the check unless it is running, and does not wait. Returns RequestFacts::objection, and is then
  /// complete.
  virtual std::optional<std::string> poll_check(const AdminRequest& request) = 0;
  virtual void cancel_check() = 0;
  /// Starts the job `upgrade`. If that fails, it stores `by` and the reason in the RepairRequest.
  virtual Result<void> start_upgrade(const std::string& by) = 0;
  /// Removes the constraints of `systole move`, which would keep the primary where it is.
  virtual Result<void> clear_moves(Time deadline) = 0;
  /// Stores what NodeState::operator_confirmed() returns.
  virtual Result<void> confirm(const Record& record, const std::string& identity) = 0;
};

/// The helper's part: it reads the request of its node, stores each new stage, and does what that needs.
class RequestPolicy {
 public:
  /// Both must outlive this object.
  RequestPolicy(const Instance& instance, RequestPort& port) : instance_(instance), port_(port) {}

  /// Call this before each step of the SyncDriver, with the last reports. It sets the sample's Tasks::request and its
  /// answer.
  void step(ServerView& seen, const std::map<std::string, Report>& reports);
  /// Has the current request read again, because a job may have stored one.
  void reread() { is_known_ = false; }

 private:
  Result<void> read(Time deadline);
  Result<void> store(const std::optional<AdminRequest>& request, Time deadline);
  void advance();
  Result<void> prepare(const AdminRequest& next, const DatabaseFacts& facts, Time deadline);
  void call_manager(const AdminRequest& request, const DatabaseFacts& facts);
  void request_restart(const std::map<std::string, Report>& reports);
  void take_copy_request(ServerView& seen, const AdminRequest& request, bool is_faulty);
  void take_upgrade_request(ServerView& seen, const AdminRequest& request);
  bool is_open() const { return request_ && request_->is_open(); }

  const Instance& instance_;
  RequestPort& port_;
  bool is_known_ = false;                // request_ is what the manager has
  std::optional<AdminRequest> request_;  // a closed one stays for a while, so that its command can read the result
  std::optional<Time> read_at_, restart_awaited_since_;
  Time next_repetition_{}, next_upgrade_{};
};

}  // namespace systole::mysql
