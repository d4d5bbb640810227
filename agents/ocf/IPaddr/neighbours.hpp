// SPDX-License-Identifier: GPL-2.0-or-later
// What start and monitor announce to the neighbours, and ask them.
#pragma once

#include "agents/ocf/IPaddr/helper.hpp"

namespace systole::agents::ipaddr {

/// Makes the first announcement, and the others if they are wanted in the foreground, and starts the resident helper.
/// The caller opens the socket before any change, because an agent that cannot announce an address must not add it,
/// and closes it at the end, which takes the kernel more than 10 ms.
void announce(const Place& place, net::Netlink& route, const Placement& at, Result<LinkSocket>& link);

/// Repeats the announcement at a recurring monitor (arp_count_refresh).
void refresh_neighbours(const Place& place, const Facts& facts);

/// Checks before the address is added whether another machine has it or is about to take it, and fails if so. This
/// takes a quarter of a second, and up to three times as long if another machine is heard but does not answer.
Result<void> check_address_is_free(const Placement& at, const Facts& facts);

}  // namespace systole::agents::ipaddr
