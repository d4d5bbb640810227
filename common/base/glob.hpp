// SPDX-License-Identifier: GPL-2.0-or-later
// Matches names against lists of patterns.
#pragma once

#include <string>
#include <string_view>

namespace systole {

/// `patterns` are those of the shell, separated by blanks.
bool matches_one_of(std::string_view patterns, const std::string& name);

}  // namespace systole
