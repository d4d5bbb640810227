// SPDX-License-Identifier: GPL-2.0-or-later
// The job `restore` (ADR 81). It can be killed at any moment, and continues from the request on this node's disk.
#pragma once

#include "agents/mysql/helper/instance.hpp"

namespace systole::mysql {

/// Starts the job if `current` or the stored request needs it, and returns whether one does. Call this regularly.
bool supervise_restore(LocalInstance& local, const std::optional<AdminRequest>& current);
/// The same while no server starts, and so no helper admits requests.
void admit_restore(LocalInstance& local);

}  // namespace systole::mysql
