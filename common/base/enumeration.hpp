// SPDX-License-Identifier: GPL-2.0-or-later
// Converts a stored word to the value of an enumeration.
#pragma once

#include <algorithm>
#include <optional>
#include <span>
#include <string_view>

namespace systole {

/// `names` are in the order of the values, which begin with 0.
template <class Value>
std::optional<Value> value_named(std::span<const std::string_view> names, std::string_view name) {
  const auto found = std::ranges::find(names, name);
  return found == names.end() ? std::nullopt : std::optional(static_cast<Value>(found - names.begin()));
}

}  // namespace systole
