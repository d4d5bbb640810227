// SPDX-License-Identifier: GPL-2.0-or-later
#include "common/net/tcp.hpp"

#include <netinet/in.h>
#include <poll.h>

namespace systole::net {
namespace {

bool set_option(const Fd& socket, int level, int name, bool on) {
  const int value = on ? 1 : 0;
  return ::setsockopt(socket.get(), level, name, &value, sizeof value) == 0;
}

Fd new_socket(const SocketAddress& address) {
  return Fd(::socket(address.storage.ss_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
}

}  // namespace

Result<Fd> listen_on(const Address& address, PortUse use) {
  const auto at = SocketAddress::of(address);
  if (!at) return at.error();
  const bool everywhere = address.ip.is_v6() && address.ip.is_unspecified();
  Fd socket = new_socket(*at);
  if (socket && set_option(socket, SOL_SOCKET, SO_REUSEADDR, true) &&
      set_option(socket, SOL_SOCKET, SO_REUSEPORT, use == PortUse::replaces_own) &&
      (!address.ip.is_v6() || set_option(socket, IPPROTO_IPV6, IPV6_V6ONLY, !everywhere)) &&
      ::bind(socket.get(), at->get(), at->size) == 0 && ::listen(socket.get(), SOMAXCONN) == 0)
    return socket;
  const int why = errno;
  if (everywhere && why != EADDRINUSE) return listen_on({.port = address.port}, use);
  Error error = errno_error("cannot listen on " + to_text(address), why);
  if (why == EADDRINUSE) error.code = Errc::exists;
  return error;
}

Result<Fd> connect_to(const Address& address, Deadline deadline) {
  const auto to = SocketAddress::of(address);
  if (!to) return to.error();
  Fd socket = new_socket(*to);
  if (!socket) return errno_error("cannot make a socket");
  const std::string tried = "cannot reach " + to_text(address);
  int why = ::connect(socket.get(), to->get(), to->size) == 0 ? 0 : errno;
  if (why == EINPROGRESS) {
    if (!wait_for(socket.get(), POLLOUT, deadline)) return Error{Errc::timeout, tried + ": no answer"};
    socklen_t size = sizeof why;
    ::getsockopt(socket.get(), SOL_SOCKET, SO_ERROR, &why, &size);
  }
  if (why == 0) return socket;
  Error error = errno_error(tried, why);
  error.code = Errc::not_connected;
  return error;
}

Result<void> wait_for(int socket, short events, Deadline deadline) {
  while (!deadline.over()) {
    pollfd one{.fd = socket, .events = events, .revents = 0};
    const int ready = ::poll(&one, 1, deadline.left_ms());
    if (ready > 0) return {};
    if (ready < 0 && errno != EINTR) return errno_error("cannot wait for the network");
  }
  return Error{Errc::timeout, "the other side did not answer in time"};
}

Address own_address(int socket) {
  SocketAddress own;
  ::getsockname(socket, own.get(), &own.size);
  return address_in(own.get()).value_or(Address{});
}

}  // namespace systole::net
