// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/ocf/IPaddr/client_filter.hpp"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "common/net/nftables.hpp"

namespace systole::agents::ipaddr {
namespace {

// Offsets in the TCP header.
constexpr std::uint32_t source_port_at = 0, destination_port_at = 2, header_length_at = 12, flags_at = 13;

constexpr std::uint8_t push_flag = 0x08;  // the last segment of each write has it (RFC 9293 §3.9.1.2)

/// The first bytes of a segment's data, behind a header of so many words.
struct Signature {
  std::uint32_t header_words;
  std::array<std::uint8_t, 5> bytes;
};

/// Describes a command of the MySQL protocol with this code and length. With TLS 1.3, only its length is visible. With
/// TLS 1.2 that would be mistaken for the length of another command.
std::vector<Signature> signatures_of(std::uint8_t command, std::uint8_t length) {
  const auto record_length = static_cast<std::uint8_t>(4 + length + 17);
  std::vector<Signature> all;
  for (const std::uint32_t words : {5U, 8U}) {  // without and with time stamps
    all.push_back({words, {length, 0, 0, 0, command}});
    all.push_back({words, {0x17, 3, 3, 0, record_length}});
  }
  return all;
}

std::string stop_table() {
  return fmt::format("systole_stop_{}", ::getpid());
}

std::string pinged_set(std::uint16_t port) {
  return fmt::format("pinged_{}", port);
}

/// Builds rules for TCP packets to the address.
class StopRules {
 public:
  explicit StopRules(const Ip& ip) : ip_(ip), batch_(ip.is_v6() ? NFPROTO_IPV6 : NFPROTO_IPV4) {}

  void make_table() {
    constexpr std::uint32_t owned_by_socket = 2;  // NFT_TABLE_F_OWNER
    batch_.command(NFT_MSG_NEWTABLE, NLM_F_CREATE | NLM_F_EXCL, [&] {
      batch_.put(NFTA_TABLE_NAME, table_);
      batch_.put(NFTA_TABLE_FLAGS, owned_by_socket);
    });
    batch_.make_chain(table_, "input", NF_INET_LOCAL_IN);
  }

  /// Creates a set of clients, by address and port, that rules can add to.
  void make_set(const std::string& name) {
    constexpr std::uint32_t ipv4_type = 7, ipv6_type = 8, port_type = 13, type_bits = 6;  // only for nft(8)
    batch_.command(NFT_MSG_NEWSET, NLM_F_CREATE, [&] {
      batch_.put(NFTA_SET_TABLE, table_);
      batch_.put(NFTA_SET_NAME, name);
      batch_.put(NFTA_SET_ID, std::uint32_t{1});
      batch_.put(NFTA_SET_FLAGS, std::uint32_t{NFT_SET_EVAL});
      batch_.put(NFTA_SET_KEY_TYPE, (ip_.is_v6() ? ipv6_type : ipv4_type) << type_bits | port_type);
      batch_.put(NFTA_SET_KEY_LEN, ip_size() + 4);
    });
  }

  void drop(const std::function<void()>& match) {
    batch_.make_drop_rule(table_, "input", [&] {
      match_address();
      match();
    });
  }

  void refuse(std::uint16_t port, const std::function<void()>& match) {
    at_port(port, [&] {
      match();
      batch_.expression("reject", [&] { batch_.put(NFTA_REJECT_TYPE, std::uint32_t{NFT_REJECT_TCP_RST}); });
    });
  }

  void add_senders_to(const std::string& set, std::uint16_t port, const Signature& signature) {
    at_port(port, [&] {
      match_signature(signature);
      load_client();
      batch_.expression("dynset", [&] {
        batch_.put(NFTA_DYNSET_SET_NAME, set);
        batch_.put(NFTA_DYNSET_OP, std::uint32_t{NFT_DYNSET_OP_ADD});
        batch_.put(NFTA_DYNSET_SREG_KEY, std::uint32_t{NFT_REG_1});
      });
    });
  }

  void match_member_of(const std::string& set) {
    load_client();
    batch_.expression("lookup", [&] {
      batch_.put(NFTA_LOOKUP_SET, set);
      batch_.put(NFTA_LOOKUP_SREG, std::uint32_t{NFT_REG_1});
    });
  }

  void match_signature(const Signature& signature) {
    match_bits(header_length_at, 0xf0, static_cast<std::uint8_t>(signature.header_words << 4));
    match_bytes(4 * signature.header_words, signature.bytes);
  }

  void match_source(const net::Address& source) {
    match_ip(source_ip_at(), source.ip);
    match_bytes(source_port_at, htons(source.port));
  }

  template <class Value>
  void match_bytes(std::uint32_t offset, const Value& value) {
    batch_.load(NFT_PAYLOAD_TRANSPORT_HEADER, offset, sizeof value);
    equals(&value, sizeof value);
  }

  void match_bits(std::uint32_t offset, std::uint8_t mask, std::uint8_t bits) {
    batch_.load(NFT_PAYLOAD_TRANSPORT_HEADER, offset, 1);
    batch_.expression("bitwise", [&] {
      constexpr std::uint8_t none = 0;
      batch_.put(NFTA_BITWISE_SREG, std::uint32_t{NFT_REG_1});
      batch_.put(NFTA_BITWISE_DREG, std::uint32_t{NFT_REG_1});
      batch_.put(NFTA_BITWISE_LEN, std::uint32_t{1});
      put_data(NFTA_BITWISE_MASK, &mask, 1);
      put_data(NFTA_BITWISE_XOR, &none, 1);
    });
    equals(&bits, 1);
  }

  Result<void> send(Fd& socket) && { return net::send_filter(socket, std::move(batch_).finish()); }

 private:
  std::uint32_t ip_size() const { return static_cast<std::uint32_t>(ip_.size()); }
  std::uint32_t source_ip_at() const { return ip_.is_v6() ? 8 : 12; }

  void at_port(std::uint16_t port, const std::function<void()>& fill) {
    batch_.make_rule(table_, "input", [&] {
      match_address();
      match_bytes(destination_port_at, htons(port));
      fill();
    });
  }

  void match_address() {
    constexpr std::uint8_t tcp = IPPROTO_TCP;
    match_ip(source_ip_at() + ip_size(), ip_);
    batch_.expression("meta", [&] {
      batch_.put(NFTA_META_DREG, std::uint32_t{NFT_REG_1});
      batch_.put(NFTA_META_KEY, std::uint32_t{NFT_META_L4PROTO});
    });
    equals(&tcp, 1);
  }

  void load_client() {
    batch_.load(NFT_PAYLOAD_NETWORK_HEADER, source_ip_at(), ip_size());
    batch_.load(NFT_PAYLOAD_TRANSPORT_HEADER, source_port_at, 2, ip_size());
  }

  void match_ip(std::uint32_t offset, const Ip& ip) {
    batch_.load(NFT_PAYLOAD_NETWORK_HEADER, offset, ip_size());
    equals(ip.bytes.data(), ip.size());
  }

  void put_data(int type, const void* data, std::size_t size) {
    batch_.nest(type, [&] { batch_.put(NFTA_DATA_VALUE, data, size); });
  }

  void equals(const void* data, std::size_t size) {
    batch_.expression("cmp", [&] {
      batch_.put(NFTA_CMP_SREG, std::uint32_t{NFT_REG_1});
      batch_.put(NFTA_CMP_OP, std::uint32_t{NFT_CMP_EQ});
      put_data(NFTA_CMP_DATA, data, size);
    });
  }

  Ip ip_;
  std::string table_ = stop_table();
  net::FilterCommands batch_;
};

}  // namespace

Result<ClientFilter> ClientFilter::hold_new_connections(const Ip& ip) {
  constexpr std::uint8_t syn = 0x02, syn_and_ack = 0x12;
  ClientFilter filter(ip);
  StopRules rules(ip);
  rules.make_table();
  rules.drop([&] { rules.match_bits(flags_at, syn_and_ack, syn); });
  if (const auto sent = std::move(rules).send(filter.socket_); !sent) return sent.error();
  return filter;
}

Result<void> ClientFilter::refuse_pings(std::uint16_t port) {
  constexpr std::uint8_t com_ping = 0x0e;
  StopRules rules(ip_);
  rules.make_set(pinged_set(port));
  for (const Signature& ping : signatures_of(com_ping, 1)) {
    rules.add_senders_to(pinged_set(port), port, ping);
    rules.refuse(port, [&] { rules.match_signature(ping); });
  }
  return std::move(rules).send(socket_);
}

Result<bool> ClientFilter::has_refused_ping(std::uint16_t port, const net::Address& client, Time deadline) {
  if (!questions_) questions_ = net::Netlink::open(NETLINK_NETFILTER, deadline);
  if (!questions_) return questions_.error();
  questions_->set_deadline(deadline);
  std::array<std::uint8_t, 20> key{};
  std::ranges::copy(client.ip.bytes, key.begin());
  key[ip_.size()] = static_cast<std::uint8_t>(client.port >> 8);
  key[ip_.size() + 1] = static_cast<std::uint8_t>(client.port);
  net::Request request(NFNL_SUBSYS_NFTABLES << 8 | NFT_MSG_GETSETELEM, NLM_F_ACK);
  request.fixed(nfgenmsg{static_cast<std::uint8_t>(ip_.is_v6() ? NFPROTO_IPV6 : NFPROTO_IPV4), NFNETLINK_V0, 0});
  request.attribute(NFTA_SET_ELEM_LIST_TABLE, stop_table()).attribute(NFTA_SET_ELEM_LIST_SET, pinged_set(port));
  const auto put_key = [&] { request.attribute(NFTA_DATA_VALUE, key.data(), ip_.size() + 4); };
  request.nest(NFTA_SET_ELEM_LIST_ELEMENTS,
               [&] { request.nest(NFTA_LIST_ELEM, [&] { request.nest(NFTA_SET_ELEM_KEY, put_key); }); });
  const auto found = questions_->ask(request, "read the packet filter's set of clients");
  if (!found && found.error().code != Errc::not_found) return found.error();
  return found.has_value();
}

/// No other statement of six characters changes anything.
Result<void> ClientFilter::refuse_data_after_commit(std::uint16_t port) {
  constexpr std::uint8_t com_query = 0x03, length = 1 + 6;
  const std::string set = fmt::format("committed_{}", port);
  StopRules rules(ip_);
  rules.make_set(set);
  rules.refuse(port, [&] {
    rules.match_bits(flags_at, push_flag, push_flag);
    rules.match_member_of(set);
  });
  for (const Signature& commit : signatures_of(com_query, length)) rules.add_senders_to(set, port, commit);
  return std::move(rules).send(socket_);
}

Result<void> ClientFilter::refuse_data(std::uint16_t port, const std::optional<net::Address>& client) {
  StopRules rules(ip_);
  rules.refuse(port, [&] {
    if (client) rules.match_source(*client);
    rules.match_bits(flags_at, push_flag, push_flag);
  });
  return std::move(rules).send(socket_);
}

}  // namespace systole::agents::ipaddr
