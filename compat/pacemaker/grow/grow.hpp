// SPDX-License-Identifier: GPL-2.0-or-later
// `systole grow` moves a running cluster to Pacemaker and Corosync, or back, while its resources keep running. The same
// command runs on every node: no node needs a login on another one.
//
//   all nodes are ready ─▶ maintenance mode ─▶ the old manager leaves the resources running ─▶ other packages
//   ─▶ the new manager finds the resources ─▶ it would change nothing ─▶ end of the maintenance mode
//
// Until all nodes are ready, nothing has changed. After that, the command can be run again if it fails or is killed,
// and continues; or it can be run in the other direction.
#pragma once

#include <string>

#include "common/client/tool.hpp"

namespace systole::tools {

struct GrowOptions {
  std::string to;       // "pacemaker" or "systole"
  std::string package;  // file of the package systole; "": apt-get finds it
  bool yes = false;
};
int grow(const Console& console, const GrowOptions& options);

}  // namespace systole::tools
