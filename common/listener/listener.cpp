// SPDX-License-Identifier: GPL-2.0-or-later
// See listener.hpp.
#include "common/listener/listener.hpp"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <string>

#include "common/base/text.hpp"

namespace systole {
namespace {

bool set_option(const Fd& socket, int level, int name, bool on) {
  const int value = on ? 1 : 0;
  return ::setsockopt(socket.get(), level, name, &value, sizeof value) == 0;
}

Result<Fd> open_at(const std::string& address, std::uint16_t port, bool both_families, PortUse use) {
  sockaddr_in v4{};
  sockaddr_in6 v6{};
  v4.sin_family = AF_INET;
  v6.sin6_family = AF_INET6;
  v4.sin_port = v6.sin6_port = htons(port);
  const bool is_v6 = ::inet_pton(AF_INET6, address.c_str(), &v6.sin6_addr) == 1;
  if (!is_v6 && ::inet_pton(AF_INET, address.c_str(), &v4.sin_addr) != 1)
    return Error{Errc::invalid, fmt::format("'{}' is not a valid IP address", address)};
  const auto* const at = is_v6 ? reinterpret_cast<const sockaddr*>(&v6) : reinterpret_cast<const sockaddr*>(&v4);
  Fd socket(::socket(at->sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0));
  if (socket && set_option(socket, SOL_SOCKET, SO_REUSEADDR, true) &&
      set_option(socket, SOL_SOCKET, SO_REUSEPORT, use == PortUse::replaces_own) &&
      (!is_v6 || set_option(socket, IPPROTO_IPV6, IPV6_V6ONLY, !both_families)) &&
      ::bind(socket.get(), at, is_v6 ? sizeof v6 : sizeof v4) == 0 && ::listen(socket.get(), SOMAXCONN) == 0)
    return socket;
  const int why = errno;
  const std::string shown = both_families ? "*" : is_v6 ? "[" + address + "]" : address;
  Error error = errno_error(fmt::format("cannot listen on {}:{}", shown, port), why);
  if (why == EADDRINUSE) error.code = Errc::exists;
  return error;
}

}  // namespace

Result<Fd> listen_on(std::string_view where, std::uint16_t default_port, PortUse use) {
  const std::size_t colon = where.rfind(':');
  const bool has_port = std::ranges::count(where, ':') == 1 || where.find("]:") != std::string_view::npos;
  const auto port = has_port ? parse_int<std::uint16_t>(where.substr(colon + 1)) : default_port;
  if (!port || *port == 0) return Error{Errc::invalid, fmt::format("'{}' does not end with a valid port", where)};
  std::string address(has_port ? where.substr(0, colon) : where);
  if (address.starts_with('[') && address.ends_with(']')) address = address.substr(1, address.size() - 2);
  if (address != "*") return open_at(address, *port, false, use);
  auto both = open_at("::", *port, true, use);
  if (both || both.error().code == Errc::exists) return both;
  return open_at("0.0.0.0", *port, false, use);
}

}  // namespace systole
