// SPDX-License-Identifier: GPL-2.0-or-later
// Starts programs. A program finds itself in its cgroup from the start, with default signal handling, and with none of
// the caller's descriptors but those named here. Moving a process into a cgroup with a write takes the kernel about 10
// ms for each call, because it waits until no processor is in the middle of a fork. clone3(2) with CLONE_INTO_CGROUP
// (Linux 5.7) avoids this.
#pragma once

#include <sys/types.h>

#include <array>
#include <span>
#include <string>
#include <vector>

#include "common/base/handles.hpp"
#include "common/base/result.hpp"

namespace systole {

struct ProcessUser {
  uid_t user = 0;
  gid_t group = 0;
  std::vector<gid_t> groups;
};
/// Errc::not_found: there is no such user.
Result<ProcessUser> user_by_name(const std::string& name);
/// Changes the user, with system calls only, for a forked child. False: it may still have rights of its former user.
bool become_user(const ProcessUser& user);

struct ExecContext;

struct Launch {
  enum class Group { parents, own, own_session };

  const char* program;              // a path: PATH is not searched
  char* const* arguments;           // begins with the program's name and ends with nullptr
  char* const* environment;         // ends with nullptr
  std::array<int, 3> standard;      // become the descriptors 0, 1 and 2
  std::span<const int> inherits{};  // stay open in the program, with the same numbers
  int cgroup = -1;                  // a descriptor of its directory; -1: the caller's cgroup
  Group group = Group::own;
  /// The kernel kills the program when the caller's thread ends, so that half-finished work does not continue without
  /// control. A program that changes its user cancels this.
  bool dies_with_caller = false;
  const ProcessUser* user = nullptr;  // gets no capabilities; only root can choose one
  const ExecContext* context = nullptr;
};

struct Launched {
  pid_t pid = 0;
  Fd handle;      // a pidfd
  int error = 0;  // errno; then there is no process
  Fd failure;     // for why_not_executed()
};

/// Does not wait until the child runs the program: on a busy machine that would take crmd longer than its lease when it
/// starts many agents at once.
Launched launch(const Launch& program);

/// The same for older kernels. launch() uses it if clone3(2) is forbidden or lacks CLONE_INTO_CGROUP. Waits for the
/// program, because the child must be in its cgroup before it can be killed there.
Launched launch_by_fork(const Launch& program);

/// The same, but waits until the child runs the program or has failed.
Launched launch_and_wait(const Launch& program);

/// Waits until the child runs the program or has failed. Returns errno of the failure, or 0.
int why_not_executed(const Launched& launched);

}  // namespace systole
