// SPDX-License-Identifier: GPL-2.0-or-later
// A Worker is a child process for work that its parent must not wait for. It changes neither replication nor the role.
// Unlike the jobs of job_table, it ends with its parent, and so with each change of role (ADR 67).
#pragma once

#include <optional>

#include "agents/mysql/server/settings.hpp"
#include "common/os/worker.hpp"

namespace systole::mysql {

/// Returns the server's user, for child processes; nullopt if this process cannot change its user.
std::optional<ProcessUser> unprivileged_user(const Settings& settings);

}  // namespace systole::mysql
