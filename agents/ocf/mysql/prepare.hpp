// SPDX-License-Identifier: GPL-2.0-or-later
// Provides what a server needs before it can start: folders that its user can write to, and a database.
#pragma once

#include "agents/ocf/mysql/cluster.hpp"
#include "common/base/handles.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql {

/// Returns `permission` if a folder cannot be created or the server's user cannot write to it, and `generic` if no
/// database could be created. `record` is the newest known record.
OcfCode prepare(const Settings& settings, agents::Call& call, Cluster& cluster, const Record& record,
                Deadline deadline);

/// Opens the error log for the server's first messages. In a folder of root's, root creates the file and gives it to
/// the server's user; any other file is opened with that user's rights.
Result<Fd> open_error_log(const Settings& settings);

}  // namespace systole::mysql
