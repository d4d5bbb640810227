// SPDX-License-Identifier: GPL-2.0-or-later
// Scheduled events run only on the primary, because an event can write in spite of read_only if its definer has the
// privilege. Every server starts with its scheduler off, and a promotion turns it on. The table systole.events carries
// the state of each event to the next primary, see event_states.hpp.
#pragma once

#include "agents/mysql/server/server.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql {

/// Returns a text that changes when an event does; "" if there are no events. It never waits for a lock.
Result<std::string> events_digest(LocalServer& server, Deadline deadline);

struct KeptEvents {
  std::string left_off = {};  // names the events whose state on the former primary is unknown
  bool complete = true;       // otherwise the call must be repeated
};
/// Restores the states that a former primary has noted, and notes the others. The server must be the primary, or have
/// just been closed for writers; then nothing is restored.
Result<KeptEvents> keep_event_states(const Settings& settings, Deadline deadline);
/// Does so if there are events. Errors are only logged, because the database is more important than its events.
void keep_event_states(LocalServer& server, const Settings& settings, Deadline deadline, Log& log);

/// Turns the scheduler on.
void start_events(LocalServer& server, Deadline deadline, Log& log);
/// For a server that is to become read-only, or for a replica on which the scheduler is running.
Result<void> stop_events(LocalServer& server, Deadline deadline);

}  // namespace systole::mysql
