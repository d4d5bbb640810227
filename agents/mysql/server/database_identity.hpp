// SPDX-License-Identifier: GPL-2.0-or-later
// The identity of a database is a random word in its datadir. A new database, a copy, and the database on a replaced
// disk each have another identity, even if the node's name is the same.
#pragma once

#include <string>

#include "agents/mysql/failover/record.hpp"
#include "agents/mysql/server/settings.hpp"

namespace systole::mysql {

/// no_database: there is no database, or it has no identity yet.
std::string database_identity(const Settings& settings);
/// Like database_identity(), but a database without an identity gets one. An identity that cannot be read is an error.
Result<std::string> give_identity(const Settings& settings);

}  // namespace systole::mysql
