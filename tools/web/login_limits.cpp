// SPDX-License-Identifier: GPL-2.0-or-later
// See login_limits.hpp.
#include "tools/web/login_limits.hpp"

#include <algorithm>

#include "common/base/text.hpp"

namespace systole::web {

/// Directory services ignore the case of names.
LoginLimits::Source LoginLimits::source_of(const std::string& user, const std::string& address) {
  constexpr std::size_t name_bytes_max = 64;
  return {lower(trim(user).substr(0, name_bytes_max)), address};
}

bool LoginLimits::admit(Time now, const std::string& user, const std::string& address) {
  while (!failures_.empty() && now - failures_.front().first >= window) failures_.pop_front();
  const Source source = source_of(user, address);
  unsigned own = 0, of_account = 0;
  for (const auto& [at, each] : failures_) {
    if (each.first != source.first) continue;
    ++of_account;
    if (each.second == address) ++own;
  }
  const bool has_room = failures_.size() < failures_max && of_account < guesses_of_account_max &&
                        failures_of(address) < guesses_of_address_max;
  const bool admitted =
      std::ranges::count(known_, source) > 0 ? own < guesses : has_room && (of_account < guesses || own == 0);
  if (admitted) failures_.emplace_back(now, source);
  return admitted;
}

void LoginLimits::succeeded(const std::string& user, const std::string& address) {
  const Source source = source_of(user, address);
  std::erase_if(failures_, [&](const auto& each) { return each.second == source; });
  std::erase(known_, source);
  known_.push_back(source);
  if (known_.size() > known_max) known_.pop_front();
}

unsigned LoginLimits::failures_of(const std::string& address) const {
  return static_cast<unsigned>(
      std::ranges::count_if(failures_, [&](const auto& each) { return each.second.second == address; }));
}

}  // namespace systole::web
