// SPDX-License-Identifier: GPL-2.0-or-later
// See database_identity.hpp.
#include "agents/mysql/server/database_identity.hpp"

#include <fmt/format.h>
#include <sys/random.h>

#include <algorithm>
#include <cstdint>

#include "agents/kit/paths.hpp"
#include "agents/mysql/server/datadir_mark.hpp"

namespace systole::mysql {

namespace {

DatadirMark mark_of(const Settings& settings) {
  return {settings, "identity"};
}

/// The identity becomes a field of the primary record, so only these characters are allowed.
bool is_word(const std::string& text) {
  return !text.empty() && text.size() <= 32 &&
         std::ranges::all_of(text, [](char c) { return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f'); });
}

}  // namespace

std::string database_identity(const Settings& settings) {
  const auto text = mark_of(settings).text();
  return text && is_word(*text) ? *text : std::string(no_database);
}

Result<std::string> give_identity(const Settings& settings) {
  const auto known = mark_of(settings).text();
  if (known ? is_word(*known) : known.error().code != Errc::not_found) return known;
  if (!agents::is_folder(settings.datadir + "/mysql")) return std::string(no_database);
  std::uint64_t bits = 0;
  while (::getrandom(&bits, sizeof bits, 0) != sizeof bits) continue;
  const std::string made = fmt::format("{:016x}", bits);
  return mark_of(settings).set(made + "\n") ? made : std::string(no_database);
}

}  // namespace systole::mysql
