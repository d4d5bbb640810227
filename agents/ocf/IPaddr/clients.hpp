// SPDX-License-Identifier: GPL-2.0-or-later
// Lists the clients of an address, and notifies those of a dead owner. If the power of a server fails, a client that
// waits for a reply notices nothing until its own timeout: it sends no packet that another node could answer with a
// reset. Therefore the owner copies the list of its clients to the other nodes, and the next owner sends each client a
// bare ACK (a "tickle"). Its numbers are wrong on purpose: according to RFC 9293 §3.10.7.4 the client replies with an
// ACK. The new owner has no connection for that, and answers with a reset. If a connection is still alive, the client
// also replies with an ACK, which does no harm. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "agents/ocf/IPaddr/frames.hpp"
#include "common/base/ip.hpp"
#include "common/base/time.hpp"
#include "common/net/address.hpp"

namespace systole::agents::ipaddr {

/// The remote end of a connection to the address.
struct Client {
  std::uint16_t service = 0;  // the local port
  Ip ip;
  std::uint16_t port = 0;
  auto operator<=>(const Client&) const = default;
};

/// A list such as "3306=10.0.0.7:40112,10.0.0.8:35500 22=…". It is sorted, so that the same clients give the same text.
/// Clients that do not fit into bytes_max are left out; left_out counts them.
struct ClientList {
  std::string text;
  std::size_t left_out = 0;
};
ClientList to_text(std::vector<Client> clients, std::size_t bytes_max);
/// Skips everything that is invalid or of the other family.
std::vector<Client> parse_clients(std::string_view text, IpFamily family);

/// The TCP flags of a tickle. A client answers each kind, but the connection tracking of Linux tells them apart.
enum class TickleKind : std::uint8_t {
  ack = 0x10,
  syn_ack = 0x12,  // passes in spite of its wrong numbers, but can disturb a connection that is being opened
  fin_ack = 0x11,  // leaves no state if there is no such connection
};
/// Returns a complete IP packet from the address to a client.
Packet tickle(const Ip& address, const Client& client, TickleKind kind = TickleKind::ack);

/// The hosts that have been clients lately. No list of connections has those of the last moment, and none survives if
/// all nodes lose power. This one rarely changes, so it can be kept on disk (ADR 73).
class ClientHosts {
 public:
  /// Ignores strangers, who are neither in a private network nor in one of `local`, and new hosts if the list is full.
  /// Hosts that have not been seen for an hour are dropped.
  void note(Time now, const std::vector<Client>& clients, const std::vector<net::LocalAddress>& local);
  /// Returns one entry for each host and service. Its port is the lowest one from which the host may connect.
  std::vector<Client> all() const;

 private:
  struct Seen {
    Time at{};
    bool uses_low_ports = false;  // as behind NAT
  };
  std::map<std::pair<std::uint16_t, Ip>, Seen> hosts_;
};

/// Decides when to copy the list: after a change, and now and then, because a node that was away has lost its copy.
class CopyPlan {
 public:
  bool due(Time now, std::string_view list) const;
  void copied(Time now, std::string list);
  /// The copy has failed, and is due again at the next check.
  void failed() { last_.reset(); }

 private:
  std::optional<Time> last_;
  std::string list_;
};

}  // namespace systole::agents::ipaddr
