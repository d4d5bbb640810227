// SPDX-License-Identifier: GPL-2.0-or-later
// Events for a simulation: nodes join, leave or fail, and operations return other results.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/ids.hpp"
#include "common/base/result.hpp"
#include "common/base/time.hpp"

namespace systole::tools {

/// An operation's result in the syntax of crm_simulate, RESOURCE_OPERATION_INTERVAL@NODE=CODE: "db_monitor_10000@n1=7".
/// The interval is in ms, and 0 if the operation does not recur. Resource names may contain underscores.
struct ImaginedResult {
  std::string text;  // as the user wrote it
  ResourceId resource;
  std::string operation;
  Duration interval{};
  NodeName node;
  int rc = 0;
};
/// The text of Errc::invalid names the invalid part.
Result<ImaginedResult> parse_imagined_result(std::string_view text);

/// Events that happen together, in this order.
struct Events {
  std::optional<bool> quorum, watchdog;
  std::vector<NodeName> up;     // these nodes become members and have joined
  std::vector<NodeName> down;   // these nodes shut down cleanly: nothing runs there, and they have no history
  std::vector<NodeName> fails;  // these nodes vanish: their resources may still be running
  std::vector<ImaginedResult> results;
  bool empty() const { return !quorum && !watchdog && up.empty() && down.empty() && fails.empty() && results.empty(); }
};

}  // namespace systole::tools
