// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/ocf/IPaddr/neighbours.hpp"
#include "common/os/clock.hpp"

#include <fmt/format.h>
#include <linux/netlink.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <cstdint>

namespace systole::agents::ipaddr {

namespace {

void announce_foreground(Call& call, const Placement& at, LinkSocket& link, net::Netlink& route,
                         const std::vector<Duration>& times, Time since) {
  for (const Duration time : times) {
    if (!pause_for(since + time - boot_time(), call.deadline())) {
      call.log().warning("the timeout is too short for all announcements; proceeding without the rest");
      return;
    }
    if (const auto sent = announce_once(link, route, at.nic, at.address.ip.family); !sent)
      call.log().warning("{}; proceeding", sent.error().what);
  }
}

/// Joins the group to which other machines send their probes for an IPv6 address, because network cards and switches
/// drop packets to groups without a member. Without it, the check still finds a machine that has the address.
Fd join_group_of_probes(const Placement& at) {
  if (!at.address.ip.is_v6()) return {};
  Fd socket(::socket(AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  const Ip group = solicited_node_group(at.address.ip);
  ipv6_mreq join{};
  std::ranges::copy(group.bytes, join.ipv6mr_multiaddr.s6_addr);
  join.ipv6mr_interface = static_cast<unsigned>(at.nic.index);
  static_cast<void>(::setsockopt(socket.get(), IPPROTO_IPV6, IPV6_ADD_MEMBERSHIP, &join, sizeof join));
  return socket;
}

}  // namespace

void announce(const Place& place, net::Netlink& route, const Placement& at, Result<LinkSocket>& link) {
  const Options& options = place.options;
  const Time since = boot_time();
  auto later = announcement_times(options);
  if (at.nic.speaks_arp()) {
    const auto first = link ? announce_once(*link, route, at.nic, at.address.ip.family) : Result<void>(link.error());
    if (!first) {
      place.call.log().error("{}; neighbours may use the previous owner for a while, proceeding", first.error().what);
    }
    if (!options.arp_bg && link) {
      announce_foreground(place.call, at, *link, route, {later.begin() + 1, later.end()}, since);
    }
    if (!options.arp_bg) later.resize(1);
  } else {
    place.call.log().info("'{}' is not an Ethernet interface with ARP, so there are no neighbours to notify",
                          at.nic.name);
    later.resize(1);
  }
  if (const auto launched = launch_helper(place, later, since); !launched) {
    place.call.log().warning(
        "{}; there will be no later announcements, and only monitor will notice failures; proceeding",
        launched.error().what);
  }
}

void refresh_neighbours(const Place& place, const Facts& facts) {
  const Address entry = served(place.options, facts).front();
  const Interface& nic = *facts.interface(entry.index);
  auto route = net::Netlink::open(NETLINK_ROUTE, place.call.deadline());
  auto link = LinkSocket::open(nic, entry.ip, {});
  for (int i = 0; route && link && nic.speaks_arp() && i < place.options.arp_count_refresh; ++i)
    static_cast<void>(announce_once(*link, *route, nic, entry.ip.family));
}

Result<void> check_address_is_free(const Placement& at, const Facts& facts) {
  if (!at.nic.speaks_arp()) return {};
  const Ip& ip = at.address.ip;
  const Fd member = join_group_of_probes(at);
  auto link = LinkSocket::open(at.nic, ip, own_macs(facts));
  if (!link) return link.error();
  CheckBeforeStart check(at.nic.mac, boot_time());
  for (std::optional<Claim> heard;; heard = link->hear()) {
    const CheckBeforeStart::Effects effects = check.step(boot_time(), heard);
    if (check.done()) break;
    if (effects.answer) static_cast<void>(link->answer(*effects.answer));
    if (effects.probe) {
      if (auto sent = link->probe(); !sent) return sent;
    }
    pollfd frame{link->fd(), POLLIN, 0};
    static_cast<void>(::poll(&frame, 1, poll_ms(check.wake_at())));
  }
  if (!check.owner()) return {};
  return Error{Errc::exists,
               fmt::format("{} is already in use on the link of '{}': {} has it. Find that machine, or check 'ip'",
                           to_text(ip), at.nic.name, to_text(*check.owner()))};
}

}  // namespace systole::agents::ipaddr
