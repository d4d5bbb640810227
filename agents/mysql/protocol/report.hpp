// SPDX-License-Identifier: GPL-2.0-or-later
// What a node publishes about its database is one private node attribute, which disappears with the node. It is one
// of the four stores (docs/design/database-controller.md).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "agents/mysql/protocol/admin_request.hpp"
#include "agents/mysql/protocol/findings.hpp"
#include "agents/mysql/protocol/promotion_rules.hpp"
#include "agents/mysql/protocol/record.hpp"
#include "agents/mysql/protocol/server_version.hpp"

namespace systole::mysql {

/// Writes that were removed from a node and have not been reviewed yet. `errant` ones were never acknowledged to a
/// client; `lost` ones were. `unknown`: a replaced database may have such writes, but no log shows them.
enum class Archives { none, errant, unknown, lost };

/// What the canary of a node has found out (canary.hpp).
struct CanaryReport {
  enum class State {
    quiet,    // clients can write, or another node's canary checks that
    pending,  // it has no result yet
    no_connection,
    no_write,
    fails_alone,  // it cannot write, but others do
    blind,        // it cannot try what clients do, so nothing is known
  };
  State state = State::quiet;
  std::string why = {};
  bool operator==(const CanaryReport&) const = default;
};

/// A server's problem, in its own words.
struct Fault {
  enum class Kind {
    other,
    applier,      // received transactions cannot be applied
    login,        // the other server refuses the account
    awaits_join,  // there is no account yet, because `systole mysql join` has not been run on this node
    network,      // the other server cannot be reached
    disk,         // the disk cannot be written
    folder,       // the server has no right to create files in its folder; it can still write to those that exist
    stalled,      // the primary answers, but replication does not start, and the server reports no error
    rejoin,       // the database cannot follow the primary, and its repair or replacement fails
    manifest,     // it cannot be read, so the database can neither be started nor promoted
    sample,       // the server answers its helper's samples with an error
    full,         // the other server has no free connection
  };
  Kind kind = Kind::other;
  std::string text = {};
  bool operator==(const Fault&) const = default;
};
/// Returns the text as one line of limited length, as a Fault has it.
std::string words_for_fault(std::string_view text);
/// Returns a word for the kind, a blank, and the text.
std::string to_string(const Fault& fault);
/// A kind that only another version knows becomes Kind::other.
std::optional<Fault> parse_fault(std::string_view text);

/// For displays and for warnings of commands; the protocol does not use these. Times are in seconds since 1970, and 0
/// means unknown.
struct Metrics {
  std::int64_t since_s = 0;    // when a helper of this server first saw the present record
  std::int64_t lag_s = 0;      // of a replica
  std::int64_t expires_s = 0;  // the end of the server's TLS certificate
  bool operator==(const Metrics&) const = default;
};

/// What a replica publishes only if there are several, so that the primary can choose (replica_ranking.hpp).
struct ReplicaRank {
  std::optional<int> preference = {};  // its score in the location constraints; nullopt: unknown
  unsigned answer_ms = 0;              // how long it needs to log in to the primary and ask it; 0: unknown
  bool operator==(const ReplicaRank&) const = default;
};

/// A node's part in what administrators have asked for.
struct RequestProgress {
  std::optional<AdminRequest> request = {};  // the open one that this node carries out
  std::string answers = {};                  // AdminRequest::by of the last one in which this node had a step
  std::string refusal = {};                  // why it has not taken that step; "": it has
  PasswordRound password = {};               // that this node uses; primary: that it offers
  bool keeps_old_password = false;           // the account accepts, or a receiver uses, the one before
  bool awaits_restart = false;               // the server was started with other parameters than the present ones
  std::string old_folder = {};               // for a restore: where this database will be kept when it is replaced
  bool operator==(const RequestProgress&) const = default;
};

/// Shows whether a helper still stands behind a report, without comparing the clocks of two nodes; see drop_outdated().
struct Freshness {
  std::int64_t stamp_s = 0;  // the time on the report's own node, in coarse steps; 0: none
  std::string overdue =
      {};  // "NODE@STAMP", separated by commas: reports of other nodes that have not changed for too long
  bool operator==(const Freshness&) const = default;
};

/// What a node reports to the others about its database.
struct Report {
  enum class Kind { down, replica, primary };
  Kind kind = Kind::down;
  bool streams = false;             // replica: it receives, and applies without errors
  unsigned behind_s = 0;            // replica: how far it is behind, in coarse steps; 0: not noticeably
  unsigned failover_s = 0;          // replica: how long it would need to take over after a power failure; 0: unknown
  bool is_too_slow = false;         // replica: that is longer than max_failover_time
  std::uint64_t receiving = 0;      // replica: the bytes that have arrived of an incomplete transaction
  std::string progress = {};        // of a long start, or of a replica that cannot be promoted yet
  bool stalled = false;             // primary: writers wait, and the in-sync replica should leave sync
  std::string invites = {};         // primary: the replica that should acknowledge; "": none
  bool wants_copy = false;          // replica: it waits for a copy of the database (copy_request.hpp)
  std::string why_incomplete = {};  // replica: why it is not a complete copy of its primary; "": it is
  std::int64_t compared = 0;        // replica: when it was last equal to its primary, in seconds since 1970; 0: unknown
  std::string omitted = {};         // replica: the tables that were not compared, with reasons
  Archives archives = Archives::none;
  bool disk_nearly_full = false;    // the disk with the database is nearly full
  bool at_max_connections = false;  // it refuses clients, because max_connections are open
  bool locked = false;              // primary: writers wait for a lock of all tables, such as that of a backup
  bool blocked = false;             // primary: statements wait for a table that another one has locked
  std::string closed_ports = {};    // the nodes, separated by commas, whose port for clients is closed; also its own
  std::string held_up_by = {};      // replica: the session that keeps it from applying transactions
  std::string events_off = {};      // primary: the events whose state on the former primary is unknown
  std::uint64_t epoch = 0, sequence = 0;  // of the record that the node uses
  std::string identity = {};              // of its database; "": unknown
  bool sync_unproven =
      false;  // primary: it may have committed writes without the in-sync replica, which must not take over
  std::string outsiders = {};  // primary: the hosts of readers outside the cluster, of which at least one acknowledges
  std::string uncovered = {};  // replica: the tables that crash recovery does not restore, with their engines
  CheckReport checks = {};
  std::optional<Durability> durability = {};  // that the helper applies now
  Release release = {};
  CanaryReport canary = {};
  std::optional<Fault> fault = {};  // of this server, or of the one that is to be brought in sync
  Metrics metrics = {};
  int pid = 0;  // of its server, which shows a restart
  RequestProgress tasks = {};
  Freshness age = {};
  bool is_below_mark = false;   // the record relies on its database, which has less than it had; see high_water.hpp
  bool is_deserted = false;     // primary: no replica receives from it, and clients seem not to reach it either
  bool repairs_itself = false;  // replica: its helper deals with `fault` and `why_incomplete`
  bool stands_still = false;    // replica in sync: its receiver is stopped, and it applies nothing
  ReplicaRank merits = {};
  std::string prefers = {};  // primary: the replica for which the one in sync should leave sync
  bool operator==(const Report&) const = default;
};
/// Returns the name of the attribute.
std::string report_attribute(std::string_view resource);
/// Returns the name of the permanent node attribute of Manager::hand_over().
inline std::string handover_attribute(std::string_view resource) {
  return std::string(resource) + "-handover";
}
/// The text is the kind, the version of the record, and a word for each field that is set: "replica 3.7 streams".
std::string to_string(const Report& report);
/// Ignores unknown words, so that nodes can be upgraded one by one. A report with the word v=2 or higher, which this
/// version must not rely on, is as invalid as any other text: its node counts as one that has published nothing.
std::optional<Report> parse_report(std::string_view text);
/// Returns as much of a text as a report can contain, in ASCII: ä becomes \u{e4}.
std::string words_for_report(std::string_view text);
/// Writes %XX for each byte that an attribute cannot contain, and for those in `also`.
std::string percent_encoded(std::string_view text, std::string_view also = {});
std::string percent_decoded(std::string_view word);
/// Returns the report of a node on which no server runs.
Report down_report(const Record& own, const std::string& identity);
/// Returns whether the node's start continues in the background, so that it has not published its history yet.
inline bool is_starting(const Report& report) {
  return report.kind == Report::Kind::down && !report.progress.empty();
}
/// Returns whether the report says sync_unproven of this version of the record.
bool says_unproven(const Report& report, const Record& record);
/// Returns whether a node with this copy of the record must repeat sync_unproven from its own last report. The report
/// can be ahead of the copy, which names a replica until its release is certain.
bool stays_unproven(const Report& last, const Record& own);
/// Returns the value of OtherNode::agrees.
bool agrees_with(const Report& report, const Record& record);

}  // namespace systole::mysql
