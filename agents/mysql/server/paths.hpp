// SPDX-License-Identifier: GPL-2.0-or-later
// Where the server's paths really lead, whether the disks behind them are mounted (ADR 78), and how a copy gets
// the same layout (ADR 70).
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.hpp"

namespace systole::mysql {

struct Settings;

/// Returns the path without "." and "..", and without a final slash. It does not look at the file system.
std::string normal_path(const std::filesystem::path& path);
/// Returns the path without symbolic links and without a final slash. Its last parts need not exist.
Result<std::string> resolve_path(const std::string& path);
/// The same, but a path that cannot be examined stays as it is.
std::string real_path(const std::string& path);
/// Returns whether the path, which may be relative to the datadir, ends outside of it when links are followed.
bool leads_outside(const std::string& datadir, const std::string& path);

/// Returns the mount points in a text with the format of /etc/fstab.
std::vector<std::string> mount_points(std::string_view table);
/// Returns the expected mount point that would contain the resolved path, if it is not mounted.
std::optional<std::string> missing_mount(std::string path, const std::vector<std::string>& expected,
                                         const std::vector<std::string>& mounted);

struct MissingDisk {
  std::string path = {}, why = {};  // both are "" if none is missing
};
/// Finds the first dangling link, or file system of /etc/fstab or of a mount unit that is not mounted, behind which the
/// server has data or logs. The files at such a path are not the server's.
Result<MissingDisk> find_missing_disk(const std::string& datadir, const std::vector<std::string>& options);
/// The same, but a missing disk is Errc::not_found.
Result<void> check_mounted(const std::string& datadir, const std::vector<std::string>& options = {});

/// Errc::refused: a part of the database is outside the datadir, which is all that a copy replaces.
Result<void> check_self_contained(const std::string& datadir, const std::vector<std::string>& options);
/// Errc::refused: the datadir outlasts a power failure, but the binary log or the relay log does not; or the name of an
/// index is not the one that the server reports.
Result<void> check_log_paths(const std::string& datadir, const std::vector<std::string>& options);
/// A copy has the files of its engines in its top folder. With these options, a server finds them there, and does not
/// open those of the real server.
std::vector<std::string> flat_layout_options();
/// Prepares such a copy for the datadir. It gets the folders, keys and certificates that the options name there or that
/// the server has generated, and its files move into their folders.
Result<void> arrange_copy(const Settings& settings, const std::vector<std::string>& options, const std::string& copy);

/// Errc::refused: the variable sets the size of the redo log, and its disk has no room for this value.
Result<void> check_redo_room(const Settings& settings, const std::vector<std::string>& options, const std::string& name,
                             const std::string& value);
/// Returns further options that keep the redo log at its present size, if it has no room for the size in `options`.
std::vector<std::string> redo_log_limits(const Settings& settings, const std::vector<std::string>& options);
/// Removes what a failed resize of the redo log has left, which can fill the disk. The server must not be running.
Result<void> remove_unfinished_redo_log(const Settings& settings, const std::vector<std::string>& options);

}  // namespace systole::mysql
