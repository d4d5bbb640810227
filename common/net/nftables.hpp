// SPDX-License-Identifier: GPL-2.0-or-later
// Commands for the kernel's packet filter, encoded for its netlink interface (linux/netfilter/nf_tables.h).
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string_view>
#include <vector>

#include "common/base/handles.hpp"
#include "common/base/result.hpp"
#include "common/base/time.hpp"
#include "common/net/netlink.hpp"

namespace systole::net {

/// One transaction, of which the kernel applies everything or nothing. The kernel answers the last command with the
/// number `last`, and each failed command with its own number.
struct FilterBatch {
  std::vector<std::byte> bytes;
  std::uint32_t last = 0;
};

/// Builds a FilterBatch for one family (NFPROTO_…). Numbers become big-endian, as nf_tables requires.
class FilterCommands {
 public:
  /// `elements` is the largest number of set elements in one command.
  explicit FilterCommands(std::uint8_t family, std::size_t elements = 0);

  /// `fill` adds the attributes with the functions below.
  void command(std::uint16_t type, std::uint16_t flags, const std::function<void()>& fill);
  void put(int type, const void* data, std::size_t size) { messages_.back().attribute(type, data, size); }
  void put(int type, std::string_view text) { messages_.back().attribute(type, text); }
  void put(int type, std::uint32_t number);
  void put_ms(int type, Duration duration);
  void nest(int type, const std::function<void()>& fill) { messages_.back().nest(type, fill); }

  /// Creates a chain at the hook, which accepts what its rules do not drop.
  void make_chain(std::string_view table, std::string_view chain, std::uint32_t hook);
  /// Appends a rule with the expressions that `fill` adds with the functions below.
  void make_rule(std::string_view table, std::string_view chain, const std::function<void()>& fill);
  /// The same, and the rule drops the packets that match.
  void make_drop_rule(std::string_view table, std::string_view chain, const std::function<void()>& match);
  void expression(std::string_view name, const std::function<void()>& fill);
  /// Loads bytes of the packet into the first register, or `after` so many bytes of a longer key. `base` is the header
  /// (NFT_PAYLOAD_…).
  void load(std::uint32_t base, std::uint32_t offset, std::uint32_t bytes, std::uint32_t after = 0);

  FilterBatch finish() &&;

 private:
  void add(std::uint16_t type, std::uint16_t flags, std::uint8_t family, std::uint16_t subsystem);

  std::size_t bytes_max_;
  std::uint8_t family_;
  std::vector<Request> messages_;
};

/// Opens `socket` if it is not open yet, and runs the transaction. It blocks while another process loads a firewall.
/// Errc::not_found: a table or set that a command names does not exist.
Result<void> send_filter(Fd& socket, const FilterBatch& batch);

}  // namespace systole::net
