// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/server/server_sockets.hpp"

#include <fmt/format.h>
#include <linux/tcp.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <compare>
#include <cstdint>
#include <filesystem>
#include <iterator>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "common/base/text.hpp"
#include "common/net/tcp.hpp"
#include "common/os/folders.hpp"
#include "common/os/process.hpp"

namespace systole::mysql {
namespace {

/// The cluster's own are among so few connections, and the pool must be on the Unix socket.
constexpr unsigned connections_spared = 4;

struct Use {
  bool awaits_answer = false;  // then the server would not notice the connection's end
  std::uint64_t bytes = 0;     // in both directions
  auto operator<=>(const Use&) const = default;
};

/// Returns nullopt unless this is an established TCP connection.
std::optional<Use> use_of(const Fd& socket) {
  constexpr std::uint8_t established = 1;
  tcp_info info{};
  socklen_t size = sizeof info;
  if (::getsockopt(socket.get(), IPPROTO_TCP, TCP_INFO, &info, &size) != 0 || info.tcpi_state != established)
    return std::nullopt;
  return Use{info.tcpi_last_data_recv < info.tcpi_last_data_sent, info.tcpi_bytes_received + info.tcpi_bytes_acked};
}

}  // namespace

Result<std::vector<int>> sockets_of(pid_t server) {
  const std::string folder = fmt::format("/proc/{}/fd/", server);
  const auto names = list_folder(folder);
  if (!names) return names.error();
  std::vector<int> numbers;
  for (const std::string& name : *names) {
    // A link that cannot be read is left to borrow_socket(), which says why. stat() could wait for a file's disk.
    std::error_code unread;
    if (std::filesystem::read_symlink(folder + name, unread).string().starts_with("socket:") || unread)
      numbers.push_back(parse_int<int>(name).value_or(-1));
  }
  return numbers;
}

Fd borrow_socket(pid_t server, int number) {
  return Fd(static_cast<int>(::syscall(SYS_pidfd_getfd, open_pidfd(server).get(), number, 0)));
}

void end_connections_to(pid_t server, unsigned port) {
  const auto numbers = sockets_of(server);
  if (!numbers) return;
  for (const int number : *numbers) {
    const Fd socket = borrow_socket(server, number);
    sockaddr_in peer{};  // an IPv6 address has its port in the same place
    socklen_t size = sizeof peer;
    if (::getsockopt(socket.get(), SOL_SOCKET, SO_PEERNAME, &peer, &size) == 0 &&
        (peer.sin_family == AF_INET || peer.sin_family == AF_INET6) && ntohs(peer.sin_port) == port)
      ::shutdown(socket.get(), SHUT_RDWR);
  }
}

Result<void> end_least_used_connections(pid_t server, unsigned port, unsigned count) {
  const auto numbers = sockets_of(server);
  if (!numbers) return numbers.error();
  std::multimap<Use, Fd> chosen;
  unsigned open = 0;
  for (const int number : *numbers) {
    Fd socket = borrow_socket(server, number);
    if (!socket && errno != EBADF) return errno_error("cannot get the sockets of the server");
    const auto use = use_of(socket);
    if (!use || net::own_address(socket.get()).port != port) continue;
    ++open;
    chosen.emplace(*use, std::move(socket));
    if (chosen.size() > count) chosen.erase(std::prev(chosen.end()));
  }
  if (open < connections_spared + count) return Error{Errc::not_found, fmt::format("few of them use port {}", port)};
  for (const auto& [use, socket] : chosen) ::shutdown(socket.get(), SHUT_RDWR);  // it fails if the client has gone
  return {};
}

}  // namespace systole::mysql
