// SPDX-License-Identifier: GPL-2.0-or-later
// Only one command at a time may change the settings of the members. It locks a file on its own node, and then asks
// each other member whether that file is locked there. The lock ends with the process.
#pragma once

#include <string>
#include <string_view>

#include "common/base/handles.hpp"
#include "common/base/result.hpp"
#include "common/os/clock.hpp"

namespace systole::config {

inline std::string change_lock_in(const std::string& run_directory) {
  return run_directory + "/change.lock";
}

/// Returns the file in which a node keeps the change that was requested there, until all members have it or none.
inline std::string request_file_of(std::string_view cluster_conf) {
  return std::string(cluster_conf) + ".request";
}

/// Creates the file for root alone, and its folder. Errc::timeout: another process has the lock.
Result<Fd> lock_file(const std::string& path, Deadline deadline);
/// Does not disturb a process that takes the lock.
Result<bool> is_locked(const std::string& path);

}  // namespace systole::config
