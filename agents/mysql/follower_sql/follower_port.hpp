// SPDX-License-Identifier: GPL-2.0-or-later
// The job `follower`: a Follower on real servers.
#pragma once

#include "agents/mysql/server/settings.hpp"

namespace systole::mysql {

/// Selects the name of the lock that the follower's session holds. Clients cannot guess it.
inline constexpr const char* follower_lock_question = "SELECT SHA2(lock_name, 224) FROM systole.source_state";

/// Logs in to this node's server, and becomes the server's user before it talks to the source. Returns only if that
/// first session can no longer be used.
Error run_follower(const Settings& settings);

}  // namespace systole::mysql
