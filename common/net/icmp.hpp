// SPDX-License-Identifier: GPL-2.0-or-later
// ICMP echo requests and replies (RFC 792, RFC 4443). The caller chooses the payload; a random number in it
// distinguishes its replies from others.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include "common/base/handles.hpp"
#include "common/net/address.hpp"

namespace systole::net {

/// The checksum is that of IPv4; the kernel adds that of ICMPv6.
std::string echo_request(IpFamily family, std::uint16_t id, std::uint16_t sequence, std::string_view payload);

struct EchoReply {
  std::uint16_t id = 0, sequence = 0;
  std::string_view payload;  // a part of the received bytes
  bool operator==(const EchoReply&) const = default;
};

/// Returns nullopt for anything but an echo reply. `with_ip_header`: raw IPv4 sockets include the header.
std::optional<EchoReply> parse_echo_reply(IpFamily family, bool with_ip_header, std::string_view bytes);

/// Sends requests to hosts of one family, and receives the replies. It never blocks.
class EchoSocket {
 public:
  /// The socket is raw only if net.ipv4.ping_group_range allows no unprivileged one. Errc::permission: neither is
  /// allowed.
  static Result<EchoSocket> open(IpFamily family);
  int fd() const { return socket_.get(); }
  Result<void> send(const Address& host, std::uint16_t sequence, std::string_view payload) const;
  /// Passes on the replies that have arrived, but not so many that a flood could keep the caller busy.
  void receive(const std::function<void(const EchoReply&)>& take) const;

 private:
  EchoSocket(Fd socket, IpFamily family, bool is_raw) : socket_(std::move(socket)), family_(family), is_raw_(is_raw) {}
  Fd socket_;
  IpFamily family_;
  bool is_raw_;
};

}  // namespace systole::net
