// SPDX-License-Identifier: GPL-2.0-or-later
// The XML of resources and constraints that the tools add to the configuration. Pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace systole {

struct WantedOperation {
  std::string_view name, interval, timeout;
  std::string_view role = {}, on_fail = {};
};
std::string operations_xml(std::string_view resource, const std::vector<WantedOperation>& operations);

struct WantedPair {
  std::string_view suffix, name, value;  // suffix: the end of the pair's id
};
/// The meta attribute by which the cluster tries again after a failed start, whose cause may have passed.
inline constexpr WantedPair failures_expire{"failure-timeout", "failure-timeout", "60s"};
/// `element` is the tag, such as "meta_attributes"; `id` is that of the set.
std::string pairs_xml(std::string_view element, std::string_view id, const std::vector<WantedPair>& pairs);

struct WantedAddress {
  std::string ip = {};
  std::optional<unsigned> prefix = {};  // nullopt takes that of the interface's network
  std::string nic = {};                 // "" selects the interface by network
  bool operator==(const WantedAddress&) const = default;
};
/// Returns nullopt if the address is invalid or the prefix is out of range.
std::optional<WantedAddress> parse_wanted_address(std::string_view text);
/// A location constraint for a resource, or for its promoted instance.
struct WantedLocation {
  std::string id, resource, node, score;
  std::string role = {};     // "" is Started
  std::int64_t until_s = 0;  // seconds since 1970 by the leader's clock; 0 never expires
};
std::string location_xml(const WantedLocation& wanted);

std::string address_xml(std::string_view id, const WantedAddress& address);

}  // namespace systole
