// SPDX-License-Identifier: GPL-2.0-or-later
// Marks rare branches. The simulators count how often each is taken, and fail if a run of all their seeds has missed
// one: what was never simulated is not tested.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace systole {

using CoverCounts = std::map<std::string, std::uint64_t, std::less<>>;

/// Where this thread counts; nullptr, as in all shipped programs, if nothing is counted.
inline thread_local CoverCounts* cover_counts = nullptr;

/// Counts the marks of this thread as long as it exists.
class CountCovers {
 public:
  explicit CountCovers(CoverCounts& into) { cover_counts = &into; }
  CountCovers(const CountCovers&) = delete;
  CountCovers& operator=(const CountCovers&) = delete;
  ~CountCovers() { cover_counts = nullptr; }
};

inline void cover(std::string_view branch) {
  if (cover_counts != nullptr) ++(*cover_counts)[std::string(branch)];
}

}  // namespace systole
