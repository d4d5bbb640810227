// SPDX-License-Identifier: GPL-2.0-or-later
// Reads plain values from external bytes, which may be truncated and need no alignment.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <span>
#include <type_traits>

namespace systole {

using Bytes = std::span<const std::byte>;

/// Returns nullopt if there are too few bytes.
template <class T>
requires std::is_trivially_copyable_v<T> std::optional<T> peek(Bytes bytes) {
  T value{};
  if (bytes.size() < sizeof value) return std::nullopt;
  std::memcpy(&value, bytes.data(), sizeof value);
  return value;
}

// The checksum of the Internet protocols (RFC 1071).

/// Returns the checksum in host order. `begin` is the sum of a pseudo-header.
std::uint16_t internet_checksum(Bytes bytes, std::uint32_t begin = 0);

}  // namespace systole
