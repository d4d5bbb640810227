// SPDX-License-Identifier: GPL-2.0-or-later
// Links that send packets to a multicast group, or as broadcast, instead of to each node. Every node receives every
// packet and ignores those for others. The socket is bound to the group's address, so that it receives nothing else,
// and the group is joined on the interface of this node's address. IPv6 link-local addresses, which also need an
// interface, are here too.
#pragma once

#include <boost/asio/ip/address.hpp>
#include <boost/asio/ip/udp.hpp>
#include <optional>
#include <string>

#include "common/base/result.hpp"
#include "crmd/io/links.hpp"

namespace systole::io {

/// Errors: not_found (no such interface), refused (this machine does not have the address of a link with a group, or
/// its interface does not support broadcast), invalid (a malformed address).
Result<LinkPlace> place_of(const LinkSetup& setup);

/// Joins the group with a socket that is bound to it.
Result<void> join_group(boost::asio::ip::udp::socket& socket, const LinkSetup& setup,
                        const boost::asio::ip::address& group);
/// A socket can be in only a few groups, and those of a removed interface count.
void leave_group(boost::asio::ip::udp::socket& socket, const LinkPlace& place);

/// Returns true if any of these addresses is on an interface that is up and has a carrier.
Result<bool> has_carrier(const std::vector<std::string>& addresses);

}  // namespace systole::io
