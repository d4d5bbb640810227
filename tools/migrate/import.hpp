// SPDX-License-Identifier: GPL-2.0-or-later
// `systole import` turns Heartbeat's ha.cf and haresources into a cluster. If the cluster exists already, it applies
// what has changed in haresources.
#pragma once

#include <string>
#include <vector>

#include "tools/cluster/init.hpp"

namespace systole::tools {

struct ImportOptions {
  std::string folder = "/etc/ha.d";
  std::vector<std::string> addresses;  // "NODE=ADDRESS[,ADDRESS…]"
  unsigned deadtime_ms = 0;            // 0: that of ha.cf
  bool without_fencing = false, yes = false;
  FoundingPaths paths;
};
int import_heartbeat(ToolContext& context, const ImportOptions& options);

}  // namespace systole::tools
