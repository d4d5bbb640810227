// SPDX-License-Identifier: GPL-2.0-or-later
// The result of a monitor for a promotable database. A monitor changes nothing on the server: it notes what it has seen
// in the manifest, and asks the helper for a repair.
#pragma once

#include "agents/mysql/policy/judge.hpp"
#include "agents/mysql/protocol/ports.hpp"

namespace systole::mysql {

/// Returns what judge() finds, or the progress of a repair. While that can still succeed, the instance is degraded, not
/// failed, because a restart would not help.
Verdict monitor_instance(const Instance& instance, Facts facts, const Limits& limits);

}  // namespace systole::mysql
