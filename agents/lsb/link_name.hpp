// SPDX-License-Identifier: GPL-2.0-or-later
// Finds out under which name a program was called. Pure.
#pragma once

#include <string>
#include <string_view>

namespace systole::lsb {

/// Returns the last part of argv[0]; for a link of a run level, /etc/rc2.d/S20vip, without letter and number.
std::string service_of_link(std::string_view argv0);

}  // namespace systole::lsb
