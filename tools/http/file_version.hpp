// SPDX-License-Identifier: GPL-2.0-or-later
// Notices that a file has changed, without reading it.
#pragma once

#include <sys/stat.h>

#include <array>
#include <cstdint>
#include <string>

namespace systole::http {

/// The inode, the size, and the time of the last change. A missing file has zeros.
using FileVersion = std::array<std::int64_t, 3>;

inline FileVersion version_of_file(const std::string& path) {
  struct stat file {};
  static_cast<void>(::stat(path.c_str(), &file));
  return {static_cast<std::int64_t>(file.st_ino), file.st_size,
          file.st_ctim.tv_sec * 1'000'000'000 + file.st_ctim.tv_nsec};
}

}  // namespace systole::http
