// SPDX-License-Identifier: GPL-2.0-or-later
// A token bucket. It limits how much a witness can cause over time; a limit on each single step would not.
#pragma once

#include <algorithm>
#include <cstdint>

#include "common/base/time.hpp"

namespace systole::membership {

class Budget {
 public:
  /// The budget starts with `most` tokens, and regains one in each `interval`.
  Budget(std::int64_t most, Duration interval) : most_(most), interval_(interval) {}

  bool allows(Time now, std::uint64_t tokens) const {
    const std::int64_t missing = full_at_ > now ? (full_at_ - now - 1ns) / interval_ + 1 : 0;
    return tokens <= static_cast<std::uint64_t>(std::max<std::int64_t>(most_ - missing, 0));
  }
  void spend(Time now, std::uint64_t tokens) {
    full_at_ = std::max(full_at_, now) + interval_ * static_cast<std::int64_t>(tokens);
  }
  /// Spends one token. Returns false if there is none.
  bool take(Time now) {
    if (!allows(now, 1)) return false;
    spend(now, 1);
    return true;
  }

 private:
  std::int64_t most_;
  Duration interval_;
  Time full_at_{};
};

}  // namespace systole::membership
