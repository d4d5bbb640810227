// SPDX-License-Identifier: GPL-2.0-or-later
// `systole reboot`, and its hidden forms, which crmd runs for a rollout (ADR 87).
#pragma once

#include <string>
#include <vector>

#include "common/client/tool.hpp"

namespace CLI {
class App;
}

namespace systole::tools {

struct RebootOptions {
  std::vector<std::string> members;
  bool all = false, cancel = false;
  std::string task;  // of crmd: "run" rollouts, "examine" this machine, or "reboot" it
};
void describe_reboot(CLI::App& app, RebootOptions& options);
int reboot_command(const Console& console, const RebootOptions& options);

}  // namespace systole::tools
