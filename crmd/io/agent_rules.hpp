// SPDX-License-Identifier: GPL-2.0-or-later
// Rules for agent calls that need no process: program, argument, environment, and the meaning of exit codes. They
// follow Pacemaker's executor (libcrmservice 2.1.5), so that agents written for it see no difference.
#pragma once

#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <cstddef>
#include "crmd/executor/executor.hpp"

namespace systole::io {

struct AgentSettings {
  std::string ocf_root = "/usr/lib/ocf";       // agents are in <ocf_root>/resource.d/PROVIDER/TYPE
  std::string init_folder = "/etc/init.d";     // scripts of class lsb
  std::string heartbeat_folder = "/etc/ha.d";  // scripts of class heartbeat are in resource.d, or in init_folder
  std::string run_directory;                   // SYSTOLE_RUNDIR for the tools that agents call
  std::string tools_folder;                    // has crm_attribute and similar tools, first in PATH; "": none
  std::string unit_program = {};               // systole-unit, for class systemd; "": not found
  std::string fence_folder = "/usr/sbin";      // has the fence agents, unless tools_folder has
};

/// The command for a call that can be made.
struct AgentCommand {
  std::string program;
  std::vector<std::string> arguments;
  std::vector<std::string> environment;  // NAME=value, sorted
  std::string cgroup;                    // for the process and all that it starts; "": the daemon's own
  std::string input = {};                // for its standard input
};

/// Replaces class service by lsb if there is an init script of this name, and by systemd otherwise.
executor::RunAgent with_real_class(const AgentSettings& settings, executor::RunAgent run);

/// Returns the systemd unit whose cgroup contains what an agent starts; "" if there is none. An example of `agent` is
/// "systemd::nginx". Init scripts are included, because many of them start their service through systemd.
std::string unit_behind(std::string_view agent);

/// Returns the command, or the outcome if the call cannot be made (not installed, no permission, unknown class).
/// `inherited` is the daemon's own environment, of which a few variables are passed on.
std::variant<AgentCommand, executor::Outcome> prepare_call(const AgentSettings& settings, const executor::RunAgent& run,
                                                           const char* const* inherited);

/// Returns the environment of such a call as sorted NAME=value strings, for callers that find the program themselves.
std::vector<std::string> call_environment(const AgentSettings& settings, const executor::RunAgent& run,
                                          const char* const* inherited);

/// Converts errno of exec or stat: 5 (not installed) if the program is missing, 4 if access is denied, otherwise 1.
executor::Outcome cannot_run(const std::string& program, int errno_value);

/// What a process has left behind; `status` is as returned by waitpid(2).
struct Ending {
  int status = 0;
  std::string_view output = {}, errors = {};
};
executor::Outcome judge_ending(std::string_view standard, std::string_view action, const Ending& ending);
executor::Outcome judge_timeout(Duration timeout);

/// What an agent's meta-data says about its optional actions.
struct Abilities {
  bool can_watch = false;
  std::optional<std::vector<std::string>> not_reloadable;  // see executor::Outcome
};
Abilities abilities_in(std::string_view meta_data);

/// Returns the text after the last "ocf-exit-reason:" in its line, at most limits::exit_reason_bytes_max bytes.
std::string exit_reason_of(std::string_view errors);

/// Keeps the end of the output, where the reason for a failure is: one to two times limits::agent_output_bytes_max.
class BoundedOutput {
 public:
  void add(std::string_view bytes);
  /// Returns the kept bytes. They are valid until the next add().
  std::string_view text() const { return kept_; }
  std::size_t dropped() const { return dropped_; }

 private:
  std::string kept_;
  std::size_t dropped_ = 0;
};

}  // namespace systole::io
