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

/// Returns the group's address; nullopt if packets go to each node separately. Errors: refused (this machine does not
/// have the link's address, or its interface does not support broadcast), invalid (a malformed address).
Result<std::optional<boost::asio::ip::address>> group_of(const LinkSetup& setup);

/// Joins the group with a socket that is bound to it.
Result<void> join_group(boost::asio::ip::udp::socket& socket, const LinkSetup& setup,
                        const boost::asio::ip::address& group);

/// Returns true if any of these addresses is on an interface that is up and has a carrier.
Result<bool> has_carrier(const std::vector<std::string>& addresses);

/// Returns the interface index of a link-local address; 0 if it names no interface, and for other addresses.
std::uint32_t scope_of(const std::string& address);
/// Returns an error for a link-local address without an interface, or with one that does not exist.
std::optional<Error> lacks_interface(const std::string& address);

}  // namespace systole::io
