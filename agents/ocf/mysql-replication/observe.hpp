// SPDX-License-Identifier: GPL-2.0-or-later
// Reads the facts. That takes one connection to the server, with two or three statements that never wait for a blocked
// commit and share one deadline, and at times one connection to the primary.
#pragma once

#include <optional>
#include <string>

#include "agents/mysql/replication/server.hpp"
#include "agents/ocf/mysql-replication/judge.hpp"
#include "agents/ocf/mysql-replication/memory.hpp"
#include "agents/ocf/mysql-replication/settings.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql_replication {

struct Observation {
  Facts facts;
  std::optional<mysql::LocalServer> server;  // for repairs; only if the server answers
};

/// Updates `memory` when the primary was asked.
Observation observe(const Settings& settings, Memory& memory, Deadline deadline);

/// Asks the primary, as replication_user, for its history, the transactions here that it never had, and the offset of
/// its clock. The clocks are compared several times; the answer with the shortest round trip counts, and is accurate to
/// half of it. Of `facts`, the channel and what is applied here are used.
Result<Peer> ask_primary(const Settings& settings, const Facts& facts, Deadline deadline);

/// Returns the one writable server among the partners and the published address; "" if there is none, or more than one.
std::string find_partner(const Settings& settings, const Environment& env, Deadline deadline, Log& log);

std::int64_t wall_us();
std::int64_t boot_ms();

}  // namespace systole::mysql_replication
