// SPDX-License-Identifier: GPL-2.0-or-later
// What a node publishes about the systemd unit whose settings its server has got (ADR 79). Pure.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "agents/mysql/protocol/findings.hpp"

namespace systole::mysql {

/// What administrators have set, by "$VARIABLE" or by the name of the directive. "$TZ" is always there, and defaults to
/// the machine's time zone; so an empty summary is an unknown one.
using UnitSummary = std::map<std::string, std::string>;
/// The entry that says why the server has not got all settings.
inline constexpr const char* unit_fault = "Fault";
/// The entry that says why the others are those of the unit's files, and perhaps not those of the running server.
inline constexpr const char* unit_unconfirmed = "Unconfirmed";
/// The entry that says that the unit's files do not confirm the others. They are from the server's memory, so its user
/// can have chosen them.
inline constexpr const char* unit_outdated = "Outdated";
/// Stands for a value that may be secret, or that is too long.
inline constexpr std::string_view unpublished_value = "(not shown)";

/// The text has a line for each entry. Parsing leaves out lines with an invalid name or with control characters.
std::string summary_text(const UnitSummary& summary);
UnitSummary parse_summary(std::string_view text);

/// Returns a serious finding for environment variables, and a note for those that only tune the server and for
/// directives. The time zone is left to compare_profiles(), which knows its effect.
std::vector<Finding> compare_units(const UnitSummary& replica, const UnitSummary& primary, std::string_view node);

/// Returns the lines of a drop-in that give a new server what it lacks of the primary's settings. Grants of access to
/// this machine, such as groups and capabilities, are left out. There are none for unit_outdated.
std::vector<std::string> lines_to_adopt(const UnitSummary& own, const UnitSummary& primary);

}  // namespace systole::mysql
