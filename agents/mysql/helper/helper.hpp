// SPDX-License-Identifier: GPL-2.0-or-later
// The resident helper is the job that runs beside the server between operations, and starts and ends the other jobs.
// An operation ends it first and starts a new one afterwards, and a monitor starts one if it is missing.
#pragma once

#include "agents/mysql/helper/instance.hpp"

namespace systole::mysql {

/// Replaces a helper that is running.
Result<void> launch_helper(LocalInstance& instance);

}  // namespace systole::mysql
