// SPDX-License-Identifier: GPL-2.0-or-later
// Opens a listening TCP socket. Any local user can take a free port, so the process that opens it is one that outlives
// the server which uses it.
#pragma once

#include <cstdint>
#include <string_view>

#include "common/base/handles.hpp"
#include "common/base/result.hpp"

namespace systole {

enum class PortUse {
  alone,
  replaces_own,  // this user's earlier socket may still listen, so that the port is never free; other users' must not
};

/// Listens on "192.0.2.1:9200", "[2001:db8::1]:9200", or "*:9200": all addresses, with one socket for IPv4 and IPv6, or
/// IPv4 alone if there is no IPv6. The port may be missing. Errc::exists: another program has the port.
Result<Fd> listen_on(std::string_view where, std::uint16_t default_port, PortUse use = PortUse::alone);

}  // namespace systole
