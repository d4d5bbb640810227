// SPDX-License-Identifier: GPL-2.0-or-later
// Handles the TCP connections to the address. They must be reset when the address leaves this node. Otherwise each
// client waits for its own timeout, often for minutes, although the service is already running elsewhere.
#pragma once

#include <vector>

#include "agents/kit/agent.hpp"
#include "agents/ocf/IPaddr/clients.hpp"
#include "common/base/handles.hpp"
#include "common/base/ip.hpp"
#include "common/base/result.hpp"
#include "common/base/time.hpp"

namespace systole::agents::ipaddr {

/// Makes the kernel ignore requests for new TCP connections to `ip` while the result is open, and lets handshakes
/// complete that have begun. The clients repeat their request, which then reaches the next owner. Without this, a
/// client that reconnects at once after its reset would get a connection that no reset can reach after the address is
/// gone. The rule also ends if this process is killed. An error is logged and ignored.
[[nodiscard]] Fd hold_new_clients(Call& call, const Ip& ip);

/// Resets every TCP connection whose local address is `ip`. The result is logged, and an error is ignored.
void reset_clients(Call& call, const Ip& ip);

/// Returns the remote ends of the open TCP connections to `ip`, and of those whose client waits for the last replies.
Result<std::vector<Client>> list_clients(const Ip& ip, Time deadline);

}  // namespace systole::agents::ipaddr
