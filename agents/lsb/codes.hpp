// SPDX-License-Identifier: GPL-2.0-or-later
// Converts OCF exit codes to text, and to those of init scripts (LSB Core 5, "Init Script Actions"). Pure.
#pragma once

#include <string>

#include "agents/kit/table.hpp"

namespace systole::lsb {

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

/// Reports whether OCF defines this exit code.
bool is_ocf_code(int code);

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

}  // namespace systole::lsb
