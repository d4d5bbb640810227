// SPDX-License-Identifier: GPL-2.0-or-later
// What a fuzz target consists of. It defines fuzz_one(), and has a Format for each kind of text that it parses.
// libFuzzer varies one of these texts at a time; the others are samples.
#pragma once

#include <string>
#include <vector>

#include "common/base/dice.hpp"

namespace systole::fuzz {

/// Must be a static object that exists after the first call of fuzz_one().
class Format {
 public:
  /// `samples` are the first inputs, besides those in tests/fuzz/corpus. `words` are libFuzzer's dictionary.
  Format(std::vector<std::string> samples, std::vector<std::string> words);
  std::string input(Dice& dice) const;

  const std::vector<std::string> samples, words;
};

}  // namespace systole::fuzz

/// Aborts if it finds a fault. `dice` is for further choices, and depends only on the input.
void fuzz_one(systole::Dice& dice);
