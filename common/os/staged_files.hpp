// SPDX-License-Identifier: GPL-2.0-or-later
// Replaces several files together. They are first written to temporary files in the same directories and synced; then
// each is moved into place atomically. If the program is killed before that, nothing has changed.
#pragma once

#include <sys/types.h>

#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.hpp"

namespace systole {

class StagedFiles {
 public:
  StagedFiles() = default;
  StagedFiles(const StagedFiles&) = delete;
  StagedFiles& operator=(const StagedFiles&) = delete;
  /// Deletes the temporary files that were not moved into place.
  ~StagedFiles();

  /// Adds a file that must not exist yet (Errc::exists). Creates its directory if necessary.
  Result<void> add_new(const std::string& path, std::string_view content, mode_t mode);
  /// Replaces an existing file, with its owner and mode. Follows symbolic links.
  Result<void> replace(const std::string& path, std::string_view content);

  /// Moves the files into place in the order of their addition. If one fails, new files are deleted again.
  Result<void> put();

 private:
  struct File {
    std::string path, temporary;
    bool is_new = true, placed = false;
  };
  Result<void> stage(File file, std::string_view content, mode_t mode, uid_t owner, gid_t group);
  static Result<void> place(const File& file);

  std::vector<File> files_;
};

}  // namespace systole
