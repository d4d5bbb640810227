// SPDX-License-Identifier: GPL-2.0-or-later
// Values that a resident helper publishes for status displays and metrics. No decision depends on them.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace systole::mysql {

/// Times are in seconds since 1970; 0 means unknown.
struct Figures {
  std::int64_t since_s = 0;    // when the helper first saw the present primary and in-sync replica
  std::int64_t lag_s = 0;      // Seconds_Behind_Master of a replica
  std::int64_t expires_s = 0;  // the end of the server's TLS certificate
  bool operator==(const Figures&) const = default;
};

/// Returns the name of the private node attribute.
std::string figures_attribute(std::string_view resource);
std::string to_string(const Figures& figures);
/// Ignores unknown and invalid words.
Figures parse_figures(std::string_view text);

}  // namespace systole::mysql
