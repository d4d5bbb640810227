// SPDX-License-Identifier: GPL-2.0-or-later
// Handles tables that crash recovery removed although the binary log contains them. If this server
// ran the statement as the primary, no client was told that it succeeded. So a server that is promoted drops the tables
// in its log, too, and its replicas do the same. A server that follows a primary needs a new copy, because the primary
// may have the tables.
#pragma once

#include <string>
#include <vector>

#include "agents/mysql/policy/unproven.hpp"
#include "agents/mysql/server/manifest.hpp"
#include "agents/mysql/server/server.hpp"
#include "agents/mysql/server/settings.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql {

/// Contains the names as a list for SQL.
class LostTables : public ManifestEntry {
 public:
  explicit LostTables(const Settings& settings) : ManifestEntry(settings, "lost_tables") {}
};

/// Compares the database with the end of its binary log; call this once after each launch of the server. A lost step of
/// an XA transaction marks it as incomplete. `replica`: the primary may have acknowledged a lost table, so this
/// database must not be promoted. Returns the tables that may disagree with the log.
Result<TableSet> check_recovery(LocalServer& server, const Settings& settings, bool replica, Deadline deadline);
/// Call this on a new primary before clients can write.
Result<void> drop_lost_tables(LocalServer& server, const Settings& settings, Deadline deadline);

// A restart empties MEMORY tables, and the first session that then opens one logs a TRUNCATE. If that is MariaDB's
// applier, the statement can take the primary's next GTID, and replication fails.

/// Opens them without logging. Call this before the applier starts.
Result<void> open_memory_tables(LocalServer& server, const Settings& settings, Deadline deadline);
/// Logs a TRUNCATE for each empty one, or replicas, copies and restores would keep its rows. Call this on a new primary
/// before clients can write. It fails rather than delay them for more than about two seconds.
Result<void> log_empty_memory_tables(LocalServer& server, const Settings& settings, Deadline deadline);

/// Returns the tables whose files no crash recovery makes agree with the binary log, such as MyISAM and Aria tables, by
/// the names of these files. The server's own tables are left out; see policy/crash_doubts.hpp.
Result<std::vector<std::string>> unrecovered_tables(const Settings& settings);
/// Call this before each launch of the server. Marks the database as incomplete if it has such tables and the last
/// server did not shut down cleanly. Returns the reason; "" if there is none.
Result<std::string> mark_unrecovered_tables(const Settings& settings);
/// Returns the files of users' tables that the database in the folder `copy` lacks, as "shop/orders.ibd". Fails if
/// a folder of this database cannot be read.
Result<std::vector<std::string>> table_files_missing_in(const Settings& settings, const std::string& copy);
/// Returns "shop/orders" for any file of that table, such as "shop/orders#P#p0.ibd".
std::string_view table_of_file(std::string_view file);
/// MySQL keeps its definitions in InnoDB.
bool has_definition_files(const Settings& settings);
/// Returns the databases that have tables and an empty db.opt. The server silently gives them its default collation.
Result<std::vector<std::string>> lost_collations(const Settings& settings);
/// Call this before each launch, too. Returns which definitions the last server had written, but a power loss has
/// emptied, as a clause; "" if none. A replica is marked as incomplete. A primary is not, because its data would then
/// replace that of an intact replica when it resumes.
Result<std::string> mark_lost_definitions(const Settings& settings, bool is_replica);

/// Returns why this database cannot follow a primary as it is, whatever its position; "": it can.
std::string why_a_copy_is_needed(const Settings& settings);

}  // namespace systole::mysql
