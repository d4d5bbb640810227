// SPDX-License-Identifier: GPL-2.0-or-later
// Asks the primary, as replication_user, for what a replica cannot know by itself.
#pragma once

#include <string>

#include "agents/ocf/mysql-replication/facts.hpp"
#include "agents/ocf/mysql-replication/memory.hpp"
#include "agents/ocf/mysql-replication/settings.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql_replication {

/// Returns the primary's history, the transactions here that it never had, and the offset of its clock. The clocks are
/// compared several times; the answer with the shortest round trip counts, and is accurate to half of it. Of `facts`,
/// the channel and what is applied here are used.
Result<Peer> ask_primary(const Settings& settings, const Facts& facts, Deadline deadline);

/// Returns whether the heartbeat is old or missing although everything received is applied: perhaps it is not written.
bool lag_is_doubtful(const Facts& facts, const Memory& memory, std::int64_t max_lag_ms);

/// Returns the one writable server among the partners and the published address; "" if there is none, or more than one.
std::string find_partner(const Settings& settings, const Environment& env, Deadline deadline, Log& log);

}  // namespace systole::mysql_replication
