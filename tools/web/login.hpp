// SPDX-License-Identifier: GPL-2.0-or-later
// Checks a user's password with PAM, by the rules in /etc/pam.d/systole.
#pragma once

#include <string>

#include "common/process/launch.hpp"

namespace systole::web {

/// Needs root's rights. Errc::permission: wrong name or password, an expired account, or root, who cannot log in here.
/// A failure takes about two seconds, which slows down those who try passwords.
Result<ProcessUser> log_in(const std::string& user, const std::string& password);

}  // namespace systole::web
