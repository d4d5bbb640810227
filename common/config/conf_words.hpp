// SPDX-License-Identifier: GPL-2.0-or-later
// Reads a section of cluster.conf with a table of its valid words and their setters. Other words are rejected with
// their line and the list of valid ones.
#pragma once

#include <fmt/format.h>

#include <concepts>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "common/base/text.hpp"
#include "common/base/time.hpp"
#include "common/config/conf_tree.hpp"

namespace systole::config {

using Problem = std::optional<std::string>;  // the error message; nullopt if the value is valid
using Setter = std::function<Problem(const std::string& value)>;
using Table = std::map<std::string, Setter>;

/// Calls the setter of each word. A word may occur only once.
Result<void> apply(const Section& section, const Table& table, std::string_view file);

/// Returns the keys: "a, b, c".
template <class Map>
std::string known(const Map& map) {
  std::vector<std::string> names;
  for (const auto& [name, ignored] : map) names.push_back(name);
  return join(names, ", ");
}

bool is_address(const std::string& text);

Setter into_text(std::string& target, std::size_t bytes_max);
Setter into_path(std::string& target);
Setter into_bool(bool& target);
/// IP literals, separated by commas or blanks.
Setter into_addresses(std::vector<std::string>& target);
/// Milliseconds as in corosync.conf, or with a unit ("1s", "200ms").
Setter into_ms(std::optional<Duration>& target, Duration least, Duration most);
/// The same, but numbers without a unit are seconds.
Setter into_seconds(std::optional<Duration>& target, Duration least, Duration most);
/// Accepts only this value; `why` is the message for others.
Setter only(std::string expected, std::string why);

template <class N>
Setter into_number(std::optional<N>& target, N least, N most) {
  return [&target, least, most](const std::string& value) -> Problem {
    const auto number = parse_int<N>(value);
    if (!number || *number < least || *number > most)
      return fmt::format("'{}' must be a number from {} to {}", value, least, most);
    target = *number;
    return {};
  };
}

}  // namespace systole::config
