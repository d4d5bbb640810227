// SPDX-License-Identifier: GPL-2.0-or-later
// This selects the action, checks whether the parameters allow it, and reports why not.
#include "agents/kit/agent.hpp"
#include <fmt/format.h>
#include <signal.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>
#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <exception>
#include <utility>
#include "agents/kit/logging.hpp"
#include "agents/kit/table.hpp"
#include "common/base/text.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"
#include "common/os/process.hpp"

namespace systole::agents {
namespace {

constexpr Duration timeout_by_hand = 20s;

std::string name_of(std::string_view action) {
  if (action == "status") return "monitor";
  if (action == "help" || action == "--help" || action == "-h") return "usage";
  if (action == "--man") return "man";
  return std::string(action);
}

const Action* row_of(const About& about, std::string_view action) {
  const auto found = std::ranges::find(about.actions, action, &Action::name);
  return found == about.actions.end() ? nullptr : &*found;
}

Duration advised_timeout(const About& about, std::string_view action) {
  const Action* const row = row_of(about, action);
  return row == nullptr ? timeout_by_hand : parse_duration(row->timeout).value_or(timeout_by_hand);
}

Duration reserve_of(Duration timeout) {
  // If the timeout is shorter than two reserves, half of it remains for the work.
  return std::min(std::clamp<Duration>(timeout / 10, 200ms, 2s), timeout / 2);
}

std::string_view reason_prefix(const Environment& env) {
  return value_or(env, "OCF_EXIT_REASON_PREFIX", "ocf-exit-reason:");
}

std::string usage(const About& about) {
  std::vector<std::string> names;
  for (const Action& a : about.actions) {
    if (std::ranges::find(names, a.name) == names.end()) names.emplace_back(a.name);
  }
  return fmt::format(
      "usage: {} {{{}}}\n{}.\nParameters are read from the environment as OCF_RESKEY_<name>; '{} --help' lists them.\n",
      about.name, join(names, "|"), about.brief, about.name);
}

/// Warns about older parameter names when the configuration may be new, but not at each monitor.
void report_notices(const About& about, Call& call) {
  const std::string& action = call.action();
  if (action != "start" && action != "validate-all" && action != "reload-agent") return;
  for (const std::string& notice : Values::notices(about, call.environment())) call.log().warning("{}", notice);
}

/// Returns the first problem that prevents the action; ok if there is none.
OcfCode check(Agent& agent, Call& call) {
  report_notices(agent.about(), call);
  const auto faults = Values::faults(agent.about(), call.environment());
  if (!faults.empty()) return call.explain(OcfCode::not_configured, join(faults, "; "));
  // Only before something is started: what runs already must still be monitored and stopped.
  if (call.action() == "start" || call.action() == "validate-all")
    if (const auto kernel = check_kernel(); !kernel) return call.explain(OcfCode::not_installed, kernel.error().what);
  call.fall_back(agent.about(), agent.fallbacks(call));
  return agent.validate(call);
}

/// Stops even with invalid values, using their fallbacks: what was started with valid ones must be stoppable. Without a
/// required value nothing was started; if stop failed then, the manager would block the resource or fence the node.
OcfCode stop(Agent& agent, Call& call) {
  const auto faults = Values::faults(agent.about(), call.environment());
  if (Values::lacks_required(agent.about(), call.environment())) {
    call.log().warning("{}; nothing can have been started without it, so there is nothing to stop", join(faults, "; "));
    return OcfCode::ok;
  }
  for (const std::string& fault : faults) call.log().warning("{}; proceeding with the default to stop", fault);
  call.fall_back(agent.about(), agent.fallbacks(call));
  return agent.stop(call);
}

OcfCode checked_verb(Agent& agent, Call& call) {
  const std::string& action = call.action();
  const OcfCode checked = check(agent, call);
  // If the software is not installed, the resource cannot be running.
  if (checked == OcfCode::not_installed && call.is_probe()) return OcfCode::not_running;
  if (checked != OcfCode::ok) return checked;
  if (action == "validate-all") return OcfCode::ok;
  if (action == "start") return agent.start(call);
  if (action == "monitor") return agent.monitor(call);
  if (action == "promote") return agent.promote(call);
  if (action == "demote") return agent.demote(call);
  if (action == "notify") return agent.notify(call);
  if (action == "reload-agent") return agent.reload(call);
  return agent.extra(call);
}

constexpr std::size_t reason_bytes_max = 500;  // the manager stores the reason and shows it to everyone

/// Returns the text as one line that a manager can store in its XML, whatever user input it quotes.
std::string presentable(std::string_view text) {
  std::string line;
  while (!text.empty() && line.size() < reason_bytes_max) {
    const std::size_t length = xml_character_bytes(text);
    const bool control = static_cast<unsigned char>(text[0]) < 0x20 || text[0] == 0x7f;
    line += control ? " " : length == 0 ? "?" : text.substr(0, length);
    text.remove_prefix(std::max<std::size_t>(length, 1));
  }
  return text.empty() ? line : line + "…";
}

/// Makes the process exit before the manager's timeout, but leaves time for actions that have passed their deadline.
void end_in_time(const Call& call) {
  const auto limit = std::chrono::floor<std::chrono::milliseconds>(call.left() + call.reserve() * 3 / 4);
  end_process_after(
      limit,
      fmt::format("{}{} had not finished after {} and stopped itself before the cluster manager's timeout\n",
                  reason_prefix(call.environment()), call.action(), to_text(limit)),
      static_cast<int>(OcfCode::error));
}

// The signal handler's data. It is never destroyed, because the timer may fire while the process's destructors run.
const std::string* last_words = nullptr;
int last_code = 1;

void leave(int) {
  static_cast<void>(::write(STDERR_FILENO, last_words->data(), last_words->size()) > 0);
  // Not _exit(): there a sanitizer looks for leaks, and waits forever if this signal has interrupted malloc().
  ::syscall(SYS_exit_group, last_code);
}

}  // namespace

Call::Call(const About& about, const Environment& env, std::string action, Time now)
    : about_(about), env_(env), action_(std::move(action)), params_(about, env), meta_(env), paths_(paths_from(env)) {
  const Duration timeout = meta_.timeout(advised_timeout(about, action_));
  reserve_ = reserve_of(timeout);
  deadline_ = now + timeout - reserve_;
}

Call Call::without_end(const About& about, const Environment& env, std::string task) {
  Call call(about, env, std::move(task), boot_time());
  call.deadline_ = never;
  return call;
}

std::string_view Call::agent_name() const {
  return about_.name;
}

bool Call::is_probe() const {
  return action_ == "monitor" && meta_.interval() == Duration::zero();
}

Duration Call::left() const {
  return std::max(Duration::zero(), deadline_ - boot_time());
}

OcfCode Call::explain(OcfCode code, std::string_view why) {
  reason_ = presentable(why);
  log_.error("{}", reason_);
  print(stderr, fmt::format("{}{}\n", reason_prefix(env_), reason_));
  return code;
}

OcfCode run_call(Agent& agent, Call& call) {
  const About& about = agent.about();
  const std::string& action = call.action();
  if (action == "meta-data") {
    print(stdout, meta_data(about));
    return OcfCode::ok;
  }
  if (action == "usage") {
    print(stdout, help_text(about));
    return OcfCode::ok;
  }
  if (action == "man") {
    print(stdout, manual_page(about));
    return OcfCode::ok;
  }
  if (row_of(about, action) == nullptr) {
    print(stderr, usage(about));
    return call.fail(OcfCode::unimplemented, "{} has no action '{}'", about.name, action);
  }
  const OcfCode code = action == "stop" ? stop(agent, call) : checked_verb(agent, call);
  if (action == "start" && code != OcfCode::ok && code != OcfCode::not_configured) agent.start_failed(call);
  return code;
}

int run_agent(int argc, const char* const* argv, Agent& agent) {
  const About& about = agent.about();
  if (argc < 2) {
    print(stderr, usage(about));
    return static_cast<int>(OcfCode::bad_arguments);
  }
  // Pacemaker runs agents with umask 026, but a server reads some of their files as its own user.
  ::umask(022);
  const Environment env = process_environment();
  Call call(about, env, name_of(argv[1]), boot_time());
  open_log(call.log(), env, about.name, {.stderr_is_terminal = ::isatty(STDERR_FILENO) == 1});
  if (agent.keeps_time(call.action())) end_in_time(call);
  OcfCode code = OcfCode::error;
  try {
    code = run_call(agent, call);
  } catch (const std::exception& broken) {
    code = call.fail(OcfCode::error, "internal error in {}: {}", about.name, broken.what());
  }
  keep_process();
  return static_cast<int>(code);
}

// SIGALRM interrupts most system calls, and a thread would slow down the start of each agent.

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
