// SPDX-License-Identifier: GPL-2.0-or-later
// See sock_diag(7). A dump lists the TCP sockets, and SOCK_DESTROY resets those that match.
#include "agents/ocf/IPaddr/connections.hpp"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <linux/inet_diag.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <string>
#include <utility>
#include <vector>

#include "common/base/text.hpp"
#include "common/net/netlink.hpp"
#include "common/net/nftables.hpp"
#include "common/os/clock.hpp"

namespace systole::agents::ipaddr {

namespace {

constexpr std::uint32_t all_states = 0xffff;
// From linux/tcp_states.h, which is not exported.
constexpr std::uint32_t tcp_established = 1, tcp_syn_recv = 3, tcp_time_wait = 6, tcp_close = 7, tcp_close_wait = 8,
                        tcp_listen = 10;
constexpr std::uint32_t with_a_peer = all_states & ~(1U << tcp_listen) & ~(1U << tcp_close) & ~(1U << tcp_time_wait);
constexpr std::uint32_t with_a_client = 1U << tcp_established | 1U << tcp_close_wait;

/// Converts the address of one end from the kernel's format (network byte order). IPv4-mapped addresses become IPv4.
template <std::size_t n>
Ip ip_of(unsigned char family, const __be32 (&words)[n]) {
  static_assert(n == 4);
  const bool mapped = words[0] == 0 && words[1] == 0 && words[2] == htonl(0xffff);  // ::ffff:a.b.c.d
  Ip ip{.family = family == AF_INET6 && !mapped ? IpFamily::v6 : IpFamily::v4, .bytes = {}};
  std::memcpy(ip.bytes.data(), family == AF_INET6 && mapped ? &words[3] : &words[0], ip.size());
  return ip;
}

inet_diag_req_v2 question(unsigned char family, std::uint32_t states) {
  inet_diag_req_v2 ask{};
  ask.sdiag_family = family;
  ask.sdiag_protocol = IPPROTO_TCP;
  ask.idiag_states = states;
  return ask;
}

Result<void> find(net::Netlink& diag, unsigned char family, std::uint32_t states, const Ip& ip,
                  std::vector<inet_diag_msg>& found) {
  net::Request request(SOCK_DIAG_BY_FAMILY, NLM_F_DUMP);
  request.fixed(question(family, states));
  std::vector<inet_diag_msg> these;
  const auto listed = diag.dump(
      request, "list the TCP connections", [&these] { these.clear(); },
      [&](std::uint16_t, Bytes body) {
        const auto socket = peek<inet_diag_msg>(body);
        const bool fits = socket && socket->idiag_family == family && ip_of(family, socket->id.idiag_src) == ip;
        if (fits) these.push_back(*socket);
      });
  found.insert(found.end(), these.begin(), these.end());
  return listed;
}

/// Searches both families, because a server that listens on IPv6 serves IPv4 clients through IPv6 sockets.
Result<std::vector<inet_diag_msg>> find_all(net::Netlink& diag, std::uint32_t states, const Ip& ip) {
  std::vector<inet_diag_msg> sockets;
  if (auto v4 = find(diag, AF_INET, states, ip, sockets); !v4) return v4.error();
  // A machine without IPv6 has no such sockets; this is not an error.
  if (auto v6 = find(diag, AF_INET6, states, ip, sockets); !v6 && v6.error().code == Errc::timeout) return v6.error();
  return sockets;
}

/// Resets every TCP connection whose local address is `ip`, also IPv4-mapped IPv6 ones, and returns their number.
/// Errc::invalid: this kernel was built without CONFIG_INET_DIAG_DESTROY.
Result<std::size_t> reset_connections(const Ip& ip, Time deadline) {
  auto diag = net::Netlink::open(NETLINK_SOCK_DIAG, deadline);
  if (!diag) return diag.error();
  const auto sockets = find_all(*diag, with_a_peer, ip);
  if (!sockets) return sockets.error();
  std::size_t reset = 0;
  for (const inet_diag_msg& socket : *sockets) {
    inet_diag_req_v2 which = question(socket.idiag_family, with_a_peer);
    which.id = socket.id;
    net::Request request(SOCK_DESTROY, NLM_F_ACK);
    request.fixed(which);
    const auto done = diag->ask(request, "reset a TCP connection");
    if (!done && done.error().code != Errc::not_found) return done.error();  // not found: it ended by itself
    if (done) ++reset;
  }
  return reset;
}

/// `nft list ruleset` shows it as: ip daddr ADDRESS tcp flags & (syn | ack) == syn drop
net::FilterBatch rule_against_connections(const Ip& ip) {
  constexpr std::uint32_t owned_by_socket = 2;  // NFT_TABLE_F_OWNER, since Linux 5.12
  constexpr std::uint32_t tcp_flags_offset = 13;
  static constexpr std::uint8_t tcp = IPPROTO_TCP, syn = 0x02, syn_and_ack = 0x12, none = 0;
  const std::string table = fmt::format("systole_stop_{}", ::getpid());
  net::FilterCommands batch(ip.is_v6() ? NFPROTO_IPV6 : NFPROTO_IPV4);
  const auto put_data = [&](int type, const void* data, std::size_t size) {
    batch.nest(type, [&] { batch.put(NFTA_DATA_VALUE, data, size); });
  };
  const auto equals = [&](const void* data, std::size_t size) {
    batch.expression("cmp", [&] {
      batch.put(NFTA_CMP_SREG, std::uint32_t{NFT_REG_1});
      batch.put(NFTA_CMP_OP, std::uint32_t{NFT_CMP_EQ});
      put_data(NFTA_CMP_DATA, data, size);
    });
  };
  batch.command(NFT_MSG_NEWTABLE, NLM_F_CREATE | NLM_F_EXCL, [&] {
    batch.put(NFTA_TABLE_NAME, table);
    batch.put(NFTA_TABLE_FLAGS, owned_by_socket);
  });
  batch.make_chain(table, "input", NF_INET_LOCAL_IN);
  batch.make_drop_rule(table, "input", [&] {
    batch.load(NFT_PAYLOAD_NETWORK_HEADER, ip.is_v6() ? 24 : 16, static_cast<std::uint32_t>(ip.size()));
    equals(ip.bytes.data(), ip.size());
    batch.expression("meta", [&] {
      batch.put(NFTA_META_DREG, std::uint32_t{NFT_REG_1});
      batch.put(NFTA_META_KEY, std::uint32_t{NFT_META_L4PROTO});
    });
    equals(&tcp, 1);
    batch.load(NFT_PAYLOAD_TRANSPORT_HEADER, tcp_flags_offset, 1);
    batch.expression("bitwise", [&] {
      batch.put(NFTA_BITWISE_SREG, std::uint32_t{NFT_REG_1});
      batch.put(NFTA_BITWISE_DREG, std::uint32_t{NFT_REG_1});
      batch.put(NFTA_BITWISE_LEN, std::uint32_t{1});
      put_data(NFTA_BITWISE_MASK, &syn_and_ack, 1);
      put_data(NFTA_BITWISE_XOR, &none, 1);
    });
    equals(&syn, 1);
  });
  return std::move(batch).finish();
}

/// The kernel sends no reset for a handshake that is incomplete here, although the client may have completed it.
Result<void> await_handshakes(const Ip& ip, Time deadline) {
  constexpr Duration longest_round_trip = 300ms;
  auto diag = net::Netlink::open(NETLINK_SOCK_DIAG, deadline);
  if (!diag) return diag.error();
  for (const Time end = std::min(deadline, boot_time() + longest_round_trip);;) {
    const auto open = find_all(*diag, 1U << tcp_syn_recv, ip);
    if (!open) return open.error();
    if (open->empty() || !pause_for(1ms, end)) return {};
  }
}

}  // namespace

Fd hold_new_clients(Call& call, const Ip& ip) {
  Fd filter;
  auto held = net::send_filter(filter, rule_against_connections(ip));
  if (held) held = await_handshakes(ip, call.deadline());
  if (!held)
    call.log().notice("{}: a client that connects to {} right now may have to wait for its own timeout",
                      held.error().what, to_text(ip));
  return filter;
}

void reset_clients(Call& call, const Ip& ip) {
  const auto reset = reset_connections(ip, call.deadline());
  if (reset && *reset > 0) call.log().info("reset {} to {}", plural(*reset, "connection"), to_text(ip));
  if (reset) return;
  if (reset.error().code == Errc::invalid) {
    call.log().notice(
        "this kernel cannot reset connections (CONFIG_INET_DIAG_DESTROY is off): clients of {} must wait for their own "
        "timeouts",
        to_text(ip));
  } else {
    call.log().warning("{}; proceeding without resetting connections", reset.error().what);
  }
}

Result<std::vector<Client>> list_clients(const Ip& ip, Time deadline) {
  auto diag = net::Netlink::open(NETLINK_SOCK_DIAG, deadline);
  if (!diag) return diag.error();
  const auto sockets = find_all(*diag, with_a_client, ip);
  if (!sockets) return sockets.error();
  std::vector<Client> clients;
  clients.reserve(sockets->size());
  for (const inet_diag_msg& socket : *sockets) {
    const inet_diag_sockid& ends = socket.id;
    clients.push_back({.service = ntohs(ends.idiag_sport),
                       .ip = ip_of(socket.idiag_family, ends.idiag_dst),
                       .port = ntohs(ends.idiag_dport)});
  }
  return clients;
}

}  // namespace systole::agents::ipaddr
