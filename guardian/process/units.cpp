// SPDX-License-Identifier: GPL-2.0-or-later
// See units.hpp. The cgroups of system units are below slices only, where each name exists once. Units of users and of
// containers may have the same names, but they are below a .service or a .scope.
#include "guardian/process/units.hpp"

#include <dirent.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <stdio.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <memory>

#include "common/base/handles.hpp"
#include "common/base/result.hpp"
#include "common/base/text.hpp"
#include "common/base/units.hpp"

namespace systole::guardian {
namespace {

constexpr int slices_deep = 16;  // maximum depth of nested slices

/// Returns "" if there is no such file.
Result<std::string> first_line_of(const std::string& path) {
  const Fd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY));
  if (!file && errno == ENOENT) return std::string();
  std::array<char, 512> text;
  const ssize_t got = file ? ::read(file.get(), text.data(), text.size()) : -1;
  if (got < 0) return errno_error("cannot read " + path);
  const std::string_view all(text.data(), static_cast<std::size_t>(got));
  return std::string(all.substr(0, all.find('\n')));
}

/// Returns the cgroup of a unit; "" if nothing runs in it, because systemd removes empty cgroups.
Result<std::string> cgroup_of(const std::string& unit, const std::string& slice, int depth = 0) {
  if (depth >= slices_deep) return std::string();
  const std::unique_ptr<DIR, Release<::closedir>> folder(::opendir(slice.c_str()));
  if (!folder && errno == ENOENT) return std::string();
  if (!folder) return errno_error("cannot read " + slice);
  std::vector<std::string> slices;
  for (;;) {
    errno = 0;
    const dirent* const entry = ::readdir(folder.get());
    if (entry == nullptr && errno != 0) return errno_error("cannot read " + slice);
    if (entry == nullptr) break;
    const std::string_view name = entry->d_name;
    if (entry->d_type != DT_DIR) continue;
    const std::string path = slice + "/" + entry->d_name;
    // systemd puts an underscore before names that the kernel uses as well, such as _cpu.service.
    if (name == unit || (name.starts_with('_') && name.substr(1) == unit)) return path;
    if (name.ends_with(".slice")) slices.push_back(path);
  }
  for (const std::string& below : slices)
    if (auto found = cgroup_of(unit, below, depth + 1); !found || !found->empty()) return found;
  return std::string();
}

}  // namespace

Forbidden forbid(const std::string& unit, const std::string& folder, const std::string& root) {
  const std::string permit = folder + "/" + std::string(unit_permit);
  const std::string taken_back = folder + "/" + std::string(unit_permit_taken_back);
  Forbidden found;
  found.may_start_yet = ::rename(permit.c_str(), taken_back.c_str()) == 0;
  if (const int why = errno; !found.may_start_yet && why != ENOENT && ::access(permit.c_str(), F_OK) == 0)
    found.failure = errno_error("cannot rename " + permit, why).what;
  std::vector<std::string> names{unit};
  const auto real = first_line_of(taken_back);
  if (!real) found.failure = real.error().what;
  if (real && !real->empty() && *real != unit) names.push_back(*real);
  for (const std::string& name : names) {
    auto cgroup = cgroup_of(name, root);
    if (!cgroup) found.failure = cgroup.error().what;
    if (cgroup && !cgroup->empty()) found.cgroups.push_back(std::move(*cgroup));
  }
  found.may_start_yet = found.may_start_yet && found.cgroups.empty();
  return found;
}

std::string systemd_root() {
  for (const char* const path : {"/sys/fs/cgroup", "/sys/fs/cgroup/unified"}) {
    struct statfs about {};
    if (::statfs(path, &about) == 0 && about.f_type == CGROUP2_SUPER_MAGIC) return path;
  }
  return "";
}

}  // namespace systole::guardian
