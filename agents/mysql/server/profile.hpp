// SPDX-License-Identifier: GPL-2.0-or-later
// A server's profile is what decides its behaviour, apart from its data: variables, plugins and the time zone. All
// servers of a database must have the same one (ADR 75).
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "agents/mysql/server/checks.hpp"

namespace systole::mysql {

struct Profile {
  using Values = std::map<std::string, std::string>;
  Values variables = {};
  Values plugins = {};           // the library of each active plugin or component, by its name; "": it has none
  std::string utc_offsets = {};  // of a new session, in January and in July: "01:00/02:00"
};
/// Needs SELECT on the schema mysql.
Result<Profile> read_profile(const CheckedServer& server);

/// What a difference in a variable means. docs/reference/server-settings.md has the patterns.
enum class VariableKind {
  local,      // nothing: the variable belongs to a machine, to a role or to the agent
  tuning,     // another speed, or other logs
  behaviour,  // applications can notice it; this includes every unknown variable
};
VariableKind kind_of_variable(const std::string& name);

/// Returns a serious finding for the differences in behaviour, and a note for those in tuning. Their subjects are only
/// names, because values can be secret. `node` has the profile `there`. A variable that one side lacks is ignored.
std::vector<Finding> compare_profiles(const Profile& here, const Profile& there, std::string_view node);

}  // namespace systole::mysql
