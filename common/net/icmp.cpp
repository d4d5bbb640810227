// SPDX-License-Identifier: GPL-2.0-or-later
// Echo messages of ICMPv6 have the same header as those of ICMP, so icmphdr describes both.
#include "common/net/icmp.hpp"

#include <span>

#include <linux/icmp.h>
#include <netinet/icmp6.h>
#include <netinet/in.h>
#include <algorithm>
#include <array>
#include <cstring>
#include "common/base/bytes.hpp"

namespace systole::net {

namespace {

struct Types {
  unsigned char request, reply;
};
Types types_of(IpFamily family) {
  return family == IpFamily::v4 ? Types{.request = 8, .reply = 0} : Types{.request = 128, .reply = 129};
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
  icmphdr head{};
  head.type = types_of(family).request;
  head.un.echo.id = htons(id);
  head.un.echo.sequence = htons(sequence);
  const auto message = [&] { return std::string(reinterpret_cast<const char*>(&head), sizeof head).append(payload); };
  if (family == IpFamily::v4) {
    const std::string summed = message();
    head.checksum = htons(internet_checksum(std::as_bytes(std::span(summed))));
  }
  return message();
}

std::optional<EchoReply> parse_echo_reply(IpFamily family, bool with_ip_header, std::string_view bytes) {
  const std::size_t before = with_ip_header ? ip_header_bytes(bytes) : 0;
  bytes.remove_prefix(std::min(before, bytes.size()));
  const auto head = peek<icmphdr>(std::as_bytes(std::span(bytes)));
  if (!head || head->type != types_of(family).reply || head->code != 0) return std::nullopt;
  return EchoReply{ntohs(head->un.echo.id), ntohs(head->un.echo.sequence), bytes.substr(sizeof *head)};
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
