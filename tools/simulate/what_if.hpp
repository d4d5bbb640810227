// SPDX-License-Identifier: GPL-2.0-or-later
// `systole simulate` shows what crmd would do if a node failed, a resource failed, an attribute changed or a
// configuration was applied, one after the other. why_not_on() says why a resource is not on a node.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "tools/program.hpp"

namespace systole::tools {

/// One event. The simulated cluster reacts until it is idle.
struct Step {
  enum class What { node_dies, node_leaves, node_returns, resource_fails, attribute, apply, time_passes };
  What what = What::node_dies;
  std::string value;  // NODE, RESOURCE, RESOURCE@NODE, NODE:NAME=VALUE, a file or a duration
};

struct WhatIfOptions {
  std::string cib_file = {};  // "" is the CIB of the running cluster
  std::vector<Step> steps = {};
  std::optional<bool> quorum = {};  // overrides the CIB for all steps
};
int what_if(ToolContext& here, const WhatIfOptions& options);

struct Situation;
/// Prints what the cluster would do in this situation, and where its resources would run in the end.
int show_reaction(ToolContext& here, const Situation& situation);

/// An empty `cib_file` is the running cluster.
int why_not_on(ToolContext& here, const std::string& cib_file, const std::string& resource, const std::string& node);

}  // namespace systole::tools
