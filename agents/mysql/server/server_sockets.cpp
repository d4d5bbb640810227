// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/server/server_sockets.hpp"

#include <fmt/format.h>
#include <linux/tcp.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <utility>

#include "common/base/text.hpp"
#include "common/net/tcp.hpp"
#include "common/os/folders.hpp"
#include "common/os/process.hpp"

namespace systole::mysql {
namespace {

/// Returns the bytes in both directions; nullopt: this is no established TCP connection.
std::optional<std::uint64_t> traffic_of(const Fd& socket) {
  constexpr std::uint8_t established = 1;
  tcp_info info{};
  socklen_t size = sizeof info;
  if (::getsockopt(socket.get(), IPPROTO_TCP, TCP_INFO, &info, &size) != 0 || info.tcpi_state != established)
    return std::nullopt;
  return info.tcpi_bytes_received + info.tcpi_bytes_acked;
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

Result<void> end_least_used_connection(pid_t server, unsigned port) {
  const auto numbers = sockets_of(server);
  if (!numbers) return numbers.error();
  Fd chosen;
  std::uint64_t least = UINT64_MAX;
  for (const int number : *numbers) {
    Fd socket = borrow_socket(server, number);
    if (!socket && errno != EBADF) return errno_error("cannot get the sockets of the server");
    const auto traffic = traffic_of(socket);
    if (!traffic || *traffic > least || net::own_address(socket.get()).port != port) continue;
    least = *traffic;
    chosen = std::move(socket);
  }
  if (!chosen) return Error{Errc::not_found, fmt::format("no client is connected to port {}", port)};
  if (::shutdown(chosen.get(), SHUT_RDWR) != 0) return errno_error("cannot end a client's connection");
  return {};
}

}  // namespace systole::mysql
