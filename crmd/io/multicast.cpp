// SPDX-License-Identifier: GPL-2.0-or-later
#include "crmd/io/multicast.hpp"

#include <fmt/format.h>
#include <net/if.h>

#include <boost/asio/ip/multicast.hpp>

#include <algorithm>
#include <cstring>
#include "common/net/address.hpp"

namespace systole::io {
namespace {

namespace asio = boost::asio;
namespace multicast = asio::ip::multicast;

/// Returns the interface that has this node's address.
Result<net::LocalAddress> interface_with(const std::string& address) {
  const auto wanted = net::parse_address(address);
  if (!wanted) return Error{Errc::invalid, fmt::format("'{}' is not a valid IP address", address)};
  const auto all = net::interface_addresses();
  if (!all) return all.error();
  if (const auto found = std::ranges::find(*all, *wanted, &net::LocalAddress::address); found != all->end())
    return *found;
  return Error{Errc::refused,
               fmt::format("{} cannot be used: no interface of this machine has this address now (see: ip "
                           "addr). Is the network up, and is this the right node?",
                           address)};
}

Result<asio::ip::address> group_on(const net::LocalAddress& interface, const LinkSetup& setup, std::uint32_t index) {
  if (setup.group == "broadcast") {
    if (!interface.broadcast)
      return Error{Errc::refused,
                   fmt::format("the interface of {} does not support broadcast; set a mcastaddr", setup.address)};
    return asio::ip::make_address(to_text(*interface.broadcast));
  }
  boost::system::error_code code;
  const auto group = asio::ip::make_address(setup.group, code);
  if (code || !group.is_multicast())
    return Error{Errc::invalid, fmt::format("'{}' is not a multicast address", setup.group)};
  return group.is_v6() ? asio::ip::address(asio::ip::address_v6(group.to_v6().to_bytes(), index)) : group;
}

}  // namespace

Result<bool> has_carrier(const std::vector<std::string>& addresses) {
  for (const std::string& address : addresses) {
    const auto interface = interface_with(address);
    // Some network managers remove the address when the carrier is lost.
    if (!interface && interface.error().code != Errc::refused) return interface.error();
    if (interface && interface->has_carrier) return true;
  }
  return false;
}

Result<LinkPlace> place_of(const LinkSetup& setup) {
  boost::system::error_code code;
  const auto own = asio::ip::make_address(setup.address, code);
  const bool is_link_local = own.is_v6() && own.to_v6().is_link_local();
  LinkPlace place{.scope = is_link_local ? static_cast<std::uint32_t>(own.to_v6().scope_id()) : 0};
  if (is_link_local && place.scope == 0)
    return Error{Errc::not_found, fmt::format("the link-local address {} needs its interface in cluster.conf, as in "
                                              "{}%eth0, and that interface must exist (see: ip -6 addr)",
                                              setup.address, setup.address.substr(0, setup.address.find('%')))};
  place.device = setup.interface.empty() ? place.scope : ::if_nametoindex(setup.interface.c_str());
  if (place.device == 0 && !setup.interface.empty())
    return Error{Errc::not_found, fmt::format("there is no interface '{}' on this machine (see: ip link); cluster.conf "
                                              "names it for the link with address {}",
                                              setup.interface, setup.address)};
  if (setup.group.empty()) return place;
  const auto interface = interface_with(setup.address);
  if (!interface) return interface.error();
  place.group_device = ::if_nametoindex(interface->interface.c_str());
  const auto group = group_on(*interface, setup, place.group_device);
  if (!group) return group.error();
  place.group = *group;
  if (group->is_v6() && place.device == 0) place.device = place.group_device;
  return place;
}

void leave_group(asio::ip::udp::socket& socket, const LinkPlace& place) {
  if (!place.group || !place.group->is_multicast()) return;
  const asio::ip::udp::endpoint group(*place.group, 0);
  group_req request{};
  request.gr_interface = place.group_device;
  std::memcpy(&request.gr_group, group.data(), group.size());
  ::setsockopt(socket.native_handle(), place.group->is_v6() ? IPPROTO_IPV6 : IPPROTO_IP, MCAST_LEAVE_GROUP, &request,
               sizeof request);
}

Result<void> join_group(asio::ip::udp::socket& socket, const LinkSetup& setup, const asio::ip::address& group) {
  boost::system::error_code code;
  const auto own = asio::ip::make_address(setup.address, code);
  if (!group.is_multicast()) {
    socket.set_option(asio::socket_base::broadcast(true), code);
  } else if (group.is_v4()) {
    socket.set_option(multicast::join_group(group.to_v4(), own.to_v4()), code);
    if (!code) socket.set_option(multicast::outbound_interface(own.to_v4()), code);
  } else {
    const auto index = static_cast<unsigned>(group.to_v6().scope_id());
    socket.set_option(multicast::join_group(group.to_v6(), index), code);
    if (!code) socket.set_option(multicast::outbound_interface(index), code);
  }
  if (!code && group.is_multicast()) socket.set_option(multicast::enable_loopback(false), code);
  if (code)
    return errno_error(fmt::format("cannot send to {} from {}", group.to_string(), setup.address), code.value());
  return {};
}

}  // namespace systole::io
