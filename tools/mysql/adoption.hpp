// SPDX-License-Identifier: GPL-2.0-or-later
// Makes this machine's server start with the settings that a running one has (ADR 75). For `join`, that is the primary.
// For `create`, it is the same server, whose restart would lose what was set at run time or on its command line.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "agents/mysql/server/profile.hpp"
#include "tools/mysql/own_server.hpp"

namespace systole::tools {

struct ServerOption {
  std::string name, value;
  bool operator==(const ServerOption&) const = default;
};
using Adoption = std::vector<ServerOption>;

/// Returns the options that the configuration of `server` lacks to behave like `model`. `given` are further options
/// with which it will start. Errc::not_found: they need files that this machine does not have.
Result<Adoption> plan_adoption(const OwnServer& server, const MysqlClient& model,
                               const std::vector<std::string>& given);

// The rules, which are pure.

/// Parses the table at the end of `mariadbd --verbose --help`: the value of each option, by a name with underscores.
mysql::Profile::Values printed_values(std::string_view help);
/// Leaves out local variables, and those for which the server has no option.
Adoption missing_options(const mysql::Profile& model, const mysql::Profile::Values& configured);
/// Returns lines for an option file.
std::string option_lines(const Adoption& options);
/// Returns them as a whole section. `origin` says whose settings these are.
std::string adoption_text(const Adoption& options, std::string_view origin);

}  // namespace systole::tools
