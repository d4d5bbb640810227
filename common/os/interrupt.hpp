// SPDX-License-Identifier: GPL-2.0-or-later
// Handles Ctrl-C in commands that must clean up: they check for it before each step, and stop or undo what they
// started.
#pragma once

#include <signal.h>

namespace systole {

/// While this object exists, SIGINT and SIGTERM only set a flag.
class InterruptMark {
 public:
  InterruptMark();
  ~InterruptMark();
  InterruptMark(const InterruptMark&) = delete;
  InterruptMark& operator=(const InterruptMark&) = delete;
  static bool is_set();

 private:
  using Action = struct sigaction;
  Action before_int_{}, before_term_{};
};

/// While this object exists, the process survives the loss of its terminal and of the reader of its output, and can
/// finish its work. Programs that it starts do not inherit this.
class TerminalMayGo {
 public:
  TerminalMayGo();
  ~TerminalMayGo();
  TerminalMayGo(const TerminalMayGo&) = delete;
  TerminalMayGo& operator=(const TerminalMayGo&) = delete;

 private:
  using Action = struct sigaction;
  Action before_hangup_{}, before_pipe_{};
};

/// The exit code that shells report for a program ended by Ctrl-C.
inline constexpr int interrupted_exit_code = 130;

}  // namespace systole
