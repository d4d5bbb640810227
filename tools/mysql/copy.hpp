// SPDX-License-Identifier: GPL-2.0-or-later
// Copies the primary's database for `systole mysql join`. The agent does that with its action "copy", as for a replica
// that needs a new copy.
#pragma once

#include <string>

#include "common/base/result.hpp"

namespace systole::tools {

/// The empty datadir must have the mark of an incomplete copy, and has that of a complete one afterwards
/// (datadir.hpp). Prints the progress. After an error or Ctrl-C, no process is left, and no node is asked for a
/// copy.
Result<void> fetch_copy(const std::string& resource);

}  // namespace systole::tools
