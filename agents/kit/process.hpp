// SPDX-License-Identifier: GPL-2.0-or-later
// Runs other programs, without a shell and never past a deadline. It also finds and kills processes that resident.hpp
// has started, and never another process that has got the same pid.
#pragma once

#include <sys/types.h>

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "agents/kit/values.hpp"
#include "common/base/result.hpp"
#include "common/base/time.hpp"

namespace systole::agents {

struct Ran {
  int code = 0;     // exit code, or 128 + signal if a signal ended the program
  std::string out;  // stdout, at most limits::agent_output_bytes_max
  std::string err;
};

/// Returns the beginning of a command line, for messages: arguments may be whole programs or long values.
std::string shown(const std::vector<std::string>& argv);

/// Whether a program gets the passwords among an agent's parameters (see without_secrets). Only agents need them.
enum class Secrets { kept_back, handed_on };

/// Runs a program with /dev/null as stdin. argv[0] is looked up in PATH of `env`, then in /sbin, /bin, /usr/sbin and
/// /usr/bin. Errors: not_found (no such program), timeout (killed at the deadline), but not an exit code other than 0.
Result<Ran> run_program(const std::vector<std::string>& argv, const Environment& env, Time deadline,
                        Secrets secrets = Secrets::kept_back);

/// Identifies a process reliably, by its pid and the start time from the kernel (field 22 of /proc/PID/stat).
struct ProcessId {
  pid_t pid = 0;
  unsigned long long start = 0;
  bool operator==(const ProcessId&) const = default;
};

/// Returns the path of the program in the environment's PATH; nullopt if it is not there.
std::optional<std::string> find_in_path(const std::string& name, const Environment& env);

/// Returns nullopt if there is no such process. A zombie counts as none.
std::optional<ProcessId> identify(pid_t pid);
bool is_alive(const ProcessId& process);
/// Reports whether a signal such as SIGSTOP has stopped the process.
bool is_suspended(const ProcessId& process);
/// Sends a signal, after a check that the pid still belongs to the process. Succeeds if it has already exited.
Result<void> kill_process(const ProcessId& process, int signal);

/// Reads "PID START\n", perhaps with more words behind them; nullopt for anything else.
std::optional<ProcessId> parse_process_id(std::string_view text);
std::string to_text(const ProcessId& process);

/// Returns the process that pid_file names, if it is running.
std::optional<ProcessId> find_background(const std::string& pid_file);
/// Kills the process that pid_file names (it needs no cleanup) and removes the file. Succeeds if nothing is running.
Result<void> end_background(const std::string& pid_file);

}  // namespace systole::agents
