// SPDX-License-Identifier: GPL-2.0-or-later
// See figures.hpp.
#include "agents/mysql/failover/figures.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "common/base/text.hpp"

namespace systole::mysql {

std::string figures_attribute(std::string_view resource) {
  return fmt::format("{}-figures", resource);
}

std::string to_string(const Figures& figures) {
  return fmt::format("since={} lag={} expires={}", figures.since_s, figures.lag_s, figures.expires_s);
}

Figures parse_figures(std::string_view text) {
  const auto value = [padded = fmt::format(" {} ", text)](std::string_view name) {
    const auto number = parse_int<std::int64_t>(between(padded, fmt::format(" {}=", name), " ").value_or(""));
    return std::max<std::int64_t>(number.value_or(0), 0);
  };
  return {.since_s = value("since"), .lag_s = value("lag"), .expires_s = value("expires")};
}

}  // namespace systole::mysql
