// SPDX-License-Identifier: GPL-2.0-or-later
// Kills the processes of a resource, and checks whether they are gone. A zombie counts as gone: it has no descriptors
// and no memory any more, and the parent that should reap it may be a crmd that hangs.
#pragma once

#include <sys/types.h>
#include <string>
#include <vector>
#include "common/base/result.hpp"
#include "guardian/core/guardian.hpp"

namespace systole::guardian {

/// The processes of one resource that must be killed.
class Processes {
 public:
  /// Reads the pid files, and forbids systemd to start the unit. `spared` are processes that are never killed, and
  /// neither are their process groups: the guardian and crmd.
  Processes(const ActiveResource& resource, std::vector<pid_t> spared);
  /// Sends SIGKILL to all of them, by cgroup.kill, by process group and by process id.
  void kill() const;
  /// Describes what is still there; "" if everything is gone.
  std::string left() const;

 private:
  bool is_spared(pid_t group) const;

  std::vector<std::string> cgroups_;
  std::vector<std::string> doubts_;  // what could not be found or checked; it counts as left
  std::vector<pid_t> groups_, pids_;
  std::vector<pid_t> spared_;
};

/// Returns the process that a pid file names; 0 if there is none or if it is invalid (not a number, or process 1).
Result<pid_t> read_pid_file(const std::string& path);

/// Returns why a resource cannot be stopped as described; "" if it can.
std::string complaint_about(const ActiveResource& resource);

// Stops a systemd unit through two directories, without systemd or D-Bus, which may hang: it withdraws the permit to
// start the unit, and then looks for the unit's cgroup. See common/base/names.hpp.

/// What was found of a unit when its permit was withdrawn.
struct Forbidden {
  std::vector<std::string> cgroups;
  /// The unit had a permit and has no cgroup: systemd may just have checked the permit, and may start the unit now.
  bool may_start_yet = false;
  std::string failure;  // why the permit may still be there, or a cgroup may be missing from the list; "": none
};

/// Withdraws the permit. `folder` is unit_folder(unit); `root` is systemd's cgroup2 mount, or a test's directory.
Forbidden forbid(const std::string& unit, const std::string& folder, const std::string& root);

}  // namespace systole::guardian
