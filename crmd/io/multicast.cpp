// SPDX-License-Identifier: GPL-2.0-or-later
#include "crmd/io/multicast.hpp"

#include <fmt/format.h>
#include <net/if.h>

#include <boost/asio/ip/multicast.hpp>

#include <algorithm>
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

Result<std::optional<asio::ip::address>> group_of(const LinkSetup& setup) {
  using Group = std::optional<asio::ip::address>;
  if (setup.group.empty()) return Group{};
  const auto interface = interface_with(setup.address);
  if (!interface) return interface.error();
  if (setup.group == "broadcast") {
    if (!interface->broadcast)
      return Error{Errc::refused,
                   fmt::format("the interface of {} does not support broadcast; set a mcastaddr", setup.address)};
    return Group{asio::ip::make_address(to_text(*interface->broadcast))};
  }
  boost::system::error_code code;
  auto group = asio::ip::make_address(setup.group, code);
  if (code || !group.is_multicast())
    return Error{Errc::invalid, fmt::format("'{}' is not a multicast address", setup.group)};
  if (group.is_v6()) {
    asio::ip::address_v6 there = group.to_v6();
    there.scope_id(::if_nametoindex(interface->interface.c_str()));
    group = there;
  }
  return Group{group};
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

std::uint32_t scope_of(const std::string& address) {
  boost::system::error_code code;
  const auto parsed = asio::ip::make_address(address, code);
  if (code || !parsed.is_v6() || !parsed.to_v6().is_link_local()) return 0;
  return static_cast<std::uint32_t>(parsed.to_v6().scope_id());
}

std::optional<Error> lacks_interface(const std::string& address) {
  boost::system::error_code code;
  const auto parsed = asio::ip::make_address(address, code);
  if (code || !parsed.is_v6() || !parsed.to_v6().is_link_local() || parsed.to_v6().scope_id() != 0) return {};
  return Error{Errc::not_found, fmt::format("the link-local address {} needs its interface in cluster.conf, as in "
                                            "{}%eth0, and that interface must exist (see: ip -6 addr)",
                                            address, address.substr(0, address.find('%')))};
}

}  // namespace systole::io
