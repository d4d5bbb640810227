// SPDX-License-Identifier: GPL-2.0-or-later
// systole-alerts, which crmd runs while the CIB has alerts. It works as user hacluster. `systole alert test` runs it,
// too.
#include <fmt/format.h>
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <string_view>

#include "common/base/exit_codes.hpp"
#include "common/process/launch.hpp"
#include "tools/alert_commands.hpp"
#include "tools/alerts/reporter.hpp"
#include "tools/alerts/send.hpp"
#include "tools/local_time.hpp"

namespace {

using namespace systole;
using namespace systole::tools;

constexpr int look_every_ms = 1000;

void log(const std::string& line) {
  fmt::print(stderr, "systole-alerts: {}\n", line);
}

Result<void> give_up_root() {
  if (::geteuid() != 0) return {};
  const auto user = user_by_name("hacluster");
  if (!user) return user.error();
  if (!become_user(*user)) return errno_error("cannot become user hacluster");
  return {};
}

int test(DaemonLink& daemon) {
  const auto view = gather_status(daemon);
  const auto alerts = configured_alerts(daemon);
  if (!view || !alerts) {
    log(view ? alerts.error().what : view.error().what);
    return exit_code::error;
  }
  int failures = 0, count = 0;
  for (const cib::Alert& alert : *alerts) {
    if (!is_own(alert)) continue;
    for (const cib::Recipient& recipient : alert.recipients) {
      ++count;
      const auto sent = send(test_message(*view), recipient, epoch_ms() / 1000);
      fmt::print("{}: {}\n", recipient.value, sent ? "sent" : sent.error().what);
      if (!sent) ++failures;
    }
  }
  if (count == 0) log("no recipient is configured; add one with: systole alert add ADDRESS");
  return failures == 0 && count > 0 ? exit_code::ok : exit_code::error;
}

int report(SocketLink& daemon, pid_t parent) {
  // crmd starts another one when it is started again.
  ::prctl(PR_SET_PDEATHSIG, SIGTERM);
  Reporter reporter(
      daemon, {.send = [](const Message& message,
                          const cib::Recipient& recipient) { return send(message, recipient, epoch_ms() / 1000); },
               .run_programs = run_programs,
               .log = log});
  std::string trouble;
  while (::getppid() == parent) {
    while (::waitpid(-1, nullptr, WNOHANG) > 0) continue;
    const auto looked = reporter.look(epoch_ms());
    const std::string now = looked ? "" : looked.error().what;
    if (!now.empty() && now != trouble) log(now);
    trouble = now;
    if (!looked) daemon.disconnect();
    ::poll(nullptr, 0, look_every_ms);
  }
  return exit_code::ok;
}

}  // namespace

int main(int argc, char** argv) {
  const pid_t parent = ::getppid();
  if (const auto done = give_up_root(); !done) {
    log(done.error().what);
    return exit_code::permission;
  }
  ::signal(SIGPIPE, SIG_IGN);
  SocketLink daemon;
  return argc > 1 && std::string_view(argv[1]) == "--test" ? test(daemon) : report(daemon, parent);
}
