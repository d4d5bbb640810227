// SPDX-License-Identifier: GPL-2.0-or-later
// What the processes do that the gate starts: each begins as root, becomes another user, and then answers the server.
#pragma once

#include "common/base/handles.hpp"
#include "tools/daemon_link.hpp"

namespace systole::web {

/// The first request has a name and a password. Then it works as that user until the server closes the socket.
void serve_user(const Fd& server);

/// Works as user hacluster: collects values for the plots all the time, and answers /metrics and /api/history.
/// `certificate_end_s` is for tools::web_attribute.
void serve_metrics(const Fd& server, std::int64_t certificate_end_s);

/// Sets tools::web_attribute, so that `systole status` knows whether the page works.
void publish_state(tools::DaemonLink& daemon, const std::string& state);

}  // namespace systole::web
