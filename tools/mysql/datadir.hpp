// SPDX-License-Identifier: GPL-2.0-or-later
// The datadir that will receive a copy of the primary. User data is never deleted. An incomplete copy has a mark, so
// that the agent does not start a server on it.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.hpp"

namespace systole::tools {

struct DataDir {
  enum class State {
    missing,     // or empty
    fresh,       // a new database without user data, as packages make it
    unfinished,  // an incomplete copy, or the agent's incomplete database
    seeded,      // a complete copy that the cluster has not started yet
    in_use,      // it contains user data
    strange,     // it contains files, but no database, or it cannot be read
  };
  State state = State::missing;
  std::vector<std::string> databases = {};  // in_use: the names of the user's databases
  bool own_mount = false;                   // it is a mount point and cannot be moved
  std::string note = {};                    // seeded: describes the copy
};

/// Each directory is a database. `test` counts only if it is not empty.
DataDir::State state_of(const std::vector<std::string>& folders, const std::vector<std::string>& files);
/// Returns the user's databases.
std::vector<std::string> databases_in(const std::vector<std::string>& folders);

DataDir check_datadir(const std::string& path);

/// The mark of an incomplete copy, which the agent knows (prepare.cpp).
std::string unfinished_mark(const std::string& datadir);
/// The mark of a complete copy, with a line about it.
std::string seeded_mark(const std::string& datadir);

/// Returns whether there are old files of this log ("/var/log/mysql/mysql-bin.log"), such as its index.
bool has_old_logs(const std::string& log);
/// Renames them to "before-systole-TIME.NAME" in the same folder, or back.
Result<void> move_logs_aside(const std::string& log, const std::string& time);
Result<void> move_logs_back(const std::string& log, const std::string& time);

/// Resolves a symbolic link.
std::string real_datadir(const std::string& path);

/// Renames the datadir to "PATH.before-systole-TIME" and creates an empty one like it. Returns the new name; "" if
/// there was none.
Result<std::string> move_aside(const std::string& datadir, std::string_view time);
/// Reverts move_aside().
Result<void> move_back(const std::string& datadir, const std::string& aside);
/// Returns databases that were replaced or moved aside. Only the administrator deletes them.
std::vector<std::string> old_databases(const std::string& datadir);
/// Deletes all but the mark. Only for a datadir without user data.
Result<void> empty_datadir(const std::string& datadir);

}  // namespace systole::tools
