// SPDX-License-Identifier: GPL-2.0-or-later
// Names and paths for systemd units that are cluster resources. Three programs must agree on them: crmd, the program
// that starts and stops units (agents/systemd), and the guardian, which stops them when the lease expires.
//
// While a unit may run here, the file `unit_permit` in its run-time drop-in directory contains the unit's real name.
// Without it, systemd refuses to start the unit. The guardian revokes the permission by renaming the file: this needs
// neither memory nor D-Bus, and also prevents a start that systemd has queued.
#pragma once

#include <string>
#include <string_view>

namespace systole {

inline constexpr std::string_view unit_permit = "systole-may-run", unit_permit_taken_back = "systole-may-not-run";

/// "nginx" becomes "nginx.service"; "backup.timer" stays, as with systemctl.
std::string unit_name(std::string_view type);

/// The unit's drop-in directory until the next boot; systemd reads *.conf in it.
std::string unit_folder(std::string_view unit);

}  // namespace systole
