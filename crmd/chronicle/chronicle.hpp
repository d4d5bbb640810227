// SPDX-License-Identifier: GPL-2.0-or-later
// What happened in the cluster: who was lost, what was decided, and why. Each node writes what it sees, and the leader
// also what it decides. The nodes exchange their entries, so that all have the same chronicle as soon as they are
// connected. When there are too many entries, old and repeated ones are dropped.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "common/wire/chronicle_entry.hpp"

namespace systole::chronicle {

using wire::ChronicleEntry;
using wire::Happened;

inline constexpr std::size_t entries_max = 2'000, text_bytes_max = 500;

/// Parses the value of service_attribute_prefix. The entries lack node and resource; there are none if it is invalid.
std::vector<ChronicleEntry> parse_measurement(std::string_view text, std::int64_t now_ms);

class Chronicle {
 public:
  /// life: random, new at each start of the daemon. by: name of this node. kept: what an earlier daemon has saved.
  Chronicle(std::uint64_t life, std::string by, const std::vector<ChronicleEntry>& kept);

  /// Adds an entry of this daemon; it sets life, number and by. Does nothing if the entry begins what has already begun
  /// (out_of_service, degraded, problem), or ends what has not. The start of a service, and a
  /// measurement that it works, are always added.
  void write(ChronicleEntry entry);
  /// Adds entries of another node, except for those that are here already.
  void add(const std::vector<ChronicleEntry>& others);

  /// Returns the entries in the order in which they happened.
  const std::vector<ChronicleEntry>& entries() const { return entries_; }
  /// Increases with each new entry.
  std::uint64_t version() const { return version_; }
  /// The same, but never 0, and probably different in another daemon.
  std::uint64_t mark() const { return std::max<std::uint64_t>(life_ + version_, 1); }

 private:
  bool admit(ChronicleEntry& entry) const;
  void insert(std::vector<ChronicleEntry> news);
  void drop_surplus();

  const std::uint64_t life_;
  const std::string by_;
  std::uint32_t number_ = 0;
  std::uint64_t version_ = 0;
  std::vector<ChronicleEntry> entries_;
};

}  // namespace systole::chronicle
