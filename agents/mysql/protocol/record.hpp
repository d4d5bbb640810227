// SPDX-License-Identifier: GPL-2.0-or-later
// The primary record says which database is the true one. It is one small value that changes atomically. `epoch` counts
// the promotions, and `sequence` the other changes since the last one. `primary` is the node that may write, and
// `in_sync` the one replica that has every acknowledged write, because no commit is acknowledged without it.
//
// Of two records, the one with the higher (epoch, sequence) is always the valid one. After a partition of a cluster
// with a weaker durability both can be equal; then the other fields decide, so that all nodes choose the same record.
//
// A node keeps its name when its disk is replaced. So the record also identifies the databases. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "common/base/result.hpp"

namespace systole::mysql {

/// The set of cluster properties with the record of each resource.
inline constexpr std::string_view record_properties = "systole-records";
/// The set in which database agents, also the shell agents, publish the primary's address and the state of its events.
inline constexpr std::string_view replication_properties = "mysql_replication";

/// The identity of a database that does not exist.
inline constexpr std::string_view no_database = "-";

struct Record {
  std::uint64_t epoch = 0;  // 0: there is no record
  std::uint64_t sequence = 0;
  std::string primary = {};
  std::string in_sync = {};     // "": none
  std::string primary_id = {};  // the identity of the primary's database; "": not recorded
  std::string in_sync_id = {};
  /// How often the primary's binary log has ceased to describe its data, for example by RESET MASTER. A replica from
  /// before the last time cannot continue, whatever its position says.
  std::uint64_t rewinds = 0;
  std::uint64_t forced = 0;  // the number of the last rewind that was a forced promotion

  bool exists() const { return epoch != 0; }
  bool operator==(const Record&) const = default;
};

/// The text is "e=7 q=12 p=n1 s=n2", with s=- if no replica is in sync, and i=… and j=… for the identities of the
/// databases, r=… for the rewinds, if any, and f=… if one of them was forced. The fields may have any order, but each
/// may occur only once. "" is the record that does not exist. Returns nullopt for any other text.
std::optional<Record> parse_record(std::string_view text);
std::string to_string(const Record& record);
/// Returns the record for people: "primary n1, in-sync replica n2 (version 7.12)".
std::string record_words(const Record& record);
/// Returns epoch and sequence, such as "7.12", for private attributes and messages.
std::string version_text(const Record& record);

bool is_newer(const Record& one, const Record& than);
const Record& newer(const Record& one, const Record& other);

/// Returns whether the record names the node, but with another database identity. Returns false if either identity is
/// unknown.
bool is_replaced(const Record& record, const std::string& node, const std::string& identity);
/// Return whether the record names the node and means the database that it has now.
bool is_primary(const Record& record, const std::string& node, const std::string& identity);
bool is_in_sync(const Record& record, const std::string& node, const std::string& identity);

/// Returns the record after the promotion of `node`. If it was the primary already, its in-sync replica stays, because
/// that still has every acknowledged write.
Record after_promotion_of(const std::string& node, const Record& before, const std::string& identity = {});
/// Returns the next record of the same epoch with another in-sync replica; "" for none.
Record with_in_sync(const Record& before, const std::string& node, const std::string& identity = {});
/// Returns the next record of the same epoch with one more rewind.
Record with_rewind(const Record& before);
/// Returns `promoted`, the record of a promotion after `before`, with a rewind that counts only once however often this
/// is applied.
Record with_forced_rewind(Record promoted, const Record& before);
/// Returns whether the transactions that the primary's GTIDs lack, of a database that has last stored `seen`, are lost
/// writes. After RESET MASTER the primary still has them, and a restore drops them on purpose.
bool shows_lost_writes(const Record& record, const Record& seen);
/// Returns that `seen`. `stored` is the row in the database, and `own` this node's copy of `record`. The copy advances
/// only while the server runs, so it stands in for a database that does not start.
Record last_seen_by_database(const Result<Record>& stored, const Record& own, const Record& record);
/// Says for people why a database from before the last rewind needs a new copy.
std::string why_rewound(const Record& record);
/// Returns whether the database of a node whose own copy is `own` belongs to a history that `record` has given up.
bool missed_rewind(const Record& own, const Record& record, const std::string& node);
/// Returns the last record of a primary that was replaced while no replica was in sync, until that node is in a record
/// again; otherwise none. `deposed` is the previous result, and `after` replaces `before`.
Record deposed_alone(const Record& deposed, const Record& before, const Record& after);
/// Returns whether this node has lost its copy of a record that relies on its database, or cannot exclude that. It may
/// have acknowledged writes under a newer record then, so it publishes no report, which would count as agreement.
bool has_forgotten(const Record& own, const std::optional<Record>& shared, const std::string& self,
                   const std::string& identity);
/// Returns whether `row`, the record in this node's database, replaces a forgotten copy. Copies and dumps contain the
/// row, too, so it must not mean another database.
bool restores_copy(const Record& row, const Record& shared, const std::string& self, const std::string& identity);
/// Returns the same record with the next sequence number.
Record written_again(const Record& before);

}  // namespace systole::mysql
