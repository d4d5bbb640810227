// SPDX-License-Identifier: GPL-2.0-or-later
// Decides whether another database can take over from the primary now; if not, says why, and what a person can do. All
// commands that show this, such as `systole status`, ask here. Pure; the facts come from the resident helpers.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>
#include "agents/mysql/protocol/facts.hpp"
#include "agents/mysql/protocol/sync_coordinator.hpp"
#include "common/base/result.hpp"

namespace systole::mysql {

/// Classifies a failed connection to another server by the error number and message of the client or the server.
Fault fault_of_connection(unsigned error, std::string_view message);
/// The same for an error of our own client.
Fault fault_of_connection(const Error& error);
std::optional<Fault> fault_of_replication(const Replication& status);

/// What is known about the servers of a resource. The reports are by node.
struct DatabaseFacts {
  Record record = {};
  std::map<std::string, Report> reports = {};
  std::vector<std::string> outdated = {};  // the nodes whose report is too old, and is therefore not in `reports`
};

/// A helper renews its report more often than this.
inline constexpr std::chrono::seconds report_age_max{90};
/// Moves the nodes whose running server has too old a report to `outdated`. That of `self` is judged by this node's
/// clock. For the others, a helper must have seen that it does not change; if none runs here, this node's clock decides
/// five minutes later. Promotions do not use this, because sync_unproven stays true.
void drop_outdated(DatabaseFacts& facts, const std::string& self, std::int64_t now_s);
/// Says that the node's report is too old, as a clause.
std::string outdated_words(const std::string& node);

/// Returns what the node reports about its database; "" if unknown.
std::string identity_of(const DatabaseFacts& facts, const std::string& node);
/// Returns the releases of the servers that run.
Releases releases_of(const DatabaseFacts& facts);
/// Returns a node of the record that has published a newer version of it; "" if none has.
std::string who_knows_more(const DatabaseFacts& facts);
/// Returns the weakest durability that the helpers of the record's nodes apply now; nullopt if none has said so.
std::optional<Durability> durability_of(const DatabaseFacts& facts);
/// Returns the nodes with every acknowledged write: those in the record, unless their disk was replaced or restored.
std::vector<std::string> holders(const DatabaseFacts& facts);

struct Obstacle {
  std::string why;     // "n2 is catching up: 20 s or more behind"
  std::string advice;  // what a person can do; "": nothing
  bool heals = false;  // it ends soon by itself
};
/// Returns the command that gives the node a new copy, in quotes. It can be typed on any node.
std::string reseed_command(std::string_view resource, const std::string& node);
/// Returns the advice for work of which it is not known here whether it advances.
std::string how_to_watch_progress(const std::string& node);
/// Returns the advice for a node whose port for replication answers, while that for clients does not.
std::string how_to_open_port(const std::string& node);
/// Marks a Report::why_incomplete if the replica may have rows that the primary has lost: only a person can decide. It
/// is stored and sent, so do not reword it. It comes first, because long texts are cut.
inline constexpr std::string_view either_may_be_right = "either one may be right";
/// Returns why the server on this node cannot take over; nullopt if it can.
std::optional<Obstacle> obstacle_to_takeover(const DatabaseFacts& facts, std::string_view resource,
                                             const std::string& node);
/// Returns what to do without a primary if a database of the record is below its high-water mark.
std::optional<Obstacle> obstacle_by_mark(const DatabaseFacts& facts);
/// Returns whether another node has found that clients can probably not connect to this one.
bool is_closed_to_clients(const DatabaseFacts& facts, const std::string& node);
/// Returns whether another node runs as the recorded primary, so that this one can get a copy of its database.
bool has_whole_copy_elsewhere(const DatabaseFacts& facts, const std::string& node);
/// Returns a sentence for whatever needs a person's attention although every database works: writes that were removed
/// from a node, until they were listed there, disks that are nearly full, an in-sync replica without a connection, and
/// an upgrade that is not complete.
std::vector<std::string> warnings_of(const DatabaseFacts& facts, std::string_view resource);
/// Returns the tables to which the guarantee for acknowledged writes does not apply; "" if none is known.
std::string uncovered_tables(const DatabaseFacts& facts);
/// Returns a sentence for each replica with tables that are not compared with the primary's.
std::vector<std::string> uncompared_tables(const DatabaseFacts& facts);
/// Returns why clients cannot write, if a canary has found that out.
std::optional<Obstacle> fault_by_canary(const DatabaseFacts& facts);
/// Returns why clients cannot write, although the primary runs. Only an attempt to connect or to write is evidence:
/// counters and waiting sessions merely explain a failed one.
std::optional<Obstacle> outage_of_primary(const DatabaseFacts& facts);
/// Returns that, or else a lock or a lack of connections, which would hold up a request.
std::optional<Obstacle> fault_of_primary(const DatabaseFacts& facts);
/// Returns whether the primary has no such fault, and the checks that would show one are working.
bool is_known_to_serve(const DatabaseFacts& facts);

/// Returns the node for whose restore the servers are closed to writers, or "".
std::string restoring_node(const DatabaseFacts& facts);

}  // namespace systole::mysql
