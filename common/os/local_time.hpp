// SPDX-License-Identifier: GPL-2.0-or-later
// The wall clock, and times for people.
#pragma once

#include <cstdint>
#include <string>

namespace systole {

/// Returns the milliseconds since 1970.
std::int64_t epoch_ms();

/// Returns the time in this machine's time zone. `form`: see strftime(3). "" if the result is longer than 255 bytes.
std::string local_time(std::int64_t epoch_s, const char* form);

}  // namespace systole
