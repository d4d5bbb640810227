// SPDX-License-Identifier: GPL-2.0-or-later
// Reads a server's own configuration as the server itself reads it (--print-defaults), and finds there where its files
// are. Needs no connection to a server.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "agents/kit/values.hpp"
#include "agents/mysql/server/settings.hpp"
#include "agents/mysql/sql/dialect.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql {

struct Configuration {
  std::vector<std::string> options;
  /// What the program says about a file that it has skipped; "": nothing. A server may still read that file: MariaDB
  /// skips a world-writable one, but not if its sandbox makes it read-only.
  std::string complaint;
};
/// Returns the server's configuration, as its program prints it. Errc::invalid: that cannot read it.
Result<Configuration> read_configuration(const Settings& settings, const Environment& env, Deadline deadline);
/// Returns only the options.
Result<std::vector<std::string>> configured_options(const Settings& settings, const Environment& env,
                                                    Deadline deadline);

/// Returns the names of the options that say where things are.
std::vector<std::string_view> layout_options();

/// Returns the values that these options give to parameters. Relative paths are below the datadir, which is the
/// server's working directory.
agents::Fallbacks fallbacks_from(const std::vector<std::string>& options, const agents::Values& given);

/// Returns the dialect of the program `binary`. mariadbd is known by its name, any other program is run with --version.
/// The version of mariadbd is therefore only assumed.
Result<Dialect> dialect_of_program(const Settings& settings, const Environment& env, Deadline deadline);
/// Always runs the program, and returns its real version.
Result<Dialect> ask_program(const Settings& settings, const Environment& env, Deadline deadline);

}  // namespace systole::mysql
