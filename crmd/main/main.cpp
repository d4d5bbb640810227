// SPDX-License-Identifier: GPL-2.0-or-later
// The main program of crmd: it reads the configuration, opens everything that the daemon needs, and runs it.
#include <fmt/format.h>
#include <libxml/parser.h>
#include <malloc.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <exception>

#include "common/base/exit_codes.hpp"
#include "common/os/process.hpp"
#include "crmd/io/privileges.hpp"
#include "crmd/main/daemon.hpp"
#include "crmd/main/deciders.hpp"
#include "crmd/main/startup.hpp"

namespace {

using namespace systole;

int say(const Failure& failure) {
  fmt::print(stderr, "crmd: {}\n", failure.what);
  return failure.exit_code;
}

int run(const Options& options) {
  if (const auto kernel = check_kernel(); !kernel) return say({exit_code::configuration, kernel.error().what});
  io::KeptSockets kept = io::KeptSockets::from_environment();
  auto setting = read_setting(options);
  if (!setting) return say(setting.error());
  if (options.check) {
    // A change of settings and a re-exec rely on this check. Only root can find out what the daemon would get.
    auto timing = timing_of(*setting, ::geteuid() != 0 || io::ask_for_realtime());
    if (!timing) return say(timing.error());
    setting->timing = *timing;
    fmt::print("{}", describe(*setting));
    return exit_code::ok;
  }
  const auto lock = take_run_directory(options.run_directory);
  if (!lock) return say(lock.error());
  // After a re-exec, this process already holds the lock and has been the only manager since its start.
  if (!lock->held_before()) {
    if (const auto alone = be_the_only_manager(); !alone) return say(alone.error());
  }
  // Reap the children of the daemon that this one has replaced in the same process. It killed them but could not wait.
  while (::waitpid(-1, nullptr, WNOHANG) > 0) continue;
  auto memory = open_memory(options.state_directory);
  if (!memory) return say(memory.error());
  if (options.accept_loss) {
    for (const std::string& note : memory->notes) fmt::print("{}\n", note);
    const auto done = accept_loss(*memory, options.state_directory, setting->first_document);
    if (!done) return say(done.error());
    fmt::print("{}", *done);
    return exit_code::ok;
  }

  Log log;
  const bool on_stderr = open_log(log, setting->conf.logging);
  const config::NodeConf self = setting->conf.nodes[setting->self];
  log.notice("crmd {} starts: node '{}' (nodeid {}) of cluster '{}', {} nodes, keepalive {}, deadtime {}",
             SYSTOLE_VERSION, self.name, self.id.value, setting->conf.cluster_name, setting->conf.nodes.size(),
             to_text(setting->conf.keepalive), to_text(setting->conf.deadtime));
  for (const std::string& note : memory->notes) log.warning("{}", note);
  const bool realtime = io::ask_for_privileges(log);
  io::drop_capabilities(log);
  const auto timing = timing_of(*setting, realtime);
  if (!timing) {
    log.error("{}", timing.error().what);
    return on_stderr ? timing.error().exit_code : say(timing.error());
  }
  setting->timing = *timing;
  log.notice("mode {}: {}", config::mode_of(setting->conf), config::guarantee_of(setting->conf));
  log.info("timing check passed: {}", config::inequality(setting->conf, *timing));

  Daemon daemon(options, std::move(*setting), std::move(*memory), log);
  if (const auto opened = daemon.open(std::move(kept)); !opened) {
    log.error("{}", opened.error().what);
    return on_stderr ? opened.error().exit_code : say(opened.error());
  }
  return daemon.run();
}

}  // namespace

int main(int argc, char** argv) {
  if (argc == 2 && argv[1] == io::confined_option) {
    xmlInitParser();
    return run_decider();
  }
  int code = exit_code::ok;
  const auto options = read_options(argc, argv, &code);
  if (!options) return code;
  ::umask(022);
  // Returns the memory of large documents to the system. Otherwise it is kept, and copied at each start of an agent.
  ::mallopt(M_MMAP_THRESHOLD, 256 << 10);
  ::mallopt(M_TRIM_THRESHOLD, 1 << 20);
  std::signal(SIGPIPE, SIG_IGN);
  xmlInitParser();  // before there are threads
  try {
    return run(*options);
  } catch (const std::exception& problem) {
    fmt::print(stderr, "crmd: {}\n", problem.what());
    return exit_code::system;
  }
}
