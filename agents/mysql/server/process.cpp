// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/server/process.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <signal.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <ctime>
#include <filesystem>

#include "agents/kit/rights.hpp"
#include "agents/mysql/server/options.hpp"
#include "agents/mysql/server/owner.hpp"
#include "agents/mysql/server/paths.hpp"
#include "agents/mysql/server/unit.hpp"
#include "common/base/exit_codes.hpp"
#include "common/base/text.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"
#include "common/os/launch.hpp"
#include "common/os/process.hpp"

namespace systole::mysql {

namespace {

namespace fs = std::filesystem;

constexpr Duration halt_in_passing = 2s;  // snapshots and debuggers stop a process for a moment
constexpr Duration halt_check = 100ms;
constexpr std::size_t arguments_bytes_max = 8 << 20;
constexpr std::string_view deleted_mark = " (deleted)";  // ends a link in /proc whose file was replaced or removed

/// Returns a file of a process in /proc; "" if the process has ended.
Result<std::string> file_of_process(pid_t pid, std::string_view name) {
  auto text = read_file(fmt::format("/proc/{}/{}", pid, name), arguments_bytes_max);
  if (text || text.error().code == Errc::not_found || (::kill(pid, 0) != 0 && errno == ESRCH))
    return text ? std::move(*text) : std::string{};
  return text;
}

/// Returns the target of a link of a process in /proc; "" if the process has ended or belongs to the kernel.
/// Errc::permission: it belongs to another user, and this process lacks CAP_SYS_PTRACE, as in many containers. Or
/// the target is longer than the kernel prints, which any user can arrange.
Result<std::string> link_of_process(pid_t pid, std::string_view name) {
  const std::string path = fmt::format("/proc/{}/{}", pid, name);
  std::error_code failed;
  std::string target = fs::read_symlink(path, failed).string();
  if (failed.value() == ENAMETOOLONG)
    return Error{Errc::permission, fmt::format("the target of '{}' is too long", path)};
  if (failed && failed.value() != ENOENT && failed.value() != ESRCH)
    return errno_error(fmt::format("reading '{}'", path), failed.value());
  if (target.ends_with(deleted_mark)) target.resize(target.size() - deleted_mark.size());
  return target;
}

bool is_server_binary(const std::string& executable, const ServerPlace& place) {
  const std::string name = last_part(executable);
  return name == "mariadbd" || name == "mysqld" || name == last_part(place.binary) ||
         executable == real_path(place.binary);
}

/// Checks the user, because any user can start a program with the server's name and arguments.
Result<bool> runs_as_server(pid_t pid, const ServerPlace& place) {
  const auto status = file_of_process(pid, "status");
  if (!status) return status.error();
  const auto user = parse_int<uid_t>(between(*status, "\nUid:\t", "\t").value_or(""));
  if (!user) return false;
  if (const auto owner = agents::owner_of_folder(place.datadir); owner && (*user == 0 || *user == *owner)) return true;
  const auto wanted = Owner(place.user).user();
  if (wanted && wanted->user == *user) return true;
  // The server's user may have made a link that leads to the data of another server.
  struct stat datadir {};
  if (::stat(place.datadir.c_str(), &datadir) != 0) return *user == 0;
  if (*user != 0 && *user != datadir.st_uid) return false;
  return wanted ? Result<bool>(wanted->user == datadir.st_uid) : wanted.error();
}

/// Returns whether the second file exists, and is not the first one. It does not wait for a file server.
bool is_other_file(const std::string& ours, const std::string& its) {
  const auto identity = [](const std::string& path) -> Result<std::tuple<unsigned, unsigned, std::uint64_t>> {
    struct statx file = {};
    if (::statx(AT_FDCWD, path.c_str(), AT_STATX_DONT_SYNC, STATX_INO, &file) != 0) return errno_error(path);
    return std::tuple<unsigned, unsigned, std::uint64_t>(file.stx_dev_major, file.stx_dev_minor, file.stx_ino);
  };
  const auto one = identity(ours), other = identity(its);
  return other && (one ? *one != *other : one.error().code == Errc::not_found);
}

/// A container has pids, a network or a root directory of its own, and its paths can mean other files. Another datadir
/// alone proves nothing: our server keeps a disk in its sandbox that is no longer mounted here. In doubt, it is ours.
bool has_datadir_in_container(pid_t pid, const ServerPlace& place) {
  const auto has_own = [&](std::string_view link) {
    return is_other_file(fmt::format("/proc/self/{}", link), fmt::format("/proc/{}/{}", pid, link));
  };
  return !place.datadir.empty() && (has_own("ns/pid") || has_own("ns/net") || has_own("root")) &&
         is_other_file(place.datadir, fmt::format("/proc/{}/root{}", pid, real_path(place.datadir)));
}

Result<bool> is_our_server(pid_t pid, const ServerPlace& place) {
  auto program = link_of_process(pid, "exe");
  if (!program && program.error().code == Errc::permission) program = file_of_process(pid, "comm");
  if (!program && program.error().code == Errc::permission) return false;  // /proc hides it from this user
  if (!program) return program.error();
  if (program->empty() || !is_server_binary(std::string(trim(*program)), place)) return false;
  if (const auto owned = runs_as_server(pid, place); !owned || !*owned) return owned;
  if (has_datadir_in_container(pid, place)) return false;
  const auto folder = link_of_process(pid, "cwd");
  if (place.datadir.empty() || (folder && *folder == real_path(place.datadir))) return true;
  const auto line = file_of_process(pid, "cmdline");
  if (!line) return line.error();
  if (has(split(*line, '\0'), "--datadir=" + place.datadir)) return true;
  if (folder || line->empty() || line->contains("--datadir=")) return false;
  return folder.error();
}

/// The file only saves the search, so it does not matter why it names no process. The server's user could have made it
/// a link to a device.
std::optional<pid_t> pid_in_file(const ServerPlace& place) {
  const auto text = Owner(place.user).read_file(place.pid_file);
  const auto pid = text ? parse_int<pid_t>(trim(*text)) : std::nullopt;
  return pid && *pid > 1 ? pid : std::nullopt;
}

struct Usage {
  Duration processor{};
  std::uint64_t disk = 0;  // bytes
};

/// What cannot be read is zero.
Usage usage_of(pid_t pid) {
  Usage usage;
  clockid_t clock{};
  if (timespec used{}; ::clock_getcpuclockid(pid, &clock) == 0 && ::clock_gettime(clock, &used) == 0)
    usage.processor = std::chrono::seconds(used.tv_sec) + std::chrono::nanoseconds(used.tv_nsec);
  if (const auto counters = read_file(fmt::format("/proc/{}/io", pid)))
    for (const std::string_view name : {"\nread_bytes: ", "\nwrite_bytes: "})
      usage.disk += parse_int<std::uint64_t>(between(*counters, name, "\n").value_or("")).value_or(0);
  return usage;
}

bool signal_unless_ended(const Fd& pidfd, int number) {
  return ::syscall(SYS_pidfd_send_signal, pidfd.get(), number, nullptr, 0) == 0 || errno == ESRCH;
}

bool is_zombie(pid_t pid) {
  const auto stat = read_process_stat(pid);
  return stat && stat->has_ended();
}

}  // namespace

Result<ServerProcess> ServerProcess::find(const ServerPlace& place) {
  const Error absent{Errc::not_found, "the database server is not running"};
  const auto unknown = [](const Error& why) {
    return Error{Errc::io, fmt::format("cannot determine whether the database server is running: {}", why.what)};
  };
  const auto taken = [&](pid_t pid) -> Result<ServerProcess> {
    Fd pidfd = open_pidfd(pid);
    const int why_not = errno;
    const auto ours = is_our_server(pid, place);
    if (!ours) return unknown(ours.error());
    if (!*ours || is_zombie(pid) || (!pidfd && why_not == ESRCH)) return absent;
    if (!pidfd) return unknown(errno_error(fmt::format("pidfd_open of process {}", pid), why_not));
    return ServerProcess(pid, std::move(pidfd));
  };
  if (const auto pid = pid_in_file(place))
    if (auto found = taken(*pid); !is_absent(found)) return found;
  if (::access("/proc/self", F_OK) != 0) return unknown(errno_error("reading /proc/self"));
  std::error_code failed;
  for (fs::directory_iterator entry("/proc", failed); !failed && entry != fs::end(entry); entry.increment(failed))
    if (const auto pid = parse_int<pid_t>(entry->path().filename().string()))
      if (auto found = taken(*pid); !is_absent(found)) return found;
  return failed ? unknown(errno_error("reading /proc", failed.value())) : absent;
}

Result<ServerProcess> ServerProcess::spawn(const std::vector<std::string>& argv, const Fd& log,
                                           const ServerContext& context) {
  const Fd null(::open("/dev/null", O_RDONLY | O_CLOEXEC));
  std::vector<std::string> words_of_argv = argv, environment = context.environment;
  Launched server = launch_and_wait({.program = argv.front().c_str(),
                                     .arguments = c_strings(words_of_argv).data(),
                                     .environment = c_strings(environment).data(),
                                     .standard = {null.get(), log.get(), log.get()},
                                     .group = Launch::Group::own_session,
                                     .user = &context.user,
                                     .context = &context.exec});
  if (server.error != 0) return errno_error(fmt::format("starting '{}'", argv.front()), server.error);
  return ServerProcess(server.pid, std::move(server.handle));
}

bool ServerProcess::reap() const {
  int status = 0;
  if (::waitpid(pid_, &status, WNOHANG) != pid_) return false;
  killed_ = WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL;
  return true;
}

/// The main thread is a zombie some time before the last one has ended and the status can be read.
bool ServerProcess::was_killed() const {
  pollfd end{pidfd_.get(), POLLIN, 0};
  if (::poll(&end, 1, 1000) == 1) reap();
  return killed_;
}

bool ServerProcess::ended_by(Deadline deadline, int wakes) const {
  for (;;) {
    if (reap() || is_zombie(pid_)) return true;
    std::array<pollfd, 2> both{{{pidfd_.get(), POLLIN, 0}, {wakes, POLLIN, 0}}};
    const int ready = ::poll(both.data(), both.size(), deadline.left_ms());
    if (both[0].revents != 0) {
      reap();
      return true;
    }
    if (ready >= 0 || errno != EINTR) return false;
  }
}

Result<void> ServerProcess::end_wrapper() const {
  const auto before = read_process_stat(pid_);
  if (!before || before->parent <= 1) return {};
  const Fd parent = open_pidfd(before->parent);
  const auto name = file_of_process(before->parent, "comm");
  if (!name) return name.error();
  const auto after = read_process_stat(pid_);  // the pid of a parent that has ended may have been reused
  if (!is_safe_wrapper(trim(*name)) || !after || after->parent != before->parent) return {};
  if (signal_unless_ended(parent, SIGKILL)) return {};
  return errno_error(fmt::format("killing {}, pid {}", trim(*name), before->parent));
}

Result<void> ServerProcess::signal(int number) const {
  const auto unwrapped = end_wrapper();
  if (signal_unless_ended(pidfd_, number)) return unwrapped;
  return errno_error(fmt::format("sending signal {} to the server, pid {}", number, pid_));
}

bool ServerProcess::works_before(Deadline deadline) const {
  constexpr std::uint64_t idle_bytes = 64 << 10;
  const Duration idle_time = deadline.left() / 30;
  const Usage before = usage_of(pid_);
  while (!ended_by(deadline.within(50ms))) {
    const Usage now = usage_of(pid_);
    if (now.processor > before.processor + idle_time || now.disk > before.disk + idle_bytes) return true;
    if (deadline.over()) break;
  }
  return false;
}

bool ServerProcess::runs_replaced_program() const {
  std::error_code unknown;
  return fs::read_symlink(fmt::format("/proc/{}/exe", pid_), unknown).string().ends_with(deleted_mark);
}

Result<bool> ServerProcess::has_options_of_agent() const {
  const auto line = file_of_process(pid_, "cmdline");
  return line ? Result<bool>(line->contains(fmt::format("-timeout={}", commit_wait_ms))) : line.error();
}

Result<std::string> ServerProcess::unit_summary() const {
  const auto environment = file_of_process(pid_, "environ");
  if (!environment) return environment;
  const std::string prefix = fmt::format("{}=", summary_variable);
  for (const std::string& each : split(*environment, '\0'))
    if (each.starts_with(prefix)) return each.substr(prefix.size());
  return std::string{};
}

std::string ServerProcess::halted() const {
  const Deadline deadline = Deadline::in(halt_in_passing);
  const auto is_stopped = [&] {
    const auto stat = read_process_stat(pid_);
    return stat && stat->state == 'T';
  };
  while (is_stopped() && !ended_by(deadline.within(halt_check)))
    if (deadline.over())
      return fmt::format(
          "the server, pid {}, was suspended by a signal and does not answer: 'kill -CONT {}' resumes it", pid_, pid_);
  return {};
}

}  // namespace systole::mysql
