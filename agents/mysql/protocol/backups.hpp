// SPDX-License-Identifier: GPL-2.0-or-later
// What a node publishes about its backups (ADR 66). Times are in seconds since 1970, and 0 means never. Pure.
#pragma once

#include <algorithm>
#include <compare>
#include <cstdint>
#include <string>
#include <vector>

namespace systole::mysql {

/// Both ends are included.
struct TimeSpan {
  std::int64_t from_s = 0, to_s = 0;
  auto operator<=>(const TimeSpan&) const = default;
};

/// Returns the same moments as sorted spans with a gap between each two.
inline std::vector<TimeSpan> united(std::vector<TimeSpan> spans) {
  std::ranges::sort(spans);
  std::vector<TimeSpan> all;
  for (const TimeSpan& each : spans)
    if (!all.empty() && each.from_s <= all.back().to_s + 1)
      all.back().to_s = std::max(all.back().to_s, each.to_s);
    else if (each.from_s <= each.to_s)
      all.push_back(each);
  return all;
}

struct BackupReport {
  std::string folder = {};           // the setting; "": this node takes no backups
  std::vector<TimeSpan> spans = {};  // that can be restored
  std::int64_t backup_s = 0;         // of the newest backup
  std::int64_t proven_s = 0;         // when a test restore last succeeded
  std::int64_t restore_s = 0;        // how many seconds that took
  std::uint64_t room_bytes = 0;      // that backups may still use
  bool is_due = false;               // a backup or its test restore is due or under way
  std::string gap = {};              // why the last timeline but one has ended
  // Each of these is a finding, as a clause.
  std::string archive_fault = {};  // why the archive is more than a minute behind
  std::string backup_fault = {};   // why the last backup could not be taken or tested
  std::string damage = {};         // what is wrong with those that exist
  bool operator==(const BackupReport&) const = default;
};

}  // namespace systole::mysql
