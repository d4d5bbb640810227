// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/conformance/crm_simulate/date_time.hpp"

#include <fmt/format.h>

#include <ctime>

#include "cib/model/date.hpp"
#include "common/base/time.hpp"

namespace systole::tools {

Result<std::int64_t> parse_date_time(std::string_view text) {
  const auto moment = cib::parse_moment(text);
  if (!moment)
    return Error{Errc::invalid,
                 fmt::format("'{}' is not a date and time such as 2026-11-30 or '2026-11-30 12:30:15'; a "
                             "'Z' or +01:00 may follow",
                             text)};
  if (!moment->local) return moment->seconds;
  // Use the offset at that time. Applying it twice is correct even near a change of daylight saving time.
  return moment->seconds - utc_offset(moment->seconds - utc_offset(moment->seconds));
}

std::string utc_text(std::int64_t seconds) {
  const std::time_t time = seconds;
  std::tm utc{};
  ::gmtime_r(&time, &utc);
  return fmt::format("{:04}-{:02}-{:02} {:02}:{:02}:{:02}Z", utc.tm_year + 1900, utc.tm_mon + 1, utc.tm_mday,
                     utc.tm_hour, utc.tm_min, utc.tm_sec);
}

}  // namespace systole::tools
