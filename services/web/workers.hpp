// SPDX-License-Identifier: GPL-2.0-or-later
// What the processes do that the supervisor starts: each begins as root, becomes another user, and then answers the
// server.
#pragma once

#include "common/base/handles.hpp"
#include "common/client/daemon_link.hpp"
#include "common/log/log.hpp"
#include "services/web/check_options.hpp"

namespace systole::web {

/// The first request has a name and a password. Then it works as that user until the server closes the socket.
void serve_user(const Fd& server);

/// Works as user hacluster: collects values for the plots all the time, and answers /metrics, /api/history and
/// /api/recent. `certificate_end_s` is for web_attribute.
void serve_metrics(const Fd& server, std::int64_t certificate_end_s);

/// Stays root, and answers each request with the public state of this node's database. It logs each change of that
/// state. memory: see ParameterKeeper.
void serve_checks(const Fd& server, const endpoint::Options& options, const Fd& memory, Log& log);
/// Sets web_attribute, so that `systole status` knows whether the page works.
void publish_state(DaemonLink& daemon, const std::string& state);

}  // namespace systole::web
