// SPDX-License-Identifier: GPL-2.0-or-later
// Lists the sessions of a server where its own table cannot.
//
// MariaDB needs a file in its tmpdir for that table, so a full /tmp would prevent a failover.
// On MySQL 9, information_schema.PROCESSLIST and INNODB_TRX fail as a whole while any session runs a statement that
// utf8mb3 cannot store, such as one with an emoji or with binary data.
#pragma once

#include <string>
#include <string_view>

#include "common/base/result.hpp"

namespace systole::sql {
struct Table;
}

namespace systole::mysql {

/// The error of these tables then.
inline constexpr unsigned er_cannot_convert_string = 3854;

/// A table like information_schema.PROCESSLIST, on any server. Only MySQL runs the comments. There, INFO may be cut
/// off after 1,024 bytes. Unlike Phrase::sessions, it has the ports and the server's own words for states.
inline constexpr std::string_view process_list =
    "/*!80022 (SELECT ID, USER, HOST, COMMAND, TIME, STATE, INFO FROM */ information_schema.PROCESSLIST /*!80022 WHERE "
    "NOT @@performance_schema UNION ALL SELECT ID, USER, HOST, COMMAND, TIME, STATE, INFO FROM "
    "performance_schema.processlist) AS processes */";

/// The metadata locks, each with the PROCESSLIST_ID of its session.
inline constexpr std::string_view locks_and_owners =
    "performance_schema.metadata_locks JOIN performance_schema.threads ON THREAD_ID = OWNER_THREAD_ID";

bool reads_process_list(std::string_view statement);
/// Returns the query with the answer of SHOW PROCESSLIST in place of the table. As on MySQL, TIME_MS is then
/// rounded up to the end of its second. INFO is cut off after 100 characters.
Result<std::string> with_process_list(std::string statement, const sql::Table& shown);

}  // namespace systole::mysql
