// SPDX-License-Identifier: GPL-2.0-or-later
// A server takes its position from the binary log. If that has a folder of its own, the datadir can be restored without
// it, and the server would claim writes that its tables lack. So both folders carry a number that keeps growing, the
// stamp, and the datadir always gets it first (ADR 83).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "agents/mysql/server/settings.hpp"
#include "common/base/result.hpp"

namespace systole::mysql {

/// The stamp beside a binary log is named like its files, with this extension.
inline constexpr std::string_view stamp_extension = "stamp";

/// Raises both stamps to `now_s` or more, with the caller's rights. `log` is the binary log's base name. Does nothing
/// if that is in the datadir, or if the datadir has the lower stamp, which only a start may resolve.
Result<void> advance_stamps(const std::string& datadir, const std::string& log, std::uint64_t now_s);

/// A datadir with a lower stamp than its log, or with none, is not the database that the record names. It loses its
/// identity and needs a copy. Returns that reason, or "". Call this before the server starts with these `options`.
Result<std::string> mark_restored_datadir(const Settings& settings, const std::vector<std::string>& options);
/// Makes the binary log of these options fit any datadir.
Result<void> remove_log_stamp(const Settings& settings, const std::vector<std::string>& options);

}  // namespace systole::mysql
