// SPDX-License-Identifier: GPL-2.0-or-later
// Saves the inputs of the leader's decisions, so that an administrator can examine them later. Uses a Disk port, like
// the store.
//
// Files are named as in Pacemaker: pe-input-N.bz2 is a whole CIB, with which `systole simulate` repeats the decision. N
// counts up to the length of the series and then starts at 0 again, so that the newest files remain. pe-input.last has
// the next number. Nothing waits for these files or depends on them: after a power failure, the last ones may be
// missing or empty.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "cib/store/disk.hpp"

namespace systole::cib {

class Decisions {
 public:
  /// How many files are kept if the cluster property pe-input-series-max is not set (Pacemaker's default).
  static constexpr std::int64_t series_max_default = 4'000;

  explicit Decisions(ports::Disk& disk) : disk_(disk) {}

  /// Returns the name of the file, or "" if none is kept. series_max: the property; 0 keeps none, a negative value
  /// keeps all. Files beyond the length of the series are deleted.
  Result<std::string> save(std::string_view cib, std::int64_t series_max);

 private:
  std::uint64_t next_number() const;
  Result<void> shorten(std::int64_t series_max);

  ports::Disk& disk_;
  std::optional<std::int64_t> shortened_to_;
};

}  // namespace systole::cib
