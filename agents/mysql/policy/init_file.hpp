// SPDX-License-Identifier: GPL-2.0-or-later
// A server runs its init_file at each start, in spite of read_only, and before it has a role. A write that it logs is
// errant, and one that it does not log makes the databases differ. Pure.
#pragma once

#include <string>
#include <string_view>

namespace systole::mysql {

/// Returns a script that logs nothing, and that leaves the applications' tables on disk as they are. Settings, accounts
/// and tables in memory change as with the original.
std::string confined_script(std::string_view script);

/// Returns the script without comments, layout and strings, which may be passwords.
std::string script_outline(std::string_view script);

}  // namespace systole::mysql
