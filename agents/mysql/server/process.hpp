// SPDX-License-Identifier: GPL-2.0-or-later
// Finds, starts and ends the server's process. A pid file alone is not reliable: after a crash its number may belong to
// another process, and the file may have been deleted while the server runs. So a process counts as our server only
// if it runs a server binary as root, as the server's user or as the datadir's owner, and if its working directory is
// our datadir or its command line names it. Without a valid pid file, all of /proc is searched. Signals go through a
// pidfd that is opened before these checks, so that they cannot reach another process that got the same number.
#pragma once

#include <sys/types.h>

#include <string>
#include <vector>

#include "common/base/handles.hpp"
#include "common/base/result.hpp"
#include "common/os/clock.hpp"
#include "common/os/launch.hpp"

namespace systole::mysql {

struct ServerContext;

struct ServerPlace {
  std::string binary, datadir, pid_file;  // an empty datadir matches every server
  std::string user = {};                  // that the server runs as
};

class ServerProcess {
 public:
  /// Errc::not_found: no server runs on this datadir. After any other error, that is unknown; see is_absent().
  static Result<ServerProcess> find(const ServerPlace& place);

  /// Starts the server in a session of its own, so that it outlives the caller. It inherits only `log`, as stdout and
  /// stderr. It must not start as root, because it would follow links that its user has made.
  static Result<ServerProcess> spawn(const std::vector<std::string>& argv, const Fd& log, const ServerContext& context);

  pid_t pid() const { return pid_; }
  /// Waits until the process has ended, and reaps it if it is a child. Returns false if the deadline passes, or if
  /// the descriptor `wakes` becomes readable.
  bool ended_by(Deadline deadline, int wakes = -1) const;
  /// Returns whether SIGKILL ended the child. Valid once ended_by() has returned true.
  bool was_killed() const;
  Result<void> signal(int number) const;
  /// Kills mysqld_safe if that has started the server, which keeps running. The script would restart a dead server
  /// without the cluster's knowledge, and writable. signal() does this first.
  Result<void> end_wrapper() const;
  /// Returns why the server cannot answer: SIGSTOP has stopped it, and for longer than a snapshot or a debugger would.
  /// Returns "" immediately if it is not stopped.
  std::string halted() const;
  /// Returns whether the server uses more processor time, or reads and writes more, than an idle one would until the
  /// deadline.
  bool works_before(Deadline deadline) const;
  /// Returns whether the server's program file was replaced or removed after its start; false if that is unknown.
  bool runs_replaced_program() const;
  /// Returns false if something else has started the server, and so without the options that a primary needs.
  Result<bool> has_options_of_agent() const;
  /// Returns the text of the UnitSummary that the server was started with; "": it has none.
  Result<std::string> unit_summary() const;

 private:
  ServerProcess(pid_t pid, Fd pidfd) : pid_(pid), pidfd_(std::move(pidfd)) {}

  bool reap() const;

  pid_t pid_ = 0;
  Fd pidfd_;
  mutable bool killed_ = false;
};

/// Returns whether find() has established that no server runs.
inline bool is_absent(const Result<ServerProcess>& found) {
  return !found && found.error().code == Errc::not_found;
}

}  // namespace systole::mysql
