// SPDX-License-Identifier: GPL-2.0-or-later
// TCP sockets. None of them blocks, and every wait has a deadline.
#pragma once

#include "common/base/handles.hpp"
#include "common/net/address.hpp"
#include "common/os/clock.hpp"

namespace systole::net {

enum class PortUse {
  alone,
  replaces_own,  // this user's earlier socket may still listen, so that the port is never free; other users' must not
};

/// "::" is all addresses, with one socket for IPv4 and IPv6, or IPv4 alone if there is no IPv6. Port 0 selects any free
/// one. Errc::exists: another program has the port.
Result<Fd> listen_on(const Address& address, PortUse use = PortUse::alone);
/// Errors: timeout, and not_connected with the kernel's reason.
Result<Fd> connect_to(const Address& address, Deadline deadline);
/// Waits for the events of poll(2). Errc::timeout at the deadline.
Result<void> wait_for(int socket, short events, Deadline deadline);
/// Returns the local address of a socket.
Address own_address(int socket);

}  // namespace systole::net
