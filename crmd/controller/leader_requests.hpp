// SPDX-License-Identifier: GPL-2.0-or-later
// Requests of tools that the leader answers at once.
#pragma once

#include "crmd/controller/leader_state.hpp"
#include "crmd/controller/status_writer.hpp"

namespace systole::controller {

/// Removes failures and fail counts. After a success, a new decision is due.
wire::ipc::Reply clean_up(Now now, const LeaderState& state, StatusWriter& status, const wire::ipc::Cleanup& wanted);

/// Has a member report a failure of an active resource. The member keeps it in its history, so that the next leader
/// knows it, too.
wire::ipc::Reply report_failure(const LeaderState& state, Outbox<LeaderEffect>& out,
                                const wire::ipc::ReportFailure& wanted);

/// Gives the reasons of the last decision.
wire::ipc::Reply explain(const LeaderState& state, const scheduler::Transition& last, const wire::ipc::Why& wanted);

}  // namespace systole::controller
