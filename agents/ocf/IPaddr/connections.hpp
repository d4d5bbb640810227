// SPDX-License-Identifier: GPL-2.0-or-later
// Handles the TCP connections to the address. They must be reset when the address leaves this node. Otherwise each
// client waits for its own timeout, often for minutes, although the service is already running elsewhere.
#pragma once

#include <vector>

#include "agents/kit/agent.hpp"
#include "agents/ocf/IPaddr/clients.hpp"
#include "common/base/ip.hpp"
#include "common/base/result.hpp"
#include "common/base/time.hpp"

namespace systole::agents::ipaddr {

/// Resets every TCP connection whose local address is `ip`. The result is logged, and an error is ignored.
void reset_clients(Call& call, const Ip& ip);

/// Returns the remote ends of the open TCP connections to `ip`, and of those whose client waits for the last replies.
Result<std::vector<Client>> list_clients(const Ip& ip, Time deadline);

}  // namespace systole::agents::ipaddr
