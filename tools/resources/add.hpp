// SPDX-License-Identifier: GPL-2.0-or-later
// `systole add` and `systole remove` manage addresses, services and OCF resources without XML. Each command makes one
// change of the configuration, waits, and reports the result.
#pragma once

#include <string>
#include <vector>

#include "services/control/commands.hpp"

namespace systole::tools {

struct AddOptions {
  std::string what = {};                     // ADDRESS[/PREFIX], the name of a service, or [ocf:]PROVIDER:TYPE
  std::string name = {};                     // id of the resource; "" derives it from `what`
  std::string with = {};                     // id of a resource to run together with; "" allows any node
  std::string readers = {};                  // addresses: the database whose readers use it, on a replica if possible
  std::string nic = {};                      // addresses: the interface; "" selects it by network
  std::vector<std::string> parameters = {};  // agents: NAME=VALUE
  bool everywhere = false;                   // services and agents: run on every node
  bool guardian_can_stop = false;            // services and agents: what outlasts its processes does no harm
  Duration timeout = 120s;
};
int add_address(ToolContext& context, const AddOptions& options, const control::Pause& pause);
int add_service(ToolContext& context, const AddOptions& options, const control::Pause& pause);
int add_agent(ToolContext& context, const AddOptions& options, const control::Pause& pause);

/// Stops the resource and deletes it with the constraints that name it.
int remove_resource(ToolContext& context, const std::string& name, Duration timeout, const control::Pause& pause);

}  // namespace systole::tools
