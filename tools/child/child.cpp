// SPDX-License-Identifier: GPL-2.0-or-later
// See child.hpp.
#include "tools/child/child.hpp"

#include <fmt/format.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "agents/kit/agent.hpp"
#include "common/base/text.hpp"
#include "common/clock/clock.hpp"
#include "common/process/process.hpp"

namespace systole::tools {
namespace {

constexpr Duration look_for_orphans_every = 10ms, orphans_patience = 30s;
constexpr Duration watched_time_max = 24h * 365;  // the watcher decides when it has taken too long

std::string last_complete_line(std::string_view text) {
  const std::string_view complete = trim(text.substr(0, text.rfind('\n') + 1));
  return std::string(complete.substr(complete.rfind('\n') + 1));
}

/// Orphans of the started program become children of this process, and the destructor waits for them: they must not
/// write files while a failed step is undone.
class AdoptsOrphans {
 public:
  AdoptsOrphans() { ::prctl(PR_SET_CHILD_SUBREAPER, 1); }
  ~AdoptsOrphans() {
    const Time deadline = boot_time() + orphans_patience;
    while (::waitpid(-1, nullptr, WNOHANG) >= 0 && agents::pause_for(look_for_orphans_every, deadline)) continue;
    ::prctl(PR_SET_CHILD_SUBREAPER, 0);
  }
  AdoptsOrphans(const AdoptsOrphans&) = delete;
  AdoptsOrphans& operator=(const AdoptsOrphans&) = delete;
};

Result<Finished> find_and_run(Command command, const agents::Environment& env, Time deadline, std::string_view input,
                              const OutputCheck& check) {
  if (command.argv.empty()) return Error{Errc::invalid, "no program was named"};
  const auto program = agents::find_in_path(command.argv.front(), env);
  if (!program) return Error{Errc::not_found, fmt::format("program '{}' is not in PATH", command.argv.front())};
  if (command.environment.empty()) command.environment = assignments(agents::without_secrets(env));
  // A file in memory instead of a pipe: a program that does not read its input must not block this one.
  const auto text = SecretText::of(input);
  if (!text) return text.error();
  ::lseek(text->fd(), 0, SEEK_SET);
  return run_to_end({.program = program->c_str(),
                     .arguments = c_strings(command.argv).data(),
                     .environment = c_strings(command.environment).data(),
                     .standard = {text->fd(), -1, -1},
                     .inherits = command.inherits,
                     .dies_with_caller = true,
                     .user = command.as ? &*command.as : nullptr},
                    deadline, check);
}

}  // namespace

Result<Finished> run_child(const Command& command, Time deadline, std::string_view input) {
  return find_and_run(command, agents::process_environment(), deadline, input, {});
}

Result<Finished> run_child(const std::vector<std::string>& argv, const agents::Environment& env, Time deadline) {
  return find_and_run({.argv = argv}, env, deadline, {}, {});
}

Result<Finished> run_watched(const Command& command, const std::function<Result<void>(const std::string&)>& look) {
  const AdoptsOrphans scope;
  return find_and_run(command, agents::process_environment(), boot_time() + watched_time_max, {},
                      [&](std::string_view out) { return look(last_complete_line(out)); });
}

}  // namespace systole::tools
