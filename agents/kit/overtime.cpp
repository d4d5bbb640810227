// SPDX-License-Identifier: GPL-2.0-or-later
// SIGALRM interrupts most system calls, and a thread would slow down the start of each agent.
#include "agents/kit/overtime.hpp"

#include <signal.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

namespace systole::agents {

namespace {

// The signal handler's data. It is never destroyed, because the timer may fire while the process's destructors run.
const std::string* last_words = nullptr;
int last_code = 1;

void leave(int) {
  static_cast<void>(::write(STDERR_FILENO, last_words->data(), last_words->size()) > 0);
  // Not _exit(): there a sanitizer looks for leaks, and waits forever if this signal has interrupted malloc().
  ::syscall(SYS_exit_group, last_code);
}

}  // namespace

void end_process_after(Duration rest, std::string reason, int code) {
  keep_process();  // an earlier call may have set the timer
  delete last_words;
  last_words = new std::string(std::move(reason));
  last_code = code;
  struct sigaction action {};
  action.sa_handler = leave;
  ::sigaction(SIGALRM, &action, nullptr);
  const auto microseconds = std::max<std::int64_t>(std::chrono::ceil<std::chrono::microseconds>(rest).count(), 1);
  const itimerval once{.it_interval = {},
                       .it_value = {.tv_sec = microseconds / 1'000'000, .tv_usec = microseconds % 1'000'000}};
  ::setitimer(ITIMER_REAL, &once, nullptr);
}

void keep_process() {
  const itimerval off{};
  ::setitimer(ITIMER_REAL, &off, nullptr);
}

}  // namespace systole::agents
