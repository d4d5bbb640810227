// SPDX-License-Identifier: GPL-2.0-or-later
// Copies a MySQL database with the server's plugin for that ("The Clone Plugin" in MySQL's reference manual). It needs
// no further port and nothing from the donor's agent.
#pragma once

#include <string>

#include "agents/mysql/copy/joiner.hpp"

namespace systole::mysql {

/// See CopyTransport::clone. A private server receives the copy, because the node's own may be unable to start.
Result<void> clone_into(const std::string& folder, const Settings& settings, const CopySource& from, Deadline deadline);

}  // namespace systole::mysql
