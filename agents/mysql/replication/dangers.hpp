// SPDX-License-Identifier: GPL-2.0-or-later
// Finds properties of a server that make replication less safe than it seems. `start` and `validate-all` log them as
// warnings: the agent cannot fix them, and the server can run with them.
#pragma once

#include <string>
#include <vector>

#include "agents/mysql/replication/server.hpp"
#include "agents/mysql/server/danger_words.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql {

/// Returns one sentence for each. Queries that the server does not answer within a second are skipped, because they can
/// take long with very many tables.
std::vector<std::string> dangers_of(Server& server, const Settings& settings, Deadline deadline);

void warn_of_dangers(Server& server, const Settings& settings, agents::Call& call, Deadline deadline);

}  // namespace systole::mysql
