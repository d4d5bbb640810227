// SPDX-License-Identifier: GPL-2.0-or-later
// The next number is written first: a crash in between leaves a gap, and nothing is overwritten.
#include "cib/store/decisions.hpp"

#include <fmt/format.h>

#include "common/base/text.hpp"
#include "common/bzip2/bzip2.hpp"

namespace systole::cib {

namespace {

constexpr const char* number_name = "pe-input.last";
constexpr std::string_view prefix = "pe-input-", suffix = ".bz2";

std::optional<std::uint64_t> number_of(std::string_view name) {
  if (!name.starts_with(prefix) || !name.ends_with(suffix)) return std::nullopt;
  return parse_int<std::uint64_t>(name.substr(prefix.size(), name.size() - prefix.size() - suffix.size()));
}

}  // namespace

/// If the number cannot be read, the series starts again; at worst, old decisions are overwritten.
std::uint64_t Decisions::next_number() const {
  const auto text = disk_.read(number_name);
  return text ? parse_int<std::uint64_t>(trim(*text)).value_or(0) : 0;
}

Result<void> Decisions::shorten(std::int64_t series_max) {
  if (series_max < 0 || shortened_to_ == series_max) return {};
  const auto names = disk_.list();
  if (!names) return names.error();
  for (const std::string& name : *names) {
    const auto number = number_of(name);
    if (!number || *number < static_cast<std::uint64_t>(series_max)) continue;
    if (const auto removed = disk_.remove(name); !removed) return removed.error();
  }
  shortened_to_ = series_max;
  return {};
}

Result<std::string> Decisions::save(std::string_view cib, std::int64_t series_max) {
  if (const auto shortened = shorten(series_max); !shortened) return shortened.error();
  if (series_max == 0) return std::string();
  std::uint64_t number = next_number();
  if (series_max > 0) number %= static_cast<std::uint64_t>(series_max);
  const auto bytes = bzip2::compress(cib);
  if (!bytes) return bytes.error();
  if (const auto written = disk_.write_soon(number_name, fmt::format("{}\n", number + 1)); !written)
    return written.error();
  std::string name = fmt::format("{}{}{}", prefix, number, suffix);
  if (const auto written = disk_.write_soon(name, *bytes); !written) return written.error();
  return name;
}

}  // namespace systole::cib
