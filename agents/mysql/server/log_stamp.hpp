// SPDX-License-Identifier: GPL-2.0-or-later
// A server takes its position from the binary log. If that has a folder of its own, either can be restored without the
// other, and the position would not be that of the tables. So the log carries a number that keeps growing, its stamp,
// and the datadir says beforehand which stamps its log may have (ADR 83).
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

/// Returns the base name of the binary log with these options of the server. Without any, it ends with the datadir.
std::string binary_log_of(const Settings& settings, const std::vector<std::string>& options);

/// Raises the stamp to `now_s` or more, with the caller's rights. `log` is the binary log's base name. Does nothing if
/// that is in the datadir, or if the two do not belong together, which only a start may resolve. Only the helper may
/// call this, because two writers could leave a pair that does not fit.
Result<void> advance_stamp(const std::string& datadir, const std::string& log, std::uint64_t now_s);

/// If datadir and log do not belong together, marks the database as incomplete. A datadir that is the older one is not
/// the database that the record names, and also loses its identity. Returns the reason, or "". Call this before the
/// server starts.
Result<std::string> mark_partial_restore(const Settings& settings, const std::string& log);
/// Makes the log fit any datadir.
Result<void> remove_log_stamp(const Settings& settings, const std::string& log);

}  // namespace systole::mysql
