// SPDX-License-Identifier: GPL-2.0-or-later
// See cgroups(7) and proc(5). systemd mounts cgroup2 at /sys/fs/cgroup, or at /sys/fs/cgroup/unified if controllers of
// version 1 are also in use. Therefore the mount point is looked up.
#include "common/os/cgroup.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <fstream>
#include <iterator>
#include <optional>

#include <charconv>
#include "common/base/handles.hpp"
#include "common/base/text.hpp"

namespace systole {
namespace {

/// Decodes a field of mountinfo, where blanks, tabs, line feeds and backslashes are written as \OOO.
std::string plain(std::string_view field) {
  std::string out;
  for (std::size_t i = 0; i < field.size(); ++i) {
    unsigned value = 0;
    const auto digits = field.substr(i + 1, 3);
    const bool coded = field[i] == '\\' && digits.size() == 3 &&
                       std::from_chars(digits.data(), digits.data() + 3, value, 8).ptr == digits.data() + 3;
    if (coded) i += 3;
    out += coded ? static_cast<char>(value) : field[i];
  }
  return out;
}

}  // namespace

std::string read_kernel_file(const std::string& path) {
  std::ifstream file(path);
  return {std::istreambuf_iterator<char>(file), {}};
}

std::string own_cgroup(std::string_view mountinfo, std::string_view cgroup) {
  std::optional<std::string> own;
  for (const std::string& line : split(cgroup, '\n'))
    if (line.starts_with("0::/")) own = line.substr(3);
  if (!own) return "";
  std::string found;  // the last match counts, because a later mount may hide an earlier one
  for (const std::string& line : split(mountinfo, '\n')) {
    // "31 23 0:28 ROOT MOUNT-POINT options [more]… - TYPE source options"
    const std::size_t dash = line.find(" - ");
    const auto fields = words(std::string_view(line).substr(0, dash));
    if (dash == std::string::npos || fields.size() < 5 || !line.substr(dash + 3).starts_with("cgroup2 ")) continue;
    const std::string root = plain(fields[3]), mount = plain(fields[4]);
    if (root == "/")
      found = *own == "/" ? mount : mount + *own;
    else if (*own == root)  // only a part of the tree is mounted here, as in containers
      found = mount;
    else if (own->starts_with(root + "/"))
      found = mount + own->substr(root.size());
  }
  return found;
}

std::string own_cgroup() {
  return own_cgroup(read_kernel_file("/proc/self/mountinfo"), read_kernel_file("/proc/self/cgroup"));
}

Result<void> bring_into_own_cgroup(pid_t pid) {
  const std::string folder = own_cgroup();
  if (folder.empty()) return {};
  const std::string file = folder + "/cgroup.procs", number = std::to_string(pid);
  const Fd members(::open(file.c_str(), O_WRONLY | O_CLOEXEC));
  if (!members || ::write(members.get(), number.data(), number.size()) < 0)
    return errno_error(fmt::format("move process {} to '{}'", pid, folder));
  return {};
}

}  // namespace systole
