// SPDX-License-Identifier: GPL-2.0-or-later
// The TCP connections of this network namespace, as sock_diag(7) shows them. Only a reset needs a privilege.
#pragma once

#include <array>
#include <cstdint>
#include <initializer_list>
#include <vector>

#include "common/base/handles.hpp"
#include "common/net/address.hpp"
#include "common/net/netlink.hpp"

namespace systole::net {

/// The states of RFC 9293 in which a socket has a peer, with the kernel's numbers.
enum class TcpState : std::uint8_t {
  established = 1,
  syn_sent,
  syn_received,
  fin_wait_1,
  fin_wait_2,
  time_wait,
  close_wait = 8,
  last_ack,
  closing = 11,
};

struct TcpConnection {
  Address local = {}, remote = {};  // IPv4-mapped addresses are IPv4
  TcpState state = TcpState::established;
  Duration idle = {};            // since data was sent or received
  std::uint64_t received = 0;    // bytes
  bool has_queued_data = false;  // that the local program has not read, or that the kernel has not sent yet
  // How the kernel names the socket.
  std::uint8_t family = 0;
  std::array<std::uint32_t, 12> id = {};
};

class TcpTable {
 public:
  /// All calls end by the deadline.
  static Result<TcpTable> open(Time deadline);

  /// Returns the connections of both families that are in one of these states.
  Result<std::vector<TcpConnection>> list(std::initializer_list<TcpState> states);
  /// Returns the present state of a connection, which takes microseconds. Errc::not_found: it has ended.
  Result<TcpConnection> refresh(const TcpConnection& connection);
  /// Errc::not_found: it has ended. Errc::invalid: this kernel was built without CONFIG_INET_DIAG_DESTROY.
  Result<void> reset(const TcpConnection& connection);

 private:
  explicit TcpTable(Netlink link) : link_(std::move(link)) {}
  Netlink link_;
};

/// Collects the connections to one local port as they end, however short they were.
class ClosedConnections {
 public:
  static Result<ClosedConnections> watch(std::uint16_t port);
  /// Returns those since the last call, and does not wait. After an error, such as a full buffer, some are missed.
  Result<std::vector<TcpConnection>> take();

 private:
  explicit ClosedConnections(Fd socket) : socket_(std::move(socket)) {}
  Fd socket_;
};

}  // namespace systole::net
