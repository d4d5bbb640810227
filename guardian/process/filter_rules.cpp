// SPDX-License-Identifier: GPL-2.0-or-later
// Numbers are big-endian, as nf_tables requires.
#include "guardian/process/filter_rules.hpp"

#include <arpa/inet.h>
#include <endian.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter_arp.h>
#include <linux/netlink.h>

#include <algorithm>
#include <string_view>
#include "common/net/netlink.hpp"

namespace systole::guardian {
namespace {

constexpr std::string_view table = "systole_lease", held_set = "held", leased_set = "leased";

/// Where the packets of one direction have the address, as an offset from the network header.
struct Direction {
  std::string_view chain;
  std::uint32_t hook, offset;
};
struct Layout {
  std::uint8_t family;
  std::uint32_t key_type;  // the number of this type in nft(8), so that it can print the elements
  std::uint32_t key_bytes;
  std::vector<Direction> directions;
};

Layout layout_of(FilterFamily family) {
  constexpr std::uint32_t ipv4_addr = 7, ipv6_addr = 8;
  switch (family) {
    case FilterFamily::ip:
      return {NFPROTO_IPV4, ipv4_addr, 4, {{"input", NF_INET_LOCAL_IN, 16}, {"output", NF_INET_LOCAL_OUT, 12}}};
    case FilterFamily::ip6:
      return {NFPROTO_IPV6, ipv6_addr, 16, {{"input", NF_INET_LOCAL_IN, 24}, {"output", NF_INET_LOCAL_OUT, 8}}};
    case FilterFamily::arp:
      break;
  }
  return {NFPROTO_ARP, ipv4_addr, 4, {{"output", NF_ARP_OUT, 14}}};  // the sender's address, on Ethernet
}

class Batch {
 public:
  Batch(std::uint8_t family, std::size_t addresses) : bytes_max_(1024 + 64 * addresses), family_(family) {
    add_mark(NFNL_MSG_BATCH_BEGIN);
  }

  /// `fill` adds the attributes with the functions below.
  void command(std::uint16_t type, std::uint16_t flags, const std::function<void()>& fill) {
    add(static_cast<std::uint16_t>(NFNL_SUBSYS_NFTABLES << 8 | type), flags, {family_, NFNETLINK_V0, 0});
    fill();
  }
  void put(int type, const void* data, std::size_t size) { messages_.back().attribute(type, data, size); }
  void put(int type, std::string_view text) { messages_.back().attribute(type, text); }
  void put(int type, std::uint32_t number) { messages_.back().attribute(type, htonl(number)); }
  void put_ms(int type, Duration duration) {
    const std::uint64_t big = htobe64(static_cast<std::uint64_t>(std::max<std::int64_t>(to_ms(duration), 1)));
    put(type, &big, sizeof big);
  }
  void nest(int type, const std::function<void()>& fill) { messages_.back().nest(type, fill); }

  /// Completes the batch. The last command is marked so that the kernel answers it even if it succeeds.
  FilterBatch finish() && {
    FilterBatch batch{{}, static_cast<std::uint32_t>(messages_.size())};
    nlmsg_hdr(messages_.back().message())->nlmsg_flags |= NLM_F_ACK;
    add_mark(NFNL_MSG_BATCH_END);
    for (const net::Request& each : messages_) {
      const nlmsghdr* const head = nlmsg_hdr(each.message());
      const auto* const begin = reinterpret_cast<const std::byte*>(head);
      batch.bytes.insert(batch.bytes.end(), begin, begin + head->nlmsg_len);
    }
    return batch;
  }

 private:
  void add(std::uint16_t type, std::uint16_t flags, nfgenmsg head) {
    nl_msg* const message = messages_.emplace_back(type, flags, bytes_max_).fixed(head).message();
    nlmsg_hdr(message)->nlmsg_seq = static_cast<std::uint32_t>(messages_.size());
  }
  void add_mark(std::uint16_t type) { add(type, 0, {AF_UNSPEC, NFNETLINK_V0, htons(NFNL_SUBSYS_NFTABLES)}); }

  const std::size_t bytes_max_;
  const std::uint8_t family_;
  std::vector<net::Request> messages_;
};

void name_table(Batch& batch, std::uint16_t type, std::uint16_t flags) {
  batch.command(type, flags, [&] { batch.put(NFTA_TABLE_NAME, table); });
}

/// Removes the table. It is created first, because removing a missing table is an error.
void remove_table(Batch& batch) {
  name_table(batch, NFT_MSG_NEWTABLE, NLM_F_CREATE);
  name_table(batch, NFT_MSG_DELTABLE, 0);
}

void make_set(Batch& batch, const Layout& layout, std::string_view name, std::uint32_t id, std::uint32_t flags) {
  batch.command(NFT_MSG_NEWSET, NLM_F_CREATE, [&] {
    batch.put(NFTA_SET_TABLE, table);
    batch.put(NFTA_SET_NAME, name);
    batch.put(NFTA_SET_ID, id);
    batch.put(NFTA_SET_FLAGS, flags);
    batch.put(NFTA_SET_KEY_TYPE, layout.key_type);
    batch.put(NFTA_SET_KEY_LEN, layout.key_bytes);
  });
}

/// Adds the addresses to a set. If `left` is zero, they do not expire.
void fill_set(Batch& batch, const Layout& layout, std::string_view set, const std::vector<Ip>& active, Duration left) {
  batch.command(NFT_MSG_NEWSETELEM, NLM_F_CREATE, [&] {
    batch.put(NFTA_SET_ELEM_LIST_TABLE, table);
    batch.put(NFTA_SET_ELEM_LIST_SET, set);
    batch.nest(NFTA_SET_ELEM_LIST_ELEMENTS, [&] {
      for (const Ip& ip : active) {
        if (ip.size() != layout.key_bytes) continue;
        batch.nest(NFTA_LIST_ELEM, [&] {
          batch.nest(NFTA_SET_ELEM_KEY, [&] { batch.put(NFTA_DATA_VALUE, ip.bytes.data(), ip.size()); });
          if (left > Duration{}) batch.put_ms(NFTA_SET_ELEM_TIMEOUT, left);
        });
      }
    });
  });
}

void make_chain(Batch& batch, const Direction& direction) {
  batch.command(NFT_MSG_NEWCHAIN, NLM_F_CREATE, [&] {
    batch.put(NFTA_CHAIN_TABLE, table);
    batch.put(NFTA_CHAIN_NAME, direction.chain);
    batch.nest(NFTA_CHAIN_HOOK, [&] {
      batch.put(NFTA_HOOK_HOOKNUM, direction.hook);
      batch.put(NFTA_HOOK_PRIORITY, std::uint32_t{0});
    });
    batch.put(NFTA_CHAIN_TYPE, "filter");
    batch.put(NFTA_CHAIN_POLICY, std::uint32_t{NF_ACCEPT});
  });
}

template <class Body>
void add_expression(Batch& batch, std::string_view name, const Body& body) {
  batch.nest(NFTA_LIST_ELEM, [&] {
    batch.put(NFTA_EXPR_NAME, name);
    batch.nest(NFTA_EXPR_DATA, body);
  });
}

void look_up(Batch& batch, std::string_view set, std::uint32_t flags) {
  add_expression(batch, "lookup", [&] {
    batch.put(NFTA_LOOKUP_SET, set);
    batch.put(NFTA_LOOKUP_SREG, std::uint32_t{NFT_REG_1});
    if (flags != 0) batch.put(NFTA_LOOKUP_FLAGS, flags);
  });
}

void make_rule(Batch& batch, const Layout& layout, const Direction& direction) {
  batch.command(NFT_MSG_NEWRULE, NLM_F_CREATE | NLM_F_APPEND, [&] {
    batch.put(NFTA_RULE_TABLE, table);
    batch.put(NFTA_RULE_CHAIN, direction.chain);
    batch.nest(NFTA_RULE_EXPRESSIONS, [&] {
      add_expression(batch, "payload", [&] {
        batch.put(NFTA_PAYLOAD_DREG, std::uint32_t{NFT_REG_1});
        batch.put(NFTA_PAYLOAD_BASE, std::uint32_t{NFT_PAYLOAD_NETWORK_HEADER});
        batch.put(NFTA_PAYLOAD_OFFSET, direction.offset);
        batch.put(NFTA_PAYLOAD_LEN, layout.key_bytes);
      });
      look_up(batch, held_set, 0);
      look_up(batch, leased_set, NFT_LOOKUP_F_INV);
      batch.nest(NFTA_LIST_ELEM, [&] { batch.put(NFTA_EXPR_NAME, "counter"); });
      add_expression(batch, "immediate", [&] {
        batch.put(NFTA_IMMEDIATE_DREG, std::uint32_t{NFT_REG_VERDICT});
        batch.nest(NFTA_IMMEDIATE_DATA, [&] {
          batch.nest(NFTA_DATA_VERDICT, [&] { batch.put(NFTA_VERDICT_CODE, std::uint32_t{NF_DROP}); });
        });
      });
    });
  });
}

}  // namespace

FilterBatch make_filter(FilterFamily family, const std::vector<Ip>& active, Duration left) {
  const Layout layout = layout_of(family);
  Batch batch(layout.family, active.size());
  remove_table(batch);
  name_table(batch, NFT_MSG_NEWTABLE, NLM_F_CREATE);
  make_set(batch, layout, held_set, 1, 0);
  make_set(batch, layout, leased_set, 2, NFT_SET_TIMEOUT);
  fill_set(batch, layout, held_set, active, {});
  if (left > Duration{}) fill_set(batch, layout, leased_set, active, left);
  for (const Direction& direction : layout.directions) {
    make_chain(batch, direction);
    make_rule(batch, layout, direction);
  }
  return std::move(batch).finish();
}

FilterBatch renew_filter(FilterFamily family, const std::vector<Ip>& active, Duration left) {
  const Layout layout = layout_of(family);
  Batch batch(layout.family, active.size());
  batch.command(NFT_MSG_DELSETELEM, 0, [&] {  // no list: removes all; naming an expired element would fail
    batch.put(NFTA_SET_ELEM_LIST_TABLE, table);
    batch.put(NFTA_SET_ELEM_LIST_SET, leased_set);
  });
  fill_set(batch, layout, leased_set, active, left);
  return std::move(batch).finish();
}

FilterBatch remove_filter(FilterFamily family) {
  Batch batch(layout_of(family).family, 0);
  remove_table(batch);
  return std::move(batch).finish();
}

}  // namespace systole::guardian
