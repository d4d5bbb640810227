// SPDX-License-Identifier: GPL-2.0-or-later
#include "common/wire/chronicle_entry.hpp"

#include <algorithm>

namespace systole::wire {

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
