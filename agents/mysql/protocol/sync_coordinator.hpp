// SPDX-License-Identifier: GPL-2.0-or-later
// The decisions of the resident helper, as a state machine without I/O: step(now, event) returns effects. One helper
// runs beside each started instance. On the primary, it brings one replica in sync, which then receives every commit
// before it is acknowledged, and it writes this into the primary record. If the replica is lost, waiting writers
// continue only after the record no longer names it. On a replica, the helper gives up the place in sync if the replica
// cannot keep it. The cluster manager decides which node is promoted, see may_promote().
//
// If the helper dies, waiting writers keep waiting, and nothing is lost. While the record names a replica, the helper
// must never turn off the semi-synchronous source: that would acknowledge writes that no other node has.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "agents/mysql/binlog/history.hpp"
#include "agents/mysql/protocol/acknowledgers.hpp"
#include "agents/mysql/protocol/report.hpp"
#include "common/base/time.hpp"

namespace systole::mysql {

/// The state of the server at one look. Unknown values are set to the worst case.
struct SeenServer {
  bool alive = true;                 // its process exists
  bool answers = false;              // if not, the values below do not count
  bool writable = false;             // read_only=0
  bool source_on = false;            // rpl_semi_sync_master_enabled
  unsigned clients = 0;              // connected semi-synchronous replicas; may include one that is gone
  Duration longest_wait = {};        // of a session for an acknowledgement; zero: none waits
  std::uint64_t alone = 0;           // commits acknowledged without a replica while the source was on (no_tx)
  bool streams = false;              // replication runs, and something has arrived recently
  bool applier_failed = false;       // the applier stopped with an error
  bool applies = false;              // the applier runs, and has not applied everything that was received
  Duration behind = {};              // how far the applier is behind the primary
  Duration apply_time = {};          // how long it would need for what it has received, see ApplyEstimate
  std::uint64_t receiving = 0;       // as a replica: the bytes that have arrived of an incomplete transaction
  bool acknowledges = false;         // as a replica, on its present connection (rpl_semi_sync_slave_status)
  bool flushes = false;              // it flushes its relay log before it acknowledges
  bool will_acknowledge = false;     // also on its next connection (rpl_semi_sync_slave_enabled)
  std::string why_incomplete = {};   // as a replica: why it is not a complete copy of its primary; "": it is
  std::uint64_t lapses = 0;          // how often the source has stopped waiting for replicas (no_times)
  std::vector<Reader> readers = {};  // of the binary log
  bool holds_writes = false;         // see HoldWrites
  History logged = {};               // gtid_binlog_state, or gtid_executed
  GtidList replicated = {};          // gtid_slave_pos; MySQL has none
  History purged = {};               // MySQL: what other servers wrote, of `logged`, and no binary log here has
  bool log_closed = false;           // after an error, it commits without its binary log until it is restarted
  History received = {};             // as a replica: what it has applied or can apply from its relay log
  bool delays = false;               // as a replica: MASTER_DELAY is set
  bool receiver_has_quit = false;    // MySQL's does at a reconnect, for lack of permission to acknowledge
  // These are only passed on in the report.
  std::string uncovered = {};
  CheckReport checks = {};
  Receipts receipts = Receipts::none;
  bool disk_nearly_full = false, at_max_connections = false, locked = false, blocked = false;
  std::string closed_ports = {};
  CanaryReport canary = {};
  bool wants_copy = false;
  std::int64_t compared = 0;
  std::string omitted = {};
  std::string held_up_by = {}, events_off = {};
  Release release = {};
  std::optional<Fault> fault = {};
  Metrics metrics = {};
  int pid = 0;
  std::string request = {}, successor = {};
};

/// The state of the cluster when it was last read.
struct SeenCluster {
  std::optional<Record> shared = {};           // nullopt: could not be read
  Record own = {};                             // this node's copy on disk, which a promotion may have written
  std::map<std::string, Report> reports = {};  // by node, including this one
  std::vector<std::string> members = {};       // nodes that are members now
  std::vector<std::string> seen = {};          // nodes that were members at some time since this node booted
  std::vector<std::string> fenced = {};        // nodes confirmed fenced, see OtherNode::fenced
  bool majority = false;
  bool unguarded = false;  // see durability_in_force()
  bool partial = false;    // see PromotionFacts::partial
};
/// Returns what the cluster's state says about a node of the record.
OtherNode what_is_known_of(const std::string& node, const SeenCluster& cluster, const Record& record);

enum class Outcome { done, refused, unknown };  // refused: another node has changed the record
struct WriteEnded {
  Record wanted;
  Outcome outcome = Outcome::unknown;
};
struct BarrierEnded {
  bool acknowledged = false;  // a replica has everything that was committed before it
};
/// The answer to Confirm. `in_sync` is true if the invited replica says that it acknowledges and has the barrier, no
/// other replica says that it acknowledges, and the server counts one semi-synchronous replica.
struct Confirmed {
  bool in_sync = false;
  std::string why_not = {};          // set if the replica could not be asked
  std::vector<Reader> readers = {};  // at the moment of that count
};
/// An administrator confirms that the other node in the record is out. This is valid only for this version of the
/// record.
struct OperatorConfirmation {
  Record record;
};
using SyncEvent = std::variant<SeenServer, SeenCluster, WriteEnded, BarrierEnded, Confirmed, OperatorConfirmation>;

struct ReadCluster {};  // answered by SeenCluster
/// Sets rpl_semi_sync_master_enabled; if on, also AFTER_SYNC, the longest timeout, and wait_no_slave. `first` must be
/// published before commits are acknowledged without a replica. Otherwise a node that returns could assume that this
/// node knows no newer record.
struct SetSource {
  bool on;
  std::optional<Report> first = {};
};
/// Keeps clients from beginning or committing further writes, so that no reader outside the cluster can acknowledge
/// them while the record still names a replica. It ends with the helper.
struct HoldWrites {
  bool on;
};
/// Sets gtid_slave_pos of the primary. If `rewound`, it also continues under a new server_id, so that no GTID of the
/// lost history is used again, and closes the connections of all readers, which would wait in a deleted file.
struct RepairHistory {
  GtidList replicated;
  bool rewound = false;
  std::string_view words() const {
    return rewound ? "the binary log has a gap, as after RESET MASTER: all replicas need a new copy"
                   : "gtid_slave_pos was set on the primary, as by loading a dump, and is set back";
  }
};
struct CommitBarrier {};  // answered by BarrierEnded, after ack_timeout at the latest
struct Confirm {
  std::string node;
};  // answered by Confirmed
/// Replaces the cluster's record if it still equals `from`. own_first: this node's copy is written before. Answered by
/// WriteEnded.
struct WriteRecord {
  Record from, wanted;
  bool own_first = false;
};
struct KeepOwn {
  Record record;
};  // sets this node's copy to the cluster's record
/// Restarts the receiver, so that the replica acknowledges on the new connection only, or not at all. When the server
/// reconnects by itself, it does not acknowledge, because another replica may be in sync by then. This must not be
/// started after `until`.
struct Acknowledge {
  bool on;
  Time until = never;
};
/// Closes the connections of all replicas. The server counts a dead connection for a minute or longer, while it or the
/// kernel tries to reach the other end. Live replicas reconnect immediately, without permission to acknowledge.
struct EndStreams {};
/// Sets sync_relay_log, so that acknowledged transactions are on the disk. This is done only for the in-sync replica:
/// until commits wait for it, even an invited one falls behind for good if it flushes each event.
struct Flush {
  bool on;
};
/// Has the cluster manager probe the stopped instance on that node. If commits wait for it, the probe gives up its
/// place in sync.
struct AskStopped {
  std::string node;
};
struct RevokeAckOnReconnect {
};  // withdraws permission to acknowledge on the next connection, but not on the present one
struct KillServer {
  std::string why;
};  // with SIGKILL, never SIGTERM: waiting commits must not be acknowledged
struct Publish {
  Report report;
};
struct Say {
  enum class Level { info, notice, warning, error } level = Level::notice;
  std::string text;
};
using SyncEffect =
    std::variant<ReadCluster, SetSource, CommitBarrier, Confirm, WriteRecord, KeepOwn, Acknowledge, EndStreams, Flush,
                 AskStopped, RevokeAckOnReconnect, KillServer, Publish, Say, HoldWrites, RepairHistory>;

struct SyncRules {
  std::string self;
  std::string identity = {};                                    // of this node's database
  std::optional<Durability> durability = Durability::lossless;  // nullopt: auto
  Duration ack_timeout = 1s;         // if a commit waits longer, the primary tries to continue without the replica
  Duration join_lag = 10s;           // a replica that has not applied the barrier by then is not brought in sync
  Duration apply_lag_max = 10s;      // a replica that is further behind is reported and not invited; zero: no limit
  Duration lost_after = {};          // how long the manager needs to notice that a node has lost power
  Duration failover_time_max = 30s;  // a replica that would need longer to take over is reported; zero: no limit
  Duration ack_permit_ttl = 500ms;   // a replica starts to acknowledge only if it asked the cluster this recently; with
                                     // three instances, a primary waits twice as long before it invites another one
  Duration read_every = 1s;          // how often the cluster's state is read
  Duration read_stalled = 200ms;     // the same while writers wait
  Duration back_off_first = 1s, back_off_last = 5min;  // between attempts to bring a replica in sync
  Duration back_off_unasked = 8s;  // longest pause after attempts that failed because the replica could not be asked
  unsigned instances = 0;          // how many the cluster wants (clone-max)
  std::optional<bool> flushes = false;  // see flushes_relay_log()
};

/// The state of this node in the protocol. From solo on, these are states of a primary.
enum class SyncState { replica, in_sync, solo, joining, sync, stalled, outdated };
std::string_view to_string(SyncState state);

class SyncCoordinator {
 public:
  /// `own` is this node's copy of the record, as read from its disk.
  SyncCoordinator(SyncRules rules, Record own, Time begin);

  std::vector<SyncEffect> step(Time now, const SyncEvent& event);

  SyncState state() const;
  /// Returns whether the server is writable.
  bool leads() const { return led_since_.has_value(); }
  const Record& record() const;
  /// When the present state began, for display.
  Time since() const { return since_; }
  /// Input for may_promote() and is_eligible(). The caller must add must_follow and lacks, which depend on the datadir.
  PromotionFacts promotion_facts() const;
  /// Returns whether the server has been applying a backlog, without a primary, ever since this helper began. That is
  /// the case after a postponed promotion, and may be after a start.
  bool is_draining() const { return is_draining_ && record().primary != rules_.self; }
  /// Returns whether a promotion would have to wait for that, or for the start of a node that may have more.
  bool would_promotion_wait() const;
  /// Returns whether the primary wants to hand its role over to this replica.
  bool is_successor() const;

 private:
  using Effects = std::vector<SyncEffect>;
  void on(Time now, const SeenServer& seen, Effects& out);
  void on(Time now, const SeenCluster& seen, Effects& out);
  void on(Time now, const WriteEnded& ended, Effects& out);
  void on(Time now, const BarrierEnded& ended, Effects& out);
  void on(Time now, const Confirmed& confirmed, Effects& out);
  void on(Time now, const OperatorConfirmation& word, Effects& out);

  void decide(Time now, Effects& out);
  void lead(Time now, Effects& out);
  void lead_alone(Time now, Effects& out);
  bool go_alone(Time now, Effects& out);
  bool is_out(const std::string& node) const;
  void note_release();
  void inherit_doubt();
  Durability durability() const { return durability_in_force(rules_.durability, cluster_.unguarded); }
  bool invite(Time now, Effects& out);
  void confirm(Time now, Effects& out);
  bool is_late(Time now) const;
  void lead_in_sync(Time now, Effects& out);
  void release(Time now, Effects& out);
  void ask_stopped(Time now, Effects& out);
  void complain(Time now, Effects& out);
  // sync_proof.cpp
  void prove(Time now, Effects& out);
  void check_readers(Time now, Effects& out);
  void watch_for_lone_commits(Time now, Effects& out);
  void check_history(Time now, Effects& out);
  bool repair_history(Effects& out);
  void doubt(Time now, std::string_view why, Effects& out);
  void hold_writes(bool on, Effects& out);
  // As a replica
  void follow(Time now, Effects& out);
  void acknowledge(Time now, bool wanted, Effects& out);
  void hold_place(Time now, const Report* primary, Effects& out);
  void check_whether_heard(bool waits_in_vain, Effects& out);
  void give_up_place(std::string_view why, Effects& out);
  void note_received();

  void give_up_joining(Time now, std::string_view why, Effects& out);
  void set_source(bool on, Effects& out);
  void restore_source(Time now, Effects& out);
  void write(const Record& wanted, bool own_first, Effects& out);
  void agree_on_record(Effects& out);
  void read(Time now, Effects& out);
  void publish(Effects& out);
  unsigned behind_in_steps() const;
  void note_backlog(Time now);
  void note_role(Time now, bool writable);
  void note_state(Time now);
  Report report() const;
  const Report* report_of(const std::string& node) const;
  std::string identity_of(const std::string& node) const;
  bool is_member(const std::string& node) const;
  bool is_fit(const std::string& node) const;
  std::string candidate(Time now) const;

  SyncRules rules_;
  Record own_;
  SeenServer server_{};
  SeenCluster cluster_{};
  std::optional<Time> read_at_;    // when cluster_ was read
  std::optional<Time> led_since_;  // since when the server is writable, by its own answers
  bool tail_undecided_ = false;    // it was writable, and may still have unacknowledged transactions
  std::optional<WriteRecord> writing_;
  Time next_read_, since_;
  bool reading_ = false;
  Time asked_at_{};          // when the cluster was last asked for its state
  Time right_left_at_{};     // primary: when another replica than before was invited
  Time without_right_at_{};  // when the server was last seen to have stopped acknowledging
  SyncState last_state_ = SyncState::replica;

  // State of a primary.
  enum class Joining { no, barrier, confirm } joining_ = Joining::no;
  bool confirming_ = false;   // waiting for the answer
  bool confirm_due_ = false;  // at most once per check
  Time barrier_at_;
  std::vector<Reader> barrier_readers_;  // before the barrier was committed
  std::string invited_;
  std::optional<Record> stored_;           // the last record that the cluster is known to have stored
  Evidence released_by_ = Evidence::none;  // why the replica is being removed from the record
  std::string leaving_;     // replica that the cluster's record no longer names, but this node's copy does
  Record left_by_;          // the first record seen that no longer names it
  bool renounced_ = false;  // it has such a record on its own disk
  Time left_at_{};          // when this node had removed it from the record
  Time next_attempt_, next_ending_;
  Duration back_off_;
  std::optional<Time> stalled_since_;
  std::uint64_t receiving_seen_ = 0;  // Report::receiving of the invited replica
  std::optional<Time> progress_at_;   // when that was last seen to change
  Time next_question_{};
  Time next_complaint_;
  struct Counters {
    std::uint64_t alone, lapses;
  };
  std::optional<Counters> counted_;  // at the last sample, if commits had to wait for a replica
  bool doubts_ = false;              // see Report::doubts; lasts until commits no longer depend on that replica
  bool may_inherit_;                 // the report of an earlier helper may have a doubt, and was not read yet
  Acknowledgers acknowledgers_;
  std::optional<Time> unproven_since_;
  std::string outsiders_;
  Time outsiders_seen_at_{};
  struct Continuity {
    History logged;        // at the last sample
    GtidList replicated;   // as it must stay
    bool rewound = false;  // and not repaired yet
    bool closed = false;   // see SeenServer::log_closed
  };
  std::optional<Continuity> history_;
  std::uint64_t rewinds_ = 0;  // the record must count at least so many

  // State of a replica.
  bool is_draining_ = true;  // unknown until the server has answered
  unsigned failover_s_ = 0;  // these two are in the report, and change less often than the samples
  std::uint64_t receiving_ = 0;
  Time next_receiving_{};
  History received_;  // the most that it had while in sync with the primary of received_epoch_
  std::uint64_t received_epoch_ = 0;
  bool has_flushed_ = false;    // since it is in sync
  bool sets_flushing_ = false;  // until then, sync_relay_log is left to the server's configuration
  std::optional<Time> broken_since_;
  std::optional<Time> unheard_since_;  // it receives and acknowledges, but the primary still waits for it
  std::optional<Time> restarted_at_;   // the receiver, because the primary asked for it

  std::optional<Record> override_;
  std::optional<Report> published_;
};

}  // namespace systole::mysql
