// SPDX-License-Identifier: GPL-2.0-or-later
// MySQL's sets of global transaction IDs (GTIDs). For the UUID of each server that wrote transactions, a set has the
// intervals of their numbers. Unlike MariaDB's positions, it lists exactly which transactions there are, so the
// difference between two servers is a subtraction. The format is described in "GTID Format and Storage" in MySQL's
// reference manual.
//
// Tagged GTIDs (UUID:TAG:NUMBER, since MySQL 8.3) are separate from untagged ones of the same UUID, as in the server.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace systole::mysql {

class GtidSet {
 public:
  /// Parses a set such as "UUID:1-5:8,UUID:tag:1-3", in any order, with overlaps and spaces; "" is the empty set.
  /// nullopt: the text is not valid.
  static std::optional<GtidSet> parse(std::string_view text);

  bool empty() const { return origins_.empty(); }
  /// Returns the number of transactions, or the greatest possible number if there are more.
  std::uint64_t count() const;
  /// Returns the greatest number of this UUID, which is in lower case; 0 if it has none.
  std::uint64_t last_of(std::string_view uuid) const;
  bool contains(const GtidSet& other) const;
  GtidSet without(const GtidSet& other) const;
  GtidSet with(const GtidSet& other) const;
  bool operator==(const GtidSet&) const = default;

  /// Sorted by UUID and tag. Adjacent intervals are joined.
  friend std::string to_string(const GtidSet& set);

 private:
  struct Interval {
    std::uint64_t first = 0, last = 0;  // both inclusive
    bool operator==(const Interval&) const = default;
  };
  using Intervals = std::vector<Interval>;  // ascending, with gaps between them
  static bool add(std::string_view text, Intervals& all);
  static void join_touching(Intervals& all);

  std::map<std::string, Intervals> origins_;  // "uuid" or "uuid:tag", in lower case; no entry is empty
};

std::string to_string(const GtidSet& set);

}  // namespace systole::mysql
