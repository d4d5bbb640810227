// SPDX-License-Identifier: GPL-2.0-or-later
// `systole web`: turns the web page on and off, on all nodes.
#pragma once

#include <string>

#include "tools/program.hpp"

namespace systole::tools {

/// `listen`: an address with or without a port, as in "192.0.2.1:7630"; "*" for all.
int enable_web(Surroundings& here, const std::string& listen);
int disable_web(Surroundings& here);

}  // namespace systole::tools
