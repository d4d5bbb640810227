// SPDX-License-Identifier: GPL-2.0-or-later
// Copies a MySQL database with the server's plugin for that ("The Clone Plugin" in MySQL's reference manual). It needs
// no further port and nothing from the donor's agent.
#pragma once

#include <string>

#include "agents/mysql/jobs/copy_taker.hpp"

namespace systole::mysql {

/// See CopyTaker::take_into(). A private server receives the copy, because the node's own may be unable to start.
/// Returns the size of the copy.
Result<std::uint64_t> clone_into(const std::string& folder, const Settings& settings, const CopySource& from,
                                 Deadline deadline);

}  // namespace systole::mysql
