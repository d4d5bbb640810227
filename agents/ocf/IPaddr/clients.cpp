// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/ocf/IPaddr/clients.hpp"

#include <fmt/format.h>
#include <netinet/in.h>

#include <algorithm>
#include <span>

#include "common/base/bytes.hpp"
#include "common/base/result.hpp"
#include "common/base/text.hpp"
#include "common/net/address.hpp"

namespace systole::agents::ipaddr {

namespace {

constexpr Duration copy_again = 10s;
constexpr std::size_t ipv4_head = 20, ipv4_source = 12, ipv6_source = 8, tcp_head = 20, tcp_checksum = 16;

constexpr Duration host_remembered = 1h;
constexpr std::size_t hosts_max = 32;
constexpr std::uint16_t first_unprivileged_port = 1024, first_ephemeral_port = 32768;  // of Linux; others begin higher

bool is_nearby(const Ip& ip, const std::vector<net::LocalAddress>& local) {
  // RFC 1918 and RFC 4193
  for (const auto& [network, prefix] :
       {std::pair("10.0.0.0", 8), {"172.16.0.0", 12}, {"192.168.0.0", 16}, {"fc00::", 7}})
    if (same_network(ip, *parse_ip(network), prefix)) return true;
  return std::ranges::any_of(
      local, [&](const net::LocalAddress& own) { return same_network(ip, own.address.ip, own.prefix); });
}

Packet ip_head(const Ip& from, const Ip& to) {
  constexpr unsigned hops = 64;
  Writer out;
  // The kernel fills in the length, identification and checksum of an IPv4 header (raw(7)).
  if (from.is_v6())
    out.u32(0x60000000).u16(tcp_head).u8(IPPROTO_TCP).u8(hops);
  else
    out.u16(0x4500).u16(ipv4_head + tcp_head).u16(0).u16(0).u8(hops).u8(IPPROTO_TCP).u16(0);
  return out.ip(from).ip(to).done();
}

}  // namespace

ClientList to_text(std::vector<Client> clients, std::size_t bytes_max) {
  std::ranges::sort(clients);
  ClientList list;
  std::optional<std::uint16_t> service;
  for (const Client& client : clients) {
    const std::string head = service == client.service ? ","
                             : service                 ? fmt::format(" {}=", client.service)
                                                       : fmt::format("{}=", client.service);
    const std::string one = head + net::to_text(net::Address{.ip = client.ip, .port = client.port});
    if (list.text.size() + one.size() > bytes_max) {
      ++list.left_out;
      continue;
    }
    list.text += one;
    service = client.service;
  }
  return list;
}

std::vector<Client> parse_clients(std::string_view text, IpFamily family) {
  std::vector<Client> clients;
  for (const std::string& group : split(text, ' ')) {
    const std::size_t equals = group.find('=');
    const auto service = parse_int<std::uint16_t>(std::string_view(group).substr(0, equals));
    if (equals == std::string::npos || service.value_or(0) == 0) continue;
    for (const std::string& end : split(std::string_view(group).substr(equals + 1), ',')) {
      const auto from = net::parse_endpoint(end, 0);
      if (from && from->zone.empty() && from->ip.family == family && !from->ip.is_multicast() &&
          !from->ip.is_unspecified())
        clients.push_back({.service = *service, .ip = from->ip, .port = from->port});
    }
  }
  return clients;
}

Packet tickle(const Ip& address, const Client& client, TickleKind kind) {
  const unsigned words_and_flags = 0x5000 | static_cast<unsigned>(kind), window = 0;
  ensure(address.family == client.ip.family);
  Packet packet = ip_head(address, client.ip);
  const std::size_t at = packet.size();
  const Packet tcp =
      Writer().u16(client.service).u16(client.port).u32(0).u32(0).u16(words_and_flags).u16(window).u16(0).u16(0).done();
  packet.insert(packet.end(), tcp.begin(), tcp.end());
  // RFC 9293 §3.1: the checksum covers both addresses, the protocol, the length and the segment.
  const Bytes summed = std::as_bytes(std::span(packet)).subspan(address.is_v6() ? ipv6_source : ipv4_source);
  put_u16(packet, at + tcp_checksum, internet_checksum(summed, IPPROTO_TCP + tcp_head));
  return packet;
}

void ClientHosts::note(Time now, const std::vector<Client>& clients, const std::vector<net::LocalAddress>& local) {
  std::erase_if(hosts_, [&](const auto& each) { return now - each.second.at >= host_remembered; });
  for (const Client& client : clients) {
    const std::pair key(client.service, client.ip);
    if (!hosts_.contains(key) && (hosts_.size() >= hosts_max || !is_nearby(client.ip, local))) continue;
    Seen& seen = hosts_[key];
    seen = {.at = now, .uses_low_ports = seen.uses_low_ports || client.port < first_ephemeral_port};
  }
}

std::vector<Client> ClientHosts::all() const {
  std::vector<Client> list;
  for (const auto& [key, seen] : hosts_)
    list.push_back({key.first, key.second, seen.uses_low_ports ? first_unprivileged_port : first_ephemeral_port});
  return list;
}

bool CopyPlan::due(Time now, std::string_view list) const {
  return !last_ || list != list_ || (!list.empty() && now - *last_ >= copy_again);
}

void CopyPlan::copied(Time now, std::string list) {
  last_ = now;
  list_ = std::move(list);
}

}  // namespace systole::agents::ipaddr
