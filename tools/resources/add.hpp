// SPDX-License-Identifier: GPL-2.0-or-later
// `systole add` and `systole remove` manage addresses and services of the cluster without XML. Each command makes one
// change of the configuration, waits, and reports the result.
#pragma once

#include <string>

#include "services/control/commands.hpp"

namespace systole::tools {

struct AddOptions {
  std::string what = {};           // ADDRESS[/PREFIX], or the name of a service
  std::string name = {};           // id of the resource; "" derives it from `what`
  std::string with = {};           // id of a resource to run together with; "" allows any node
  std::string readers = {};        // addresses only: the database whose readers use it, on a replica if possible
  std::string nic = {};            // addresses only: the interface; "" selects it by network
  bool everywhere = false;         // services only: run on every node
  bool guardian_can_stop = false;  // services only: nothing is left of it when its processes are killed
  Duration timeout = 120s;
};
int add_address(ToolContext& here, const AddOptions& options, const control::Pause& pause);
int add_service(ToolContext& here, const AddOptions& options, const control::Pause& pause);

/// Stops the resource and deletes it with the constraints that name it.
int remove_resource(ToolContext& here, const std::string& name, Duration timeout, const control::Pause& pause);

}  // namespace systole::tools
