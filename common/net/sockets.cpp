// SPDX-License-Identifier: GPL-2.0-or-later
#include "common/net/sockets.hpp"

#include <arpa/inet.h>
#include <linux/filter.h>
#include <linux/inet_diag.h>
#include <linux/sock_diag.h>

#include <algorithm>
#include <bit>
#include <cerrno>
#include <cstddef>
#include <cstring>

namespace systole::net {
namespace {

// Offsets in the kernel's struct tcp_info. The C library's is too short, and its header conflicts with the kernel's.
constexpr std::size_t last_data_sent = 44, last_data_received = 52, bytes_received = 128, bytes_not_sent = 144;

/// Returns 0 for a socket that has no such information, as in TIME-WAIT.
template <class Number = std::uint32_t>
Number number_at(Bytes info, std::size_t offset) {
  return peek<Number>(info.subspan(std::min(offset, info.size()))).value_or(0);
}

Address end_of(std::uint8_t family, const __be32* words, __be16 port) {
  const bool is_mapped = family == AF_INET6 && words[0] == 0 && words[1] == 0 && words[2] == htonl(0xffff);
  Ip ip{.family = family == AF_INET6 && !is_mapped ? IpFamily::v6 : IpFamily::v4, .bytes = {}};
  std::memcpy(ip.bytes.data(), is_mapped ? &words[3] : words, ip.size());
  return {.ip = ip, .port = ntohs(port)};
}

std::optional<TcpConnection> connection_in(Bytes body) {
  const auto socket = peek<inet_diag_msg>(body);
  if (!socket) return std::nullopt;
  const Bytes info = Attributes<INET_DIAG_INFO>(body, sizeof *socket).bytes(INET_DIAG_INFO);
  return TcpConnection{.local = end_of(socket->idiag_family, socket->id.idiag_src, socket->id.idiag_sport),
                       .remote = end_of(socket->idiag_family, socket->id.idiag_dst, socket->id.idiag_dport),
                       .state = static_cast<TcpState>(socket->idiag_state),
                       .idle = std::min(number_at(info, last_data_sent), number_at(info, last_data_received)) * 1ms,
                       .received = number_at<std::uint64_t>(info, bytes_received),
                       .has_queued_data = socket->idiag_rqueue > 0 || number_at(info, bytes_not_sent) > 0,
                       .family = socket->idiag_family,
                       .id = std::bit_cast<decltype(TcpConnection::id)>(socket->id)};
}

Request request_about(const TcpConnection& which, std::uint16_t type, std::uint16_t flags, std::uint32_t states = ~0U) {
  Request request(type, flags);
  request.fixed(inet_diag_req_v2{.sdiag_family = which.family,
                                 .sdiag_protocol = IPPROTO_TCP,
                                 .idiag_ext = 1U << (INET_DIAG_INFO - 1),
                                 .pad = 0,
                                 .idiag_states = states,
                                 .id = std::bit_cast<inet_diag_sockid>(which.id)});
  return request;
}

}  // namespace

Result<TcpTable> TcpTable::open(Time deadline) {
  auto link = Netlink::open(NETLINK_SOCK_DIAG, deadline);
  if (!link) return link.error();
  return TcpTable(std::move(*link));
}

Result<std::vector<TcpConnection>> TcpTable::list(std::initializer_list<TcpState> states) {
  std::uint32_t mask = 0;
  for (const TcpState state : states) mask |= 1U << static_cast<unsigned>(state);
  std::vector<TcpConnection> all;
  for (const std::uint8_t family : {std::uint8_t{AF_INET}, std::uint8_t{AF_INET6}}) {
    const auto listed = link_.dump(
        request_about({.family = family}, SOCK_DIAG_BY_FAMILY, NLM_F_DUMP, mask), "list the TCP connections",
        [&all, before = all.size()] { all.resize(before); },
        [&](std::uint16_t, Bytes body) {
          if (auto one = connection_in(body); one && one->family == family) all.push_back(std::move(*one));
        });
    // A machine without IPv6 has no such sockets; this is not an error.
    if (!listed && (family == AF_INET || listed.error().code == Errc::timeout)) return listed.error();
  }
  return all;
}

Result<TcpConnection> TcpTable::refresh(const TcpConnection& connection) {
  std::optional<TcpConnection> found;
  const auto asked = link_.converse(request_about(connection, SOCK_DIAG_BY_FAMILY, NLM_F_ACK), "read a TCP connection",
                                    [&](std::uint16_t, Bytes body) { found = connection_in(body); });
  if (!asked) return asked.error();
  if (!found) return Error{Errc::io, "the kernel has not described a TCP connection"};
  return *found;
}

Result<void> TcpTable::reset(const TcpConnection& connection) {
  return link_.ask(request_about(connection, SOCK_DESTROY, NLM_F_ACK), "reset a TCP connection");
}

Result<ClosedConnections> ClosedConnections::watch(std::uint16_t port) {
  constexpr int buffer_bytes = 2 << 20;
  constexpr std::uint32_t port_offset = sizeof(nlmsghdr) + offsetof(inet_diag_msg, id.idiag_sport);
  std::array<sock_filter, 4> only_port{{{BPF_LD | BPF_H | BPF_ABS, 0, 0, port_offset},
                                        {BPF_JMP | BPF_JEQ | BPF_K, 0, 1, port},
                                        {BPF_RET | BPF_K, 0, 0, ~0U},
                                        {BPF_RET | BPF_K, 0, 0, 0}}};
  const sock_fprog filter{only_port.size(), only_port.data()};
  const sockaddr_nl groups{AF_NETLINK, 0, 0,
                           1U << (SKNLGRP_INET_TCP_DESTROY - 1) | 1U << (SKNLGRP_INET6_TCP_DESTROY - 1)};
  Fd socket(::socket(AF_NETLINK, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, NETLINK_SOCK_DIAG));
  if (!socket || ::setsockopt(socket.get(), SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof filter) != 0 ||
      ::bind(socket.get(), reinterpret_cast<const sockaddr*>(&groups), sizeof groups) != 0)
    return errno_error("watching the TCP connections");
  ::setsockopt(socket.get(), SOL_SOCKET, SO_RCVBUF, &buffer_bytes, sizeof buffer_bytes);  // up to net.core.rmem_max
  return ClosedConnections(std::move(socket));
}

Result<std::vector<TcpConnection>> ClosedConnections::take() {
  constexpr int messages_max = 20'000;  // more than the buffer holds
  std::vector<TcpConnection> all;
  bool is_complete = true;
  for (int left = messages_max; left > 0; --left) {
    alignas(nlmsghdr) std::array<Bytes::value_type, 2048> message;
    const ssize_t size = ::recv(socket_.get(), message.data(), message.size(), 0);
    if (size < 0 && errno == EAGAIN && is_complete) return all;
    if (size < 0 && errno != ENOBUFS) break;
    if (size < static_cast<ssize_t>(sizeof(nlmsghdr)))
      is_complete = false;
    else if (auto one = connection_in(Bytes(message).first(static_cast<std::size_t>(size)).subspan(sizeof(nlmsghdr))))
      all.push_back(std::move(*one));
  }
  return Error{Errc::too_big, "not all closed TCP connections could be read"};
}

}  // namespace systole::net
