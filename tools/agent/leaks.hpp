// SPDX-License-Identifier: GPL-2.0-or-later
// Finds the processes, addresses and files that a resource leaves behind after its stop.
#pragma once

#include <sys/types.h>

#include <set>
#include <string>
#include <vector>

#include "common/base/result.hpp"
#include "common/base/time.hpp"

namespace systole::tools {

/// Time for processes that are about to exit, before they count as left behind.
inline constexpr Duration exit_grace = std::chrono::seconds(1);

/// Makes orphans of this process's children its own children from now on, so that they can be found.
void adopt_orphans();

struct Leftover {
  pid_t pid = 0;
  std::string command;
};
/// Returns the living descendants of this process and reaps the dead ones. No agent call may be running.
std::vector<Leftover> descendants();
/// Waits until there are none, but at most for `wait`. Returns those that are left.
std::vector<Leftover> descendants_after(Duration wait);
void end_descendants();

std::string in_words(const std::vector<Leftover>& leftovers);

/// Returns "192.0.2.1 on eth0", for example. IPv6 link-local addresses are omitted: they come and go by themselves.
std::set<std::string> addresses_here();

/// An empty working directory, deleted with this object.
class WorkFolder {
 public:
  /// Changes to a new directory below $TMPDIR or /tmp; see made() for errors.
  WorkFolder();
  ~WorkFolder();
  WorkFolder(const WorkFolder&) = delete;
  WorkFolder& operator=(const WorkFolder&) = delete;
  const Result<void>& made() const { return made_; }
  std::vector<std::string> files() const;
  /// Returns "process 12 'sleep 100' has 'log' open" for each open file in the directory, even if it was deleted.
  std::vector<std::string> held_by(const std::vector<Leftover>& processes) const;

 private:
  std::string before_, path_;
  Result<void> made_;
};

}  // namespace systole::tools
