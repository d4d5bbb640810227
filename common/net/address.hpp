// SPDX-License-Identifier: GPL-2.0-or-later
// The addresses of sockets and of this machine's interfaces. They are literals, because DNS may be down.
#pragma once

#include <sys/socket.h>

#include <optional>
#include <string>
#include <vector>

#include "common/base/ip.hpp"
#include "common/base/result.hpp"

namespace systole::net {

struct Address {
  Ip ip = {};
  std::string zone = {};  // for link-local IPv6 addresses: "eth0" in fe80::1%eth0
  std::uint16_t port = 0;
  bool operator==(const Address&) const = default;
};

/// Parses an address without a port. Returns nullopt for anything else, such as a host name.
std::optional<Address> parse_address(std::string_view text);
/// Parses "192.0.2.1:9200" or "[2001:db8::1]:9200". The port may be missing. "*" is all addresses, and becomes "::".
Result<Address> parse_endpoint(std::string_view text, std::uint16_t default_port);
/// The reverse of both. The port is omitted if it is 0.
std::string to_text(const Address& address);

/// An address in the form that the kernel takes and returns.
struct SocketAddress {
  /// Errc::not_found: no interface has the name of the zone.
  static Result<SocketAddress> of(const Address& address);
  sockaddr* get() { return reinterpret_cast<sockaddr*>(&storage); }
  const sockaddr* get() const { return reinterpret_cast<const sockaddr*>(&storage); }

  sockaddr_storage storage{};
  socklen_t size = sizeof storage;
};
/// Returns nullopt for nullptr, and for families other than IPv4 and IPv6.
std::optional<Address> address_in(const sockaddr* address);

struct LocalAddress {
  std::string interface = {};
  Address address = {};
  int prefix = 0;
  std::optional<Ip> broadcast = {};
  bool is_up = true, is_loopback = false, has_carrier = true;
};
Result<std::vector<LocalAddress>> interface_addresses();
/// Returns them as text, as cluster.conf has them; empty on errors.
std::vector<std::string> local_addresses();

}  // namespace systole::net
