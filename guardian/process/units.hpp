// SPDX-License-Identifier: GPL-2.0-or-later
// Stops a systemd unit through two directories, without systemd or D-Bus, which may hang: it withdraws the permit to
// start the unit, and then looks for the unit's cgroup. See common/base/units.hpp.
#pragma once

#include <string>
#include <vector>

namespace systole::guardian {

/// What was found of a unit when its permit was withdrawn.
struct Forbidden {
  std::vector<std::string> cgroups;
  /// The unit had a permit and has no cgroup: systemd may just have checked the permit, and may start the unit now.
  bool may_start_yet = false;
  std::string failure;  // why the permit may still be there, or a cgroup may be missing from the list; "": none
};

/// Withdraws the permit. `folder` is unit_folder(unit); `root` is systemd_root(), or a directory of a test.
Forbidden forbid(const std::string& unit, const std::string& folder, const std::string& root);

/// Returns the cgroup2 file system that systemd uses; "" if there is none.
std::string systemd_root();

}  // namespace systole::guardian
