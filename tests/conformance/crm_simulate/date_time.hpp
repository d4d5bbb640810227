// SPDX-License-Identifier: GPL-2.0-or-later
// Reads dates and times in ISO 8601 and similar formats.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "common/base/result.hpp"

namespace systole::tools {

/// Returns the seconds since 1970 UTC of a date (2026-11-30, or with the day of the year: 2026-334). A time may follow
/// after "T" or a blank (12:30, 12:30:15), and then "Z" or an offset (+01:00). Without an offset, it is local time.
Result<std::int64_t> parse_date_time(std::string_view text);

/// Formats a time as "2026-11-30 12:30:15Z".
std::string utc_text(std::int64_t seconds);

}  // namespace systole::tools
