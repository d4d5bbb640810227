// SPDX-License-Identifier: GPL-2.0-or-later
// Between the creation of the child and execve(2), only async-signal-safe functions are allowed: other threads may have
// held locks, which are never released in the child.
#include "common/os/launch.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <grp.h>
#include <linux/close_range.h>
#include <linux/sched.h>
#include <pwd.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <utility>

#include "common/os/exec_context.hpp"
#include "common/os/process.hpp"

namespace systole {

namespace {

constexpr int not_executed = 127;
constexpr int first_free_fd = 10;  // above the standard ones

void reset_signals() {
  for (int number = 1; number < NSIG; ++number) ::signal(number, SIG_DFL);
  sigset_t none;
  ::sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
}

bool set_standard(std::array<int, 3> standard) {
  for (int& fd : standard)  // a descriptor below 3 could be replaced before it is copied
    if (fd < 3 && (fd = ::fcntl(fd, F_DUPFD, first_free_fd)) < 0) return false;
  for (int i = 0; i < 3; ++i)
    if (::dup2(standard[static_cast<std::size_t>(i)], i) < 0) return false;
  return true;
}

/// Returns errno of the call that failed. Does not return on success.
int execute(const Launch& program, pid_t caller) {
  if (program.group == Launch::Group::own) ::setpgid(0, 0);  // a signal to the group reaches the program's children
  if (program.group == Launch::Group::own_session) ::setsid();
  if (!set_standard(program.standard)) return errno;
  // Asio creates sockets without close-on-exec: a server started by an agent would keep the daemon's port open.
  ::syscall(SYS_close_range, 3U, ~0U, CLOSE_RANGE_CLOEXEC);
  for (const int fd : program.inherits) ::fcntl(fd, F_SETFD, 0);
  reset_signals();
  if (program.context != nullptr && !program.context->enter()) return errno;
  // The working directory may be below one that this user cannot enter.
  const bool leaves_root = program.user != nullptr && ::geteuid() == 0;
  if (leaves_root && (::chdir("/") != 0 || !become_user(*program.user))) return errno;
  if (program.context != nullptr && !program.context->raise_ambient()) return errno;
  if (program.dies_with_caller) {
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);  // after the change of the user, which would have cancelled it
    if (::getppid() != caller) return ESRCH;
  }
  ::execve(program.program, program.arguments, program.environment);
  return errno;
}

bool enter(int cgroup) {
  const int processes = ::openat(cgroup, "cgroup.procs", O_WRONLY | O_CLOEXEC);
  return processes >= 0 && ::write(processes, "0", 1) == 1;  // 0 means the calling process
}

[[noreturn]] void run_child(const Launch& program, pid_t caller, int failure, bool enter_cgroup) {
  // Enter the cgroup first: when a lease expires, the guardian finds the processes there.
  const int error = enter_cgroup && !enter(program.cgroup) ? errno : execute(program, caller);
  static_cast<void>(::write(failure, &error, sizeof error) > 0);
  ::_exit(not_executed);  // do not run the caller's destructors in the child
}

/// Returns -1 with errno on failure. A kernel that does not know one of the flags creates no process.
pid_t clone_into(int cgroup, int& handle) {
  clone_args how{};
  how.flags = CLONE_PIDFD | (cgroup >= 0 ? CLONE_INTO_CGROUP : 0);
  how.pidfd = reinterpret_cast<std::uintptr_t>(&handle);
  how.exit_signal = SIGCHLD;
  how.cgroup = cgroup >= 0 ? static_cast<std::uint64_t>(cgroup) : 0;
  return static_cast<pid_t>(::syscall(SYS_clone3, &how, sizeof how));
}

Launched failed(int error) {
  return {.pid = 0, .handle = {}, .error = error, .failure = {}};
}

/// Waits until the child runs the program, or reaps it.
Launched settled(Launched launched) {
  if (launched.error != 0) return launched;
  launched.error = why_not_executed(launched);
  launched.failure.reset();
  if (launched.error != 0) ::waitpid(launched.pid, nullptr, 0);
  return launched;
}

}  // namespace

Result<ProcessUser> user_by_name(const std::string& name) {
  const passwd* const found = ::getpwnam(name.c_str());
  if (found == nullptr) return Error{Errc::not_found, fmt::format("user '{}' does not exist", name)};
  ProcessUser user{.user = found->pw_uid, .group = found->pw_gid, .groups = std::vector<gid_t>(64)};
  int count = static_cast<int>(user.groups.size());
  while (::getgrouplist(name.c_str(), user.group, user.groups.data(), &count) < 0) {  // it then sets the needed count
    if (std::cmp_less_equal(count, user.groups.size()))
      return Error{Errc::io, fmt::format("cannot read the groups of user '{}'", name)};
    user.groups.resize(static_cast<std::size_t>(count));
  }
  user.groups.resize(static_cast<std::size_t>(count));
  return user;
}

bool become_user(const ProcessUser& user) {
  return ::syscall(SYS_setgroups, user.groups.size(), user.groups.data()) == 0 &&
         ::syscall(SYS_setresgid, user.group, user.group, user.group) == 0 &&
         ::syscall(SYS_setresuid, user.user, user.user, user.user) == 0;
}

int why_not_executed(const Launched& launched) {
  if (launched.error != 0 || !launched.failure) return launched.error;
  // A successful exec closes the pipe.
  int error = 0;
  ssize_t got = 0;
  while ((got = ::read(launched.failure.get(), &error, sizeof error)) < 0 && errno == EINTR) continue;
  return got == sizeof error ? error : 0;
}

Launched launch(const Launch& program) {
  auto failure = make_pipe();
  if (!failure) return failed(errno);
  const pid_t caller = ::getpid();
  int handle = -1;
  const pid_t pid = clone_into(program.cgroup, handle);
  if (pid == 0) run_child(program, caller, failure->write.get(), false);
  if (pid < 0 && (errno == EAGAIN || errno == ENOMEM)) return failed(errno);
  if (pid < 0) return launch_by_fork(program);
  // As the child does: whichever comes first, a signal to the group finds it.
  if (program.group == Launch::Group::own) ::setpgid(pid, pid);
  return {.pid = pid, .handle = Fd(handle), .error = 0, .failure = std::move(failure->read)};
}

Launched launch_by_fork(const Launch& program) {
  auto failure = make_pipe();
  if (!failure) return failed(errno);
  const pid_t caller = ::getpid();
  const pid_t pid = ::fork();
  if (pid == 0) run_child(program, caller, failure->write.get(), program.cgroup >= 0);
  if (pid < 0) return failed(errno);
  failure->write.reset();
  // The child has not been reaped yet, so its pid cannot belong to another process.
  Launched launched{.pid = pid, .handle = open_pidfd(pid), .error = 0, .failure = std::move(failure->read)};
  if (launched.handle) return settled(std::move(launched));
  launched.error = errno;  // without a pidfd, its exit would go unnoticed
  ::kill(pid, SIGKILL);
  ::waitpid(pid, nullptr, 0);
  return launched;
}

Launched launch_and_wait(const Launch& program) {
  return settled(launch(program));
}

}  // namespace systole
