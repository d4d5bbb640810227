// SPDX-License-Identifier: GPL-2.0-or-later
// Tickler notifies the clients of an address whose owner has failed (clients.hpp says why). It has its own thread,
// because the manager's tools may block for seconds, while the helper must notice changes of its link.
//
// It checks the clients every second, and copies two lists to the other nodes, as private attributes of each of them:
// an attribute of this node would be lost together with it. One has the connections; it changes too often for
// Pacemaker. The other one has the hosts that use a database, and is also kept on this node's disk (ADR 73).
#pragma once

#include <thread>

#include "agents/ocf/IPaddr/helper.hpp"

namespace systole::agents::ipaddr {

/// Starts the thread, in the caller's network namespace, unless the address is on several nodes or there is no cluster
/// manager. Clients in a list of the previous owner are notified first. `at` must outlive the thread, whose
/// destructor waits for a tool that is still running, for a few seconds at most.
std::jthread start_tickler(const Place& at);

// These take half a second at most, and only log errors.
/// Spares the next owner from notifying the hosts. Call this when all clients were reset.
void report_clients_notified(const Place& at);
/// Copies the hosts on this node's disk to the other nodes, which lack them if all have lost power.
void hand_over_client_hosts(const Place& at);

}  // namespace systole::agents::ipaddr
