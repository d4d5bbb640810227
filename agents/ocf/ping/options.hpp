// SPDX-License-Identifier: GPL-2.0-or-later
// Parses the parameter "options" with options of ping(8). Those that make sense here work, others are reported.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/ip.hpp"
#include "common/base/result.hpp"
#include "common/base/time.hpp"

namespace systole::agents::ping {

struct Options {
  std::string through;               // -I: interface or source address; empty: according to the routes
  std::optional<int> attempts;       // -c
  std::optional<Duration> timeout;   // -W, in seconds
  std::size_t payload_bytes = 56;    // -s
  std::optional<int> ttl;            // -t
  std::optional<IpFamily> only;      // -4, -6: for names that have addresses of both
  std::vector<std::string> ignored;  // options that have no effect here
};

/// Errc::invalid: the value of a supported option is invalid.
Result<Options> parse_options(std::string_view text);

}  // namespace systole::agents::ping
