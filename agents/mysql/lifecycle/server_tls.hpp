// SPDX-License-Identifier: GPL-2.0-or-later
// The certificate of this node's own server: made once, given to the server at each start, and announced to the other
// nodes once the server uses it. Certificates that the administrator has configured are kept.
#pragma once

#include <string>
#include <vector>

#include "agents/mysql/lifecycle/cluster.hpp"
#include "agents/mysql/server/server.hpp"
#include "agents/mysql/server/settings.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql {

/// Returns the file with certificate and key for the start of a server; only the server's user and root can read it.
/// Returns "" if the configuration says how this server uses TLS.
Result<std::string> provide_certificate(const Settings& settings, const std::vector<std::string>& configured,
                                        Cluster& cluster);

/// Announces what the running server offers. Its certificate changes with its address.
Result<void> announce_tls(const Settings& settings, LocalServer& server, Cluster& cluster, Deadline deadline);

}  // namespace systole::mysql
