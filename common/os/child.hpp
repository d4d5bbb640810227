// SPDX-License-Identifier: GPL-2.0-or-later
// Runs other programs, without a shell and never past a deadline. It also finds and kills processes that resident.hpp
// has started, and never another process that has got the same pid.
#pragma once

#include <sys/types.h>
#include <sys/wait.h>
#include <array>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>
#include "common/base/handles.hpp"
#include "common/base/result.hpp"
#include "common/base/time.hpp"
#include "common/os/launch.hpp"
#include "common/os/process.hpp"

namespace systole {

struct Ran {
  int code = 0;     // exit code, or 128 + signal if a signal ended the program
  std::string out;  // stdout, at most limits::agent_output_bytes_max
  std::string err;
};

/// Converts a status of waitpid(2) to Ran::code.
inline int exit_code_of_status(int status) {
  return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

/// Returns the beginning of a command line, for messages: arguments may be whole programs or long values.
std::string shown(const std::vector<std::string>& argv);

struct Command {
  std::vector<std::string> argv = {};
  std::vector<int> inherits = {};             // descriptors that stay open in the program
  std::vector<std::string> environment = {};  // NAME=value; if empty, our own without secrets
  /// The user that runs the program, without capabilities; only root can choose one. A server that changes its user
  /// itself would outlive this process, because that cancels the kernel's signal.
  std::optional<ProcessUser> as = {};
  std::string alias = {};  // the program gets this as argv[0]; "": its own name
};

/// Runs the command with `input` on its stdin. Like a Child, it has a process group of its own and never outlives this
/// process. Errors: not_found (no such program), timeout (killed at the deadline), but not an exit code other than 0.
Result<Ran> run_program(const Command& command, Time deadline, std::string_view input = {});

/// Whether a program gets the passwords among an agent's parameters (see without_secrets). Only agents need them.
enum class Secrets { kept_back, handed_on };

/// The same with this environment and its PATH, but in the caller's process group: a signal that kills the agent kills
/// its programs, too.
Result<Ran> run_program(const std::vector<std::string>& argv, const Environment& env, Time deadline,
                        Secrets secrets = Secrets::kept_back);

/// Launches the program and collects its output from the two pipes.
using ProgramRunner = std::function<Result<Ran>(const Launch& program, Pipe& out, Pipe& err)>;
/// Finds the program, prepares its environment and descriptors, and calls `run`. It is the common part of run_program()
/// and run_child() (subprocess.hpp), which differ in how they wait.
Result<Ran> find_and_run(Command command, const Environment& env, std::string_view input, const ProgramRunner& run);

/// Identifies a process reliably, by its pid and the start time from the kernel (field 22 of /proc/PID/stat).
struct ProcessId {
  pid_t pid = 0;
  unsigned long long start = 0;
  bool operator==(const ProcessId&) const = default;
};

/// Searches the environment's PATH, then /sbin, /bin, /usr/sbin and /usr/bin. Returns nullopt if it is not there.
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

/// A text in memory that only programs started by this process can read. Others can read arguments and environments.
class SecretText {
 public:
  /// `reader` is the user that runs the program (Command::as).
  static Result<SecretText> of(std::string_view text, const std::optional<ProcessUser>& reader = {});
  int fd() const { return fd_.get(); }
  /// The file's name in the program that inherits it.
  std::string path() const;

 private:
  explicit SecretText(Fd fd) : fd_(std::move(fd)) {}
  Fd fd_;
};

/// Child is a program that never outlives this process: the destructor kills it, and if this process is killed, the
/// kernel does. Otherwise half-finished work could continue without control.
class Child {
 public:
  Child() = default;
  Child(Child&& other) noexcept;
  Child& operator=(Child&&) = delete;
  ~Child();

  /// Starts the program. `standard` has the descriptors that become 0, 1 and 2.
  Result<void> begin(const Command& command, const std::array<int, 3>& standard);
  pid_t pid() const { return pid_; }
  Result<void> signal(int number) const;
  /// Waits for the exit until the deadline. Returns true if the program has exited; then it was reaped.
  bool ended_by(Time deadline);
  /// Waits for the exit. Returns the exit code, or 128 + signal if a signal ended the program.
  int reap();

 private:
  pid_t pid_ = 0;
  int code_ = 0;
};

}  // namespace systole
