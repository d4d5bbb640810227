// SPDX-License-Identifier: GPL-2.0-or-later
// A log sink that keeps its lines for a test.
#pragma once

#include <fmt/format.h>

#include <array>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "common/log/log.hpp"

namespace systole {

/// Appends "level: line". `lines` must outlive the sink.
inline LogSink make_capture_sink(std::vector<std::string>& lines) {
  return [&lines](Level level, std::string_view line, std::string_view) {
    constexpr std::array names{"error", "warning", "notice", "info", "debug"};
    lines.push_back(fmt::format("{}: {}", names.at(static_cast<std::size_t>(level)), line));
  };
}

}  // namespace systole
