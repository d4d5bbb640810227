// SPDX-License-Identifier: GPL-2.0-or-later
// systole-alerts, which crmd runs while the CIB has alerts. It works as user hacluster. `systole alert test` runs it,
// too.
#include <fmt/format.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <boost/asio/io_context.hpp>
#include <string_view>

#include "cib/xml/alerts.hpp"
#include "common/base/exit_codes.hpp"
#include "common/os/local_time.hpp"
#include "common/os/process.hpp"
#include "common/os/subprocess.hpp"
#include "services/alerts/reporter.hpp"
#include "services/alerts/send.hpp"
#include "services/control/commands.hpp"

namespace {

using namespace systole;
using namespace systole::alerts;

constexpr Duration check_interval = 1s;
constexpr std::string_view runner_option = "--run-programs";
constexpr int queue_bytes = 8 << 20;  // some thousand calls

void log_line(const std::string& line) {
  fmt::print(stderr, "systole-alerts: {}\n", line);
}

int fail(const Error& error) {
  log_line(error.what);
  return exit_code_of(error);
}

int test() {
  if (const auto done = control::give_up_root(); !done) return fail(done.error());
  SocketLink daemon;
  const auto view = control::gather_status(daemon);
  const auto alerts = control::configured_alerts(daemon);
  if (!view || !alerts) {
    log_line(view ? alerts.error().what : view.error().what);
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
  if (count == 0) log_line("no recipient is configured; add one with: systole alert add ADDRESS");
  return failures == 0 && count > 0 ? exit_code::ok : exit_code::error;
}

/// Returns the socket on which the runner takes calls.
Result<Fd> start_runner(Subprocess& runner) {
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends.data()) != 0)
    return errno_error("cannot create a socket pair");
  Fd ours(ends[0]);
  const Fd its(ends[1]);
  ::setsockopt(ours.get(), SOL_SOCKET, SO_SNDBUFFORCE, &queue_bytes, sizeof queue_bytes);
  const std::string name(own_program);
  const auto started = runner.start_apart(find_beside(name, {"."}), {name, std::string(runner_option)}, {}, its.get());
  if (!started) return started.error();
  return ours;
}

int report() {
  const pid_t parent = ::getppid();
  boost::asio::io_context context;
  Subprocess runner(context);
  const auto calls = start_runner(runner);
  if (!calls) return fail(calls.error());
  if (const auto done = control::give_up_root(); !done) return fail(done.error());
  SocketLink daemon;
  // crmd starts another one when it is started again.
  ::prctl(PR_SET_PDEATHSIG, SIGTERM);
  Reporter reporter(
      daemon, {.send = [](const Message& message,
                          const cib::Recipient& recipient) { return send(message, recipient, epoch_ms() / 1000); },
               .run_programs =
                   [&](const std::vector<Occasion>& occasions, const std::vector<cib::Alert>& alerts) {
                     if (const auto queued = queue_programs(calls->get(), occasions, alerts); !queued)
                       log_line(queued.error().what);
                   },
               .log = log_line});
  std::string last_error;
  while (::getppid() == parent && runner.pid() != 0) {
    const auto polled = reporter.poll(epoch_ms());
    const std::string error = polled ? "" : polled.error().what;
    if (!error.empty() && error != last_error) log_line(error);
    last_error = error;
    context.run_for(check_interval);
  }
  return exit_code::ok;
}

}  // namespace

int main(int argc, char** argv) {
  ::signal(SIGPIPE, SIG_IGN);
  const std::string_view option = argc > 1 ? argv[1] : "";
  if (option != runner_option) return option == "--test" ? test() : report();
  run_queued_programs(STDIN_FILENO, log_line);
  return exit_code::ok;
}
