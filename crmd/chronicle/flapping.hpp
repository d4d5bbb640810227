// SPDX-License-Identifier: GPL-2.0-or-later
// Notices resources that move back and forth by themselves. Each move may be right, but together they show a fault that
// a move does not cure, such as a node that fails again whenever it has returned.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "common/wire/chronicle_entry.hpp"

namespace systole::chronicle {

/// Returns a sentence for those that have moved four times within the last hour. Moves before the last change of the
/// configuration, switchover or orderly shutdown do not count: an operator was at work then.
std::vector<std::string> flapping_in(const std::vector<wire::ChronicleEntry>& entries, std::int64_t now_ms);

}  // namespace systole::chronicle
