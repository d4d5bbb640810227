// SPDX-License-Identifier: GPL-2.0-or-later
// Gives up rights of root that a process does not need.
#pragma once

#include <span>

#include "common/base/result.hpp"

namespace systole {

/// Permanently drops all capabilities of this thread except `kept` (CAP_KILL and so on). A program that root executes
/// gets all of them again, unless `also_for_programs`.
Result<void> keep_capabilities(std::span<const int> kept, bool also_for_programs);

}  // namespace systole
