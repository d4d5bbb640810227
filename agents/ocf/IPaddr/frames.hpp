// SPDX-License-Identifier: GPL-2.0-or-later
// Ethernet frames that announce an address to the neighbours, or ask whether another machine has it: ARP (RFC 826, RFC
// 5227) for IPv4, and neighbour discovery (RFC 4861, RFC 4862) for IPv6. Pure.
//
// IPv4 addresses are announced in two forms, because some devices learn only from requests and others only from replies
// (RFC 5227 §3 recommends requests; RFC 2002 §4.6 allows both). The reply's target is our own hardware address: Linux
// accepts this immediately, but ignores a reply to ff:ff:ff:ff:ff:ff for a second after the last change of the entry.
// IPv6 advertisements need the Override flag; without it a neighbour keeps the old owner for seconds.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>
#include "agents/ocf/IPaddr/facts.hpp"
#include "common/base/ip.hpp"

namespace systole::agents::ipaddr {

using Frame = std::vector<std::uint8_t>;
constexpr Mac everyone{0xff, 0xff, 0xff, 0xff, 0xff, 0xff};

enum class ArpForm { request, reply };
Frame gratuitous_arp(ArpForm form, const Mac& mac, const Ip& ip);
/// Returns an announcement to a single neighbour, for those that ignore broadcasts.
Frame gratuitous_arp_to(const Mac& to, const Mac& mac, const Ip& ip);
/// Returns the probe of RFC 5227: a request from the unspecified address, so that no neighbour learns from it.
Frame arp_probe(const Mac& mac, const Ip& ip);
/// Returns the answer of the address's owner to the probe of a single machine.
Frame arp_answer(const Mac& to, const Mac& mac, const Ip& ip);

/// Returns an unsolicited advertisement with the Override flag and the target's hardware address.
Frame neighbour_advertisement(const Mac& mac, const Ip& ip);
Frame neighbour_advertisement_to(const Neighbour& to, const Mac& mac, const Ip& ip);
/// Returns the probe of RFC 4862: a solicitation from the unspecified address.
Frame neighbour_probe(const Mac& mac, const Ip& ip);
/// Returns the answer to that probe. Only the prober gets it, and it has no Override flag, so that no neighbour learns.
Frame neighbour_answer(const Mac& to, const Mac& mac, const Ip& ip);
/// Returns the group to which machines send probes and questions about this IPv6 address (RFC 4291, section 2.7.1).
Ip solicited_node_group(const Ip& ip);

/// What a frame says about an address.
struct Claim {
  Mac by{};
  bool asks = false;     // a probe: the sender wants to have the address; otherwise it claims to have it
  bool answers = false;  // the claim answers a probe; for IPv6 this includes announcements, which look the same
  bool operator==(const Claim&) const = default;
};

/// Returns nullopt if the frame is truncated, about something else, or from one of our own hardware addresses.
std::optional<Claim> claim_in(std::span<const std::uint8_t> frame, const Ip& ip, const std::vector<Mac>& own);

/// EtherTypes and offsets within frames, for claim_in and for the socket's filter.
namespace layout {
inline constexpr std::uint16_t ethertype_arp = 0x0806, ethertype_ipv6 = 0x86dd;
inline constexpr std::size_t ethernet_source = 6, ethertype = 12, arp_operation = 20, arp_sender_mac = 22,
                             arp_sender_ip = 28, arp_target_ip = 38, arp_end = 42;
inline constexpr std::size_t ipv6_next_header = 20, ipv6_source = 22, icmp_type = 54, icmp_target = 62,
                             icmp_options = 78;
inline constexpr std::uint8_t icmpv6 = 58, solicitation = 135, advertisement = 136;
}  // namespace layout

// Writer builds packets field by field, in network byte order.

using Packet = std::vector<std::uint8_t>;

class Writer {
 public:
  Writer& u8(unsigned value) {
    packet_.push_back(static_cast<std::uint8_t>(value));
    return *this;
  }
  Writer& u16(unsigned value) { return u8(value >> 8U & 255U).u8(value & 255U); }
  Writer& u32(std::uint32_t value) { return u16(value >> 16U).u16(value & 0xffffU); }
  Writer& mac(const std::array<std::uint8_t, 6>& mac) {
    packet_.insert(packet_.end(), mac.begin(), mac.end());
    return *this;
  }
  Writer& ip(const Ip& ip) {
    packet_.insert(packet_.end(), ip.bytes.begin(), ip.bytes.begin() + static_cast<std::ptrdiff_t>(ip.size()));
    return *this;
  }
  /// Returns the packet, filled with zeros up to `least` bytes.
  Packet padded(std::size_t least) {
    if (packet_.size() < least) packet_.resize(least);
    return std::move(packet_);
  }
  Packet done() { return padded(0); }

 private:
  Packet packet_;
};

/// Overwrites two bytes that were already written.
inline void put_u16(Packet& packet, std::size_t at, std::uint16_t value) {
  packet[at] = static_cast<std::uint8_t>(value >> 8U);
  packet[at + 1] = static_cast<std::uint8_t>(value & 255U);
}

}  // namespace systole::agents::ipaddr
