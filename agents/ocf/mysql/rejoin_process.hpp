// SPDX-License-Identifier: GPL-2.0-or-later
// Runs the rejoin (rejoin.hpp) in a process beside a started instance, so that no action waits for it. The process is
// launched when the server cannot follow its primary, and ended by the stop action. It can be killed at any moment.
#pragma once

#include <string>

#include "agents/kit/agent.hpp"
#include "agents/mysql/replication/replication.hpp"
#include "agents/ocf/mysql/instance.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql {

/// Launches the rejoin process, unless it runs already, if that can make the server follow the primary. Returns the
/// text to report instead of the error `cause`. Errors: not_found: the primary has everything that this server has, so
/// there is nothing to undo; refused: `cause` itself, which a person must fix; others: the primary cannot be asked now.
Result<std::string> rejoin_instead(LocalInstance& here, LocalServer& server, const PrimaryAddress& primary,
                                   const Error& cause, Deadline deadline);

/// Does now, in a process of its own, what the next monitor would do: if the server has errant transactions, the rejoin
/// begins. `written_to`: clients may have written here, so the primary is asked even if replication works.
void check_for_divergence(agents::Call& call, const Settings& settings, bool written_to = false);
/// The pid file of the process that makes this server a replica of a new primary.
std::string follow_pid_file(const agents::Call& call);
/// Ends all of these processes.
Result<void> end_rejoin(agents::Call& call);
/// Deletes the databases that copies have replaced, in a process of its own. Call it once this server follows its
/// primary.
void handle_replaced(agents::Call& call, const Settings& settings);

}  // namespace systole::mysql
