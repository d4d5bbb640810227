// SPDX-License-Identifier: GPL-2.0-or-later
// A cgroup for each resource: whatever its agent starts is in it, even after a fork or in a new session, and one write
// kills everything. The cgroups are below crmd's own one: <own>/systole-INSTANCE/RESOURCE. No controller is used.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "common/base/handles.hpp"
#include "common/base/result.hpp"

namespace systole::io {

/// Converts any text to a directory name: letters, digits, '_' and '-' are kept, and the rest becomes %XX.
std::string as_folder_name(std::string_view name);

class Cgroups {
 public:
  /// `instance` distinguishes several nodes on one machine. Errors: not_found (no cgroup2), permission and io (not
  /// writable). Then the guardian cannot kill the processes of resources.
  static Result<Cgroups> open(const std::string& instance);

  /// Returns the path of the resource's cgroup, which is created, or recreated if it is empty; nullopt on failure.
  std::optional<std::string> make(const std::string& resource) const;
  /// Kills all processes of the resource. Returns false if there were none, or if the kernel is older than Linux 5.14.
  bool kill(const std::string& resource) const;
  /// Removes all empty cgroups, and then their parent directory if it is empty.
  void remove_empty() const;
  std::string path_of(const std::string& resource) const { return folder_ + "/" + as_folder_name(resource); }

  /// Opens the cgroup at this path for processes that will enter it. Returns an empty Fd with errno on failure.
  static Fd open_folder(const std::string& path);

 private:
  explicit Cgroups(std::string folder) : folder_(std::move(folder)) {}
  std::string folder_;
};

}  // namespace systole::io
