// SPDX-License-Identifier: GPL-2.0-or-later
// Small functions for text. They accept any bytes; nullopt means that the text is not valid.
#pragma once

#include <charconv>
#include <concepts>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace systole {

std::string_view trim(std::string_view text);
std::vector<std::string> split(std::string_view text, char separator);
/// Splits at blanks. No word is empty.
std::vector<std::string> words(std::string_view text);
std::string join(const std::vector<std::string>& parts, std::string_view separator);
bool has(const std::vector<std::string>& list, std::string_view word);
std::string lower(std::string_view text);
bool starts_with_ignoring_case(std::string_view text, std::string_view prefix);

/// Escapes text for an element, or an attribute in double quotes. Characters that XML does not permit become '?'.
std::string escape_xml(std::string_view text);

/// Returns a text such as "1 row" or "2 rows".
std::string plural(std::uint64_t count, std::string_view noun);

/// Returns a size such as "3.2 GB".
std::string size_in_words(std::uint64_t bytes);

/// Returns what is between the first `before` and the next `after`; nullopt if one is missing.
std::optional<std::string> between(std::string_view text, std::string_view before, std::string_view after);

/// The whole text must be a decimal number of type N, without blanks or a plus sign.
template <std::integral N>
std::optional<N> parse_int(std::string_view text) {
  N value{};
  const char* const end = text.data() + text.size();
  const auto [stop, code] = std::from_chars(text.data(), end, value);
  if (code != std::errc{} || stop != end || text.empty()) return std::nullopt;
  return value;
}

/// Accepts Pacemaker's booleans in any case: true on yes y 1 / false off no n 0.
std::optional<bool> parse_bool(std::string_view text);

}  // namespace systole
