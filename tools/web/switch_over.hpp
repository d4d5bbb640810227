// SPDX-License-Identifier: GPL-2.0-or-later
// Gives a database another primary, for the page.
#pragma once

#include <string>

#include "tools/program.hpp"

namespace systole::web {

/// Lets the cluster promote `resource` on `node`.
int switch_over(tools::Surroundings& here, const std::string& resource, const std::string& node);
/// Prints what the cluster would do; changes nothing.
int show_switch_over(tools::Surroundings& here, const std::string& resource, const std::string& node);

}  // namespace systole::web
