// SPDX-License-Identifier: GPL-2.0-or-later
// What the processes do that the gate starts: each begins as root, becomes another user, and then answers the server.
#pragma once

#include "common/base/handles.hpp"

namespace systole::web {

/// The first request has a name and a password. Then it works as that user until the server closes the socket.
void serve_user(const Fd& server);

/// Works as user hacluster: collects values for the plots all the time, and answers /metrics and /api/history.
void serve_metrics(const Fd& server);

}  // namespace systole::web
