// SPDX-License-Identifier: GPL-2.0-or-later
// The children of crmd and of the tools, run by Boost.Process on an io_context (ADR 50). Only subprocess.cpp includes
// Boost.Process, because its headers take long to compile.
#pragma once

#include <sys/types.h>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>
#include "common/base/result.hpp"
#include "common/base/time.hpp"
#include "common/os/child.hpp"
#include "common/os/launch.hpp"

namespace boost::asio {
class io_context;
}

namespace systole {

/// No function waits for the exit, because a process may hang in the kernel. Without its Subprocess, a child keeps
/// running, and the io_context still reaps it.
class Subprocess {
 public:
  struct Exit {
    pid_t pid = 0;
    int status = 0;        // as returned by waitpid(2)
    int not_executed = 0;  // errno, if the child did not get as far as its program
  };
  /// It is called once, from the io_context, unless the child was forgotten.
  using OnExit = std::function<void(const Exit&)>;

  explicit Subprocess(boost::asio::io_context& context) : context_(context) {}
  ~Subprocess() { forget(); }
  Subprocess(const Subprocess&) = delete;
  Subprocess& operator=(const Subprocess&) = delete;

  /// Returns 0, or errno if there is no child. It does not wait until the child runs the program.
  [[nodiscard]] int start(const Launch& program, OnExit on_exit);
  /// Starts a helper of a daemon: in a session of its own, with the daemon's environment, stdout and stderr. `input`
  /// becomes its stdin; -1: /dev/null.
  Result<void> start_apart(const std::string& program, std::vector<std::string> words, OnExit on_exit, int input = -1);

  /// Returns 0 if there is no child, or if it has been reaped.
  pid_t pid() const;
  /// Sends SIGKILL to the child and its process group.
  void kill() const;
  /// Lets go of the child: its exit is not reported, and another one can be started.
  void forget();

 private:
  struct Running;
  int attach(Launched launched, OnExit on_exit);

  boost::asio::io_context& context_;
  std::shared_ptr<Running> running_;
};

// How the tools run other programs: without a shell, and never past a deadline. Secrets go through a file descriptor
// (SecretText) or standard input, never through arguments or the environment, which others can read. The programs end
// with this process, even if it is killed.

/// Errors: not_found (no such program), timeout (killed at the deadline), but not an exit code other than 0.
Result<Ran> run_child(const Command& command, Time deadline, std::string_view input = {});
/// The same with this environment, from which passwords are removed, and with its PATH.
Result<Ran> run_child(const std::vector<std::string>& argv, const Environment& env, Time deadline);

/// Calls `on_line` with the last line of output several times a second. Its error ends the program with all
/// descendants, and is returned.
Result<Ran> run_watched(const Command& command, const std::function<Result<void>(const std::string&)>& on_line);

}  // namespace systole
