// SPDX-License-Identifier: GPL-2.0-or-later
// What must be known about this machine's networks for the setup of a database.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/net/address.hpp"

namespace systole {

/// Omits the loopback interface and interfaces that are down.
std::vector<net::LocalAddress> addresses_with_networks();

/// The address must be in its canonical form.
bool has_address(const std::vector<net::LocalAddress>& all, std::string_view address);

/// Returns the smallest network that contains the address; nullopt if there is none.
std::optional<net::LocalAddress> network_of(const std::vector<net::LocalAddress>& all, std::string_view address);

/// Returns a host pattern for database accounts: "192.0.2.0/255.255.255.0". Returns "" for IPv6, for which the server
/// has no netmasks.
std::string account_pattern(const net::LocalAddress& local);

/// Returns the address of the local node's first link in a configuration like corosync.conf. Names are not resolved.
std::string own_ring_address(std::string_view configuration, const std::vector<net::LocalAddress>& ours);

/// Returns whether a machine in this network answers ARP requests for the IPv4 address. Takes up to half a second.
bool answers_arp(const std::string& address, const std::string& interface);

}  // namespace systole
