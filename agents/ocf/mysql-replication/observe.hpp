// SPDX-License-Identifier: GPL-2.0-or-later
// Reads the facts. That takes one connection to the server, with two or three statements that never wait for a blocked
// commit and share one deadline, and at times one connection to the primary.
#pragma once

#include <optional>

#include "agents/mysql/replication/server.hpp"
#include "agents/ocf/mysql-replication/facts.hpp"
#include "agents/ocf/mysql-replication/memory.hpp"
#include "agents/ocf/mysql-replication/settings.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql_replication {

struct Seen {
  Facts facts;
  std::optional<mysql::Server> server;  // for repairs; only if the server answers
};

/// Updates `memory` when the primary was asked.
Seen look(const Settings& settings, Memory& memory, Deadline deadline);

/// Returns the replication connection without a name, or else the first one; nullopt if there is none. Of `facts`, only
/// what is applied is used.
Result<std::optional<Channel>> channel_in(const sql::Table& answer, const mysql::Dialect& dialect, const Facts& facts);

std::int64_t wall_us();
std::int64_t boot_ms();

}  // namespace systole::mysql_replication
