// SPDX-License-Identifier: GPL-2.0-or-later
// A request is one datagram, and so is its answer. Neither side can make the other one wait.
#include "agents/kit/requests.hpp"

#include <fmt/format.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <filesystem>
#include <vector>

#include "common/os/clock.hpp"
#include "common/os/files.hpp"
#include "common/wire/codec.hpp"

namespace systole::agents {
namespace {

constexpr Duration answer_timeout = 200ms;
constexpr std::uint8_t no_answer = 255;

std::string own_program() {
  std::error_code unknown;
  return std::filesystem::read_symlink("/proc/self/exe", unknown);
}

}  // namespace

Result<RequestSocket> RequestSocket::open(const std::string& path) {
  const auto address = socket_address(path);
  if (!address) return Error{Errc::too_big, "the path of its socket is too long"};
  Fd socket(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  ::unlink(address->sun_path);
  // The file gets the mode of the socket.
  if (!socket || ::fchmod(socket.get(), 0600) != 0 ||
      ::bind(socket.get(), reinterpret_cast<const sockaddr*>(&*address), sizeof *address) != 0)
    return errno_error(fmt::format("creating '{}'", address->sun_path));
  return RequestSocket(std::move(socket));
}

void RequestSocket::answer(const std::function<std::string(const std::string& request)>& answerer) const {
  const ssize_t size = ::recv(fd(), nullptr, 0, MSG_PEEK | MSG_TRUNC);
  if (size < 0) return;
  std::string request(static_cast<std::size_t>(size), '\0');
  sockaddr_un from{};
  socklen_t from_size = sizeof from;
  if (::recvfrom(fd(), request.data(), request.size(), 0, reinterpret_cast<sockaddr*>(&from), &from_size) != size)
    return;
  const std::string text = answerer(request);
  ::sendto(fd(), text.data(), text.size(), MSG_NOSIGNAL, reinterpret_cast<const sockaddr*>(&from), from_size);
}

void RequestSocket::close() && {
  ::shutdown(fd(), SHUT_RD);
  while (::recv(fd(), nullptr, 0, MSG_PEEK | MSG_TRUNC) > 0) answer([](const std::string&) { return std::string(); });
  socket_.reset();
}

std::string ask_resident(const std::string& path, std::string_view request, Time deadline) {
  const auto address = socket_address(path);
  struct stat file {};
  if (!address || ::lstat(address->sun_path, &file) != 0 || !S_ISSOCK(file.st_mode)) return {};
  if (file.st_uid != ::geteuid()) return {};  // the request may contain passwords
  const Fd socket(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  const sockaddr any_name{.sa_family = AF_UNIX, .sa_data = {}};
  // It gets its name last, because from then on anyone could send to a socket that is not connected.
  if (::connect(socket.get(), reinterpret_cast<const sockaddr*>(&*address), sizeof *address) != 0 ||
      ::bind(socket.get(), &any_name, sizeof any_name.sa_family) != 0 ||
      ::send(socket.get(), request.data(), request.size(), MSG_NOSIGNAL) < 0)
    return {};
  pollfd answered{.fd = socket.get(), .events = POLLIN, .revents = 0};
  if (::poll(&answered, 1, poll_ms(deadline)) != 1) return {};
  const ssize_t size = ::recv(socket.get(), nullptr, 0, MSG_PEEK | MSG_TRUNC);
  if (size <= 0) return {};
  std::string text(static_cast<std::size_t>(size), '\0');
  return ::recv(socket.get(), text.data(), text.size(), 0) == size ? text : "";
}

std::string monitor_socket(std::string_view agent, const Environment& env) {
  return fmt::format("{}/systole-{}-{}.sock", paths_from(env).state, agent, Meta(env).resource());
}

void answer_monitor(const RequestSocket& socket, const std::function<std::optional<OcfCode>(Environment env)>& check) {
  socket.answer([&](const std::string& request) {
    const auto pairs = wire::decode<std::vector<std::pair<std::string, std::string>>>(request);
    const auto code =
        pairs && !own_program().ends_with(" (deleted)") ? check({pairs->begin(), pairs->end()}) : std::nullopt;
    return wire::encode(code ? static_cast<std::uint8_t>(*code) : no_answer);
  });
}

std::optional<OcfCode> request_monitor(std::string_view agent, const Environment& env, Time deadline) {
  const std::string answer = ask_resident(monitor_socket(agent, env), wire::encode(env), deadline);
  const std::uint8_t byte = wire::decode<std::uint8_t>(answer).value_or(no_answer);
  return byte == no_answer ? std::nullopt : std::optional(static_cast<OcfCode>(byte));
}

int run_through_resident(int argc, char** argv, std::string_view agent, std::string_view program) {
  if (const Environment env =
          argc > 1 && std::string_view(argv[1]) == "monitor" ? process_environment() : Environment{};
      Meta(env).interval() > Duration::zero()) {
    // The wait is part of the reserve that the agent leaves before the manager's timeout.
    const Duration wait = std::min(answer_timeout, Meta(env).timeout(20s) / 50);
    if (const auto code = request_monitor(agent, env, boot_time() + wait)) return static_cast<int>(*code);
  }
  // The second place is for a machine on which /proc cannot be read; the agent then reports that.
  for (const std::string& beside : {own_program(), folder_of(argv[0]) + "/../../../systole/"})
    if (beside.starts_with('/')) ::execv(fmt::format("{}/{}", folder_of(beside), program).c_str(), argv);
  const Error error = errno_error(fmt::format("executing {}", program));
  fmt::print(stderr, "ocf-exit-reason:{}\n", error.what);
  return static_cast<int>(OcfCode::error);  // not_installed would tell a probe that nothing runs
}

}  // namespace systole::agents
