// SPDX-License-Identifier: GPL-2.0-or-later
// The nftables rules with which the kernel stops answering for an address when the lease is over, encoded for its
// netlink interface (linux/netfilter/nf_tables.h). `nft list ruleset` shows them as
//
//   table ip systole_lease {
//     set held   { type ipv4_addr; elements = { 10.0.0.5 } }
//     set leased { type ipv4_addr; flags timeout; elements = { 10.0.0.5 timeout 940ms expires 700ms } }
//     chain input  { type filter hook input …;  ip daddr @held ip daddr != @leased counter drop }
//     chain output { type filter hook output …; ip saddr @held ip saddr != @leased counter drop }
//   }
//
// There are similar rules for IPv6, where neighbour advertisements have the address as their source, and for ARP
// replies.
#pragma once

#include <cstdint>
#include <vector>

#include "common/base/ip.hpp"
#include "common/base/time.hpp"
#include "common/net/nftables.hpp"

namespace systole::guardian {

enum class FilterFamily : std::uint8_t { ip, ip6, arp };

/// Creates the family's table, and replaces an existing one. `left` is the remaining time of the lease.
net::FilterBatch make_filter(FilterFamily family, const std::vector<Ip>& active, Duration left);
/// Sets the remaining time of the lease. Fails with ENOENT if the table was removed by others.
net::FilterBatch renew_filter(FilterFamily family, const std::vector<Ip>& active, Duration left);
/// Removes the table; a missing table is not an error.
net::FilterBatch remove_filter(FilterFamily family);

}  // namespace systole::guardian
