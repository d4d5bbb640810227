// SPDX-License-Identifier: GPL-2.0-or-later
// Finds out what relay logs contain. A replica that was restarted no longer knows what it had received (Gtid_IO_Pos
// is empty), and the next START SLAVE deletes the relay log, although that may be the only copy of acknowledged
// transactions. So before any START SLAVE the agent looks for the first transaction that is not applied, and tells the
// server to begin there (CHANGE MASTER TO MASTER_USE_GTID=NO, RELAY_LOG_FILE=…, RELAY_LOG_POS=…). The place is found by
// GTID, because relay-log.info may be outdated after a crash.
#pragma once

#include "agents/mysql/binlog/log_events.hpp"

namespace systole::mysql {

/// Transactions seem to be missing between what is applied and what the files hold. If a server flushes its commits
/// later than its relay log (innodb_flush_log_at_trx_commit is not 1), a crash removes applied transactions together
/// with the position, and the relay logs that held them are already deleted.
struct RelayGap {
  std::optional<Gtid> applied;  // nullopt: nothing of this domain is applied
  Gtid next;                    // the first transaction in the files that is not applied; it does not follow `applied`
};

struct RelayScan {
  GtidList received = {};               // the last complete transaction of each domain in the files
  std::optional<LogPlace> resume = {};  // place of the first complete transaction that is not applied
  std::optional<Gtid> first = {};       // that transaction
  std::uint64_t unapplied = 0;          // number of complete transactions from there on
  std::optional<RelayGap> gap = {};     // applying from `resume` on would leave out transactions
};

/// A row of SHOW RELAYLOG EVENTS or SHOW BINLOG EVENTS.
struct ListedEvent {
  std::uint64_t offset = 0;
  std::string type, info;
};
/// The server describes a GTID event as "BEGIN GTID 0-1-2" or "XA START X'61',X'',1 GTID 0-1-2", and as "GTID 0-1-2" if
/// its transaction is a single statement. More words may follow. nullopt: the text is not valid.
std::optional<GtidEvent> gtid_of(const ListedEvent& event);
/// Has the server list `count` events of a file from an offset on. Only the server can read an encrypted file.
using ListEvents = std::function<Result<std::vector<ListedEvent>>(const LogFile&, std::uint64_t, std::size_t count)>;

/// `files` must be in order, oldest first. Error: a file is not a relay log, or is encrypted and `list` does not return
/// all its complete events.
Result<RelayScan> scan_relay_log(std::span<const LogFile> files, const GtidList& applied, const ListEvents& list = {});

/// Returns MariaDB's position before this event, given a position at or after it. Only its sequence number is exact.
/// nullopt: the event does not tell, as with several domains.
std::optional<GtidList> position_before(const ListedEvent& event, const GtidList& later);

/// Returns the relay log's name without its number, from the text of relay-log.info; "mysql-relay-bin" if the text has
/// no name.
std::string relay_log_name(std::string_view info);

}  // namespace systole::mysql
