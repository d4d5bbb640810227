// SPDX-License-Identifier: GPL-2.0-or-later
// Reads the facts. That takes one connection to the server, with two or three statements that never wait for a blocked
// commit and share one deadline, and at times one connection to the primary.
#pragma once

#include <cstdint>

#include "agents/ocf/mysql-replication/judge.hpp"
#include "agents/ocf/mysql-replication/memory.hpp"
#include "agents/ocf/mysql-replication/settings.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql_replication {

/// Updates `memory` when the primary was asked.
Facts observe(const Settings& settings, Memory& memory, Deadline deadline);

std::int64_t wall_us();
std::int64_t boot_ms();

}  // namespace systole::mysql_replication
