// SPDX-License-Identifier: GPL-2.0-or-later
// The events, effects and rules of the SyncCoordinator.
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
struct ServerView {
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
  bool waits_for_space = false;      // the applier sleeps after a full disk, and so would a promotion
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
  Duration longest_statement = {};   // of those that are running
  bool receiver_is_stopped = false;  // it neither receives nor tries to connect
  bool is_below_mark = false;        // see high_water.hpp
  bool primary_is_silent = false;    // this replica in sync has failed, and its primary's server does not answer it
  std::uint64_t unapplied = 0;       // as a replica: the number of transactions that wait for the applier
  bool flushes_lazily = false;       // see FlushLazily
  // These are only passed on in the report.
  std::string uncovered = {};
  CheckReport checks = {};
  Archives archives = Archives::none;
  bool disk_nearly_full = false, at_max_connections = false, locked = false, blocked = false;
  std::string closed_ports = {};
  CanaryReport canary = {};
  bool wants_copy = false, repairs_itself = false, is_deserted = false;
  std::int64_t compared = 0;
  std::string omitted = {};
  std::string held_up_by = {}, events_off = {};
  Release release = {};
  std::optional<Fault> fault = {};
  Metrics metrics = {};
  int pid = 0;
  RequestProgress tasks = {};
  Freshness age = {};
  ReplicaRank merits = {};
};

/// The state of the cluster when it was last read.
struct ClusterView {
  std::optional<Record> shared = {};           // nullopt: could not be read
  Record own = {};                             // this node's copy on disk, which a promotion may have written
  std::map<std::string, Report> reports = {};  // by node, including this one
  std::vector<std::string> members = {};       // nodes that are members now
  std::vector<std::string> seen = {};          // nodes that were members at some time since this node booted
  std::vector<std::string> fenced = {};        // nodes confirmed fenced, see OtherNode::fenced
  bool majority = false;
  bool unguarded = false;        // see durability_in_force()
  bool partial = false;          // see PromotionFacts::partial
  std::string handed_over = {};  // the primary, if OtherNode::has_handed_over
};
/// Returns what the cluster's state says about a node of the record.
OtherNode what_is_known_of(const std::string& node, const ClusterView& cluster, const Record& record);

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
  std::optional<Record> record;  // nullopt: it is withdrawn
};
using SyncEvent = std::variant<ServerView, ClusterView, WriteEnded, BarrierEnded, Confirmed, OperatorConfirmation>;

struct ReadCluster {};  // answered by ClusterView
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
/// Sets gtid_slave_pos of the primary. If `rewound`, it also continues under a new server_id, so that its history
/// differs from the lost one, and closes the connections of all readers, which would wait in a deleted file. On
/// MariaDB, open sessions keep the former id, and so repeat GTIDs as on any server.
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
/// Applies what was received, and removes the replication. A repair sets it up again as soon as that is possible.
struct StopFollowing {};
/// Sets sync_relay_log, so that acknowledged transactions are on the disk. It is turned on before the replica
/// acknowledges, and off afterwards, so the barrier of an admission also proves that the replica flushes.
struct Flush {
  bool on;
};
/// Lets a replica commit without flushing, or flushes all that it has committed so. In between, a crash makes its
/// database incomplete, so it must not acknowledge, be in sync, or be writable (ADR 86).
struct FlushLazily {
  bool on;
};
/// Has the cluster manager probe the stopped instance on that node. If commits wait for it, the probe takes it
/// out of sync.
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
using SyncEffect = std::variant<ReadCluster, SetSource, CommitBarrier, Confirm, WriteRecord, KeepOwn, Acknowledge,
                                EndStreams, StopFollowing, Flush, AskStopped, RevokeAckOnReconnect, KillServer, Publish,
                                Say, HoldWrites, RepairHistory, FlushLazily>;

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
  bool flushes = false;            // see flushes_relay_log()
  std::optional<std::uint64_t> lazy_from = 10'000;  // unapplied transactions that justify FlushLazily; nullopt: never
};

/// The state of this node in the protocol. From solo on, these are states of a primary.
enum class SyncState { replica, in_sync, solo, joining, sync, stalled, outdated };
std::string_view to_string(SyncState state);

}  // namespace systole::mysql
