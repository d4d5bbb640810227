// SPDX-License-Identifier: GPL-2.0-or-later
// Each connection has a thread, so that one that waits does not delay another. A tool opens only a few.
#include "agents/mysql/copy/login_relay.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>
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
#include "agents/mysql/server/server.hpp"

namespace systole::mysql {

namespace {

constexpr int check_interval_ms = 100, connect_timeout_s = 10;
constexpr std::size_t piece_bytes = 64 << 10;
constexpr pid_t no_process = -1;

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

struct Connected {
  Fd socket;
  ucred peer;
};

/// The caller must check who is at the other end. The server's user can change where the socket's path leads, and other
/// programs accept connections from root, too.
Result<Connected> connect_to(const std::string& path) {
  const auto address = socket_address(path);
  if (!address) return address.error();
  Connected to{.socket = make_socket(), .peer = {}};
  const timeval timeout{.tv_sec = connect_timeout_s, .tv_usec = 0};
  socklen_t size = sizeof to.peer;
  if (!to.socket || ::setsockopt(to.socket.get(), SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout) != 0 ||
      ::connect(to.socket.get(), reinterpret_cast<const sockaddr*>(&*address), sizeof *address) != 0 ||
      ::getsockopt(to.socket.get(), SOL_SOCKET, SO_PEERCRED, &to.peer, &size) != 0)
    return Error{Errc::not_connected, errno_error("cannot connect").what};
  return to;
}

/// With socket activation, systemd has created the socket. Its other sockets have other names.
bool is_activated_at(const Connected& to, const std::string& path) {
  sockaddr_un name{};
  socklen_t size = sizeof name - 1;
  return to.peer.pid == 1 && ::getpeername(to.socket.get(), reinterpret_cast<sockaddr*>(&name), &size) == 0 &&
         path == name.sun_path;
}

/// Returns whether the tool has ended the session itself, with COM_QUIT.
bool connect_both(const Fd& tool, const Fd& server, const std::stop_token& stop) {
  constexpr std::string_view quit_packet("\1\0\0\0\1", 5);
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

struct Target {
  std::string socket;
  pid_t process;
  std::optional<ProcessUser> user;  // see sql::Account::system_user
};

bool relay_to(const Fd& tool, const Target& server, const std::stop_token& stop) {
  const auto to = [&]() -> Result<Connected> {
    if (!server.user) return connect_to(server.socket);
    const auto rights = agents::Rights::of(*server.user);
    return rights ? connect_to(server.socket) : rights.error();
  }();
  return to && to->peer.pid == server.process && connect_both(tool, to->socket, stop);
}

/// Returns no descriptor if no tool has connected for a moment.
Fd accept_tool(const Fd& listener) {
  pollfd wait{listener.get(), POLLIN, 0};
  return Fd(::poll(&wait, 1, check_interval_ms) > 0 ? ::accept4(listener.get(), nullptr, nullptr, SOCK_CLOEXEC) : -1);
}

void accept_one(Fd listener, const Fd& server, const std::stop_token& stop) {
  Fd tool;
  while (!tool && !stop.stop_requested()) tool = accept_tool(listener);
  listener.reset();
  if (tool) connect_both(tool, server, stop);
}

void accept_all(const Fd& listener, const Target& server, LoginRelay::Sessions sessions, const std::stop_token& stop) {
  std::list<std::jthread> connections;
  bool broken = false;
  while (!stop.stop_requested()) {
    Fd tool = accept_tool(listener);
    if (!tool || broken) continue;
    if (sessions == LoginRelay::Sessions::until_one_breaks) {
      broken = !relay_to(tool, server, stop);
      continue;
    }
    connections.emplace_back(
        [tool = std::move(tool), server](const std::stop_token& end) { relay_to(tool, server, end); });
  }
}

Result<Fd> listen_at(const std::string& path) {
  const auto address = socket_address(path);
  if (!address) return address.error();
  ::unlink(path.c_str());
  Fd listener = make_socket();
  if (!listener || ::bind(listener.get(), reinterpret_cast<const sockaddr*>(&*address), sizeof *address) != 0 ||
      ::listen(listener.get(), 8) != 0)
    return errno_error(fmt::format("listening on '{}'", path));
  return listener;
}

/// Creates the socket with the owner's rights, but returns without them: a thread that is started later must not have
/// them, because the server checks which user connects.
Result<Fd> listen_as(const Owner& owner, const std::string& path) {
  const auto rights = owner.rights();
  return rights ? listen_at(path) : rights.error();
}

}  // namespace

Result<LoginRelay> LoginRelay::open(const Settings& settings, const std::string& folder, Sessions sessions) {
  const auto process = ServerProcess::find(settings.place());
  if (!process && !is_absent(process)) return process.error();
  std::string path = folder + "/login";
  auto listener = listen_as(Owner(settings), path);
  if (!listener) return listener.error();
  const auto session = LocalServer::connect(settings, Deadline::in(settings.sql_timeout));
  sql::Account account = session ? session->account() : settings.control;  // the program will say what is wrong
  const Target server{settings.socket, process ? process->pid() : no_process, account.system_user};
  std::jthread accepting([listener = std::move(*listener), server, sessions](const std::stop_token& stop) {
    accept_all(listener, server, sessions, stop);
  });
  return LoginRelay(std::move(path), {}, std::move(accepting), std::move(account));
}

Result<LoginRelay> LoginRelay::for_one_session(const std::string& server, const ProcessUser& user) {
  auto to = connect_to(server);
  if (!to) return to.error();
  if (to->peer.uid != user.user && !is_activated_at(*to, server))
    return Error{Errc::not_connected,
                 fmt::format("the socket belongs to user {}, not to the server's user {}", to->peer.uid, user.user)};
  const auto folder = ScratchFolder::in("/run", "systole-login");
  if (!folder) return folder.error();
  const std::string name = folder->path() + "/login";
  auto listener = listen_at(name);
  if (!listener) return listener.error();
  const Fd low(::open(name.c_str(), O_PATH | O_CLOEXEC));
  Fd place(::fcntl(low.get(), F_DUPFD_CLOEXEC, STDERR_FILENO + 1));
  if (!place || ::chmod(name.c_str(), 0600) != 0 ||
      ::fchownat(place.get(), "", user.user, user.group, AT_EMPTY_PATH) != 0)
    return errno_error(fmt::format("giving '{}' to the server's user", name));
  std::string path = fmt::format("/proc/self/fd/{}", place.get());
  return LoginRelay(std::move(path), std::move(place),
                    std::jthread([listener = std::move(*listener),
                                  socket = std::move(to->socket)](const std::stop_token& stop) mutable {
                      accept_one(std::move(listener), Fd(std::move(socket)), stop);
                    }));
}

}  // namespace systole::mysql
