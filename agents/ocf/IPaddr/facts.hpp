// SPDX-License-Identifier: GPL-2.0-or-later
// What the kernel says about interfaces, addresses, routes and neighbours, as plain values for plan.hpp.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/ip.hpp"

namespace systole::agents::ipaddr {

using Mac = std::array<std::uint8_t, 6>;

/// Parses "02:00:00:00:00:01"; nullopt for anything else.
std::optional<Mac> parse_mac(std::string_view text);
std::string to_text(const Mac& mac);

struct Interface {
  int index = 0;
  std::string name;
  std::vector<std::string> altnames = {};  // `ip link property add … altname`
  Mac mac{};
  bool admin_up = false;  // IFF_UP: the interface is enabled
  bool carrier = false;   // its operational state is neither DOWN nor LOWERLAYERDOWN nor NOTPRESENT
  bool loopback = false;
  bool ethernet = false;  // its frames have hardware addresses of six bytes
  bool no_arp = false;    // neighbour resolution is disabled (IFF_NOARP)
  bool speaks_arp() const { return ethernet && !no_arp; }
  bool is_called(std::string_view any_name) const;
  bool operator==(const Interface&) const = default;
};

inline constexpr std::uint32_t forever = 0xffffffff;  // for lifetimes, as in the kernel

struct Address {
  int index = 0;  // index of the interface
  Ip ip;
  int prefix = 32;
  std::optional<Ip> broadcast;
  std::string label;       // IPv4: by default the interface's name
  bool secondary = false;  // IPv4: removed with its primary unless promote_secondaries is set
  bool noprefixroute = false;
  bool nodad = false;                     // IPv6: added without duplicate address detection
  bool optimistic = false;                // IPv6: in use while that detection is running
  bool dadfailed = false;                 // IPv6: another machine has it
  std::uint32_t preferred_lft = forever;  // seconds; 0: never used as a source
  bool operator==(const Address&) const = default;
};

/// A unicast route of the main table without a gateway: a network that an interface reaches directly.
struct Route {
  int index = 0;  // index of the interface
  Ip network;
  int prefix = 0;
  int protocol = 0;  // RTPROT_*: its origin
  bool operator==(const Route&) const = default;
};

/// A machine on the link whose hardware address the kernel knows.
struct Neighbour {
  int index = 0;  // index of the interface
  Ip ip;
  Mac mac{};
  bool operator==(const Neighbour&) const = default;
};

struct Facts {
  std::vector<Interface> interfaces;
  std::vector<Address> addresses;
  std::vector<Route> routes;

  const Interface* interface(std::string_view name) const;
  const Interface* interface(int index) const;
};

}  // namespace systole::agents::ipaddr
