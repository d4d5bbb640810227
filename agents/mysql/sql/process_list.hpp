// SPDX-License-Identifier: GPL-2.0-or-later
// On MySQL 9, information_schema.PROCESSLIST and INNODB_TRX fail as a whole while any session runs a statement that
// utf8mb3 cannot store, such as one with an emoji or with binary data.
#pragma once

#include <string_view>

namespace systole::mysql {

/// The error of these tables then.
inline constexpr unsigned er_cannot_convert_string = 3854;

/// A table like information_schema.PROCESSLIST, on any server. Only MySQL runs the comments. There, INFO may be cut
/// off after 1,024 bytes. Unlike Phrase::sessions, it has the ports and the server's own words for states.
inline constexpr std::string_view process_list =
    "/*!80022 (SELECT ID, USER, HOST, COMMAND, TIME, STATE, INFO FROM */ information_schema.PROCESSLIST /*!80022 WHERE "
    "NOT @@performance_schema UNION ALL SELECT ID, USER, HOST, COMMAND, TIME, STATE, INFO FROM "
    "performance_schema.processlist) AS processes */";

}  // namespace systole::mysql
