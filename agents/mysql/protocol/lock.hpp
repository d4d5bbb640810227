// SPDX-License-Identifier: GPL-2.0-or-later
// How processes take the instance's lock, and how jobs end with their reason. See jobs.hpp.
#pragma once

#include <vector>

#include "agents/mysql/protocol/ports.hpp"

namespace systole::mysql {

/// Returns whether the job `replacement` is working.
Result<bool> is_being_replaced(const Instance& instance);

/// Ends the jobs, and forgets the progress of a repair among them.
Result<void> end_jobs(const Instance& instance, const std::vector<Job>& jobs);
/// Ends the jobs that the table does not allow in this state.
Result<void> enter_state(const Instance& instance, InstanceState state);

/// For an operation, which has priority: ends every job that is not valid in `state`, and so each that could hold the
/// lock. It fails if a killed process hangs in the kernel until the deadline, or if another operation is running.
Result<Lock> seize_lock(const Instance& instance, InstanceState state, Time deadline);

/// For a job: waits until the lock is free.
Result<Lock> await_lock(const Instance& instance, Time deadline);

/// Has the helper start the job `repair`. A failure is only logged, because the next monitor asks again.
void request_repair(const Instance& instance);
/// The same, but replication is set up again even if it seems to work.
void request_reconnect(const Instance& instance);
/// Has the helper start that job until it has found out whether clients have written to this replica.
Result<void> note_doubt(const Instance& instance);

}  // namespace systole::mysql
