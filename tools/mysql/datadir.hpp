// SPDX-License-Identifier: GPL-2.0-or-later
// What a datadir contains before a command uses or replaces it, and the logs that lie outside of it.
#pragma once

#include <string>
#include <vector>

#include "agents/mysql/server/settings.hpp"
#include "common/base/result.hpp"

namespace systole::tools {

struct DataDir {
  enum class State {
    missing,  // or empty
    fresh,    // a new database without user data, as packages make it
    moving,   // its replacement was interrupted
    copied,   // a complete copy of a primary that the cluster has not started yet
    in_use,   // it contains user data
    strange,  // it contains files, but no database, or it cannot be read
  };
  State state = State::missing;
  std::vector<std::string> databases = {};  // in_use: the names of the user's databases
};

/// Each directory is a database. `test` counts only if it is not empty.
DataDir::State state_of(const std::vector<std::string>& folders, const std::vector<std::string>& files);

DataDir check_datadir(const mysql::Settings& settings);

/// Returns databases that were replaced. Only the administrator deletes them.
std::vector<std::string> old_databases(const std::string& datadir);

}  // namespace systole::tools
