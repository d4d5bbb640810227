// SPDX-License-Identifier: GPL-2.0-or-later
// Connecting a datagram socket sends nothing, but makes the kernel choose the source address.
#include "agents/mysql/server/own_address.hpp"

#include "common/net/tcp.hpp"

namespace systole::mysql {
namespace {

/// Applies bind(2) or connect(2) to a new datagram socket. On failure, the socket is empty and errno says why.
Fd datagram_socket(int (*call)(int, const sockaddr*, socklen_t), const std::string& host, std::uint16_t port) {
  errno = EINVAL;
  const auto address = net::parse_address(host);
  if (!address) return {};
  const auto to = net::SocketAddress::of({address->ip, address->zone, port});
  if (!to) return {};
  Fd socket(::socket(to->storage.ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  return socket && call(socket.get(), to->get(), to->size) == 0 ? std::move(socket) : Fd();
}

}  // namespace

bool is_foreign_address(const std::string& address) {
  return !datagram_socket(::bind, address, 0) && errno == EADDRNOTAVAIL;
}

std::string address_towards(const std::string& peer) {
  constexpr std::uint16_t discard_port = 9;
  const Fd socket = datagram_socket(::connect, peer, discard_port);
  if (!socket) return {};
  net::Address own = net::own_address(socket.get());
  own.port = 0;
  return to_text(own) == peer ? std::string{} : to_text(own);
}

}  // namespace systole::mysql
