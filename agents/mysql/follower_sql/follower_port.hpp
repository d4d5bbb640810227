// SPDX-License-Identifier: GPL-2.0-or-later
// The job `follower`: a Follower on real servers.
#pragma once

#include "agents/mysql/server/settings.hpp"

namespace systole::mysql {

/// Logs in to this node's server, and becomes the server's user before it talks to the source. Returns only if that
/// first session can no longer be used.
Error run_follower(const Settings& settings);

}  // namespace systole::mysql
