// SPDX-License-Identifier: GPL-2.0-or-later
// A temporary folder for the small files of one of the server's tools.
#pragma once

#include <cstdlib>
#include <filesystem>
#include <string>
#include <utility>

#include "agents/kit/paths.hpp"
#include "agents/mysql/server/labels.hpp"

namespace systole::mysql {

class ScratchFolder {
 public:
  /// Creates a folder with a unique name and its SELinux label. Only root may be able to write to `parent`.
  static Result<ScratchFolder> in(const std::string& parent, const std::string& prefix) {
    if (const auto made = agents::make_folder(parent); !made) return made.error();
    std::string path = parent + "/" + prefix + "-XXXXXX";
    if (::mkdtemp(path.data()) == nullptr) return errno_error("creating '" + path + "'");
    ScratchFolder folder(std::move(path));
    if (const auto labelled = restore_label(folder.path_); !labelled) return labelled.error();
    return folder;
  }

  ScratchFolder(ScratchFolder&& other) noexcept : path_(std::exchange(other.path_, {})) {}
  /// Removes the folder with its contents.
  ~ScratchFolder() {
    std::error_code none;
    if (!path_.empty()) std::filesystem::remove_all(path_, none);
  }

  const std::string& path() const { return path_; }

 private:
  explicit ScratchFolder(std::string path) : path_(std::move(path)) {}
  std::string path_;
};

}  // namespace systole::mysql
