// SPDX-License-Identifier: GPL-2.0-or-later
#include "services/web/supervisor.hpp"

#include <poll.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <set>

namespace systole::web {
namespace {

/// One byte, and the socket to the new worker; without a socket, there are too many workers.
struct Message {
  char byte = 0;
  iovec data{&byte, 1};
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(int))> control{};
  msghdr head{};

  Message() {
    head.msg_iov = &data;
    head.msg_iovlen = 1;
  }
  void make_room() {
    head.msg_control = control.data();
    head.msg_controllen = control.size();
  }
};

bool send_socket(int server, int socket) {
  Message message;
  if (socket >= 0) {
    message.make_room();
    cmsghdr* const rights = CMSG_FIRSTHDR(&message.head);
    rights->cmsg_level = SOL_SOCKET;
    rights->cmsg_type = SCM_RIGHTS;
    rights->cmsg_len = CMSG_LEN(sizeof socket);
    std::memcpy(CMSG_DATA(rights), &socket, sizeof socket);
  }
  return ::sendmsg(server, &message.head, MSG_NOSIGNAL) == 1;
}

/// Users with a shell could stop their own workers, so that they never end and others get none.
void reap(std::set<pid_t>& workers) {
  std::erase_if(workers, [](pid_t worker) {
    int status = 0;
    if (::waitpid(worker, &status, WNOHANG | WUNTRACED) == 0) return false;
    return !WIFSTOPPED(status) || ::kill(worker, SIGKILL) != 0;
  });
}

}  // namespace

void run_supervisor(const Fd& server, const std::function<void(WorkerKind, Fd socket)>& serve,
                    const std::function<bool()>& continues) {
  constexpr int check_interval_ms = 1000;
  static std::set<pid_t> workers;  // those of an earlier server may still have to be reaped
  while (continues()) {
    pollfd waits{server.get(), POLLIN, 0};
    const bool is_asked = ::poll(&waits, 1, check_interval_ms) > 0;
    reap(workers);
    if (!is_asked) continue;
    char kind = 0;
    const ssize_t got = ::recv(server.get(), &kind, 1, 0);
    if (got < 0 && errno == EINTR) continue;
    if (got <= 0) return;
    std::array<int, 2> ends{-1, -1};
    const bool possible =
        workers.size() < workers_max && ::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) == 0;
    Fd theirs(ends[0]), ours(ends[1]);
    const pid_t child = possible ? ::fork() : -1;
    if (child == 0) {
      theirs.reset();
      ::close(server.get());
      serve(static_cast<WorkerKind>(kind), std::move(ours));
      ::_exit(0);
    }
    if (child > 0) workers.insert(child);
    if (!send_socket(server.get(), child > 0 ? theirs.get() : -1)) return;
  }
}

Result<Fd> open_worker(int supervisor, WorkerKind kind) {
  const char byte = static_cast<char>(kind);
  if (::send(supervisor, &byte, 1, MSG_NOSIGNAL) != 1) return errno_error("cannot ask for a worker");
  Message message;
  message.make_room();
  if (::recvmsg(supervisor, &message.head, MSG_CMSG_CLOEXEC) != 1) return errno_error("no answer from the supervisor");
  const cmsghdr* const rights = CMSG_FIRSTHDR(&message.head);
  if (rights == nullptr || rights->cmsg_type != SCM_RIGHTS) return Error{Errc::refused, "too many users are logged in"};
  int socket = -1;
  std::memcpy(&socket, CMSG_DATA(rights), sizeof socket);
  return Fd(socket);
}

}  // namespace systole::web
