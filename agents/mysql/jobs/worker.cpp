// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/jobs/worker.hpp"

#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <fcntl.h>
#include <array>
#include <cerrno>

#include "common/os/clock.hpp"

namespace systole::mysql {

std::optional<ProcessUser> unprivileged_user(const Settings& settings) {
  if (::geteuid() != 0) return std::nullopt;
  const auto user = user_by_name(settings.user);
  return user ? std::optional(*user) : std::nullopt;
}

namespace {

/// Each message begins with one more byte, because an empty one would look like the end of the connection.
void send_message(int socket, const std::string& text) {
  const std::string message = "=" + text;
  ::send(socket, message.data(), message.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
}

/// Errc::timeout: none has arrived yet.
Result<std::string> receive_message(int socket, int flags) {
  std::array<char, 16 << 10> buffer;
  const ssize_t size = ::recv(socket, buffer.data(), buffer.size(), flags);
  if (size > 0) return std::string(buffer.data() + 1, buffer.data() + size);
  if (size < 0 && errno == EAGAIN) return Error{Errc::timeout, "its process has not answered in time"};
  return Error{Errc::io, "its process has failed"};
}

bool is_frozen_child(pid_t child) {
  siginfo_t state{};
  return ::waitid(P_PID, static_cast<id_t>(child), &state, WSTOPPED | WNOHANG) == 0 && state.si_pid != 0;
}

}  // namespace

void Worker::run(const std::function<std::string()>& work) {
  end();
  answers_once_ = true;
  ask("", [&](const std::string&) { return work(); });
}

void Worker::ask(const std::string& question, const Work& work) {
  if (child_ <= 0) launch(work);
  send_message(socket_.get(), question);  // a failure shows in answer()
  deadline_ = timeout_ ? boot_time() + *timeout_ : never;
}

std::optional<Result<std::string>> Worker::answer() {
  if (!deadline_) return std::nullopt;
  auto message = receive_message(socket_.get(), MSG_DONTWAIT);
  if (!message && message.error().code == Errc::timeout && boot_time() < *deadline_) {
    if (!is_frozen_child(child_)) return std::nullopt;
    message = Error{Errc::io, "its process was frozen"};
  }
  deadline_.reset();
  if (!message || answers_once_) end();
  return message;
}

void Worker::launch(const Work& work) {
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends.data()) != 0) return;
  socket_ = Fd(ends[0]);
  const Fd theirs(ends[1]);
  child_ = ::fork();
  if (child_ != 0) return;
  constexpr int own = 3;
  ::dup2(theirs.get(), own);
  ::close_range(0, own - 1, 0);  // an action's pipes: its manager would wait for a process that hangs in the kernel
  ::close_range(own + 1, ~0U, 0);
  for (int standard = 0; standard < own; ++standard) ::open("/dev/null", O_RDWR);
  if (as_ && !become_user(*as_)) ::_exit(1);
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  ::signal(SIGPIPE, SIG_IGN);
  while (const auto question = receive_message(own, 0)) {
    send_message(own, work(*question));
    if (answers_once_) break;
  }
  ::_exit(0);
}

void Worker::end() {
  const Time end = boot_time() + 200ms;  // it may hang in the kernel
  if (child_ > 0 && ::kill(child_, SIGKILL) == 0)
    while (::waitpid(child_, nullptr, WNOHANG) == 0 && pause_for(1ms, end)) continue;
  child_ = 0;
  socket_.reset();
  answers_once_ = false;
  deadline_.reset();
}

}  // namespace systole::mysql
