// SPDX-License-Identifier: GPL-2.0-or-later
// Replaces Debian packages with apt-get.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.hpp"

namespace systole::tools {

bool is_installed(const std::string& package);

/// Returns the packages that an installation of these would remove. Fails if apt-get cannot install them.
Result<std::vector<std::string>> removed_by(const std::vector<std::string>& wanted);
/// Reads the output of `apt-get --simulate`.
std::vector<std::string> parse_removed(std::string_view output);

/// Downloads the packages, so that install_packages() needs no network.
Result<void> download_packages(const std::vector<std::string>& wanted);
/// Installs the packages, but starts no service. Existing configuration files stay as they are.
Result<void> install_packages(const std::vector<std::string>& wanted);

}  // namespace systole::tools
