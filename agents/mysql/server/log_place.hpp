// SPDX-License-Identifier: GPL-2.0-or-later
// A server that is given another name for its binary log begins an empty one. It forgets its position then, and after a
// crash it does not start. So the manifest says where the log is, and a new name counts only when the files have it.
#pragma once

#include <string>
#include <vector>

#include "agents/mysql/server/settings.hpp"
#include "common/base/result.hpp"

namespace systole::mysql {

/// Returns the index of the binary log, which may be relative to the datadir; "" if the server chooses the name.
std::string configured_log_index(const Settings& settings, const std::vector<std::string>& configured);

/// Notes the running server's log_bin_basename and log_bin_index, unless the manifest has them already.
Result<void> note_log_place(const Settings& settings, const std::string& log, const std::string& index);

struct LogKeeping {
  std::vector<std::string> options = {};  // to follow the configured ones; none: those are right
  std::string warning = {};               // "": they may mean the same files, by a name that the server chooses
};
/// Returns how a start continues the database's binary log, although it is `configured` otherwise. That is not needed
/// if the log's index is gone, or if the configured one is known to exist.
Result<LogKeeping> keep_log_place(const Settings& settings, const std::vector<std::string>& configured);

}  // namespace systole::mysql
