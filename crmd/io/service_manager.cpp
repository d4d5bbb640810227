// SPDX-License-Identifier: GPL-2.0-or-later
#include "crmd/io/service_manager.hpp"
#include <fcntl.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>
#include <algorithm>
#include <cstddef>
#include <cstdlib>
#include <cstring>
#include <string>
#include "common/base/handles.hpp"
#include "common/base/text.hpp"

namespace systole::io {
namespace {

using boost::asio::ip::udp;

constexpr const char* handed_over = "SYSTOLE_SOCKETS";  // for example "7 9"
constexpr int first_of_systemd = 3, sockets_max = 64;

std::string variable(const char* name) {
  const char* const value = std::getenv(name);
  return value == nullptr ? std::string{} : value;
}

/// Returns the descriptors that systemd passed to this process; see sd_listen_fds(3).
std::vector<int> from_systemd() {
  std::vector<int> found;
  const int count = parse_int<int>(variable("LISTEN_FDS")).value_or(0);
  if (parse_int<pid_t>(variable("LISTEN_PID")) != ::getpid() || count > sockets_max) return found;
  for (int i = 0; i < count; ++i) found.push_back(first_of_systemd + i);
  return found;
}

std::vector<int> from_predecessor() {
  std::vector<int> found;
  for (const std::string& word : words(variable(handed_over)))
    if (const auto fd = parse_int<int>(word); fd && *fd > STDERR_FILENO) found.push_back(*fd);
  return found;
}

/// Returns the local endpoint of a bound UDP socket; nullopt for anything else.
std::optional<udp::endpoint> endpoint_of(int socket) {
  int type = 0;
  socklen_t type_size = sizeof type;
  udp::endpoint endpoint;
  auto size = static_cast<socklen_t>(endpoint.capacity());
  if (::getsockopt(socket, SOL_SOCKET, SO_TYPE, &type, &type_size) != 0 || type != SOCK_DGRAM ||
      ::getsockname(socket, endpoint.data(), &size) != 0)
    return std::nullopt;
  const int family = endpoint.data()->sa_family;
  if ((family != AF_INET && family != AF_INET6) || endpoint.port() == 0) return std::nullopt;
  endpoint.resize(size);
  return endpoint;
}

/// Returns a name for systemd's descriptor store, which does not allow colons.
std::string name_of(const udp::endpoint& endpoint) {
  std::string name = fmt::format("{}-{}", endpoint.address().to_string(), endpoint.port());
  std::ranges::replace(name, ':', '.');
  return name;
}

bool listens_as(int socket, std::string_view wanted) {
  int listens = 0;
  socklen_t listens_size = sizeof listens;
  sockaddr_un address{};
  socklen_t size = sizeof address;
  if (::getsockopt(socket, SOL_SOCKET, SO_ACCEPTCONN, &listens, &listens_size) != 0 || listens == 0 ||
      ::getsockname(socket, reinterpret_cast<sockaddr*>(&address), &size) != 0)
    return false;
  if (address.sun_family != AF_UNIX) return wanted.empty();
  const char* const name = address.sun_path + (address.sun_path[0] == '\0' ? 1 : 0);
  return wanted == std::string_view(name, ::strnlen(name, sizeof address.sun_path - 1));
}

void discard_received(int socket) {
  char byte = 0;
  constexpr int datagrams_max = 1'000'000;
  for (int i = 0; i < datagrams_max && ::recv(socket, &byte, sizeof byte, MSG_DONTWAIT | MSG_TRUNC) >= 0; ++i) continue;
}

}  // namespace

void notify_service_manager(std::string_view state, int fd) {
  const char* const path = std::getenv("NOTIFY_SOCKET");
  if (path == nullptr || (path[0] != '/' && path[0] != '@')) return;
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  const std::size_t size = std::strlen(path);
  if (size >= sizeof address.sun_path) return;
  std::memcpy(address.sun_path, path, size);
  if (path[0] == '@') address.sun_path[0] = '\0';  // an abstract socket
  const Fd socket(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  if (!socket) return;
  const auto length = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + size);
  iovec text{.iov_base = const_cast<char*>(state.data()), .iov_len = state.size()};
  msghdr message{};
  message.msg_name = &address;
  message.msg_namelen = length;
  message.msg_iov = &text;
  message.msg_iovlen = 1;
  alignas(cmsghdr) char control[CMSG_SPACE(sizeof fd)] = {};
  if (fd >= 0) {
    message.msg_control = control;
    message.msg_controllen = sizeof control;
    cmsghdr* const header = CMSG_FIRSTHDR(&message);
    header->cmsg_level = SOL_SOCKET;
    header->cmsg_type = SCM_RIGHTS;
    header->cmsg_len = CMSG_LEN(sizeof fd);
    std::memcpy(CMSG_DATA(header), &fd, sizeof fd);
  }
  ::sendmsg(socket.get(), &message, MSG_NOSIGNAL | MSG_DONTWAIT);
}

std::optional<std::chrono::microseconds> watchdog_interval() {
  const char* const timeout = std::getenv("WATCHDOG_USEC");
  const auto microseconds = parse_int<std::int64_t>(timeout == nullptr ? "" : timeout);
  if (!microseconds || *microseconds < 3) return {};
  return std::chrono::microseconds(*microseconds / 3);
}

KeptSockets KeptSockets::from_environment() {
  KeptSockets kept;
  for (const std::vector<int>& found : {from_systemd(), from_predecessor()})
    for (const int fd : found)
      if (::fcntl(fd, F_SETFD, FD_CLOEXEC) == 0) kept.sockets_.emplace_back(fd);
  for (const char* const name : {"LISTEN_PID", "LISTEN_FDS", "LISTEN_FDNAMES", handed_over}) ::unsetenv(name);
  return kept;
}

void KeptSockets::release_rest() {
  for (const Fd& socket : sockets_) forget_socket(socket.get());
  sockets_.clear();
}

Fd KeptSockets::take(const udp::endpoint& endpoint) {
  const auto found =
      std::ranges::find_if(sockets_, [&](const Fd& each) { return endpoint_of(each.get()) == endpoint; });
  if (found == sockets_.end()) return {};
  Fd socket = std::move(*found);
  sockets_.erase(found);
  discard_received(socket.get());
  return socket;
}

Fd KeptSockets::take_listener(std::string_view name) {
  const auto found = std::ranges::find_if(sockets_, [&](const Fd& each) { return listens_as(each.get(), name); });
  if (found == sockets_.end()) return {};
  Fd socket = std::move(*found);
  sockets_.erase(found);
  return socket;
}

void keep_listener(int socket, std::string_view name) {
  notify_service_manager(fmt::format("FDSTOREREMOVE=1\nFDNAME={}", name));
  if (socket >= 0) notify_service_manager(fmt::format("FDSTORE=1\nFDPOLL=0\nFDNAME={}", name), socket);
}

void forget_socket(int socket) {
  if (const auto endpoint = endpoint_of(socket))
    notify_service_manager(fmt::format("FDSTOREREMOVE=1\nFDNAME={}", name_of(*endpoint)));
}

void keep_socket(int socket) {
  // FDPOLL=0: otherwise systemd would drop a socket that reports an error, for example while the network is down.
  if (const auto endpoint = endpoint_of(socket))
    notify_service_manager(fmt::format("FDSTORE=1\nFDPOLL=0\nFDNAME={}", name_of(*endpoint)), socket);
}

void hand_over(const std::vector<int>& sockets) {
  for (const int fd : sockets) ::fcntl(fd, F_SETFD, 0);
  ::setenv(handed_over, fmt::format("{}", fmt::join(sockets, " ")).c_str(), 1);
}

void keep_for_ourselves(const std::vector<int>& sockets) {
  for (const int fd : sockets) ::fcntl(fd, F_SETFD, FD_CLOEXEC);
  ::unsetenv(handed_over);
}

}  // namespace systole::io
