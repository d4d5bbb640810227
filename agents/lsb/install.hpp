// SPDX-License-Identifier: GPL-2.0-or-later
// Installs an OCF agent as an init script in /etc/init.d, and removes it again. This writes a small script that runs
// the program, because a symbolic link cannot contain the comment block that insserv and systemd read.
#pragma once

#include <string>
#include <string_view>
#include "agents/lsb/positional.hpp"
#include "common/base/result.hpp"

namespace systole::lsb {

struct Installation {
  std::string folder = "/etc";  // contains init.d and default
  std::string name;             // of the script
  std::string program;          // absolute path of systole-lsb
  std::string agent;            // as the user named it
  Parameters parameters;
};

std::string script_path(const std::string& folder, const std::string& name);
std::string settings_path(const std::string& folder, const std::string& name);

/// Returns the text of the script. Pure.
std::string make_script(const Installation& wanted);

/// Writes both files; the settings get mode 0600, because values may be secrets. Errc::exists: a file with this name
/// exists, even if it is one of ours; then nothing was changed.
Result<void> install(const Installation& wanted);

/// Removes both files. Errc::not_found: there is no such script. Errc::refused: it is not one of ours.
Result<void> uninstall(const std::string& folder, const std::string& name);

/// Reports whether insserv, systemd and Pacemaker all accept the name for a script: letters, digits, '-' and '_'.
bool is_script_name(std::string_view name);

}  // namespace systole::lsb
