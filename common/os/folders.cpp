// SPDX-License-Identifier: GPL-2.0-or-later
#include "common/os/folders.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>

namespace systole {

Result<bool> path_exists(const std::string& path) {
  if (::access(path.c_str(), F_OK) == 0) return true;
  if (errno == ENOENT || errno == ENOTDIR) return false;
  return errno_error(fmt::format("examining '{}'", path));
}

bool may_exist(const std::string& path) {
  const auto found = path_exists(path);
  return !found || *found;
}

Result<std::vector<std::string>> list_folder(const std::string& path) {
  std::vector<std::string> names;
  std::error_code failed;
  for (std::filesystem::directory_iterator entry(path, failed), end; !failed && entry != end; entry.increment(failed))
    names.push_back(entry->path().filename());
  if (failed && failed != std::errc::no_such_file_or_directory)
    return errno_error(fmt::format("listing '{}'", path), failed.value());
  std::ranges::sort(names);
  return names;
}

}  // namespace systole
