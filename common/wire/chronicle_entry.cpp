// SPDX-License-Identifier: GPL-2.0-or-later
#include "common/wire/chronicle_entry.hpp"

#include <algorithm>
#include <string_view>

#include "common/base/text.hpp"

namespace systole::wire {
namespace {

constexpr std::string_view before_changed_ids = " changed ";

}  // namespace

std::string change_summary(const std::string& user, const std::string& ids) {
  return user + std::string(before_changed_ids) + ids;
}

std::vector<std::string> changed_ids(const ChronicleEntry& entry) {
  const std::size_t at = entry.why.find(before_changed_ids);
  if (at == std::string::npos) return {};
  std::vector<std::string> ids = split(entry.why.substr(at + before_changed_ids.size()), ',');
  for (std::string& id : ids) id = std::string(trim(id));
  return ids;
}

EntryNumbers numbers_of(const std::vector<ChronicleEntry>& entries) {
  EntryNumbers newest;
  for (const ChronicleEntry& entry : entries) {
    std::uint32_t& number = newest[entry.life];
    number = std::max(number, entry.number);
  }
  return newest;
}

std::vector<ChronicleEntry> beyond(const EntryNumbers& known, const std::vector<ChronicleEntry>& entries) {
  std::vector<ChronicleEntry> newer;
  for (const ChronicleEntry& entry : entries) {
    const auto newest = known.find(entry.life);
    if (newest == known.end() || entry.number > newest->second) newer.push_back(entry);
  }
  return newer;
}

}  // namespace systole::wire
