// SPDX-License-Identifier: GPL-2.0-or-later
#include "guardian/process/filter_rules.hpp"

#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter_arp.h>
#include <linux/netlink.h>

#include <string_view>
#include <utility>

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

using Batch = net::FilterCommands;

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

void look_up(Batch& batch, std::string_view set, std::uint32_t flags) {
  batch.expression("lookup", [&] {
    batch.put(NFTA_LOOKUP_SET, set);
    batch.put(NFTA_LOOKUP_SREG, std::uint32_t{NFT_REG_1});
    if (flags != 0) batch.put(NFTA_LOOKUP_FLAGS, flags);
  });
}

}  // namespace

net::FilterBatch make_filter(FilterFamily family, const std::vector<Ip>& active, Duration left) {
  const Layout layout = layout_of(family);
  Batch batch(layout.family, active.size());
  remove_table(batch);
  name_table(batch, NFT_MSG_NEWTABLE, NLM_F_CREATE);
  make_set(batch, layout, held_set, 1, 0);
  make_set(batch, layout, leased_set, 2, NFT_SET_TIMEOUT);
  fill_set(batch, layout, held_set, active, {});
  if (left > Duration{}) fill_set(batch, layout, leased_set, active, left);
  for (const Direction& direction : layout.directions) {
    batch.make_chain(table, direction.chain, direction.hook);
    batch.make_drop_rule(table, direction.chain, [&] {
      batch.load(NFT_PAYLOAD_NETWORK_HEADER, direction.offset, layout.key_bytes);
      look_up(batch, held_set, 0);
      look_up(batch, leased_set, NFT_LOOKUP_F_INV);
    });
  }
  return std::move(batch).finish();
}

net::FilterBatch renew_filter(FilterFamily family, const std::vector<Ip>& active, Duration left) {
  const Layout layout = layout_of(family);
  Batch batch(layout.family, active.size());
  batch.command(NFT_MSG_DELSETELEM, 0, [&] {  // no list: removes all; naming an expired element would fail
    batch.put(NFTA_SET_ELEM_LIST_TABLE, table);
    batch.put(NFTA_SET_ELEM_LIST_SET, leased_set);
  });
  fill_set(batch, layout, leased_set, active, left);
  return std::move(batch).finish();
}

net::FilterBatch remove_filter(FilterFamily family) {
  Batch batch(layout_of(family).family, 0);
  remove_table(batch);
  return std::move(batch).finish();
}

}  // namespace systole::guardian
