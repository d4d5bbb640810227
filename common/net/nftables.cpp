// SPDX-License-Identifier: GPL-2.0-or-later
#include "common/net/nftables.hpp"

#include <arpa/inet.h>
#include <endian.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netlink.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>

#include "common/base/bytes.hpp"

namespace systole::net {

FilterCommands::FilterCommands(std::uint8_t family, std::size_t elements)
    : bytes_max_(1024 + 64 * elements), family_(family) {
  add(NFNL_MSG_BATCH_BEGIN, 0, AF_UNSPEC, NFNL_SUBSYS_NFTABLES);
}

void FilterCommands::add(std::uint16_t type, std::uint16_t flags, std::uint8_t family, std::uint16_t subsystem) {
  const nfgenmsg head{family, NFNETLINK_V0, htons(subsystem)};
  nl_msg* const message = messages_.emplace_back(type, flags, bytes_max_).fixed(head).message();
  nlmsg_hdr(message)->nlmsg_seq = static_cast<std::uint32_t>(messages_.size());
}

void FilterCommands::command(std::uint16_t type, std::uint16_t flags, const std::function<void()>& fill) {
  add(static_cast<std::uint16_t>(NFNL_SUBSYS_NFTABLES << 8 | type), flags, family_, 0);
  fill();
}

void FilterCommands::put(int type, std::uint32_t number) {
  messages_.back().attribute(type, htonl(number));
}

void FilterCommands::put_ms(int type, Duration duration) {
  const std::uint64_t big = htobe64(static_cast<std::uint64_t>(std::max<std::int64_t>(to_ms(duration), 1)));
  put(type, &big, sizeof big);
}

void FilterCommands::make_chain(std::string_view table, std::string_view chain, std::uint32_t hook) {
  command(NFT_MSG_NEWCHAIN, NLM_F_CREATE, [&] {
    put(NFTA_CHAIN_TABLE, table);
    put(NFTA_CHAIN_NAME, chain);
    nest(NFTA_CHAIN_HOOK, [&] {
      put(NFTA_HOOK_HOOKNUM, hook);
      put(NFTA_HOOK_PRIORITY, std::uint32_t{0});
    });
    put(NFTA_CHAIN_TYPE, "filter");
    put(NFTA_CHAIN_POLICY, std::uint32_t{NF_ACCEPT});
  });
}

void FilterCommands::make_rule(std::string_view table, std::string_view chain, const std::function<void()>& fill) {
  command(NFT_MSG_NEWRULE, NLM_F_CREATE | NLM_F_APPEND, [&] {
    put(NFTA_RULE_TABLE, table);
    put(NFTA_RULE_CHAIN, chain);
    nest(NFTA_RULE_EXPRESSIONS, fill);
  });
}

void FilterCommands::make_drop_rule(std::string_view table, std::string_view chain,
                                    const std::function<void()>& match) {
  make_rule(table, chain, [&] {
    match();
    nest(NFTA_LIST_ELEM, [&] { put(NFTA_EXPR_NAME, "counter"); });
    expression("immediate", [&] {
      put(NFTA_IMMEDIATE_DREG, std::uint32_t{NFT_REG_VERDICT});
      nest(NFTA_IMMEDIATE_DATA,
           [&] { nest(NFTA_DATA_VERDICT, [&] { put(NFTA_VERDICT_CODE, std::uint32_t{NF_DROP}); }); });
    });
  });
}

void FilterCommands::expression(std::string_view name, const std::function<void()>& fill) {
  nest(NFTA_LIST_ELEM, [&] {
    put(NFTA_EXPR_NAME, name);
    nest(NFTA_EXPR_DATA, fill);
  });
}

void FilterCommands::load(std::uint32_t base, std::uint32_t offset, std::uint32_t bytes, std::uint32_t after) {
  expression("payload", [&] {
    put(NFTA_PAYLOAD_DREG, after == 0 ? std::uint32_t{NFT_REG_1} : NFT_REG32_00 + after / NFT_REG32_SIZE);
    put(NFTA_PAYLOAD_BASE, base);
    put(NFTA_PAYLOAD_OFFSET, offset);
    put(NFTA_PAYLOAD_LEN, bytes);
  });
}

/// The last command is marked, so that the kernel answers it even if it succeeds.
FilterBatch FilterCommands::finish() && {
  FilterBatch batch{{}, static_cast<std::uint32_t>(messages_.size())};
  nlmsg_hdr(messages_.back().message())->nlmsg_flags |= NLM_F_ACK;
  add(NFNL_MSG_BATCH_END, 0, AF_UNSPEC, NFNL_SUBSYS_NFTABLES);
  for (const Request& each : messages_) {
    const nlmsghdr* const head = nlmsg_hdr(each.message());
    const auto* const begin = reinterpret_cast<const std::byte*>(head);
    batch.bytes.insert(batch.bytes.end(), begin, begin + head->nlmsg_len);
  }
  return batch;
}

Result<void> send_filter(Fd& socket, const FilterBatch& batch) {
  if (!socket) socket = Fd(::socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_NETFILTER));
  if (!socket) return errno_error("the kernel has no packet filter (nftables)");
  // When send() returns, the kernel has processed all commands and has answered.
  if (::send(socket.get(), batch.bytes.data(), batch.bytes.size(), 0) < 0)
    return errno_error("the kernel's packet filter does not accept commands");
  std::array<std::byte, 8192> buffer;
  int problem = 0;
  bool answered = false;
  for (;;) {
    const ssize_t got = ::recv(socket.get(), buffer.data(), buffer.size(), MSG_DONTWAIT);
    if (got < 0 && errno == EINTR) continue;
    if (got <= 0) break;
    const Bytes answer(buffer.data(), std::min(static_cast<std::size_t>(got), buffer.size()));
    const auto head = peek<nlmsghdr>(answer);
    if (!head || head->nlmsg_type != NLMSG_ERROR) continue;
    const int code = -peek<int>(answer.subspan(sizeof(nlmsghdr))).value_or(-EIO);
    if (code != 0 && problem == 0) problem = code;
    answered = answered || head->nlmsg_seq == batch.last;
  }
  if (problem == ENOENT) return Error{Errc::not_found, "the rules have been removed"};
  if (problem != 0 || !answered)
    return errno_error("the kernel's packet filter rejected the rules", problem != 0 ? problem : EIO);
  return {};
}

}  // namespace systole::net
