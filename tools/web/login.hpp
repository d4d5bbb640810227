// SPDX-License-Identifier: GPL-2.0-or-later
// Checks a user's password with PAM, by the rules in /etc/pam.d/systole.
#pragma once

#include <string>

#include "common/process/launch.hpp"

namespace systole::web {

/// Needs root's rights, and erases the password. `address` is the browser's, for PAM's rules and log. Errc::permission:
/// wrong name or password, an expired account, root, or a user outside the group haclient. All of these look the same,
/// so that the page does not help to guess the passwords of other accounts.
Result<ProcessUser> log_in(const std::string& user, std::string& password, const std::string& address);

}  // namespace systole::web
