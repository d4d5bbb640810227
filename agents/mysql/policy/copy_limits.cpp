// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/policy/copy_limits.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace systole::mysql {

namespace {

constexpr unsigned copies_without_pause = 3;
constexpr std::int64_t first_copy_pause_s = 60, last_copy_pause_s = 3600, series_ends_after_s = 4 * 3600;
constexpr std::size_t set_aside_max = 3;

bool continues(const CopySeries& series, std::int64_t now_s) {
  return now_s - series.last_s < series_ends_after_s;
}

}  // namespace

CopySeries after_copy(const CopySeries& before, std::int64_t now_s, std::uint64_t epoch) {
  return {.count = continues(before, now_s) ? before.count + 1 : 1, .last_s = now_s, .epoch = epoch};
}

bool is_disposable(const CopyFacts& facts) {
  return !facts.asked && facts.epoch != 0 && facts.series.epoch == facts.epoch && facts.set_aside > 0 &&
         continues(facts.series, facts.now_s);
}

std::string why_copy_needs_person(const CopyFacts& facts) {
  if (facts.policy == CopyPolicy::never) return "reseed=never";
  if (facts.asked) return {};
  if (facts.policy == CopyPolicy::asked_for) return "reseed=ask: 'systole mysql reseed' starts it";
  if (facts.is_undecided)
    return "waiting for your decision: save what the primary lacks, then run 'systole mysql reseed'";
  return {};
}

std::string why_copy_waits(const CopyFacts& facts) {
  if (facts.asked) return {};
  if (facts.set_aside >= set_aside_max + (is_disposable(facts) ? 1 : 0))  // even that one may have to be kept
    return fmt::format("the next copy waits until you remove one of {} replaced databases (*.systole-old*)",
                       facts.set_aside);
  if (facts.series.count < copies_without_pause) return {};
  const unsigned doublings = std::min(facts.series.count - copies_without_pause, 10U);
  const std::int64_t pause_s = std::min(first_copy_pause_s << doublings, last_copy_pause_s);
  if (facts.now_s - facts.series.last_s >= pause_s) return {};
  return fmt::format("after {} copies in a row, the next one waits {} min", facts.series.count, pause_s / 60);
}

}  // namespace systole::mysql
