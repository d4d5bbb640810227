// SPDX-License-Identifier: GPL-2.0-or-later
// Selects where an agent's log lines go. The rules are those of the shell agents, so that a cluster's log stays in one
// place:
//
//   stderr is a terminal                      stderr
//   HA_LOGFACILITY, HA_LOGFILE                syslog with that facility, that file, or both
//   HA_LOGFILE=/dev/null                      nowhere, unless HA_LOGFACILITY is set too
//   neither ("none" counts as not set)        the journal; /dev/log if there is no journal; otherwise stderr
//
// If HA_debug is not 0, debug lines are written too.
#pragma once

#include <string>
#include <string_view>

#include "agents/kit/values.hpp"
#include "common/log/log.hpp"
#include "common/os/process.hpp"

namespace systole::agents {

/// The logs that are available.
struct LogContext {
  bool stderr_is_terminal = false;
  std::string journal{journal_socket};
  std::string syslog{syslog_socket};
};

/// Adds the sinks. Each line has the names of the agent and of the resource and, unless the log adds it itself, the
/// pid: "ping(net)[123]". In the journal there is also the field OCF_RESOURCE_INSTANCE.
void open_log(Log& log, const Environment& env, std::string_view agent, const LogContext& context);

}  // namespace systole::agents
