// SPDX-License-Identifier: GPL-2.0-or-later
// The owner of a server's files, from the parameters user and group. Root handles these files with the owner's rights,
// because the server, or an intruder in it, controls what is in its folders.
#pragma once

#include <sys/types.h>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <utility>
#include "agents/kit/rights.hpp"
#include "agents/mysql/server/settings.hpp"
#include "common/base/result.hpp"
#include "common/os/files.hpp"
#include "common/os/launch.hpp"

namespace systole::mysql {

class Owner;

// The SELinux labels of what root creates for a server. A new file inherits the label of its folder, and a confined
// server cannot use a file with the label of /var/lib or /run. Without SELinux, these functions always succeed.

/// Gives the file or folder, without its contents, the label that the policy defines for its path. Only root may be
/// able to change the path.
Result<void> restore_label(const std::string& path);

/// Gives a folder and what it contains the label of the folder `model`. Unlike the policy's label for a path, this is
/// also right for a folder that is renamed later, and for a datadir that the administrator has labelled by hand. Files
/// that do not belong to `owner` are skipped, because that user can link to them.
Result<void> copy_label(const std::string& model, const std::string& folder, const Owner& owner);

/// Returns whether copying the folder's label takes CAP_SYS_ADMIN, because SELinux is disabled for the time being.
bool labels_need_admin(const std::string& folder);

class Owner {
 public:
  explicit Owner(const Settings& settings) : user_(settings.user), group_(settings.group) {}
  explicit Owner(std::string user) : user_(std::move(user)) {}

  /// Returns the user for programs that read or write such files. A group that does not exist is replaced by the user's
  /// own group. Error not_found: there is no such user.
  Result<ProcessUser> user() const;
  /// Gives this thread the owner's rights on files as long as the result lives.
  Result<agents::Rights> rights() const;
  /// Creates the folder if it is missing, and makes the user its owner. Root does it only where the user cannot change
  /// the path.
  Result<void> provide_folder(const std::string& path, mode_t mode) const;
  /// Removes the file. Succeeds if it does not exist. In root's folders, root does it: the owner must not choose the
  /// path.
  Result<void> remove_file(const std::string& path) const;
  /// Returns when the file's contents are on the disk. Errc::not_found: it does not exist.
  Result<void> flush_file(const std::string& path) const;
  /// Calls read_file() with the owner's rights.
  Result<std::string> read_file(const std::string& path, std::size_t limit = 1 << 20) const;
  /// Returns what a log of any size has after the offset `from`, but at most its last megabyte.
  Result<std::string> read_tail(const std::string& path, std::uint64_t from = 0) const;

 private:
  std::string user_, group_;
};

// A temporary folder for the small files of one of the server's tools.

class ScratchFolder {
 public:
  /// Creates a folder with a unique name and its SELinux label. Only root may be able to write to `parent`.
  static Result<ScratchFolder> in(const std::string& parent, const std::string& prefix) {
    if (const auto made = make_folder(parent); !made) return made.error();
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
