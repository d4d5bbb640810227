// SPDX-License-Identifier: GPL-2.0-or-later
// `systole simulate` shows what crmd would do if a node failed, a resource failed, an attribute changed or a
// configuration was applied, one after the other. why_not_on() says why a resource is not on a node.
#pragma once

#include <optional>
#include <string>
#include <vector>
#include "common/client/daemon_link.hpp"
#include "common/client/tool.hpp"
#include "health/status.hpp"

namespace systole::control {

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
  bool is_brief = false;            // prints only the actions that the steps cause
};
int what_if(ToolContext& context, const WhatIfOptions& options);

/// An empty `cib_file` is the running cluster.
int why_not_on(ToolContext& context, const std::string& cib_file, const std::string& resource, const std::string& node);

// The questions and commands behind the buttons of the web page and the keys of `systole top`. Each command has a dry
// run, and refuses what `systole` refuses without --force.

struct Interaction {
  enum class Kind {
    why,          // question: why does `resource` run where it does?
    loss,         // question: what happens if `node` fails now?
    standby,      // of `node`
    online,       // ends the standby of `node`
    switch_over,  // makes `node` the primary of the database `resource`
    move,         // keeps `resource` on `node` until the move is cleared
    cleanup,      // forgets the failures of `resource`
    maintenance,  // of the whole cluster
    end_maintenance,
  };
  Kind kind = Kind::why;
  std::string resource = {}, node = {};
  bool is_question() const { return kind == Kind::why || kind == Kind::loss; }
  bool operator==(const Interaction&) const = default;
};

struct InteractionResult {
  bool ok = false;
  std::string text = {};                  // for people
  std::vector<std::string> effects = {};  // of a dry run or a loss: sentences that say what clients would notice
};

/// Changes nothing unless `confirmed`. Does not wait until the cluster has reacted.
InteractionResult interact(DaemonLink& daemon, const Interaction& interaction, bool confirmed);

}  // namespace systole::control
