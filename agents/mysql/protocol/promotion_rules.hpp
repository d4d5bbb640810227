// SPDX-License-Identifier: GPL-2.0-or-later
// Decides whether this node may become the primary, from the record and from what is known about the other node in it.
// Also decides whether a primary may continue without that node, so that writers no longer wait for it. Silence is not
// evidence: a silent node may be alive and acknowledge writes. Pure; a table in tests/unit/agents/mysql covers every
// line, and the simulator runs this code.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>
#include "agents/mysql/binlog/history.hpp"
#include "agents/mysql/protocol/record.hpp"

namespace systole::mysql {

/// What an acknowledged write survives, from the strongest to the weakest.
enum class Durability {
  lossless,    // no acknowledged write is ever lost: without evidence the cluster waits
  crash_safe,  // like lossless, but the silence of a former member is evidence: if all links fail, writes can be lost
};
std::optional<Durability> parse_durability(std::string_view word);
std::string_view to_string(Durability durability);
/// Returns the parameter or, for auto, the best level that the cluster can guarantee. `unguarded`: it is certain that
/// the cluster has neither a majority nor fencing. While that is unknown, the level is lossless.
Durability durability_in_force(std::optional<Durability> configured, bool unguarded);
/// Returns whether the in-sync replica acknowledges only what is on its disk. `configured` is sync_relay_log.
bool flushes_relay_log(bool configured, Durability durability);

/// Why a node counts as out, in the order of the checks.
enum class Evidence {
  none,
  founding,       // there is no record, and all instances are present
  no_other_node,  // the record names no other node
  member,         // the other node is a member of the cluster, the manager does not run its instance as promoted, and
                  // its copy of the record is not newer
  majority,       // a change of the record is valid only if a majority of three or more voters has stored it
  fenced,         // the other node was confirmed fenced, and this node has been up since the record was written
  handover,       // the other node has stopped its server for a shutdown, and resumes only beside this one
  operator_confirmed,  // the operator has confirmed it
  silence,             // not lossless: the other node was a member since this node was started, but no longer is
};
std::string_view to_string(Evidence evidence);

/// What is known about the other node that the record names.
struct OtherNode {
  bool member = false;     // in this node's cluster, now
  bool promoted = false;   // according to the manager, its instance is promoted
  bool agrees = false;     // since it joined, it has published the version of its record, and that is not newer than
                           // ours: after a partition the cluster may have kept an older record than the one on this
                           // node's disk
  bool disagrees = false;  // it has published a newer version
  bool fenced = false;     // confirmed after it was lost, and this node has been up since the record was written; this
                           // lasts until it publishes a version again, even if it has joined
  bool seen = false;       // it was a member since this node booted, with the present record
  bool sync_unproven = false;    // see Report::sync_unproven
  bool has_handed_over = false;  // see Manager::hand_over(); this node has been up since
  bool operator==(const OtherNode&) const = default;
};

/// A reason for which a replica is not a complete copy, although nothing on its own server shows that.
inline constexpr std::string_view unproven_by_primary = "the primary may have committed writes without this replica";
/// Describes a database that is below its high-water mark.
inline constexpr std::string_view below_mark_words =
    "lacks writes that it had before, as after the restore of a snapshot";

struct PromotionFacts {
  std::string self;
  std::string identity = {};  // of this node's database
  Durability durability = Durability::lossless;
  std::optional<Record> shared = {};  // the cluster's copy; nullopt: it could not be read
  Record own = {};                    // this node's copy on disk
  bool must_follow = false;           // acknowledged transactions may be missing here, so this node can only be a
                                      // replica
  std::string why_incomplete = {};    // why this database is not a whole copy of its primary's; "" if it is
  bool majority = false;              // see Evidence::majority
  OtherNode other = {};               // of other_node()
  unsigned present = 0;               // members whose report names a running server
  unsigned wanted = 0;                // instances that the cluster should run (clone-max)
  bool operator_confirmed = false;
  bool partial = false;  // a question about the evidence was not answered
};

/// Returns the newer copy of the record, which is the valid one.
const Record& record_of(const PromotionFacts& promotion_facts);
/// Returns the node that must be out before `self` may act alone: for the primary its in-sync replica, for that replica
/// the primary; "" if there is none.
std::string other_node(const Record& record, const std::string& self);
/// As above, but considers both copies of the record. If only the cluster's copy names this node as the primary, a
/// promotion ended before the record was on the disk, and the node named by the copy on disk still counts.
std::string other_node(const PromotionFacts& promotion_facts);

struct Permission {
  Evidence by = Evidence::none;  // none: refused
  std::string why = {};          // why it was refused, and what helps
  Record next = {};              // must be stored before the database becomes writable
  bool passing = false;          // the refusal may end by itself at any moment, so the promotion should wait
  bool may_need_probe = false;   // of a node that has just joined, which the manager runs only after the promotion
  bool granted() const { return by != Evidence::none; }
};
/// Returns whether this node may be promoted. Must be checked again with may_go_on() between storing the record and
/// writing it to the disk: the other node's state may have changed, and both nodes may have stored a record of their
/// own.
Permission may_promote(const PromotionFacts& promotion_facts);

/// The second check. `before` is what may_promote() was given. An operator's confirmation refers to the record of that
/// time, and stays valid for the promotion that it allowed.
Permission may_go_on(const PromotionFacts& before, PromotionFacts now);

/// Returns the evidence by which this node, the primary, may continue without its in-sync replica; none: writers wait.
Evidence may_release(const PromotionFacts& promotion_facts);

/// Returns whether the other node may have more than the record shows: it is the in-sync replica of `self`, whose disk
/// may have been restored from a snapshot.
inline bool may_have_more(const Record& record, const std::string& self, const std::string& other) {
  return record.primary == self && record.in_sync == other;
}
/// Returns whether this node gets a promotion score. That follows from the record; the evidence is checked when the
/// node is promoted. But a node that was started alone gets no score until it has heard from the other one: its
/// promotion would fail, and the manager would restart its server again and again.
bool is_eligible(const PromotionFacts& promotion_facts);
/// Returns nullopt if this node gets no score.
std::optional<int> promotion_score(const PromotionFacts& promotion_facts);

// Decides by the servers' histories whether this replica may become the primary, where the primary record does not
// decide. Among several live replicas, only the one that *received* most may: otherwise
// the others would have transactions that the new primary lacks. Before a promotion every live instance publishes its
// history, and the candidate compares them. If two histories contradict each other, no node is promoted, and an
// administrator must decide.

struct Candidate {
  std::string node;
  /// gtid_binlog_state, gtid_slave_pos and the received GTIDs, one after the other. They contain the position, and
  /// which server wrote what.
  History history;
};

struct Election {
  bool may_promote = true;
  std::string conflict = {};  // a live node whose history contradicts this node's
  std::string better = {};    // the node that received most, if it is not this one
  std::uint64_t missing = 0;  // how many transactions this node lacks that the other one has
  History position = {};      // of that node
};

/// `others` are the live instances that published a history. Those with an empty history are ignored. With equal
/// positions, this node may be promoted.
Election elect(const Candidate& self, const std::vector<Candidate>& others);

// Finds out from the output of Pacemaker's tools whether a node was fenced. Two conditions together prove that it is
// off. The cluster must count it as down on purpose, not as lost: a lost node may be alive on the other side of a
// partition. And a fencing must have succeeded since it was last seen: a node that was shut down cleanly in maintenance
// mode has left its database running.

/// Reads the node's element in the CIB's status (cibadmin --query). True if the node is not a member, its controller is
/// offline, and it is expected to stay down until it joins again. Pacemaker 2.1.7 and later write times instead of
/// false and true, and 0 for never.
bool is_down(std::string_view node_state);
/// The same, but Corosync may still be running there.
bool has_left(std::string_view node_state);

/// Reads the output of stonith_admin --history NODE --verbose --output-as=xml, in the time zone UTC. True if a fencing
/// has succeeded since `since_s` (seconds since 1970), or shortly before: a fenced node is still seen for some seconds.
bool was_fenced(std::string_view history, std::int64_t since_s);

}  // namespace systole::mysql
