// SPDX-License-Identifier: GPL-2.0-or-later
#include "common/net/local_network.hpp"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <net/if.h>
#include <net/if_arp.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <algorithm>
#include <cstring>

#include "common/base/handles.hpp"
#include "common/base/text.hpp"
#include "common/net/address.hpp"
#include "common/os/files.hpp"

namespace systole {
namespace {

std::optional<Ip> ip_of(std::string_view address) {
  return parse_ip(address.substr(0, address.find('%')));
}

/// In "10.0.0.1 0x1 0x2 02:00:… * eth0", the flag 0x2 means a complete entry.
bool known_to_arp(const std::string& address) {
  const auto table = read_file("/proc/net/arp");
  if (!table) return false;
  for (const std::string& line : split(*table, '\n')) {
    const auto fields = words(line);
    if (fields.size() > 3 && fields[0] == address) return fields[2] != "0x0" && fields[3] != "00:00:00:00:00:00";
  }
  return false;
}

/// The ARP entry may be outdated. Without it, the kernel sends a new request.
void forget_arp(int fd, const sockaddr_in& address, const std::string& interface) {
  arpreq request{};
  std::memcpy(&request.arp_pa, &address, sizeof address);
  interface.copy(request.arp_dev, sizeof request.arp_dev - 1);
  ::ioctl(fd, SIOCDARP, &request);
}

}  // namespace

std::vector<net::LocalAddress> addresses_with_networks() {
  auto all = net::interface_addresses();
  if (!all) return {};
  std::erase_if(*all, [](const net::LocalAddress& each) { return !each.is_up || each.is_loopback; });
  return *all;
}

bool has_address(const std::vector<net::LocalAddress>& all, std::string_view address) {
  const auto wanted = ip_of(address);
  return std::ranges::any_of(all, [&](const net::LocalAddress& each) { return each.address.ip == wanted; });
}

std::optional<net::LocalAddress> network_of(const std::vector<net::LocalAddress>& all, std::string_view address) {
  std::optional<net::LocalAddress> best;
  const auto wanted = ip_of(address);
  for (const net::LocalAddress& each : all)
    if (wanted && same_network(*wanted, each.address.ip, each.prefix) && (!best || each.prefix > best->prefix))
      best = each;
  return best;
}

std::string account_pattern(const net::LocalAddress& local) {
  const Ip& ip = local.address.ip;
  if (ip.is_v6()) return {};
  return fmt::format("{}/{}", to_text(first_of(ip, local.prefix)), to_text(first_of(last_of(ip, 0), local.prefix)));
}

std::string own_ring_address(std::string_view configuration, const std::vector<net::LocalAddress>& ours) {
  for (const std::string& raw_line : split(configuration, '\n')) {
    const std::string_view line = trim(raw_line);
    constexpr std::string_view word = "ring0_addr:";
    if (!line.starts_with(word)) continue;
    const auto address = ip_of(trim(line.substr(word.size())));
    if (address && has_address(ours, to_text(*address))) return to_text(*address);
  }
  return {};
}

bool answers_arp(const std::string& address, const std::string& interface) {
  sockaddr_in to{};
  to.sin_family = AF_INET;
  to.sin_port = htons(9);  // port 9 (discard): only the preceding ARP request matters
  if (::inet_pton(AF_INET, address.c_str(), &to.sin_addr) != 1) return false;
  const Fd fd(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  if (!fd) return false;
  forget_arp(fd.get(), to, interface);
  [[maybe_unused]] const auto sent =
      ::sendto(fd.get(), "", 0, MSG_DONTWAIT, reinterpret_cast<const sockaddr*>(&to), sizeof to);
  for (int attempt = 0; attempt < 10; ++attempt) {
    if (known_to_arp(address)) return true;
    ::poll(nullptr, 0, 50);
  }
  return false;
}

}  // namespace systole
