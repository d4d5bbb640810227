// SPDX-License-Identifier: GPL-2.0-or-later
// Calls an OCF agent without a cluster manager, for init scripts and for Heartbeat's resource.d. The agent gets the
// environment that a manager would give it, and its output is passed on.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include "agents/lsb/agent_name.hpp"
#include "agents/lsb/positional.hpp"
#include "common/base/time.hpp"

namespace systole::lsb {

struct Resource {
  FoundAgent agent;
  std::string instance;
  Parameters parameters;
  std::optional<Duration> timeout;  // for each action; none: no limit, as usual for init scripts
};

/// Returns the agent's environment: `env` without parameters of other resources, and with those of this one.
Environment environment_for(const Resource& resource, const Environment& env);

/// Runs the agent and returns its exit code. Its output goes to stderr, so that stdout stays free for a single word. If
/// the agent cannot be run, or was killed at its timeout, the reason is written there as well.
int call_agent(const Resource& resource, const std::string& action, const Environment& env);

/// Write to stdout and to stderr, without buffering.
void say(std::string_view text);
void complain(std::string_view text);

// Converts OCF exit codes to text, and to those of init scripts (LSB Core 5, "Init Script Actions"). Pure.

/// The exit codes of LSB for all actions except status.
enum class Lsb {
  ok = 0,
  generic = 1,
  args = 2,
  unimplemented = 3,
  permission = 4,
  installed = 5,
  configured = 6,
  not_running = 7,
};

/// LSB's codes for status. 1 and 2 (dead, but with a pid or lock file) are not used: OCF has no such state.
enum class LsbStatus { running = 0, stopped = 3, unknown = 4 };

/// Describes an exit code, for example as "not running".
std::string in_words(int ocf_code);

/// Converts the exit code of start, stop and similar actions. The codes up to 7 are the same in OCF and LSB.
Lsb lsb_code(int ocf_code);

/// Converts the exit code of monitor. A failed resource is reported as "unknown", not as "dead": a cluster manager
/// considers a dead resource stopped and starts it elsewhere, while parts of it may still run here.
LsbStatus lsb_status(int ocf_code);

/// Returns the word that Heartbeat reads on the standard output of status: "running" or "stopped". A failed resource
/// counts as running, because it must be stopped before another node may start it. If the agent could not even check
/// the resource, the word is "unknown", which Heartbeat takes for stopped.
std::string_view heartbeat_word(int ocf_code);

// Performs the actions of an init script with calls of an OCF agent. Pure, apart from the calls passed in.

/// Runs one OCF action ("start", "monitor" …) and returns its exit code.
using CallAction = std::function<int(const std::string& action)>;

struct ServiceAnswer {
  int code = 0;      // of LSB
  std::string word;  // for status: "running" or "stopped"; otherwise empty
};

inline constexpr std::string_view service_actions = "start|stop|restart|try-restart|reload|force-reload|status";

bool is_service_action(std::string_view action);

/// Performs one of service_actions. The exit code for any other action is 3.
ServiceAnswer perform(std::string_view action, const CallAction& call);

}  // namespace systole::lsb
