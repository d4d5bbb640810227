// SPDX-License-Identifier: GPL-2.0-or-later
// A message begins with type, code, checksum, id and sequence: eight bytes in network order.
#include "common/net/icmp.hpp"

#include <span>

#include <linux/icmp.h>
#include <netinet/icmp6.h>
#include <netinet/in.h>
#include <array>
#include <cstring>
#include "common/base/bytes.hpp"

namespace systole::net {

namespace {

constexpr std::size_t head_bytes = 8;

struct Types {
  unsigned char request, reply;
};
Types types_of(IpFamily family) {
  return family == IpFamily::v4 ? Types{.request = 8, .reply = 0} : Types{.request = 128, .reply = 129};
}

char byte(unsigned value) {
  return static_cast<char>(value & 0xff);
}

std::uint16_t number_at(std::string_view bytes, std::size_t at) {
  return static_cast<std::uint16_t>(static_cast<unsigned char>(bytes[at]) << 8 |
                                    static_cast<unsigned char>(bytes[at + 1]));
}

/// The lower half of the first byte is the length of the IPv4 header in words of four bytes.
std::size_t ip_header_bytes(std::string_view bytes) {
  return bytes.empty() ? 0 : (static_cast<unsigned char>(bytes.front()) & 0xfU) * 4U;
}

/// Restricts a raw socket to echo replies: otherwise every ICMP message of the machine would fill its buffer.
void let_replies_only(int fd, IpFamily family) {
  if (family == IpFamily::v4) {
    icmp_filter filter{};
    filter.data = ~(1U << ICMP_ECHOREPLY);
    static_cast<void>(::setsockopt(fd, SOL_RAW, ICMP_FILTER, &filter, sizeof filter));
  } else {
    icmp6_filter filter{};
    ICMP6_FILTER_SETBLOCKALL(&filter);
    ICMP6_FILTER_SETPASS(ICMP6_ECHO_REPLY, &filter);
    static_cast<void>(::setsockopt(fd, IPPROTO_ICMPV6, ICMP6_FILTER, &filter, sizeof filter));
  }
}

}  // namespace

std::string echo_request(IpFamily family, std::uint16_t id, std::uint16_t sequence, std::string_view payload) {
  std::string message(head_bytes, '\0');
  message[0] = byte(types_of(family).request);
  message[4] = byte(id >> 8U);
  message[5] = byte(id);
  message[6] = byte(sequence >> 8U);
  message[7] = byte(sequence);
  message.append(payload);
  if (family == IpFamily::v4) {
    const std::uint16_t sum = internet_checksum(std::as_bytes(std::span(message)));
    message[2] = byte(sum >> 8U);
    message[3] = byte(sum);
  }
  return message;
}

std::optional<EchoReply> parse_echo_reply(IpFamily family, bool with_ip_header, std::string_view bytes) {
  const std::size_t before = with_ip_header ? ip_header_bytes(bytes) : 0;
  if (bytes.size() < before + head_bytes) return std::nullopt;
  bytes.remove_prefix(before);
  if (static_cast<unsigned char>(bytes[0]) != types_of(family).reply || bytes[1] != 0) return std::nullopt;
  return EchoReply{.id = number_at(bytes, 4), .sequence = number_at(bytes, 6), .payload = bytes.substr(head_bytes)};
}

Result<EchoSocket> EchoSocket::open(IpFamily family) {
  const bool four = family == IpFamily::v4;
  for (const int type : {SOCK_DGRAM, SOCK_RAW}) {
    Fd socket(::socket(four ? AF_INET : AF_INET6, type | SOCK_NONBLOCK | SOCK_CLOEXEC,
                       four ? int{IPPROTO_ICMP} : int{IPPROTO_ICMPV6}));
    if (!socket) continue;
    if (type == SOCK_RAW) let_replies_only(socket.get(), family);
    return EchoSocket(std::move(socket), family, type == SOCK_RAW);
  }
  if (errno != EACCES && errno != EPERM) return errno_error("cannot open a socket for ICMP");
  return Error{Errc::permission,
               "cannot open a socket for ICMP: that needs root or the group in sysctl net.ipv4.ping_group_range"};
}

Result<void> EchoSocket::send(const Address& host, std::uint16_t sequence, std::string_view payload) const {
  const auto to = SocketAddress::of(host);
  if (!to) return to.error();
  const std::string message = echo_request(family_, static_cast<std::uint16_t>(::getpid()), sequence, payload);
  if (::sendto(fd(), message.data(), message.size(), 0, to->get(), to->size) >= 0) return {};
  return Error{Errc::io, std::strerror(errno)};
}

void EchoSocket::receive(const std::function<void(const EchoReply&)>& take) const {
  constexpr int replies_max = 256;
  std::array<char, 65'536> bytes;  // a reply has the payload of its request
  for (int count = 0; count < replies_max; ++count) {
    const ssize_t got = ::recv(fd(), bytes.data(), bytes.size(), 0);
    if (got < 0) return;
    const bool with_ip_header = is_raw_ && family_ == IpFamily::v4;
    if (const auto reply = parse_echo_reply(family_, with_ip_header, {bytes.data(), static_cast<std::size_t>(got)}))
      take(*reply);
  }
}

}  // namespace systole::net
