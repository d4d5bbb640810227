// SPDX-License-Identifier: GPL-2.0-or-later
// Where the server's paths really lead, and whether the disks behind them are mounted (ADR 78).
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.hpp"

namespace systole::mysql {

/// Returns the path without symbolic links and without a final slash. Its last parts need not exist.
Result<std::string> resolve_path(const std::string& path);
/// The same, but a path that cannot be examined stays as it is.
std::string real_path(const std::string& path);

/// Returns the mount points in a text with the format of /etc/fstab.
std::vector<std::string> mount_points(std::string_view table);
/// Returns the expected mount point that would contain the resolved path, if it is not mounted.
std::optional<std::string> missing_mount(std::string path, const std::vector<std::string>& expected,
                                         const std::vector<std::string>& mounted);
/// Returns the folders for data and logs that the server's options name by absolute paths, except the datadir.
std::vector<std::string> folders_in(const std::vector<std::string>& options);

/// Errc::not_found: the datadir or one of the folders_in() the options is behind a dangling link, or on a file system
/// of /etc/fstab or of a mount unit that is not mounted. The files at such a path are not the server's.
Result<void> check_mounted(const std::string& datadir, const std::vector<std::string>& options = {});

}  // namespace systole::mysql
