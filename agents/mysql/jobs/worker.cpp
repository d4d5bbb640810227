// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/jobs/worker.hpp"

#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <fcntl.h>
#include <algorithm>
#include <array>

#include "common/os/clock.hpp"

namespace systole::mysql {

std::optional<ProcessUser> unprivileged_user(const Settings& settings) {
  if (::geteuid() != 0) return std::nullopt;
  const auto user = user_by_name(settings.user);
  return user ? std::optional(*user) : std::nullopt;
}

bool Worker::Channel::send(std::string_view message) const {
  return ::send(socket_.get(), message.data(), message.size(), MSG_NOSIGNAL | MSG_DONTWAIT) > 0;
}

std::optional<std::string> Worker::Channel::poll() const {
  return read(MSG_DONTWAIT);
}

std::string Worker::Channel::receive() const {
  return read(0).value_or("");
}

std::optional<std::string> Worker::Channel::read(int flags) const {
  std::array<char, 16 << 10> buffer;
  const ssize_t size = ::recv(socket_.get(), buffer.data(), buffer.size(), flags);
  if (size < 0 && errno == EAGAIN) return std::nullopt;
  return std::string(buffer.data(), static_cast<std::size_t>(std::max<ssize_t>(size, 0)));
}

void Worker::launch(const std::function<void(const Channel&)>& work, const std::optional<ProcessUser>& as) {
  end();
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends.data()) != 0) return;
  channel_ = Channel(Fd(ends[0]));
  const Fd theirs(ends[1]);
  child_ = ::fork();
  if (child_ != 0) return;
  constexpr int own = 3;
  ::dup2(theirs.get(), own);
  ::close_range(0, own - 1, 0);  // an action's pipes: its manager would wait for a process that hangs in the kernel
  ::close_range(own + 1, ~0U, 0);
  for (int standard = 0; standard < own; ++standard) ::open("/dev/null", O_RDWR);
  if (as && !become_user(*as)) ::_exit(1);
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  ::signal(SIGPIPE, SIG_IGN);
  work(Channel(Fd(own)));
  ::_exit(0);
}

void Worker::end() {
  const Time end = boot_time() + 200ms;  // it may hang in the kernel
  if (child_ > 0 && ::kill(child_, SIGKILL) == 0)
    while (::waitpid(child_, nullptr, WNOHANG) == 0 && pause_for(1ms, end)) continue;
  child_ = 0;
  channel_ = Channel();
}

}  // namespace systole::mysql
