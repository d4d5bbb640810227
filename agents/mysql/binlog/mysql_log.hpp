// SPDX-License-Identifier: GPL-2.0-or-later
// Finds the transactions in MySQL's logs that the primary does not have, and whether crash recovery undoes them if they
// are cut from the binary log (ADR 60). Pure.
//
// Format (MySQL's source documentation, "Binary Log Events" and "Serialization"), besides log_events.hpp:
//   format event (15)       {version 2, release 50, time 4, length of a header 1, length of each type's fixed part 1,
//                           kind of checksum 1}
//   GTID event (33)         {flags 1, UUID 16, number 8, order 17, commit time 7 in microseconds}. If the highest
//                           bit of that time is set, the time on the first server follows.
//   tagged GTID event (42)  {version, size, last required field}, then {field's id, value} for flags, UUID, number and
//                           tag. Each integer, and each byte of the UUID, has a variable length: the trailing ones of
//                           its first byte count the further bytes.
//   Query event (2)         has status variables {code 1, value}. DDL that can be rolled back has one with an XID.
//   payload event (40)      a compressed transaction. The server compresses only those of transactional engines.
#pragma once

#include <span>

#include "agents/mysql/binlog/errant.hpp"

namespace systole::mysql {

/// `files` are binary logs or relay logs, oldest first. `obstacle` says why the log must not be cut at `begin`.
/// Errors: corrupt: a file is not a log, or has a damaged GTID; invalid: it is encrypted.
Result<ErrantTransactions> find_errant(std::span<const LogFile> files, const GtidSet& primary);

/// At its start, MySQL 8.4 deletes files from the end of the relay log until it finds one with a boundary between
/// transactions. It finds none in a file that begins within a transaction, as after FLUSH LOGS. Any file that is
/// encrypted or damaged may be such a file.
bool may_begin_within_transaction(const LogFile& file);
/// Returns the content of a further file that ends this search: a Rotate event, which an applier with this id ignores.
std::string closing_relay_log(std::uint32_t server_id);

/// Returns the GTID of a GTID event, with or without a tag; nullopt: the event is damaged.
std::optional<GtidSet> gtid_in(const LogEvent& event);
/// Returns when the first server committed the transaction of a GTID event, in seconds since 1970; nullopt: the event
/// has a tag, or no such time.
std::optional<std::int64_t> commit_time_in(const LogEvent& event);

/// Returns whether the server has not closed this binary log, so that its next start runs crash recovery.
bool is_in_use(const LogFile& file);

}  // namespace systole::mysql
