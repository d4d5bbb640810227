// SPDX-License-Identifier: GPL-2.0-or-later
// See rtnetlink(7).
#include "guardian/process/addresses.hpp"

#include <linux/rtnetlink.h>

#include <algorithm>

#include "common/os/clock.hpp"

namespace systole::guardian {
namespace {

constexpr Duration kernel_timeout = 200ms;

}  // namespace

std::optional<Ip> parse_active_ip(std::string_view text) {
  const auto ip = parse_ip(text.substr(0, text.find('/')));
  return ip && !ip->is_loopback() && !ip->is_unspecified() ? ip : std::nullopt;
}

Result<Addresses> Addresses::open() {
  auto route = net::Netlink::open(NETLINK_ROUTE, {});
  if (!route) return route.error();
  return Addresses(std::move(*route));
}

Result<unsigned> Addresses::drop(const std::vector<Ip>& unwanted) {
  if (unwanted.empty()) return 0U;
  std::vector<net::Request> deletions;
  const auto take = [&](std::uint16_t, Bytes body) {
    const auto head = peek<ifaddrmsg>(body);
    if (!head || (head->ifa_family != AF_INET && head->ifa_family != AF_INET6)) return;
    const net::Attributes<IFA_LOCAL> attributes(body, sizeof *head);
    // IFA_ADDRESS may be the address of the peer.
    const auto ip = attributes.ip(attributes.has(IFA_LOCAL) ? IFA_LOCAL : IFA_ADDRESS,
                                  head->ifa_family == AF_INET6 ? IpFamily::v6 : IpFamily::v4);
    if (ip && std::ranges::count(unwanted, *ip) > 0)
      deletions.emplace_back(RTM_DELADDR, NLM_F_ACK).fixed(*head).attribute(IFA_LOCAL, *ip);
  };
  route_.set_deadline(boot_time() + kernel_timeout);
  net::Request list(RTM_GETADDR, NLM_F_DUMP);
  // What an incomplete list has found is deleted at once. The caller repeats this until it finds nothing.
  const auto complete = route_.converse(list.fixed(ifaddrmsg{}), "cannot list the addresses", take);
  if (deletions.empty() && !complete) return complete.error();
  if (deletions.empty() && !*complete) return errno_error("cannot list the addresses", EINTR);
  Result<unsigned> dropped = static_cast<unsigned>(deletions.size());
  for (const net::Request& each : deletions) {
    route_.set_deadline(boot_time() + kernel_timeout);
    const auto deleted = route_.ask(each, "cannot drop an address");
    if (!deleted && deleted.error().code != Errc::not_found) dropped = deleted.error();
  }
  return dropped;
}

}  // namespace systole::guardian
