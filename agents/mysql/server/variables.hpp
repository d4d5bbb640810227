// SPDX-License-Identifier: GPL-2.0-or-later
// The variables that the cluster sets on all servers of a database (ADR 77), and how variables and options correspond.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql {

inline constexpr unsigned er_unknown_time_zone = 1298;

struct Settings;
using VariableValues = std::map<std::string, std::string>;

/// The agent's parameter, with the form "NAME=VALUE;NAME=VALUE".
inline constexpr const char* variables_parameter = "server_variables";
VariableValues parse_variables(std::string_view parameter);
std::string variables_text(const VariableValues& all);

/// Returns whether a server with another value could not use a copy of the data, or not apply the primary's writes.
bool must_be_equal(const std::string& name);
/// Errc::refused: the cluster does not set this on any server.
Result<void> check_settable(const std::string& name, const std::string& value);
/// Returns whether this is a buffer of more than 85 % of this machine's memory.
bool exceeds_memory(const std::string& name, const std::string& value);
/// Leaves out what is not settable or exceeds the memory, because that must not prevent a start.
VariableValues usable_variables(std::string_view parameter);

std::string option_of_variable(const std::string& name);
/// Returns `options`, followed by one for each variable. A server that lacks such a variable still starts.
std::vector<std::string> with_variables(std::vector<std::string> options, const VariableValues& variables);

/// Without this, a server would replace a number by the nearest one that it allows.
inline constexpr std::string_view refuse_adjusting = "SET SESSION sql_mode = 'STRICT_ALL_TABLES'";
/// Returns the statement SET GLOBAL. The value is spelled as in an option; nullopt is the built-in default.
std::string assignment(const std::string& name, const std::optional<std::string>& value);
/// Returns the number without a suffix such as M; nullopt if the value is not a number.
std::optional<std::string> plain_number(const std::string& value);
/// Compares values as administrators, the help and SHOW VARIABLES spell them.
bool is_same_value(const std::string& option, const std::string& one, const std::string& other);

/// Parses the table at the end of `mariadbd --verbose --help`: the value of each option, by a name with underscores.
VariableValues printed_values(std::string_view help);
struct ServerHelp {
  VariableValues values;
  std::vector<std::string> options;  // all that it has read
  std::vector<std::string> errors;   // the exit code does not show all of them
};
/// Asks the server's program what it makes of its configuration, followed by `options`.
Result<ServerHelp> ask_help(const Settings& settings, const std::vector<std::string>& options, Deadline deadline);
/// Returns what the server's program says about an unknown option or an invalid value in its configuration, which has
/// the options `configured`, or in the `options` after it; "" if it finds none. It knows only the plugins that they
/// load.
Result<std::string> why_options_are_rejected(const Settings& settings, std::vector<std::string> configured,
                                             std::vector<std::string> options, Deadline deadline);

/// Returns the value that a start would give to a variable that is `running` now; nullopt: the built-in default.
/// `printed` and `configured` are from the ServerHelp for that start.
std::optional<std::string> value_at_start(const std::string& name, const std::string& running,
                                          const VariableValues& wanted, const VariableValues& printed,
                                          const std::vector<std::string>& configured);

/// Selects the options that all servers should share, but that a Profile does not show. Returns them as "name=value" or
/// "name", with underscores. None has a semicolon, and none can load code or name a file.
std::vector<std::string> hidden_options(const std::vector<std::string>& options);
/// The private node attribute with those of a running server, separated by semicolons.
inline std::string options_attribute(const std::string& resource) {
  return resource + "-options";
}

}  // namespace systole::mysql
