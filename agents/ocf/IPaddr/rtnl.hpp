// SPDX-License-Identifier: GPL-2.0-or-later
// The agent's requests to the kernel's routing family (rtnetlink(7)). Parsers skip truncated and invalid messages.
#pragma once

#include "agents/ocf/IPaddr/facts.hpp"
#include "common/net/netlink.hpp"

namespace systole::agents::ipaddr {

// --- parsers of message bodies (after the nlmsghdr); nullopt: invalid, or not of interest to the agent ---
std::optional<Interface> parse_link(Bytes body);
std::optional<Address> parse_address(Bytes body);
std::optional<Route> parse_route(Bytes body);
std::optional<Neighbour> parse_neighbour(Bytes body);

/// `routes` also reads the routes. A router has many, and monitor rarely needs them.
enum class Depth { addresses, routes };
Result<Facts> gather_facts(net::Netlink& route, IpFamily family, Depth depth);
/// Returns the neighbours on one interface whose hardware address is known.
Result<std::vector<Neighbour>> list_neighbours(net::Netlink& route, IpFamily family, int index);

Result<void> add_address(net::Netlink& route, const Address& address);
Result<void> delete_address(net::Netlink& route, const Address& address);
Result<void> set_link_up(net::Netlink& route, const Interface& nic);

/// Gives an IPv6 address its own label (RFC 6724), other than any destination's, so that it is not used as a source.
Result<void> add_address_label(net::Netlink& route, const Ip& ip, std::uint32_t label);
Result<void> delete_address_label(net::Netlink& route, const Ip& ip, std::uint32_t label);

/// A socket that becomes readable when links or addresses have changed, without saying which.
class Changes {
 public:
  static Result<Changes> open(IpFamily family);
  int fd() const { return socket_.get(); }
  /// Reads everything that is available. Returns false if there was nothing.
  bool drain();

 private:
  explicit Changes(Fd socket) : socket_(std::move(socket)) {}
  Fd socket_;
};

}  // namespace systole::agents::ipaddr
