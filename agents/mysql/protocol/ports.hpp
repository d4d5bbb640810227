// SPDX-License-Identifier: GPL-2.0-or-later
// The ports of the database controller: all that it can learn or change. It has no other I/O and reads no clock, so the
// simulator runs the same code as the agent (ADR 56).
//
// A call with a deadline returns by then. If it fails, its effect may have happened nevertheless. The controller can be
// killed before or after any call, so it never relies on a destructor or on a later call to make the state safe.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "agents/mysql/protocol/admin_request.hpp"
#include "agents/mysql/protocol/errors.hpp"
#include "agents/mysql/protocol/facts.hpp"
#include "agents/mysql/protocol/failover_readiness.hpp"
#include "agents/mysql/protocol/jobs.hpp"
#include "agents/mysql/protocol/server_version.hpp"
#include "agents/mysql/protocol/sync_coordinator.hpp"
#include "common/base/exit_codes.hpp"
#include "common/base/result.hpp"

namespace systole::mysql {

/// The result of an operation, for the cluster manager.
struct Reply {
  OcfCode code = OcfCode::ok;
  std::string reason = {};  // why it failed
  /// Only of a start: the server is still recovering, or has no database yet. The manager is told that the start has
  /// succeeded, because it would restart the server, and the operation is repeated in the background (ADR 62).
  bool continues = false;
  bool is_ok() const { return code == OcfCode::ok; }
};
inline Reply failure(std::string reason) {
  return {.code = OcfCode::error, .reason = std::move(reason)};
}

/// How a server is started.
struct Launch {
  bool cuts_tail = false;     // crash recovery removes the transactions that were never acknowledged
  bool acknowledges = false;  // as a replica, from its first connection on
  bool flushes = false;       // its relay log, before it acknowledges
  std::string primary = {};   // the node that has every acknowledged transaction, if `cuts_tail`
  /// Is asked every second. True ends the wait for the server's answer with Errc::timeout.
  std::function<bool()> gives_way = [] { return false; };
};

/// The history of another server, as it reports it.
struct PeerHistory {
  History state = {};     // for diverged(): all that it has, also if the commit still waits, and who wrote it
  History position = {};  // everything that it has applied or written
  bool writable = false;  // it is a primary, and not just a server that answers
  History logged = {};    // what it can send to a replica
  Version version = {};
  std::optional<std::uint32_t> server_id = {};
  bool acknowledges = false;  // as a replica, on its present connection
  History written = {};       // the part of `state` that its binary log confirms
};

/// How this server's history relates to the primary's.
enum class Relation {
  unrelated,  // nothing in common: another database, which only an administrator may discard
  subset,     // the primary has all of it
  ahead,      // it has transactions that the primary does not have
};

/// Returns whether this replica may acknowledge. It is asked at the last moment, because the answer can change.
using MayAcknowledge = std::function<bool()>;

/// The database server of this instance.
class Server {
 public:
  virtual ~Server() = default;

  /// An error means that this is unknown.
  virtual Result<bool> is_running() = 0;
  /// Watches the server's process, at most until the deadline, and returns whether it uses a processor or a disk.
  virtual bool is_working(Time deadline) = 0;
  /// Returns whether prepare() is going to create a database, which takes seconds.
  virtual bool must_create_database() = 0;
  /// Provides folders and a database before a launch. `record` is the newest known one.
  virtual Reply prepare(const Lock& lock, const Record& record, Time deadline) = 0;
  /// Marks the database as incomplete if a crash may have changed tables that recovery does not restore. Returns the
  /// reason, or "". The next launch removes the traces of that crash.
  virtual Result<std::string> check_last_exit() = 0;
  /// Starts the server read-only and without replication, and waits until it answers. Errc::io: it has exited by
  /// itself, which it also does if it cannot cut its tail.
  virtual Result<void> launch(const Lock& lock, const Launch& launch, Time deadline) = 0;
  /// Compares the recovered database with its binary log, and marks it if something is missing. If that fails, all
  /// tables become unproven. An error means that this could not be stored either.
  virtual Result<void> check_recovery(bool is_replica, Time deadline) = 0;
  /// Makes a running server fit for replication, also one that another program has started: read-only, and with an
  /// unused server_id.
  virtual Reply make_ready(const Lock& lock, Time deadline) = 0;
  /// Gives up a copy that is incomplete, if there is one. No job may be writing it.
  virtual Result<void> abandon_copy(const Lock& lock) = 0;
  /// Ends the server, and kills it if it takes too long. Succeeds if none is running. A clean shutdown would complete
  /// the commits that wait for a replica; `kills` prevents that.
  virtual Result<void> shut_down(bool kills, Time deadline) = 0;
  /// Returns whether a clean shutdown may also tell the clients of those commits that they have succeeded.
  virtual bool acknowledges_at_shutdown() const = 0;
  /// Sends SIGKILL, and does not wait.
  virtual Result<void> kill() = 0;

  /// Returns a complete sample, or the failure.
  virtual Result<Sample> status(Time deadline) = 0;
  /// Never fails: an answer that is missing is in the sample.
  virtual ServerView sample(Time deadline) = 0;
  /// The position up to which transactions are applied or were written here.
  virtual Result<History> applied(Time deadline) = 0;
  /// Everything that was written, applied or received here, with all that is known about who wrote it.
  virtual Result<History> history(Time deadline) = 0;
  /// The record of the last promotion or barrier in the database; none if there was neither.
  virtual Result<Record> stored_record(Time deadline) = 0;

  /// Finds out now how to reach these nodes, so that later questions take less time.
  virtual void locate(const std::vector<std::string>& nodes) = 0;
  /// Errc::too_big: that server has no free connection.
  virtual Result<PeerHistory> ask_peer(const std::string& node, Time deadline) = 0;
  virtual Result<Relation> relation_to(const std::string& node, Time deadline) = 0;

  /// Replicates from the node's server, and returns that one's position. It keeps what was received before.
  /// Before replication starts, that position becomes the one at which Manifest::must_follow() ends.
  /// errc::diverged: this database cannot follow as it is. Errc::protocol: it must be upgraded first.
  virtual Result<History> follow(const Lock& lock, const std::string& node, const MayAcknowledge& acknowledges,
                                 Time deadline) = 0;
  /// Each starts one thread while the other one runs, which keeps the relay log.
  virtual Result<void> start_receiver(const Lock& lock, Time deadline) = 0;
  virtual Result<void> start_applier(const Lock& lock, Time deadline) = 0;
  /// Waits until replication runs and `position` is applied.
  virtual bool catch_up(const History& position, Time deadline) = 0;
  /// Stops the receiver, applies everything received, and returns the position. Errc::corrupt: that will never be
  /// possible. Nothing is deleted in any case.
  virtual Result<History> drain(const Lock& lock, Time deadline) = 0;
  struct Abandoned {
    History position;
    Result<void> archived = {};
  };
  /// Stops the applier, and tries to archive what it has not applied.
  virtual Result<Abandoned> abandon_received(const Lock& lock, Time deadline) = 0;
  /// Restarts the receiver, so that it acknowledges on the new connection only, or not at all.
  virtual Result<void> acknowledge(const Lock& lock, bool on, Time deadline) = 0;
  virtual Result<void> revoke_acknowledgement_on_reconnect(const Lock& lock, Time deadline) = 0;
  virtual Result<void> flush_relay_log(const Lock& lock, bool on, Time deadline) = 0;
  /// See FlushLazily. Turning it off costs nothing if it is not on.
  virtual Result<void> flush_lazily(const Lock& lock, bool on, Time deadline) = 0;
  /// Deletes the settings of replication and the relay log.
  virtual Result<void> end_replication(const Lock& lock, Time deadline) = 0;

  /// Takes a server_id that no transaction has, and continues the numbers after the applied position.
  virtual Result<void> renew_server_id(const Lock& lock, Time deadline) = 0;
  /// Logs the removal of tables that crash recovery has removed although the binary log contains them.
  virtual Result<void> drop_lost_tables(const Lock& lock, Time deadline) = 0;
  /// Commits the record as the first transaction of an epoch.
  virtual Result<void> begin_epoch(const Lock& lock, const Record& record, Time deadline) = 0;
  /// Sets whether commits wait for a replica. Turning it off acknowledges those that wait.
  virtual Result<void> set_semi_sync(const Lock& lock, bool on, Time deadline) = 0;
  /// Commits a transaction, and returns its GTID.
  virtual Result<History> commit_barrier(const Record& record, Time deadline) = 0;
  virtual Result<void> hold_writes(bool on, Time deadline) = 0;
  virtual Result<void> end_streams(Time deadline) = 0;
  virtual Result<void> repair_history(const Lock& lock, const RepairHistory& repair, const Record& record,
                                      Time deadline) = 0;

  /// Lets clients write.
  virtual Result<void> open(const Lock& lock, Time deadline) = 0;
  /// Makes the server read-only. Errc::timeout: commits still wait for a replica.
  virtual Result<void> close(Time deadline) = 0;
  /// Closes a writable server that was never promoted. Returns whether it was one.
  virtual Result<bool> close_if_replica(Time deadline) = 0;
  /// Ends the connections of all clients.
  virtual void dismiss_clients(bool was_writable, Time deadline) = 0;
  /// Removes the replication connections that others have made. `was_primary`: that includes the default one, because a
  /// promotion has removed the agent's, unless this server has since followed `successor` ("": there is none). Fails if
  /// that matters and is unknown.
  virtual Result<void> remove_outside_sources(bool was_primary, const Result<std::string>& successor,
                                              Time deadline) = 0;
  // Scheduled events run only on the primary. A failure is only logged: the database is more important.
  virtual void take_over_events(Time deadline) = 0;
  virtual void hand_over_events(Time deadline) = 0;
};

/// What can prove that a silent node is out.
struct Safeguards {
  bool majority = false;  // a majority has stored each write that was answered: crmd with three or more votes
  bool fencing = false;   // the cluster fences lost nodes before it recovers their resources
  bool any() const { return majority || fencing; }
};

/// The cluster manager, as one resource on one node sees it.
class Manager {
 public:
  virtual ~Manager() = default;

  /// Returns a record that does not exist() if the cluster has none. Errc::invalid: it is damaged.
  virtual Result<Record> record(Time deadline) const = 0;
  /// Replaces the cluster's record if it is equal to `from` at that moment, else returns `refused`. `done` means that
  /// the cluster has accepted it, and where Safeguards::majority is true, that a majority has stored it.
  virtual Outcome replace_record(const Record& from, const Record& wanted, Time deadline) const = 0;

  virtual Result<std::vector<std::string>> members(Time deadline) const = 0;
  virtual Result<Safeguards> safeguards(Time deadline) const = 0;
  /// The time by which the manager dates fencings, in seconds since 1970.
  virtual std::int64_t wall_seconds() const = 0;
  /// Returns whether the cluster has fenced the node since it was last seen, and the node is not back.
  virtual Result<bool> fenced(const std::string& node, std::int64_t last_seen_s, Time deadline) const = 0;
  /// Pacemaker lets a node that shuts down go before another one is promoted, and its report goes with it. In that
  /// case, this stores in the configuration that the record's primary, which is this node, has stopped its server.
  virtual Result<void> hand_over(const Record& record, Time deadline) const = 0;
  enum class Handover { none, stands, node_is_back };
  /// Returns whether the primary has done that under this record, and whether its node has joined again since.
  virtual Result<Handover> handover_of(const Record& record, Time deadline) const = 0;

  // What the nodes publish, by node.
  virtual Result<std::map<std::string, Report>> reports(Time deadline) const = 0;
  virtual Result<std::map<std::string, std::string>> histories(Time deadline) const = 0;
  virtual Result<void> publish(const Report& report, Time deadline) const = 0;
  virtual Result<void> withdraw_report(Time deadline) const = 0;
  virtual Result<void> publish_history(const History& history, Time deadline) const = 0;
  /// Returns this node's high-water mark; "": it has none. Pacemaker keeps no marks.
  virtual Result<std::string> mark(Time deadline) const = 0;
  virtual Result<void> set_mark(const std::string& text, Time deadline) const = 0;

  /// Returns the score that the location constraints give the node as the primary, see preference_xpath().
  virtual Result<int> preference(const std::string& node, Time deadline) const = 0;
  /// Sets the promotion score of this node; nullopt deletes it.
  virtual Result<void> set_score(std::optional<int> score, Time deadline) const = 0;
  virtual Result<void> set_score_of(const std::string& node, int score, Time deadline) const = 0;
  /// Keeps the instance away from the node for a while, or lets it run there again. The stop of a replica lifts the
  /// ban, so for a replica it is a restart that does not count as a failure.
  virtual Result<void> set_banned(const std::string& node, bool banned, Time deadline) const = 0;
  /// Has the stopped instance on that node probed.
  virtual Result<void> have_probed(const std::string& node, Time deadline) const = 0;
  /// Has the manager try again what has failed on that node.
  virtual Result<void> forget_failures(const std::string& node, Time deadline) const = 0;

  /// Returns whether a node has a request to change the members' settings or key (ADR 65).
  virtual Result<bool> is_changing_settings(Time deadline) const = 0;
  /// Returns the request that the node has in this slot; nullopt: none.
  virtual Result<std::optional<AdminRequest>> admin_request(const std::string& node, RequestSlot slot,
                                                            Time deadline) const = 0;
  virtual Result<void> store_admin_request(const std::string& node, RequestSlot slot,
                                           const std::optional<AdminRequest>& request, Time deadline) const = 0;
};

/// What this node keeps beside the database.
class NodeState {
 public:
  virtual ~NodeState() = default;

  /// Returns this node's copy of the record; one that does not exist() if there is none. Errc::corrupt: it is damaged.
  /// That must not count as "no record", because the node would forget which database is the true one.
  virtual Result<Record> read() const = 0;
  /// Atomic even if the power fails. A record that is older than the present one is not written. A damaged copy is
  /// replaced, but one that cannot be read is not.
  virtual Result<void> keep(const Record& record) const = 0;

  /// Returns the record for which the operator confirmed that the other node is out. That is valid only for the
  /// database of that time: after a disk was replaced, it does not apply to the new one.
  virtual std::optional<Record> operator_confirmed(const std::string& identity) const = 0;
  virtual void clear_override() const = 0;

  struct SeenMember {
    std::int64_t member_s = 0;  // when the node was last a member, by Manager::wall_seconds()
    bool fenced = false;        // since then, and it has published nothing since
    bool operator==(const SeenMember&) const = default;
  };
  using SeenMembers = std::map<std::string, SeenMember>;  // by node
  /// Returns the nodes that were members since this node booted.
  virtual Result<SeenMembers> seen_members() const = 0;
  /// If this fails, nodes count as never seen, which proves nothing.
  virtual void keep_members(const SeenMembers& all) const = 0;

  /// These last until the node is rebooted.
  virtual Result<Repairs> repairs() const = 0;
  /// Applies the change to the present value, atomically.
  virtual Result<void> change_repairs(const std::function<void(Repairs&)>& change) const = 0;
};

/// What is known about the data. It is stored with them, and so it moves and disappears with them.
class Manifest {
 public:
  virtual ~Manifest() = default;

  /// no_database: there is no database, or it has no identity yet.
  virtual Result<std::string> identity() const = 0;
  /// Like identity(), but a database without one gets one.
  virtual Result<std::string> give_identity() const = 0;
  /// Returns whether there is a database that has been in use. A copy that has never run is not one.
  virtual Result<bool> has_been_used() const = 0;

  /// Returns why this is not a complete copy of the primary's database; "": it is.
  virtual Result<std::string> why_incomplete() const = 0;
  /// The first reason stays.
  virtual Result<void> mark_incomplete(const std::string& why) const = 0;
  /// Also ends is_rejoining() and must_follow().
  virtual Result<void> mark_complete() const = 0;
  /// Returns why the database cannot follow a primary, whatever its position; "": it can.
  virtual std::string why_copy_is_needed() const = 0;

  // The next three are also true if the disk does not answer.
  /// The next start replaces the database by a new copy.
  virtual bool has_ready_copy() const = 0;
  /// Errant transactions are being rolled back.
  virtual bool is_rejoining() const = 0;
  /// Acknowledged transactions may be missing, until the server has caught up with a primary.
  virtual bool must_follow() const = 0;
  virtual Result<void> require_following() const = 0;
  /// Ends must_follow() if this is at least the position of the last Server::follow().
  virtual void note_reached(const History& position) const = 0;
};

/// The machine: its clock, its log, and the controller's background processes.
class Host {
 public:
  virtual ~Host() = default;

  virtual Time time() const = 0;
  /// Waits, but never past the deadline. Returns false if the deadline has come.
  virtual bool pause(Duration span, Time deadline) = 0;
  virtual void say(Say::Level level, const std::string& text) = 0;
  /// Tells the administrator of a loss, in the cluster's events.
  virtual void report_loss(const std::string& text) = 0;

  /// errc::locked: another process has it. A process must not call this while it has the lock.
  virtual Result<Lock> try_lock() = 0;
  /// Starts the helper, which is off while an operation runs, because it would act by the old role. A failure is only
  /// logged, because the monitor tries again.
  virtual void start_helper() = 0;
  virtual Result<JobStatus> job_status(Job job) = 0;
  /// Sends SIGKILL to the jobs in this order, also after an error, and does not wait. Callers use end_jobs().
  virtual Result<void> kill_jobs(const std::vector<Job>& jobs) = 0;
};

/// For one call of the cluster manager.
inline constexpr Duration tool_timeout = 5s;

/// One database on one node.
struct Instance {
  Server& server;
  const Manager& manager;
  const NodeState& state;
  const Manifest& manifest;
  Host& host;
  SyncRules rules;
  Duration sql_timeout = 5s;
  bool rejoins = true;  // a database that has diverged may be rolled back or replaced

  const std::string& self() const { return rules.self; }
  /// Returns the time `span` from now, or the deadline if that is earlier.
  Time within(Duration span, Time deadline = never) const { return std::min(deadline, host.time() + span); }
  Duration left_until(Time deadline) const { return std::max(Duration::zero(), deadline - host.time()); }

  void inform(const std::string& text) const { host.say(Say::Level::info, text); }
  void note(const std::string& text) const { host.say(Say::Level::notice, text); }
  void warn(const std::string& text) const { host.say(Say::Level::warning, text); }
  /// Logs an error that does not end the operation.
  void warn_unless(const Result<void>& done, const std::string& what) const {
    if (!done) warn(what + ": " + done.error().what);
  }
};

}  // namespace systole::mysql
