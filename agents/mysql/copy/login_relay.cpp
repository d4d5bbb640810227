// SPDX-License-Identifier: GPL-2.0-or-later
// Each connection has a thread, so that one that waits does not delay another. A tool opens only a few.
#include "agents/mysql/copy/login_relay.hpp"

#include <fmt/format.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <list>
#include <span>
#include <string_view>

#include "agents/mysql/server/owner.hpp"
#include "agents/mysql/server/process.hpp"

namespace systole::mysql {

namespace {

constexpr int check_interval_ms = 100;
constexpr std::size_t piece_bytes = 64 << 10;
constexpr pid_t no_process = -1;

Result<sockaddr_un> address_of(const std::string& path) {
  sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
  if (path.size() >= sizeof address.sun_path)
    return Error{Errc::invalid, fmt::format("'{}' is too long for the name of a socket", path)};
  path.copy(address.sun_path, path.size());
  return address;
}

Fd make_socket() {
  return Fd(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
}

/// Passes on one piece, and returns it. Returns "" if either side has closed its connection.
std::string_view pass(const Fd& from, const Fd& to, std::span<char> piece, const std::stop_token& stop) {
  const ssize_t size = ::recv(from.get(), piece.data(), piece.size(), 0);
  for (ssize_t sent = 0; sent < size;) {
    const ssize_t part = ::send(to.get(), piece.data() + sent, static_cast<std::size_t>(size - sent), MSG_NOSIGNAL);
    if (part < 0 && (stop.stop_requested() || (errno != EAGAIN && errno != EINTR))) return {};
    sent += std::max<ssize_t>(part, 0);
  }
  return {piece.data(), static_cast<std::size_t>(std::max<ssize_t>(size, 0))};
}

/// Whether the server's process is at the other end. The server's user can change where the socket's path leads, and
/// other programs accept connections from root, too.
bool is_at(const Fd& socket, pid_t server) {
  ucred peer{};
  socklen_t size = sizeof peer;
  return ::getsockopt(socket.get(), SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0 && peer.pid == server;
}

/// Returns whether the tool has ended the session itself, with COM_QUIT.
bool connect_both(const Fd& tool, const std::string& path, pid_t process, const std::stop_token& stop) {
  constexpr std::string_view quit_packet("\1\0\0\0\1", 5);
  const auto address = address_of(path);
  const Fd server = make_socket();
  if (!address || ::connect(server.get(), reinterpret_cast<const sockaddr*>(&*address), sizeof *address) != 0 ||
      !is_at(server, process))
    return false;
  const timeval timeout{.tv_sec = 0, .tv_usec = check_interval_ms * 1000};
  for (const Fd* const each : {&tool, &server})
    ::setsockopt(each->get(), SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout);
  std::array<char, piece_bytes> piece;
  bool quit = false;
  while (!stop.stop_requested()) {
    std::array<pollfd, 2> wait{pollfd{tool.get(), POLLIN, 0}, pollfd{server.get(), POLLIN, 0}};
    if (::poll(wait.data(), wait.size(), check_interval_ms) <= 0) continue;
    if (wait[0].revents != 0) {
      const std::string_view passed = pass(tool, server, piece, stop);
      if (passed.empty()) break;
      quit = passed == quit_packet;
    }
    if (wait[1].revents != 0 && pass(server, tool, piece, stop).empty()) break;
  }
  return quit;
}

void accept_all(const Fd& listener, const std::string& server, pid_t process, LoginRelay::Sessions sessions,
                const std::stop_token& stop) {
  std::list<std::jthread> connections;
  bool broken = false;
  while (!stop.stop_requested()) {
    pollfd wait{listener.get(), POLLIN, 0};
    if (::poll(&wait, 1, check_interval_ms) <= 0) continue;
    Fd tool(::accept4(listener.get(), nullptr, nullptr, SOCK_CLOEXEC));
    if (!tool || broken) continue;
    if (sessions == LoginRelay::Sessions::until_one_breaks) {
      broken = !connect_both(tool, server, process, stop);
      continue;
    }
    connections.emplace_back([tool = std::move(tool), server, process](const std::stop_token& end) {
      connect_both(tool, server, process, end);
    });
  }
}

/// Creates the socket with the owner's rights, but returns without them: a thread that is started later must not have
/// them, because the server checks which user connects.
Result<Fd> listen_at(const std::string& path, const Owner& owner) {
  const auto address = address_of(path);
  if (!address) return address.error();
  const auto rights = owner.rights();
  if (!rights) return rights.error();
  ::unlink(path.c_str());
  Fd listener = make_socket();
  if (!listener || ::bind(listener.get(), reinterpret_cast<const sockaddr*>(&*address), sizeof *address) != 0 ||
      ::listen(listener.get(), 8) != 0)
    return errno_error(fmt::format("listening on '{}'", path));
  return listener;
}

}  // namespace

LoginRelay::LoginRelay(Fd listener, std::string path, const std::string& server, pid_t process, Sessions sessions)
    : path_(std::move(path)),
      accepting_([listener = std::move(listener), server, process, sessions](const std::stop_token& stop) {
        accept_all(listener, server, process, sessions, stop);
      }) {}

Result<LoginRelay> LoginRelay::open(const Settings& settings, const std::string& folder, Sessions sessions) {
  const auto process = ServerProcess::find(settings.place());
  if (!process && !is_absent(process)) return process.error();
  std::string path = folder + "/login";
  auto listener = listen_at(path, Owner(settings));
  if (!listener) return listener.error();
  return LoginRelay(std::move(*listener), std::move(path), settings.socket, process ? process->pid() : no_process,
                    sessions);
}

}  // namespace systole::mysql
