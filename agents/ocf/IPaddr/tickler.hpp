// SPDX-License-Identifier: GPL-2.0-or-later
// Tickler notifies the clients of the address under Systole's own manager (clients.hpp says why). It has its own
// thread, because the manager's tools may block for seconds, while the helper must notice changes of its link.
//
// It checks the list of clients every second, and copies it to the other nodes as a private attribute of each of them:
// an attribute of this node would be lost together with it.
#pragma once

#include <thread>

#include "agents/ocf/IPaddr/helper.hpp"

namespace systole::agents::ipaddr {

/// Starts the thread, in the caller's network namespace, unless the address is on several nodes or the manager is not
/// Systole's own. Clients in a list of the previous owner are notified first. `at` must outlive the thread, whose
/// destructor waits for a tool that is still running, for a few seconds at most.
std::jthread start_tickler(const Place& at);

}  // namespace systole::agents::ipaddr
