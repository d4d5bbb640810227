// SPDX-License-Identifier: GPL-2.0-or-later
// Addresses removes IP addresses through rtnetlink, from every interface that has them. The `ip` command is not used,
// because it might have to be loaded from a failing disk.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "common/base/ip.hpp"
#include "common/base/result.hpp"
#include "common/net/netlink.hpp"

namespace systole::guardian {

/// Parses an IP address, with or without "/PREFIX"; nullopt if it is invalid, loopback or unspecified.
std::optional<Ip> parse_active_ip(std::string_view text);

class Addresses {
 public:
  static Result<Addresses> open();
  /// Deletes these addresses from all interfaces, and returns how many there were.
  Result<unsigned> drop(const std::vector<Ip>& unwanted);

 private:
  explicit Addresses(net::Netlink route) : route_(std::move(route)) {}
  net::Netlink route_;
};

}  // namespace systole::guardian
