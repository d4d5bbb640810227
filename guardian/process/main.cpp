// SPDX-License-Identifier: GPL-2.0-or-later
// The main program of systole-guardian. crmd starts it before any resource is active, and it outlives crmd.
#include <fcntl.h>
#include <fmt/format.h>
#include <getopt.h>
#include <poll.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstring>
#include <exception>

#include "common/base/exit_codes.hpp"
#include "common/base/lock_file.hpp"
#include "common/base/text.hpp"
#include "common/log/log.hpp"
#include "guardian/process/server.hpp"

namespace {

using namespace systole;

constexpr const char* program = "systole-guardian";
constexpr int priority_above_crmd = 10;  // a crmd that spins at real-time priority must not starve the guardian

constexpr const char* usage =
    "systole-guardian [--rundir DIR] [--watchdog DEVICE] [--watchdog-timeout SECONDS] [--watchdog-fencing]\n"
    "Stops this node's resources if its lease expires because crmd has not renewed it. crmd starts this program.\n"
    "  --rundir DIR                directory of the socket, the lease and the lock (default $SYSTOLE_RUNDIR or "
    "/run/systole)\n"
    "  --watchdog DEVICE           feed this watchdog, and stop feeding it if a resource cannot be stopped\n"
    "  --watchdog-timeout SECONDS  time after which the watchdog resets the machine (default 5)\n"
    "  --watchdog-fencing          let the watchdog reset the machine even if all resources could be stopped\n"
    "  --help, --version           print this help or the version, and exit\n"
    "Exit codes: 0 exited while guarding nothing, 64 usage, 71 privileges or kernel, 74 directory unusable,\n"
    "            108 already running.\n";

struct Options {
  std::string run_directory = "/run/systole";
  guardian::WatchdogSetup watchdog;
};

/// Returns nullopt if the program must exit with *code.
std::optional<Options> read_options(int argc, char** argv, int* code) {
  Options options;
  if (const char* const set = std::getenv("SYSTOLE_RUNDIR")) options.run_directory = set;
  constexpr option known[] = {{"rundir", required_argument, nullptr, 'r'},
                              {"watchdog", required_argument, nullptr, 'w'},
                              {"watchdog-timeout", required_argument, nullptr, 't'},
                              {"watchdog-fencing", no_argument, nullptr, 'f'},
                              {"help", no_argument, nullptr, 'h'},
                              {"version", no_argument, nullptr, 'v'},
                              {}};
  *code = exit_code::usage;
  for (int which = 0; (which = ::getopt_long(argc, argv, "", known, nullptr)) != -1;) {
    const std::string value = optarg != nullptr ? optarg : "";
    const auto seconds = parse_int<int>(value);
    if (which == 'r') options.run_directory = value;
    if (which == 'w') options.watchdog.device = value;
    if (which == 'f') options.watchdog.fences = true;
    if (which == 't' && seconds) options.watchdog.timeout = std::chrono::seconds(*seconds);
    if (which == 'h' || which == 'v') {
      fmt::print("{}", which == 'h' ? usage : "systole-guardian " SYSTOLE_VERSION "\n");
      *code = exit_code::ok;
      return std::nullopt;
    }
    if (which == '?') {  // getopt_long() has named the option and what is wrong with it
      fmt::print(stderr, "{}", usage);
      return std::nullopt;
    }
    if (which == 't' && (!seconds || *seconds < 1 || *seconds > 3600)) {
      fmt::print(stderr, "{}: the timeout must be 1 to 3600 seconds\n{}", program, usage);
      return std::nullopt;
    }
  }
  if (optind == argc) return options;
  fmt::print(stderr, "{}: unknown option '{}'\n{}", program, argv[optind], usage);
  return std::nullopt;
}

/// Writes to standard error only if that does not block: a full pipe must not stop the guardian.
void write_to_stderr(Level, std::string_view line, std::string_view) {
  pollfd ready{STDERR_FILENO, POLLOUT, 0};
  if (::poll(&ready, 1, 0) != 1 || (ready.revents & POLLOUT) == 0) return;
  const std::string text = fmt::format("{}: {}\n", program, line.substr(0, 2'000));
  if (::write(STDERR_FILENO, text.data(), text.size()) < 0) return;
}

void open_log(Log& log) {
  struct stat about {};
  const auto is_there = [&about](std::string_view path) { return ::stat(std::string(path).c_str(), &about) == 0; };
  if (is_there(journal_socket))
    log.add(make_journal_sink(program));
  else if (is_there(syslog_socket))
    log.add(make_syslog_sink(program, "daemon"));
  if (!log.has_sinks() || ::isatty(STDERR_FILENO) == 1) log.add(write_to_stderr);
}

std::string granted(bool yes) {
  return yes ? "yes" : fmt::format("no ({})", std::strerror(errno));
}

void ask_for_privileges(Log& log) {
  ::setsid();  // signals to crmd's process group must not reach the guardian
  sched_param parameters{};
  parameters.sched_priority = ::sched_get_priority_min(SCHED_RR) + priority_above_crmd;
  const std::string realtime = granted(::sched_setscheduler(0, SCHED_RR | SCHED_RESET_ON_FORK, &parameters) == 0);
  const std::string memory = granted(::mlockall(MCL_CURRENT | MCL_FUTURE | MCL_ONFAULT) == 0);
  const Fd score(::open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC));
  const std::string spared = granted(score && ::write(score.get(), "-1000", 5) == 5);
  log.notice(
      "{} {} starts (pid {}); granted: real-time scheduling {}, locked memory {}, protection from the OOM killer {}",
      program, SYSTOLE_VERSION, ::getpid(), realtime, memory, spared);
}

int run(const Options& options) {
  Log log;
  open_log(log);
  const auto say = [&log](const Error& error, int code) {
    log.error("{}", error.what);
    return error.code == Errc::exists ? exit_code::exists : code;
  };
  const auto lock = LockFile::take(fmt::format("{}/{}", options.run_directory, guardian::lock_name));
  if (!lock) return say(lock.error(), exit_code::io);
  ask_for_privileges(log);
  auto server = guardian::Server::open(options.run_directory, options.watchdog, log);
  if (!server) return say(server.error(), exit_code::system);
  (*server)->run();
  return exit_code::ok;
}

}  // namespace

int main(int argc, char** argv) {
  int code = exit_code::ok;
  const auto options = read_options(argc, argv, &code);
  if (!options) return code;
  std::signal(SIGPIPE, SIG_IGN);
  try {
    return run(*options);
  } catch (const std::exception& problem) {  // out of memory: crmd starts another guardian
    fmt::print(stderr, "{}: {}\n", program, problem.what());
    return exit_code::system;
  }
}
