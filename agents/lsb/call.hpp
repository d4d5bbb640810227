// SPDX-License-Identifier: GPL-2.0-or-later
// Calls an OCF agent without a cluster manager, for init scripts and for Heartbeat's resource.d. The agent gets the
// environment that a manager would give it, and its output is passed on.
#pragma once

#include <optional>
#include <string>

#include "agents/lsb/agent_name.hpp"
#include "agents/lsb/positional.hpp"
#include "agents/kit/values.hpp"
#include "common/base/time.hpp"

namespace systole::lsb {

struct Resource {
  FoundAgent agent;
  std::string instance;
  Parameters parameters;
  std::optional<Duration> timeout;  // for each action; none: no limit, as usual for init scripts
};

/// Returns the agent's environment: `env` without parameters of other resources, and with those of this one.
agents::Environment environment_for(const Resource& resource, const agents::Environment& env);

/// Runs the agent and returns its exit code. Its output goes to stderr, so that stdout stays free for a single word. If
/// the agent cannot be run, or was killed at its timeout, the reason is written there as well.
int call_agent(const Resource& resource, const std::string& action, const agents::Environment& env);

/// Write to stdout and to stderr, without buffering.
void say(std::string_view text);
void complain(std::string_view text);

}  // namespace systole::lsb
