// SPDX-License-Identifier: GPL-2.0-or-later
// Reads binary logs and relay logs as sequences of events. Invalid data only ends the reading: each length is checked.
//
// Format (MariaDB knowledge base, "Binary Log Event Header", "Gtid_event", "Query_event"): magic FE 62 69 6E, then
// events with a header of 19 bytes {timestamp 4, type 1, server_id 4, length 4, next position 4, flags 2},
// little-endian. A GTID event (162) contains {sequence 8, domain 4, flags2 1}; its server_id is that of the header. If
// bit 0 of flags2 is set (standalone: DDL), the transaction ends with the event after the GTID event. Otherwise it ends
// with Xid (16), XA prepare (38), or a Query (2) COMMIT or ROLLBACK. An event may end with a checksum of four bytes.
// After flags2 follow {commit id 8} if its bit 1 is set, and {format 4, gtrid length 1, bqual length 1, both} if bit 6
// (XA PREPARE) or bit 7 (XA COMMIT or ROLLBACK) is set.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "agents/mysql/binlog/gtid.hpp"
#include "common/base/result.hpp"

namespace systole::mysql {

inline constexpr std::size_t log_magic_bytes = 4;

struct LogFile {
  std::string path;                  // absolute path of the file that the index names
  std::span<const std::byte> bytes;  // the whole file
};

struct LogPlace {
  std::string path;
  std::uint64_t offset = 0;
  bool operator==(const LogPlace&) const = default;
};

enum LogEventType : std::uint8_t {
  event_query = 2,
  event_stop = 3,
  event_rotate = 4,
  event_format = 15,
  event_xid = 16,
  event_table_map = 19,
  event_write_rows = 23,
  event_update_rows = 24,
  event_delete_rows = 25,
  event_heartbeat = 27,
  event_rows_query = 29,
  event_write_rows_v2 = 30,
  event_update_rows_v2 = 31,
  event_delete_rows_v2 = 32,
  event_mysql_gtid = 33,
  event_anonymous_gtid = 34,
  event_previous_gtids = 35,
  event_xa_prepare = 38,
  event_payload = 40,
  event_tagged_gtid = 42,
  event_annotate_rows = 160,
  event_checkpoint = 161,
  event_gtid = 162,
  event_gtid_list = 163,
  event_start_encryption = 164,
  event_query_compressed = 165,
};

struct LogEvent {
  std::uint8_t type = 0;
  std::uint32_t time_s = 0;  // since 1970
  std::uint32_t server = 0;
  std::uint64_t offset = 0;  // of its header in the file
  std::span<const std::byte> body;
};

struct GtidEvent {
  Gtid gtid;
  bool standalone = false;  // the transaction is a single statement, such as DDL
};
/// nullopt: the event is too short.
std::optional<GtidEvent> gtid_of(const LogEvent& event);
/// The name of an XA transaction, as XA RECOVER shows it.
struct Xid {
  std::uint32_t format = 0;
  std::size_t gtrid_bytes = 0;
  std::string data;  // gtrid, then bqual
  auto operator<=>(const Xid&) const = default;
};
struct XaStep {
  Xid xid;
  bool prepares = false;  // otherwise it commits or rolls back
};
/// Returns the step that a GTID event begins; nullopt: none, or the event is too short.
std::optional<XaStep> xa_step_of(const LogEvent& event);
/// Returns what the log contained before this file: the last transaction of each domain and server; nullopt: the event
/// is damaged.
std::optional<GtidList> gtid_list_of(const LogEvent& event);

struct Statement {
  std::uint32_t thread = 0;      // the client's connection
  std::string_view text;         // a checksum may follow
  std::string_view schema = {};  // the session's default database
};
/// Returns the statement of a Query event; empty if the event is too short.
Statement statement_of(const LogEvent& event);
/// Returns whether the event is a statement that has one of these lowercase words, or is compressed.
bool may_mention(const LogEvent& event, std::string_view keywords);
/// Whether the event is about log files and not about data, so that it does not belong to a transaction.
bool ties_files(const LogEvent& event);
/// Returns the event with its header.
std::span<const std::byte> whole_event(const LogFile& file, const LogEvent& event);
/// Returns whole_event(), but with only letters and digits in the name of a savepoint that has others. Any client can
/// choose one that ends its quotes when the log is read as SQL, because it is logged in UTF-8 whatever the character
/// set.
std::string with_plain_savepoint(const LogFile& file, const LogEvent& event);

/// Whether the event ends a transaction that is not standalone.
bool ends_transaction(const LogEvent& event);

/// Returns the offset of each complete event, and then that of the end of the last. Encryption does not hide lengths.
std::vector<std::uint64_t> event_offsets(const LogFile& file);

/// Calls `take` for each complete event until it returns false. Returns the offset at which reading ended:
/// file.bytes.size() if all events were complete and taken, 0 if nothing was written yet. Errors: corrupt if the file
/// is not a log; invalid if it is encrypted.
Result<std::uint64_t> read_events(const LogFile& file, const std::function<bool(const LogEvent&)>& take);

/// `bytes` begin at an event of a log that is not encrypted. Returns the offset of the last one in the run of complete
/// events that only carry or frame rows; 0 if there is none. An event of an unknown type ends the run.
std::size_t last_of_rows(std::span<const std::byte> bytes);

/// Returns a number as an event stores it.
std::string four_bytes(std::uint64_t number);
/// Returns the four bytes that follow the header and the body of an event.
std::string checksum_of(std::string_view event);
bool has_valid_checksum(std::span<const std::byte> event);

/// Returns the files that an index file names, in order. Relative names are below `datadir`.
std::vector<std::string> log_files(std::string_view index, std::string_view datadir);

}  // namespace systole::mysql
