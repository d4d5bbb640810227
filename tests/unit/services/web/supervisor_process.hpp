// SPDX-License-Identifier: GPL-2.0-or-later
// Runs the web server's supervisor in a process of its own, because it forks and so must have no threads.
#pragma once

#include <gtest/gtest.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>

#include "services/web/supervisor.hpp"

namespace systole::web {

/// The supervisor in a process without threads, as it is in systole-web. Create it before any thread: a worker that is
/// forked while another thread holds a lock, such as that of the sanitizer's allocator, waits for that lock for ever.
class SupervisorProcess {
 public:
  explicit SupervisorProcess(const std::function<void(WorkerKind, Fd socket)>& serve) {
    std::array<int, 2> ends{};
    EXPECT_EQ(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()), 0);
    socket_.reset(ends[0]);
    const Fd theirs(ends[1]);
    pid_ = ::fork();
    EXPECT_GE(pid_, 0);
    if (pid_ != 0) return;
    ::setpgid(0, 0);
    socket_.reset();
    run_supervisor(theirs, serve, [] { return true; });
    ::kill(0, SIGKILL);  // the workers, too
  }
  ~SupervisorProcess() {
    ::shutdown(socket_.get(), SHUT_RDWR);
    if (pid_ > 0) ::waitpid(pid_, nullptr, 0);
  }
  SupervisorProcess(const SupervisorProcess&) = delete;
  SupervisorProcess& operator=(const SupervisorProcess&) = delete;

  /// The server's end of the socket.
  int socket() const { return socket_.get(); }

 private:
  Fd socket_;
  pid_t pid_ = -1;
};

}  // namespace systole::web
