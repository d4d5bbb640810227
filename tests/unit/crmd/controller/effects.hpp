// SPDX-License-Identifier: GPL-2.0-or-later
// Picks effects of one type from the result of a step.
#pragma once

#include <variant>
#include <vector>

namespace systole::controller {

template <class Wanted, class Effect>
std::vector<Wanted> only(const std::vector<Effect>& effects) {
  std::vector<Wanted> found;
  for (const Effect& effect : effects)
    if (const auto* const wanted = std::get_if<Wanted>(&effect)) found.push_back(*wanted);
  return found;
}

}  // namespace systole::controller
