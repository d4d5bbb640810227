// SPDX-License-Identifier: GPL-2.0-or-later
// See process.hpp.
#include "agents/mysql/server/process.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <pwd.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>

#include "agents/kit/paths.hpp"
#include "agents/kit/values.hpp"
#include "common/base/text.hpp"
#include "common/clock/clock.hpp"
#include "common/process/launch.hpp"
#include "common/process/process.hpp"

namespace systole::mysql {

namespace {

namespace fs = std::filesystem;

constexpr Duration halt_in_passing = 2s;  // snapshots and debuggers stop a process for a moment
constexpr Duration halt_look = 100ms;
constexpr rlim_t descriptors_wanted = 65536;

std::string contents_of(const std::string& path) {
  auto text = agents::read_file(path);
  return text ? std::move(*text) : std::string{};
}

std::string link_text(const std::string& path) {
  std::error_code none;
  std::string target = fs::read_symlink(path, none).string();
  static constexpr std::string_view deleted = " (deleted)";  // binary upgraded, or directory removed
  if (target.ends_with(deleted)) target.resize(target.size() - deleted.size());
  return target;
}

std::string real_path(const std::string& path) {
  std::error_code none;
  const fs::path real = fs::canonical(path, none);
  return real.empty() ? path : real.string();
}

std::string base_name(const std::string& path) {
  return fs::path(path).filename().string();
}

bool is_server_binary(const std::string& executable, const ServerPlace& place) {
  const std::string name = base_name(executable);
  return name == "mariadbd" || name == "mysqld" || name == base_name(place.binary) ||
         executable == real_path(place.binary);
}

std::optional<uid_t> user_of(pid_t pid) {
  for (const std::string& line : split(contents_of(fmt::format("/proc/{}/status", pid)), '\n'))
    if (const auto fields = words(line); fields.size() > 1 && fields[0] == "Uid:") return parse_int<uid_t>(fields[1]);
  return std::nullopt;
}

/// Checks the user, because any user can start a program with the server's name and arguments.
bool runs_as_server(pid_t pid, const ServerPlace& place) {
  const auto user = user_of(pid);
  if (!user) return false;
  struct stat datadir {};
  if (*user == 0 || (::stat(place.datadir.c_str(), &datadir) == 0 && datadir.st_uid == *user)) return true;
  const passwd* const wanted = ::getpwnam(place.user.c_str());
  return wanted != nullptr && wanted->pw_uid == *user;
}

bool is_our_server(pid_t pid, const ServerPlace& place) {
  const std::string folder = fmt::format("/proc/{}", pid);
  if (!is_server_binary(link_text(folder + "/exe"), place)) return false;
  if (!runs_as_server(pid, place)) return false;
  if (link_text(folder + "/cwd") == real_path(place.datadir)) return true;
  for (const std::string& word : split(contents_of(folder + "/cmdline"), '\0'))
    if (word == "--datadir=" + place.datadir) return true;
  return false;
}

std::optional<pid_t> pid_in_file(const std::string& path) {
  const std::string text = contents_of(path);
  const auto pid = parse_int<pid_t>(trim(text));
  return pid && *pid > 1 ? pid : std::nullopt;
}

/// Returns our environment without the agent's parameters, which include passwords.
std::vector<std::string> environment_of_server() {
  std::vector<std::string> environment;
  for (const auto& [name, value] : agents::process_environment())
    if (!name.starts_with("OCF_RESKEY_")) environment.push_back(name + "=" + value);
  // The server looks up the name of each client. If DNS does not answer, that takes 10 s by default, and replicas
  // cannot connect.
  if (::getenv("RES_OPTIONS") == nullptr) environment.emplace_back("RES_OPTIONS=timeout:1 attempts:2");
  return environment;
}

/// Runs in the child between fork and exec, where only async-signal-safe calls are allowed.
void set_limits_of_server() {
  ::umask(S_IWGRP | S_IWOTH);
  rlimit files{};  // the server raises its soft limit as far as it needs
  if (::geteuid() != 0 || ::getrlimit(RLIMIT_NOFILE, &files) != 0 || files.rlim_max >= descriptors_wanted) return;
  files.rlim_max = descriptors_wanted;
  ::setrlimit(RLIMIT_NOFILE, &files);
}

bool is_zombie(pid_t pid) {
  const auto stat = read_process_stat(pid);
  return stat && stat->has_ended();
}

}  // namespace

std::optional<ServerProcess> ServerProcess::find(const ServerPlace& place) {
  const auto taken = [&](pid_t pid) -> std::optional<ServerProcess> {
    Fd pidfd = open_pidfd(pid);
    if (!pidfd || is_zombie(pid) || !is_our_server(pid, place)) return std::nullopt;
    return ServerProcess(pid, std::move(pidfd));
  };
  if (const auto pid = pid_in_file(place.pid_file))
    if (auto found = taken(*pid)) return found;
  std::error_code none;
  for (const fs::directory_entry& entry : fs::directory_iterator("/proc", none))
    if (const auto pid = parse_int<pid_t>(entry.path().filename().string()))
      if (auto found = taken(*pid)) return found;
  return std::nullopt;
}

Result<ServerProcess> ServerProcess::spawn(const std::vector<std::string>& argv, const Fd& log,
                                           const ProcessUser& user) {
  const Fd null(::open("/dev/null", O_RDONLY | O_CLOEXEC));
  std::vector<std::string> words_of_argv = argv, environment = environment_of_server();
  Launched server = launch_and_wait({.program = argv.front().c_str(),
                                     .arguments = c_strings(words_of_argv).data(),
                                     .environment = c_strings(environment).data(),
                                     .standard = {null.get(), log.get(), log.get()},
                                     .group = Launch::Group::own_session,
                                     .user = &user,
                                     .prepare = &set_limits_of_server});
  if (server.error != 0) return errno_error(fmt::format("starting '{}'", argv.front()), server.error);
  return ServerProcess(server.pid, std::move(server.handle));
}

bool ServerProcess::reap() const {
  int status = 0;
  if (::waitpid(pid_, &status, WNOHANG) != pid_) return false;
  killed_ = WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL;
  return true;
}

bool ServerProcess::ended_by(Deadline deadline) const {
  for (;;) {
    if (reap() || is_zombie(pid_)) return true;
    pollfd descriptor{.fd = pidfd_.get(), .events = POLLIN, .revents = 0};
    const int ready = ::poll(&descriptor, 1, deadline.left_ms());
    if (ready > 0) {
      reap();
      return true;
    }
    if (ready == 0 || errno != EINTR) return false;
  }
}

Result<void> ServerProcess::signal(int number) const {
  if (::syscall(SYS_pidfd_send_signal, pidfd_.get(), number, nullptr, 0) == 0 || errno == ESRCH) return {};
  return errno_error(fmt::format("sending signal {} to the server, pid {}", number, pid_));
}

std::string ServerProcess::halted() const {
  const Deadline deadline = Deadline::in(halt_in_passing);
  const auto is_stopped = [&] {
    const auto stat = read_process_stat(pid_);
    return stat && stat->state == 'T';
  };
  while (is_stopped() && !ended_by(deadline.within(halt_look)))
    if (deadline.over())
      return fmt::format(
          "the server, pid {}, was suspended by a signal and does not answer: 'kill -CONT {}' resumes it", pid_, pid_);
  return {};
}

}  // namespace systole::mysql
