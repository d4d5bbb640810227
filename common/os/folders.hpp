// SPDX-License-Identifier: GPL-2.0-or-later
// Questions about directories for which "nothing" and "unknown" must be different answers.
#pragma once

#include <string>
#include <vector>

#include "common/base/result.hpp"

namespace systole {

/// Returns false only if it is certain that the path leads to no file.
Result<bool> path_exists(const std::string& path);
/// The same, but true if that is unknown.
bool may_exist(const std::string& path);

/// Returns the sorted names in the directory. A missing directory has none.
Result<std::vector<std::string>> list_folder(const std::string& path);

}  // namespace systole
